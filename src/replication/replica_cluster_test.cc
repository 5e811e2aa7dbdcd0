// Several members in one process: election, failover, membership, snapshots.

#include <array>

#include "replication/disk/disk_room.h"
#include "replication/test_replica.h"

namespace graft::replication {
namespace {

class ClusterTest : public ReplicaTest {
 protected:
  void start_three() {
    for (raft::MemberId id = 1; id <= 3; ++id) {
      Status started = add(id, members(3)).start();
      ASSERT_TRUE(started.ok()) << started.error().message;
    }
    leader();
    for (auto& n : nodes_) {
      ASSERT_TRUE(eventually([&] { return n->replica().status().state == ReplicaState::kServing; }));
    }
  }
  bool all_equal(uint64_t nodes) {
    return eventually([&] {
      std::string sums;
      for (auto& n : nodes_) {
        if (!n->running()) continue;
        if (!n->replica().applied().version || n->nodes() != nodes) return false;
        if (sums.empty()) sums = n->sums();
        if (n->sums() != sums) return false;
      }
      return true;
    });
  }
  // Repeats a change of the members while the leader changes, the previous change is in flight, or a voter is slow.
  Status change_members(const std::function<void(Replica&, std::function<void(Status)>)>& change) {
    Status status;
    const auto says = [&](const char* text) { return status.error().message.find(text) != std::string::npos; };
    eventually([&] {
      Awaited<Status> done;
      change(leader().replica(), done.callback());
      status = done.get();
      return status.ok() || !(is_retryable(status.error().code) || says("in flight") || says("would not answer"));
    });
    return status;
  }
  Status add_member(const Member& m) {
    return change_members([&](Replica& replica, auto done) { replica.add_member(m, std::move(done)); });
  }
  Status remove_member(raft::MemberId id) {
    return change_members(
        [&](Replica& replica, auto done) { replica.remove_member(id, false, nullptr, std::move(done)); });
  }
  bool votes(raft::MemberId id) {
    for (const Member& m : leader().replica().status().members) {
      if (m.id == id) return !m.learner && !m.promoting;
    }
    return false;
  }
};

using RealClusterTest = WithRealDoors<ClusterTest>;

TEST_F(ClusterTest, ThreeFoundersElectAndReplicate) {
  start_three();
  for (int i = 0; i < 50; ++i) write_somewhere(i);
  EXPECT_TRUE(all_equal(50));
  EXPECT_EQ(node(0).replica().status().members.size(), 3u);
  for (auto& n : nodes_) EXPECT_EQ(n->replica().status().cluster_id, node(0).replica().status().cluster_id);
}

// Others commit between the parts of a large transaction, and it takes effect on all members as a whole.
TEST_F(RealClusterTest, OthersWriteBetweenThePartsOfALargeTransaction) {
  for (raft::MemberId id = 1; id <= 3; ++id) {
    add(id, members(3)).large_bytes = 2000;
    ASSERT_TRUE(node(id - 1).start().ok());
  }
  ASSERT_TRUE(eventually([&] { return leader().replica().status().state == ReplicaState::kServing; }));
  // Parts need a format that the cluster writes only when all members are known to read it.
  ASSERT_TRUE(eventually([&] { return leader().replica().status().format == kNewestFormat; }));
  write_somewhere(0);
  constexpr uint64_t kNodes = 3000;
  std::atomic<uint64_t> others{0};
  // On a busy machine few small writes fit into one round, so add rounds until enough small writes have committed.
  for (int round = 1; round <= 3 || (others <= 20 && round <= 50); ++round) {
    std::atomic<bool> done{false};
    auto large =
        std::make_shared<TestWork>([](graph::GraphTransaction& t, bool with_budget) -> Result<ClientWrite::Outcome> {
          if (with_budget) return ClientWrite::Outcome::kOverBudget;
          std::vector<graph::LabelId> labels{t.label("person")};
          for (uint64_t i = 0; i < kNodes; ++i)
            GRAFT_TRY(t.create_node(labels, {{t.property_key("number"), graph::Value::integer(-1)}}));
          return ClientWrite::Outcome::kDone;
        });
    TestNode& lead = leader();
    raft::LogIndex before = lead.replica().status().log_last;
    Result<CommitOutcome> outcome = Error{ErrorCode::kInternal, ""};
    lead.replica().autocommit(large, [&](Result<CommitOutcome> result) {
      outcome = std::move(result);
      done = true;
    });
    while (!done) {
      write_somewhere(round);
      ++others;
    }
    ASSERT_TRUE(outcome.ok()) << outcome.error().message;
    EXPECT_EQ(outcome->counters.nodes_created, kNodes);
    EXPECT_GT(lead.replica().status().log_last, before + 20);
    EXPECT_TRUE(all_equal(1 + round * kNodes + others));
  }
  EXPECT_GT(others, 20u);
  for (auto& n : nodes_)
    EXPECT_EQ(graph::recompute_state_sums(graph::GraphView(n->replica().applied().version)).to_string(), n->sums());
}

TEST_F(ClusterTest, FollowersRefuseWritesAndNameTheLeader) {
  start_three();
  raft::MemberId lead = leader().id();
  for (auto& n : nodes_) {
    if (n->id() == lead) continue;
    ASSERT_TRUE(eventually(
        [&] { return n->replica().status().state == ReplicaState::kServing && n->replica().leader_hint() == lead; }));
    auto outcome = n->write(create_node("person", 1));
    ASSERT_FALSE(outcome.ok());
    EXPECT_EQ(outcome.error().code, ErrorCode::kNotLeader);
    EXPECT_NE(outcome.error().message.find(member(lead).ip), std::string::npos) << outcome.error().message;
  }
}

TEST_F(ClusterTest, BookmarksAndLinearizableReadsOnFollowers) {
  start_three();
  for (int i = 0; i < 20; ++i) {
    CommitOutcome outcome = write_somewhere(i);
    for (auto& n : nodes_) {
      auto version = n->read(false, {outcome.position.bookmark()});
      ASSERT_TRUE(version.ok()) << version.error().message;
      EXPECT_EQ(graph::GraphView(version->version).node_count(), static_cast<uint64_t>(i + 1));
      auto fresh = n->read(true);
      ASSERT_TRUE(fresh.ok()) << fresh.error().message;
      EXPECT_GE(fresh->position.index, outcome.position.index);
    }
  }
}

TEST_F(RealClusterTest, KilledLeaderIsReplacedAndNothingIsLost) {
  start_three();
  int written = 0;
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 20; ++i) write_somewhere(written++);
    TestNode& old = leader();
    old.kill();
    for (int i = 0; i < 20; ++i) write_somewhere(written++);
    ASSERT_TRUE(old.start().ok());
    EXPECT_TRUE(all_equal(static_cast<uint64_t>(written)));
  }
}

TEST_F(ClusterTest, AllKilledAtOnce) {
  start_three();
  for (int i = 0; i < 50; ++i) write_somewhere(i);
  for (auto& n : nodes_) n->kill();
  for (auto& n : nodes_) ASSERT_TRUE(n->start().ok());
  write_somewhere(50);
  EXPECT_TRUE(all_equal(51));
}

TEST_F(ClusterTest, TransferOfLeadership) {
  start_three();
  for (raft::MemberId to = 1; to <= 3; ++to) {
    if (leader().id() == to) continue;
    Awaited<Status> done;
    leader().replica().transfer_leadership(to, done.callback());
    Status status = done.get();
    ASSERT_TRUE(status.ok()) << status.error().message;
    EXPECT_EQ(leader().id(), to);
    write_somewhere(static_cast<int64_t>(to));
  }
}

TEST_F(ClusterTest, LeaderWhoseDiskHangsGivesLeadershipAway) {
  start_three();
  write_somewhere(1);
  TestNode& old = leader();
  auto released = std::make_shared<std::atomic<bool>>(false);
  old.hang_log(released);
  Awaited<Result<CommitOutcome>> stuck;
  old.replica().autocommit(create_node("Stuck", 2), stuck.callback());
  EXPECT_TRUE(eventually([&] { return old.replica().leader_hint() != old.id() && old.replica().leader_hint() != 0; }));
  write_somewhere(3);  // while the disk still hangs
  released->store(true);
  static_cast<void>(stuck.get());
  EXPECT_TRUE(all_equal(3));  // what the leader had sent on was not lost
}

TEST_F(ClusterTest, LeaderGivesLeadershipAwayForAReasonOnceAMinute) {
  start_three();
  write_somewhere(1);
  TestNode& first = leader();
  first.replica().hand_over_because("a test wants it");
  EXPECT_TRUE(
      eventually([&] { return first.replica().leader_hint() != first.id() && first.replica().leader_hint() != 0; }));
  Awaited<Status> back;
  leader().replica().transfer_leadership(first.id(), back.callback());
  ASSERT_TRUE(back.get().ok());
  first.replica().hand_over_because("a test wants it again");
  for (int i = 2; i < 10; ++i) ASSERT_TRUE(first.write(create_node("Person", i)).ok());
}

// A disk whose free room the test sets.
struct TestDisk final : env::DiskMeter {
  Result<env::DiskSpace> space(const std::string&) override { return env::DiskSpace{free, uint64_t{1} << 40}; }
  std::atomic<uint64_t> free{uint64_t{1} << 39};
};

class FullDiskTest : public ClusterTest {
 protected:
  void start_on_disks() {
    for (raft::MemberId id = 1; id <= 3; ++id) {
      TestNode& node = add(id, members(3));
      node.disk = &disks_[id - 1];
      ASSERT_TRUE(node.start().ok());
    }
    write_somewhere(0);
  }
  Result<CommitOutcome> try_write() { return leader().write(create_node("person", 1)); }

  std::array<TestDisk, 3> disks_;  // outlive the members
};

TEST_F(FullDiskTest, OfALeaderMovesLeadershipAndWritesGoOn) {
  start_on_disks();
  raft::MemberId full = leader().id();
  disks_[full - 1].free = 0;
  EXPECT_TRUE(eventually([&] { return leader().id() != full; }));
  write_somewhere(1);
  disks_[full - 1].free = uint64_t{1} << 39;
  write_somewhere(2);
  EXPECT_TRUE(all_equal(3));
}

TEST_F(FullDiskTest, EverywhereRefusesWritesAndNothingElseUntilThereIsRoom) {
  start_on_disks();
  for (TestDisk& disk : disks_) disk.free = 0;
  Result<CommitOutcome> refused = CommitOutcome{};
  EXPECT_TRUE(eventually([&] {
    refused = try_write();
    return !refused.ok() && refused.error().message.find("disk") != std::string::npos;
  }));
  EXPECT_TRUE(is_retryable(refused.error().code));
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(eventually([&] { return node(static_cast<size_t>(i)).read(true).ok(); }));
  }
  for (TestDisk& disk : disks_) disk.free = uint64_t{1} << 39;
  EXPECT_TRUE(eventually([&] { return try_write().ok(); }));
}

TEST_F(FullDiskTest, ACommitThatFitsOnNoMajorityIsRefusedAlone) {
  start_on_disks();
  TestNode& first = leader();
  const auto large = std::make_shared<TestWork>([](graph::GraphTransaction& t, bool) -> Result<ClientWrite::Outcome> {
    for (int i = 0; i < 1000; ++i)
      GRAFT_TRY(t.create_node({}, {{t.property_key("text"), graph::Value::string(std::string(10'000, 'x'))}}));
    return ClientWrite::Outcome::kDone;
  });
  const raft::MemberId one = first.id() % 3 + 1, other = one % 3 + 1;
  for (const raft::MemberId id : {one, other}) disks_[id - 1].free = DiskRoom::kMinFree + (3 << 19);
  const auto is_known = [&](raft::MemberId id) {
    return first.replica().status().speed(id)->profile.spare_bytes < (2 << 20);
  };
  ASSERT_TRUE(eventually([&] { return is_known(one) && is_known(other); }));
  const auto tick = [&] {
    const env::Duration reported = environment_->now();
    return eventually([&] { return environment_->now() > reported + std::chrono::milliseconds(200); });
  };
  ASSERT_TRUE(tick());
  EXPECT_NE(first.write(large).error().message.find("majority"), std::string::npos);
  EXPECT_TRUE(first.write(create_node("person", 2)).ok());
  disks_[one - 1].free = uint64_t{1} << 39;
  ASSERT_TRUE(eventually([&] { return !is_known(one); }) && tick());
  EXPECT_TRUE(first.write(large).ok());
}

TEST_F(ClusterTest, AllMembersSayThatWritesAreRefusedWhileNoneCompletes) {
  start_three();
  const auto all_say = [&](bool accepted) {
    const auto says = [&](const auto& n) { return n->replica().problems().writes_accepted == accepted; };
    return eventually([&] { return std::ranges::all_of(nodes_, says); }, kTestTimeout);
  };
  for (const auto hang : {&TestNode::hang_log, &TestNode::hang_apply}) {
    write_somewhere(1);
    ASSERT_TRUE(all_say(true));
    const ReleaseFlag released = std::make_shared<std::atomic<bool>>(false);
    for (auto& n : nodes_) std::invoke(hang, *n, released);
    leader().replica().autocommit(create_node("person", 2), [](const Result<CommitOutcome>&) {});
    EXPECT_TRUE(all_say(false));
    *released = true;
  }
  EXPECT_TRUE(all_say(true));
}

TEST_F(ClusterTest, CleanStopHandsLeadershipOver) {
  start_three();
  write_somewhere(1);
  leader().stop();
  write_somewhere(2);
  EXPECT_TRUE(all_equal(2));
}

TEST_F(ClusterTest, OneGrowsToThree) {
  ASSERT_TRUE(add(1, members(1)).start().ok());
  for (int i = 0; i < 20; ++i) write_somewhere(i);
  for (raft::MemberId id = 2; id <= 3; ++id) {
    Status added = add_member(member(id));
    ASSERT_TRUE(added.ok()) << added.error().message;
    write_somewhere(18 + static_cast<int64_t>(id));
    ASSERT_TRUE(add(id, members(id)).start().ok());
    ASSERT_TRUE(eventually([&] { return votes(id); })) << nodes_.back()->replica().status().reason;
  }
  EXPECT_TRUE(all_equal(22));
  leader().kill();
  write_somewhere(22);
  EXPECT_TRUE(all_equal(23));
}

TEST_F(ClusterTest, OnlyASoleVoterReadsWithoutAskingAMajority) {
  ASSERT_TRUE(add(1, members(1)).start().ok());
  const auto needs_no_majority = [&](size_t i) { return node(i).replica().applied().linearizable; };
  write_somewhere(0);
  EXPECT_TRUE(eventually([&] { return needs_no_majority(0); }));

  ASSERT_TRUE(add_member(member(2)).ok());
  ASSERT_TRUE(add(2, members(2)).start().ok());
  ASSERT_TRUE(eventually([&] { return votes(2); }));
  write_somewhere(1);
  ASSERT_TRUE(all_equal(2));
  EXPECT_FALSE(needs_no_majority(0));
  EXPECT_FALSE(needs_no_majority(1));

  ASSERT_TRUE(remove_member(1).ok());
  EXPECT_TRUE(eventually([&] { return needs_no_majority(1); }));
  EXPECT_FALSE(needs_no_majority(0));
}

TEST_F(ClusterTest, RemovedMembersLearnIt) {
  start_three();
  write_somewhere(1);
  raft::MemberId gone = leader().id() == 3 ? 2 : 3;
  TestNode& away = node(gone - 1);
  away.kill();
  Status removed = remove_member(gone);
  ASSERT_TRUE(removed.ok()) << removed.error().message;
  write_somewhere(2);
  ASSERT_TRUE(away.start().ok());
  ASSERT_TRUE(eventually([&] { return away.replica().status().state == ReplicaState::kRemoved; }))
      << away.replica().status().reason;
  EXPECT_FALSE(add_member(member(gone)).ok());
}

TEST_F(ClusterTest, ARemovedMemberThatIsThereLearnsItToo) {
  start_three();
  write_somewhere(1);
  raft::MemberId gone = leader().id() == 3 ? 2 : 3;
  Status removed = remove_member(gone);
  ASSERT_TRUE(removed.ok()) << removed.error().message;
  TestNode& there = node(gone - 1);
  EXPECT_TRUE(eventually([&] { return there.replica().status().state == ReplicaState::kRemoved; }))
      << there.replica().status().reason;
}

// It comes back to a cluster whose leader was added meanwhile: nobody else can send it the entry that says so.
TEST_F(ClusterTest, AMemberThatWasAwayFollowsALeaderThatItDoesNotKnow) {
  start_three();
  write_somewhere(0);
  raft::MemberId away = leader().id() == 3 ? 2 : 3;
  node(away - 1).kill();
  ASSERT_TRUE(add_member(member(4)).ok());
  ASSERT_TRUE(add(4, members(4)).start().ok());
  ASSERT_TRUE(eventually([&] { return votes(4); })) << node(3).replica().status().reason;
  ASSERT_TRUE(eventually([&] {  // its record is there a moment before Raft lets it vote
    Awaited<Status> done;
    leader().replica().transfer_leadership(4, done.callback());
    return done.get().ok();
  }));
  ASSERT_TRUE(node(away - 1).start().ok());
  write_somewhere(1);
  EXPECT_TRUE(all_equal(2)) << node(away - 1).replica().status().reason;
  EXPECT_TRUE(eventually([&] { return node(away - 1).replica().leader_hint() == leader().id(); }));
}

TEST_F(ClusterTest, RemovingTheLeaderHandsOverFirst) {
  start_three();
  raft::MemberId old = leader().id();
  Status removed = remove_member(old);
  ASSERT_TRUE(removed.ok()) << removed.error().message;
  ASSERT_TRUE(eventually([&] { return leader().id() != old; }));
  EXPECT_EQ(leader().replica().status().members.size(), 2u);
  write_somewhere(1);
}

TEST_F(ClusterTest, LearnersAreListedAndPromotedOnRequest) {
  start_three();
  Member learner = member(4);
  learner.learner = true;
  ASSERT_TRUE(add_member(learner).ok());
  ASSERT_TRUE(add(4, members(4)).start().ok());
  write_somewhere(1);
  EXPECT_TRUE(all_equal(1));
  EXPECT_FALSE(votes(4));
  Status promoted = add_member(member(4));
  ASSERT_TRUE(promoted.ok()) << promoted.error().message;
  EXPECT_TRUE(eventually([&] { return votes(4); }));
}

TEST_F(ClusterTest, ALoneVoterThatCrashesBeforeItsTermIsDurableKeepsItsLearner) {
  TestNode& voter = add(1, members(1));
  ASSERT_TRUE(voter.start().ok());
  Member learner = member(2);
  learner.learner = true;
  ASSERT_TRUE(add_member(learner).ok());
  ASSERT_TRUE(add(2, members(2)).start().ok());
  write_somewhere(1);
  ASSERT_TRUE(all_equal(1));
  const raft::Term durable = node(1).replica().status().raft.term;

  voter.stop();
  ASSERT_TRUE(voter.start().ok());
  const ReleaseFlag released = std::make_shared<std::atomic<bool>>(false);
  voter.hang_log(released);
  ASSERT_TRUE(eventually([&] { return voter.replica().status().raft.term > durable; }));
  EXPECT_FALSE(eventually([&] { return node(1).replica().status().raft.term > durable; }, std::chrono::seconds(1)));
  voter.kill();
  *released = true;
  ASSERT_TRUE(voter.start().ok());
  write_somewhere(2);
  EXPECT_TRUE(all_equal(2));
}

TEST_F(ClusterTest, WrongAdditionsAreRefused) {
  start_three();
  EXPECT_FALSE(add_member(member(2)).ok());
  Member same_address = member(2);
  same_address.id = 9;
  EXPECT_FALSE(add_member(same_address).ok());
  EXPECT_FALSE(remove_member(77).ok());
}

TEST_F(ClusterTest, ALostDirectoryIsRefused) {
  start_three();
  write_somewhere(1);
  raft::MemberId lost = leader().id() == 1 ? 2 : 1;
  TestNode& n = node(lost - 1);
  n.kill();
  remove_tree(n.directory());
  ASSERT_TRUE(n.start().ok());
  ASSERT_TRUE(eventually([&] { return n.replica().status().state == ReplicaState::kFailed; }))
      << n.replica().status().reason;
  EXPECT_NE(n.replica().status().reason.find("remove"), std::string::npos) << n.replica().status().reason;
}

TEST_F(ClusterTest, ADirectoryCopiedFromAStoppedMemberIsUsed) {
  start_three();
  for (int i = 0; i < 20; ++i) write_somewhere(i);
  raft::MemberId source = leader().id() == 3 ? 2 : 3;
  node(source - 1).stop();
  SimulatedEnvironment::current().copy_directory(node(source - 1).directory(), environment_->root() + "/node4");
  ASSERT_TRUE(node(source - 1).start().ok());
  Status added = add_member(member(4));
  ASSERT_TRUE(added.ok()) << added.error().message;
  ASSERT_TRUE(add(4, members(4)).start().ok());
  write_somewhere(20);
  ASSERT_TRUE(eventually([&] { return votes(4); })) << node(3).replica().status().reason;
  EXPECT_TRUE(all_equal(21));
  EXPECT_FALSE(exists(node(3).directory() + "/set-aside-1"));
}

TEST_F(ClusterTest, ADirectoryCopiedFromARunningMemberIsSetAside) {
  start_three();
  for (int i = 0; i < 20; ++i) write_somewhere(i);
  raft::MemberId source = leader().id() == 3 ? 2 : 3;
  SimulatedEnvironment::current().copy_directory(node(source - 1).directory(), environment_->root() + "/node4");
  Status added = add_member(member(4));
  ASSERT_TRUE(added.ok()) << added.error().message;
  ASSERT_TRUE(add(4, members(4)).start().ok());
  ASSERT_TRUE(eventually([&] { return votes(4); })) << node(3).replica().status().reason;
  write_somewhere(20);
  EXPECT_TRUE(all_equal(21));
  EXPECT_TRUE(exists(node(3).directory() + "/set-aside-1"));
}

TEST_F(RealClusterTest, ANewcomerIsFilledWhileWritesGoOn) {
  ASSERT_TRUE(add(1, members(1)).start().ok());
  leader();
  std::atomic<uint64_t> written{0};
  for (int i = 0; i < 500; ++i) write_somewhere(static_cast<int64_t>(written++));
  ASSERT_TRUE(add_member(member(2)).ok());
  ASSERT_TRUE(add(2, members(2)).start().ok());
  while (!votes(2)) write_somewhere(static_cast<int64_t>(written++));
  write_somewhere(static_cast<int64_t>(written++));
  EXPECT_TRUE(all_equal(written));
  // It starts again from what the snapshot and the log left.
  node(1).kill();
  ASSERT_TRUE(node(1).start().ok());
  write_somewhere(static_cast<int64_t>(written++));
  EXPECT_TRUE(all_equal(written));
}

TEST_F(ClusterTest, TheFormatRisesWhenAllProgramsReadIt) {
  for (raft::MemberId id = 1; id <= 3; ++id) {
    add(id, members(3)).newest_format = kPreviousFormat;
    ASSERT_TRUE(nodes_.back()->start().ok());
  }
  ASSERT_TRUE(eventually([&] { return node(2).replica().status().format == kPreviousFormat; }));
  for (const int upgraded : {0, 1}) {
    node(upgraded).stop();
    node(upgraded).newest_format = kNewestFormat;
    ASSERT_TRUE(node(upgraded).start().ok());
  }
  for (int i = 0; i < 20; ++i) write_somewhere(i);
  ASSERT_TRUE(all_equal(20));
  EXPECT_EQ(leader().replica().status().format, kPreviousFormat);
  node(2).kill();
  write_somewhere(20);
  EXPECT_EQ(leader().replica().status().format, kPreviousFormat);  // nobody knows what the third comes back with
  node(2).newest_format = kNewestFormat;
  ASSERT_TRUE(node(2).start().ok());
  ASSERT_TRUE(eventually([&] { return node(2).replica().status().format == kNewestFormat; }));
  write_somewhere(21);
  EXPECT_TRUE(all_equal(22));

  // An older program cannot join any more, nor go back to a directory in the new format.
  ASSERT_TRUE(add_member(member(4)).ok());
  TestNode& late = add(4, members(4));
  late.newest_format = kPreviousFormat;
  ASSERT_TRUE(late.start().ok());
  EXPECT_TRUE(eventually([&] {
    return late.replica().status().reason.find("reads formats up to " + std::to_string(kPreviousFormat)) !=
           std::string::npos;
  })) << late.replica().status().reason;
  TestNode& back = node(leader().id() == 1 ? 1 : 0);
  back.stop();
  back.newest_format = kPreviousFormat;
  Status started = back.start();
  ASSERT_FALSE(started.ok());
  EXPECT_NE(started.error().message.find("install"), std::string::npos) << started.error().message;
}

TEST_F(ClusterTest, FoundersWaitForAllOfThem) {
  ASSERT_TRUE(add(1, members(3)).start().ok());
  ASSERT_TRUE(add(2, members(3)).start().ok());
  ASSERT_TRUE(eventually([&] { return node(0).replica().status().reason.find("3") != std::string::npos; }))
      << node(0).replica().status().reason;
  EXPECT_EQ(node(0).replica().status().state, ReplicaState::kWaitingForPeers);
  ASSERT_TRUE(add(3, members(3)).start().ok());
  write_somewhere(1);
  EXPECT_TRUE(all_equal(1));
}

}  // namespace
}  // namespace graft::replication
