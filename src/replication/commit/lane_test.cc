// The lane and the applier without Raft: what the lane proposes is fed to appliers, as a log would.

#include "replication/commit/lane.h"

#include <gtest/gtest.h>

#include "graph/read/read_access.h"
#include "replication/commit/applier.h"
#include "replication/commit/lane_jobs.h"
#include "testing/manual_runner.h"
#include "testing/memory_file_system.h"

namespace graft::replication {
namespace {

class TestJob final : public LaneJob {
 public:
  using Body = std::function<Result<Next>(graph::GraphTransaction&)>;
  explicit TestJob(Body body, std::optional<ConfigurationChange> change = std::nullopt)
      : body_(std::move(body)), change_(change) {}
  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch&, const RecentWrites&) override {
    ++runs;
    return body_(transaction);
  }
  std::optional<ConfigurationChange> configuration_change() const override { return change_; }
  void finish(const Result<raft::LogIndex>& result) override {
    EXPECT_FALSE(this->result.has_value()) << "told twice";
    this->result = result;
  }

  int runs = 0;
  std::optional<Result<raft::LogIndex>> result;

 private:
  Body body_;
  std::optional<ConfigurationChange> change_;
};

// One member: store, chain, lane, applier; and what they ask of Raft and of their host.
class Side final : public Consensus, public ApplierHost {
 public:
  Side(const ManualClock& clock, ManualRunner& runner) : clock_(clock), runner_(runner) {}

  void propose(Proposal proposal) override { proposals.push_back(std::move(proposal)); }
  void confirm_leadership(raft::Term, std::function<void(Status)> done) override {
    confirmations.push_back(std::move(done));
  }
  raft::LogIndex commit_index() const override { return 0; }
  bool leads_alone() const override { return false; }
  void read_index(env::Duration, ReadCallback) override { ADD_FAILURE() << "the lane only confirms leadership"; }
  void on_applied(const AppliedPoint& point, std::vector<AppliedChange> changes) override {
    applied.push_back(point.index);
    for (AppliedChange& change : changes) this->changes.push_back(std::move(change));
  }
  void on_apply_stopped(raft::LogIndex index, Error error) override {
    stopped_at = index;
    failure = std::move(error);
  }
  void on_sums_compared(raft::LogIndex, Status equal) override {
    if (!equal.ok()) failure = std::move(equal).error();
  }

  prometheus::Registry metrics;
  RouteCounters routes{metrics};

  graph::GraphView view() const { return graph::GraphView(chain.applied().version); }
  std::string sums() const { return graph::state_sums(view()).to_string(); }
  void fail_store() {
    const auto checkpoint = store->begin_checkpoint(store->applied(), {.applied_index = chain.applied().index}).value();
    fs_.crash_after(0);
    ASSERT_FALSE(checkpoint->step(UINT64_MAX).ok());
    ASSERT_FALSE(store->health().ok());
  }

 private:
  static storage::StoreOptions store_options() {
    storage::StoreOptions options;
    options.map_reserve_bytes = uint64_t{1} << 30;
    return options;
  }
  const ManualClock& clock_;
  ManualRunner& runner_;
  std::shared_ptr<int> life_ = std::make_shared<int>(0);
  MemoryFileSystem fs_;

 public:
  std::shared_ptr<storage::Store> store = storage::Store::open(fs_, "db", store_options()).value();
  Chain chain{store, AppliedPoint{store->applied(), 1, 1, {}}, clock_};
  StatusBoard board{1, clock_};
  std::shared_ptr<Reservations> reservations =
      std::make_shared<Reservations>(std::chrono::seconds(2), env::RoleHandle(runner_, life_), clock_, metrics);
  DiskRoom room{fs_, nullptr, clock_, "db", 0};
  Lane lane{chain, *this, board, room, reservations, {runner_, life_}, {runner_, life_}, clock_, {100'000, 100'000}};
  Applier applier{chain, *this, env::RoleHandle(runner_, life_)};
  std::vector<Proposal> proposals;
  std::vector<std::function<void(Status)>> confirmations;
  std::vector<raft::LogIndex> applied;
  std::vector<AppliedChange> changes;
  std::optional<Error> failure;
  raft::LogIndex stopped_at = 0;
};

class LaneTest : public ::testing::Test {
 protected:
  void SetUp() override {
    leader.chain.set_leader(2);
    log.push_back(raft::LogEntry{2, 2, raft::EntryKind::kNormal, "", ""});
    commit_all();
    ASSERT_NE(leader.chain.leadership(), nullptr);
  }
  std::shared_ptr<TestJob> submit(TestJob::Body body, std::optional<ConfigurationChange> change = std::nullopt) {
    auto job = std::make_shared<TestJob>(std::move(body), change);
    leader.lane.submit(job);
    return job;
  }
  static TestJob::Body create(int64_t number, size_t padding = 0) {
    return [number, padding](graph::GraphTransaction& t) -> Result<LaneJob::Next> {
      std::vector<graph::LabelId> labels{t.label("N")};
      graph::PropertyList properties{{t.property_key("number"), graph::Value::integer(number)}};
      if (padding != 0)
        properties.emplace_back(t.property_key("padding"), graph::Value::string(std::string(padding, 'x')));
      GRAFT_TRY(t.create_node(labels, properties));
      return LaneJob::Next::kFinish;
    };
  }
  static TestJob::Body read(uint64_t* seen) {
    return [seen](graph::GraphTransaction& t) -> Result<LaneJob::Next> {
      *seen = t.view().node_count();
      return LaneJob::Next::kFinish;
    };
  }
  // Names are a transaction's own once: two that both make one conflict.
  void make_tokens() {
    submit(create(0, 1));
    runner.run();
    append_proposals();
    commit_all();
  }
  // What was proposed goes into the log.
  void append_proposals() {
    for (Proposal& p : leader.proposals) {
      raft::LogEntry entry{log.back().index + 1, 2, raft::EntryKind::kNormal, std::move(p.bytes), ""};
      if (p.change) {
        entry.kind = raft::EntryKind::kConfigurationChange;
        entry.context.swap(entry.data);
      }
      log.push_back(std::move(entry));
    }
    leader.proposals.clear();
  }
  void commit_all(Side& side) {
    std::vector<raft::LogEntry> entries;
    for (const raft::LogEntry& entry : log) {
      if (entry.index > side.chain.applied().index) entries.push_back(entry);
    }
    side.applier.enqueue(std::move(entries));
    runner.run();
  }
  void commit_all() { commit_all(leader); }

  ManualClock clock;
  ManualRunner runner{clock};
  Side leader{clock, runner}, follower{clock, runner};
  std::vector<raft::LogEntry> log;
};

TEST_F(LaneTest, ManyJobsMakeOneEntryAndAreToldWhenItIsApplied) {
  std::vector<std::shared_ptr<TestJob>> jobs;
  for (int i = 0; i < 10; ++i) jobs.push_back(submit(create(i)));
  runner.run();
  ASSERT_EQ(leader.proposals.size(), 1u);
  Result<Envelope> envelope = decode_envelope(leader.proposals[0].bytes);
  ASSERT_TRUE(envelope.ok());
  EXPECT_EQ(envelope->change_sets.size(), 10u);
  for (auto& job : jobs) EXPECT_FALSE(job->result.has_value());
  EXPECT_EQ(leader.view().node_count(), 0u);
  append_proposals();
  commit_all();
  for (auto& job : jobs) {
    ASSERT_TRUE(job->result && job->result->ok());
    EXPECT_EQ(**job->result, 3u);
    EXPECT_EQ(job->counters.nodes_created, 1u);
  }
  EXPECT_EQ(leader.view().node_count(), 10u);
}

TEST_F(LaneTest, EntriesSayWhenTheyWereMadeAndWhoseTheCommitsAre) {
  leader.chain.set_format(2);
  auto job = std::make_shared<TestJob>(create(1));
  job->author = std::make_shared<graph::CommitAuthor>(graph::CommitAuthor{.user = "ada"});
  leader.lane.submit(job);
  submit(create(2));
  runner.run();
  Result<Envelope> envelope = decode_envelope(leader.proposals.at(0).bytes);
  ASSERT_TRUE(envelope.ok());
  EXPECT_EQ(envelope->format, 2);
  EXPECT_EQ(envelope->time_us, static_cast<uint64_t>(clock.wall() / std::chrono::microseconds(1)));
  EXPECT_EQ(envelope->origins, (std::vector<CommitOrigin>{{"ada", 0}, {"", 0}}));
  append_proposals();
  commit_all();
  commit_all(follower);
  EXPECT_EQ(follower.sums(), leader.sums());
}

TEST_F(LaneTest, AnErrorUndoesItsOwnJobOnlyAndIsWithheldLikeTheRest) {
  auto first = submit(create(1));
  auto failing = submit([](graph::GraphTransaction& t) -> Result<LaneJob::Next> {
    static_cast<void>(create(2)(t).ok());
    return Error{ErrorCode::kConstraintViolation, "no"};
  });
  auto last = submit(create(3));
  runner.run();
  EXPECT_FALSE(failing->result.has_value());  // it saw what `first` did, which may be lost yet
  append_proposals();
  commit_all();
  EXPECT_EQ(leader.view().node_count(), 2u);
  EXPECT_TRUE(first->result->ok());
  EXPECT_TRUE(last->result->ok());
  EXPECT_EQ(failing->result->error().code, ErrorCode::kConstraintViolation);
}

TEST_F(LaneTest, TheRestrictionOfOneJobDoesNotApplyToTheNext) {
  make_tokens();
  uint64_t restricted = 7, next = 7;
  submit([&](graph::GraphTransaction& t) {
    t.restrict(graph::ReadAccess::of({}));
    return read(&restricted)(t);
  });
  submit(read(&next));
  runner.run();
  EXPECT_EQ(restricted, 0u);
  EXPECT_EQ(next, 1u);
}

TEST_F(LaneTest, WhatWroteNothingWaitsForLeadershipAndForTheHeadItRead) {
  submit(create(1));
  runner.run();
  uint64_t seen = 0;
  auto reader = submit(read(&seen));
  runner.run();
  EXPECT_EQ(seen, 1u);
  ASSERT_EQ(leader.confirmations.size(), 1u);
  leader.confirmations[0](Status());
  EXPECT_FALSE(reader->result.has_value());
  append_proposals();
  commit_all();
  ASSERT_TRUE(reader->result && reader->result->ok());
  EXPECT_EQ(**reader->result, 3u);

  auto second = submit(read(&seen));
  runner.run();
  leader.confirmations[1](Error{ErrorCode::kLeadershipLost, "not any more"});
  EXPECT_EQ(second->result->error().code, ErrorCode::kLeadershipLost);
}

TEST_F(LaneTest, AReaderOfADroppedHeadHasToRunAgain) {
  submit(create(1));
  runner.run();
  uint64_t seen = 0;
  auto reader = submit(read(&seen));
  runner.run();
  Envelope foreign;
  foreign.mark = ChainMark{3, 1};
  log.push_back(raft::LogEntry{3, 3, raft::EntryKind::kNormal, encode_envelope(foreign), ""});
  commit_all();
  leader.confirmations[0](Status());  // late
  ASSERT_TRUE(reader->result.has_value());
  ASSERT_FALSE(reader->result->ok());
  EXPECT_EQ(reader->result->error().code, ErrorCode::kLeadershipLost);
}

Status no_other_route(Error why) { return why; }

TEST_F(LaneTest, AConfigurationChangeHasAnEntryOfItsOwn) {
  submit(create(1));
  auto change = submit(create(2), ConfigurationChange{raft::ChangeKind::kAddLearner, 7});
  submit(create(3));
  runner.run();
  ASSERT_EQ(leader.proposals.size(), 3u);
  EXPECT_FALSE(leader.proposals[0].change.has_value());
  ASSERT_TRUE(leader.proposals[1].change.has_value());
  EXPECT_EQ(leader.proposals[1].change->member, 7u);
  EXPECT_FALSE(leader.proposals[2].change.has_value());
  append_proposals();
  commit_all();
  commit_all(follower);
  for (Side* side : {&leader, &follower}) {
    ASSERT_EQ(side->changes.size(), 1u);
    EXPECT_FALSE(side->changes[0].reject);
  }
  EXPECT_EQ(leader.sums(), follower.sums());
}

TEST_F(LaneTest, ATooLargeOneIsRefusedAlone) {
  auto small = submit(create(1));
  auto large = std::make_shared<TestJob>(create(2, 200'000));
  large->origin = LaneJob::Origin::kClient;
  leader.lane.submit(large);
  auto after = submit(create(3));
  runner.run();
  append_proposals();
  commit_all();
  EXPECT_EQ(large->result->error().code, ErrorCode::kTransactionTooLarge);
  EXPECT_NE(large->result->error().message.find("100000"), std::string::npos) << large->result->error().message;
  EXPECT_EQ(small->runs, 1);
  EXPECT_TRUE(small->result->ok());
  EXPECT_TRUE(after->result->ok());
  EXPECT_EQ(leader.view().node_count(), 2u);
}

TEST_F(LaneTest, LosingLeadershipInTheMiddleOfABatchProposesNothing) {
  auto job = submit([this](graph::GraphTransaction& t) {
    leader.chain.close();
    return create(1)(t);
  });
  runner.run();
  EXPECT_TRUE(leader.proposals.empty());
  ASSERT_TRUE(job->result.has_value());
  EXPECT_EQ(job->result->error().code, ErrorCode::kLeadershipLost);
  auto late = submit(create(2));
  runner.run();
  EXPECT_EQ(late->result->error().code, ErrorCode::kNotLeader);
}

TEST_F(LaneTest, HandedOnLeavesNothingBehind) {
  auto job = submit([](graph::GraphTransaction& t) -> Result<LaneJob::Next> {
    static_cast<void>(create(1)(t).ok());
    return LaneJob::Next::kHandedOn;
  });
  runner.run();
  EXPECT_TRUE(leader.proposals.empty());
  EXPECT_FALSE(job->result.has_value());
}

// A transaction beside the lane that wrote something and asks for its commit.
struct Beside {
  std::optional<Result<raft::LogIndex>> result;
  std::shared_ptr<CommitJob> job;
  Beside(Side& side, const TestJob::Body& body, bool claims = false) {
    Chain::Standing now = side.chain.standing();
    auto transaction =
        std::make_unique<ForkTransaction>(now.store, now.leadership, now.applied, Position{}, side.reservations);
    EXPECT_TRUE(body(transaction->graph()).ok());
    if (claims) {
      transaction->begin_commit();
      EXPECT_EQ(transaction->claim_for_commit(), Claim::kFirm);
    }
    std::string change_set = transaction->graph().change_set();
    job = std::make_shared<CommitJob>(
        std::move(transaction), std::move(change_set), side.routes, no_other_route,
        [this](const Result<raft::LogIndex>& index, const graph::WriteCounters&) { result = index; });
  }
};

TEST_F(LaneTest, AJobThatMeetsAReservationRunsAgainAfterItsCommitAndOthersPass) {
  make_tokens();
  const auto scan = [](graph::GraphTransaction& t) {
    static_cast<void>(t.view().scan_nodes(t.label("N")));
    return create(9)(t);
  };
  Beside holder(leader, scan, true);
  const auto blocked = std::make_shared<TestJob>(create(1));
  const auto other = std::make_shared<TestJob>([](graph::GraphTransaction& t) -> Result<LaneJob::Next> {
    GRAFT_TRY(t.create_node(std::vector{t.label("Other")}, {}));
    return LaneJob::Next::kFinish;
  });
  for (const auto& job : {blocked, other}) {
    job->yields = true;
    leader.lane.submit(job);
  }
  runner.run();
  append_proposals();
  commit_all();
  EXPECT_FALSE(blocked->result.has_value());
  EXPECT_TRUE(other->result && other->result->ok());
  EXPECT_EQ(leader.view().node_count(), 2u);

  leader.lane.submit(holder.job);
  runner.run();
  append_proposals();
  commit_all();
  commit_all(follower);
  EXPECT_TRUE(holder.result && holder.result->ok());
  EXPECT_TRUE(blocked->result && blocked->result->ok());
  EXPECT_EQ(blocked->runs, 2);
  EXPECT_EQ(follower.view().node_count(), 4u);
  EXPECT_EQ(follower.sums(), leader.sums());
}

TEST_F(LaneTest, ATransactionOnTheVeryHeadIsSealedAsItStandsAndOthersAreReplayed) {
  make_tokens();
  Beside first(leader, create(1, 1000)), second(leader, create(2, 80'000)), third(leader, create(3, 1000));
  EXPECT_TRUE(
      first.job->ready(
          Chain::Batch{.store = leader.store, .leadership = leader.chain.leadership(), .head = leader.store->head()},
          RecentWrites(0, leader.chain.leadership()->forks), true, [] { return nullptr; }) == std::nullopt)
      << "small ones share a batch";
  leader.lane.submit(second.job);  // large: alone, although others wait
  leader.lane.submit(first.job);   // on what is not the head any more
  leader.lane.submit(third.job);
  runner.run();
  ASSERT_EQ(leader.proposals.size(), 2u);
  EXPECT_EQ(decode_envelope(leader.proposals[0].bytes)->change_sets.size(), 1u);
  EXPECT_EQ(decode_envelope(leader.proposals[1].bytes)->change_sets.size(), 2u);
  append_proposals();
  commit_all();
  Beside alone(leader, create(4));
  leader.lane.submit(alone.job);
  runner.run();
  append_proposals();
  commit_all();
  for (const Beside* one : {&first, &second, &third, &alone}) EXPECT_TRUE(one->result && one->result->ok());
  commit_all(follower);
  EXPECT_EQ(leader.view().node_count(), 5u);
  EXPECT_EQ(leader.sums(), follower.sums());
  EXPECT_EQ(leader.sums(), graph::recompute_state_sums(leader.view()).to_string());
}

TEST_F(LaneTest, WhatASealedTransactionWroteIsSeenByTheReadSetsOfOthers) {
  auto count = [](graph::GraphTransaction& t) -> Result<LaneJob::Next> {
    static_cast<void>(t.view().scan_nodes());
    return create(9)(t);
  };
  make_tokens();
  Beside reader(leader, count), writer(leader, create(1));
  leader.lane.submit(writer.job);
  runner.run();
  leader.lane.submit(reader.job);
  runner.run();
  append_proposals();
  commit_all();
  for (auto& confirm : leader.confirmations) confirm(Status());
  EXPECT_TRUE(writer.result && writer.result->ok());
  ASSERT_TRUE(reader.result.has_value());
  ASSERT_FALSE(reader.result->ok());
  EXPECT_EQ(reader.result->error().code, ErrorCode::kConflict);
}

TEST_F(LaneTest, TheQueueIsBounded) {
  leader.chain.set_draining(true);
  std::vector<std::shared_ptr<TestJob>> jobs;
  for (size_t i = 0; i <= Lane::kMaxQueued; ++i) jobs.push_back(submit(create(1)));
  EXPECT_FALSE(jobs.front()->result.has_value());
  EXPECT_EQ(jobs.back()->result->error().code, ErrorCode::kOverloaded);
  leader.lane.abandon(Error{ErrorCode::kUnavailable, "stopped"});
  EXPECT_EQ(jobs.front()->result->error().code, ErrorCode::kUnavailable);
}

TEST_F(LaneTest, AFollowerReplaysManyEntriesAsOneVersion) {
  for (int batch = 0; batch < 5; ++batch) {
    for (int i = 0; i < 4; ++i) submit(create(batch * 4 + i));
    runner.run();
    append_proposals();
  }
  commit_all();
  storage::VersionNo before = follower.store->applied().number();
  commit_all(follower);
  EXPECT_EQ(follower.store->applied().number(), before + 1);
  EXPECT_EQ(follower.applied, (std::vector<raft::LogIndex>{log.back().index}));
  EXPECT_EQ(follower.view().node_count(), 20u);
  EXPECT_EQ(leader.sums(), follower.sums());
  EXPECT_EQ(leader.chain.applied().mark, follower.chain.applied().mark);
}

TEST_F(LaneTest, EntriesThatDoNotFitAreNoOpsOnAllAlike) {
  submit(create(1));
  runner.run();
  append_proposals();
  raft::LogEntry again = log.back();
  again.index += 1;
  log.push_back(again);  // doubled
  again.index += 1;
  again.term = 3;
  log.push_back(again);  // forwarded into another term
  again.kind = raft::EntryKind::kConfigurationChange;
  again.index += 1;
  again.context.swap(again.data);
  log.push_back(again);  // a change that does not fit changes no members
  commit_all();
  commit_all(follower);
  for (Side* side : {&leader, &follower}) {
    EXPECT_EQ(side->view().node_count(), 1u);
    EXPECT_EQ(side->chain.applied().index, again.index);
    ASSERT_EQ(side->changes.size(), 1u);
    EXPECT_TRUE(side->changes[0].reject);
    EXPECT_FALSE(side->failure.has_value());
  }
  EXPECT_EQ(leader.sums(), follower.sums());
}

TEST_F(LaneTest, EntriesThatASnapshotHoldsAreSkipped) {
  submit(create(1));
  runner.run();
  append_proposals();
  commit_all(follower);
  follower.applier.enqueue(log);  // all of it once more
  runner.run();
  EXPECT_EQ(follower.view().node_count(), 1u);
  follower.applier.enqueue({raft::LogEntry{log.back().index + 1, 2, raft::EntryKind::kNormal, "not an envelope", ""}});
  follower.applier.clear();
  runner.run();
  EXPECT_FALSE(follower.failure.has_value());
}

TEST_F(LaneTest, StateSumsAreComparedAndADifferenceIsTold) {
  submit(create(1));
  runner.run();
  leader.lane.request_sums();
  submit(create(2));
  runner.run();
  append_proposals();
  commit_all();
  commit_all(follower);
  EXPECT_FALSE(leader.failure.has_value());
  EXPECT_FALSE(follower.failure.has_value()) << follower.failure->message;
  Envelope lie;
  lie.kind = PayloadKind::kSums;
  lie.mark = ChainMark{2, 0};
  lie.predecessor = leader.chain.applied().mark.number;
  lie.sums = "something else";
  log.push_back(raft::LogEntry{log.back().index + 1, 2, raft::EntryKind::kNormal, encode_envelope(lie), ""});
  commit_all(follower);
  ASSERT_TRUE(follower.failure.has_value());
  EXPECT_EQ(follower.failure->code, ErrorCode::kCorruption);
  EXPECT_NE(follower.failure->message.find("state differs"), std::string::npos) << follower.failure->message;
}

// In one batch with entries before it, which stand, and after it, which wait.
TEST_F(LaneTest, ApplyingStopsBeforeAnEntryThatDoesNotFit) {
  for (int i = 0; i < 3; ++i) {
    submit(create(i));
    runner.run();
  }
  append_proposals();
  commit_all();
  Envelope bad;
  bad.mark = ChainMark{2, leader.chain.applied().mark.number + 1};
  bad.predecessor = leader.chain.applied().mark.number;
  bad.change_sets = {std::string("\x01\x05\x63", 3)};  // deletes a node that is not there
  const raft::LogIndex stops_at = log.back().index + 1;
  log.push_back(raft::LogEntry{stops_at, 2, raft::EntryKind::kNormal, encode_envelope(bad), ""});
  log.push_back(raft::LogEntry{stops_at + 1, 2, raft::EntryKind::kNormal, "", ""});
  commit_all(follower);
  ASSERT_TRUE(follower.failure.has_value());
  EXPECT_EQ(follower.failure->code, ErrorCode::kCorruption);
  EXPECT_EQ(follower.stopped_at, stops_at);
  EXPECT_EQ(follower.chain.applied().index, stops_at - 1);
  EXPECT_EQ(follower.sums(), leader.sums());
  follower.applier.enqueue({raft::LogEntry{stops_at + 2, 2, raft::EntryKind::kNormal, "", ""}});
  runner.run();
  EXPECT_EQ(follower.chain.applied().index, stops_at - 1);
}

TEST_F(LaneTest, AFailedStoreGetsNoFurtherReplay) {
  leader.chain.set_format(kNewestFormat);  // a replay with a history keeps an undo log
  make_tokens();
  commit_all(follower);
  const raft::LogIndex applied = follower.chain.applied().index;
  submit(create(1));
  runner.run();
  append_proposals();
  // Damage makes a node read as absent, so an entry that deletes that node fails after its earlier changes.
  Envelope half = decode_envelope(log.back().data).value();
  half.change_sets.back() += "\x05\x63";
  log.back().data = encode_envelope(half);
  follower.fail_store();
  commit_all(follower);
  half.predecessor = half.mark.number++;
  follower.applier.enqueue(
      {raft::LogEntry{log.back().index + 1, 2, raft::EntryKind::kNormal, encode_envelope(half), ""}});
  runner.run();
  EXPECT_EQ(follower.chain.applied().index, applied);
  EXPECT_FALSE(follower.failure.has_value());
}

TEST_F(LaneTest, AnEntryOfANewerFormatIsOneForAnotherProgram) {
  log.push_back(raft::LogEntry{3, 2, raft::EntryKind::kNormal, "\x63", ""});
  commit_all(follower);
  ASSERT_TRUE(follower.failure.has_value());
  EXPECT_EQ(follower.failure->code, ErrorCode::kUnsupported);
  EXPECT_NE(follower.failure->message.find("format 99"), std::string::npos) << follower.failure->message;
  EXPECT_EQ(follower.stopped_at, 3u);
}

}  // namespace
}  // namespace graft::replication
