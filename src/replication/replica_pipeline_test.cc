// Tests that pipelined work reveals no result before its leadership confirmation or commit (ADR 0029).

#include "replication/test_replica.h"

namespace graft::replication {
namespace {

class PipelineTest : public ReplicaTest {
 protected:
  void SetUp() override {
    for (raft::MemberId id = 1; id <= 3; ++id) {
      TestNode& added = add(id, members(3));
      added.election_ticks = 50;  // these tests need a leader that stays
      ASSERT_TRUE(added.start().ok());
    }
    const auto is_settled = [](const auto& n) {
      const ReplicaStatus status = n->replica().status();
      return status.ready && status.format == kNewestFormat;
    };
    ASSERT_TRUE(eventually([&] { return std::ranges::all_of(nodes_, is_settled); }));
    first = &leader();
    for (const auto& n : nodes_) {
      if (n.get() != first) followers.push_back(n.get());
    }
  }

  void release() { *released = true; }
  std::shared_ptr<CommitPipeline> propose_nodes(uint64_t count) {
    std::shared_ptr<CommitPipeline> pipeline = first->replica().begin_pipeline().value();
    for (uint64_t i = 0; i < count; ++i) {
      std::unique_ptr<ForkTransaction> batch = pipeline->begin().value();
      EXPECT_EQ(batch->graph().view().node_count(), i);
      EXPECT_TRUE(create_node("batch", 0)->run(batch->graph(), ClientWrite::Budget::kWorker).ok());
      EXPECT_TRUE(first->commit(std::move(batch)).ok() && pipeline->after_commit().ok());
    }
    return pipeline;
  }
  // A callback that reports how many nodes the leader has applied when it is called.
  auto count_nodes_into(Awaited<uint64_t>& count) {
    return [this, done = count.callback()](const auto& result) { done(result.ok() ? first->nodes() : 0); };
  }
  static void transfer(TestNode& from, TestNode& to) {
    ASSERT_TRUE(eventually([&] {
      Awaited<Status> moved;
      from.replica().transfer_leadership(to.id(), moved.callback());
      return moved.get().ok() || to.replica().leader_hint() == to.id();
    }));
  }

  TestNode* first = nullptr;
  std::vector<TestNode*> followers;
  const ReleaseFlag released = std::make_shared<std::atomic<bool>>(false);
};

TEST_F(PipelineTest, BatchesRunAheadButAreFlushedAndConfirmedOnlyWhenCommitted) {
  for (TestNode* follower : followers) follower->hang_log(released);
  const std::shared_ptr<CommitPipeline> pipeline = propose_nodes(5);
  EXPECT_EQ(pipeline->durable_commits(), 0u);
  const std::unique_ptr<ForkTransaction> reader = pipeline->begin().value();
  Awaited<uint64_t> at_flush, at_confirmation;
  pipeline->flush(count_nodes_into(at_flush));
  first->replica().confirm(*reader, count_nodes_into(at_confirmation));
  ASSERT_TRUE(first->read(true).ok());  // so the confirmation has had its ReadIndex round
  release();
  EXPECT_EQ(at_flush.get(), 5u);
  EXPECT_EQ(at_confirmation.get(), 5u);
}

TEST_F(PipelineTest, APipelineEndsWithItsLeadershipEvenIfTheMemberLeadsAgain) {
  const std::shared_ptr<CommitPipeline> pipeline = propose_nodes(1);
  transfer(*first, *followers[0]);
  transfer(*followers[0], *first);
  ASSERT_TRUE(first->write(create_node("later", 0)).ok());
  EXPECT_FALSE(pipeline->begin().ok());
}

TEST_F(PipelineTest, ATransactionSeesACommitThatAFollowerHasAppliedBeforeTheLeader) {
  first->hang_apply(released);
  Awaited<Result<CommitOutcome>> written;
  first->replica().autocommit(create_node("early", 0), written.callback());
  ASSERT_TRUE(eventually([&] { return followers[0]->nodes() == 1; }));
  Awaited<uint64_t> at_begin;
  first->replica().begin({}, count_nodes_into(at_begin));
  release();
  EXPECT_EQ(at_begin.get(), 1u);
  EXPECT_TRUE(written.get().ok());
}

TEST_F(PipelineTest, ALeaderWithoutAMajorityConfirmsNothing) {
  const std::unique_ptr<ForkTransaction> transaction = first->begin().value();
  for (TestNode* follower : followers) follower->kill();
  Awaited<Result<Position>> confirmed;
  first->replica().confirm(*transaction, confirmed.callback());
  EXPECT_FALSE(confirmed.get().ok());
}

}  // namespace
}  // namespace graft::replication
