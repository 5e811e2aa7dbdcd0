// One member alone: lane, commit, recovery, explicit transactions.

#include <gmock/gmock.h>

#include "graph/read/read_access.h"
#include "replication/test_replica.h"

namespace graft::replication {
namespace {

class SingleReplicaTest : public ReplicaTest {
 protected:
  void SetUp() override {
    add(1, members(1));
    Status started = node(0).start();
    ASSERT_TRUE(started.ok()) << started.error().message;
    leader();
  }
};

using RealSingleReplicaTest = WithRealDoors<SingleReplicaTest>;

TEST_F(SingleReplicaTest, CommitsAndReads) {
  auto outcome = node(0).write(create_node("person", 7));
  ASSERT_TRUE(outcome.ok()) << outcome.error().message;
  EXPECT_EQ(outcome->counters.nodes_created, 1u);
  auto version = node(0).read(true);
  ASSERT_TRUE(version.ok()) << version.error().message;
  EXPECT_EQ(graph::GraphView(version->version).node_count(), 1u);
  EXPECT_GE(version->position.index, outcome->position.index);
  EXPECT_EQ(version->position.cluster.size(), 32u);
}

TEST_F(SingleReplicaTest, AcknowledgedWritesSurviveAKill) {
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(node(0).write(create_node("person", i)).ok());
  std::string sums = node(0).sums();
  for (int round = 0; round < 3; ++round) {
    node(0).kill();
    Status started = node(0).start();
    ASSERT_TRUE(started.ok()) << started.error().message;
    leader();
    auto version = node(0).read(true);
    ASSERT_TRUE(version.ok()) << version.error().message;
    EXPECT_EQ(graph::GraphView(version->version).node_count(), 200u);
    EXPECT_EQ(node(0).sums(), sums);
  }
}

TEST_F(RealSingleReplicaTest, RecoversFromCheckpointAndLog) {
  node(0).kill();
  node(0).checkpoint_interval = std::chrono::milliseconds(1);
  ASSERT_TRUE(node(0).start().ok());
  leader();
  uint64_t written = 0;
  // Until checkpoints have happened in the middle of the writes.
  const auto write = [&] { EXPECT_TRUE(node(0).write(create_node("person", static_cast<int64_t>(written++))).ok()); };
  ASSERT_TRUE(eventually([&] {
    write();
    return node(0).metrics->checkpoint.Collect().histogram.sample_count >= 3;
  }));
  write();
  std::string sums = node(0).sums();
  node(0).kill();
  ASSERT_TRUE(node(0).start().ok());
  leader();
  ASSERT_TRUE(node(0).read(true).ok());
  EXPECT_EQ(node(0).nodes(), written);
  EXPECT_EQ(node(0).sums(), sums);
  EXPECT_EQ(graph::recompute_state_sums(graph::GraphView(node(0).replica().applied().version)).to_string(), sums);
}

TEST_F(SingleReplicaTest, CleanStopAndStart) {
  ASSERT_TRUE(node(0).write(create_node("person", 1)).ok());
  node(0).stop();
  ASSERT_TRUE(exists(node(0).directory() + "/clean-stop"));
  ASSERT_TRUE(node(0).start().ok());
  leader();
  ASSERT_TRUE(node(0).read(true).ok());
  EXPECT_EQ(node(0).nodes(), 1u);
}

TEST_F(SingleReplicaTest, ManyAtOnceShareBatches) {
  constexpr int kWrites = 2000;
  std::atomic<int> done{0};
  std::atomic<int> failed{0};
  for (int i = 0; i < kWrites; ++i) {
    node(0).replica().autocommit(create_node("person", i), [&](Result<CommitOutcome> outcome) {
      if (!outcome.ok()) ++failed;
      ++done;
    });
  }
  ASSERT_TRUE(eventually([&] { return done == kWrites; }));
  EXPECT_EQ(failed, 0);
  EXPECT_EQ(node(0).nodes(), uint64_t{kWrites});
  EXPECT_LT(node(0).replica().status().log_last, uint64_t{kWrites});
}

TEST_F(SingleReplicaTest, AFailedStatementLeavesNothing) {
  auto outcome =
      node(0).write(std::make_shared<TestWork>([](graph::GraphTransaction& t, bool) -> Result<ClientWrite::Outcome> {
        std::vector<graph::LabelId> labels{t.label("person")};
        GRAFT_TRY_ASSIGN(graph::NodeId id, t.create_node(labels, {}));
        static_cast<void>(id);
        return Error{ErrorCode::kArithmetic, "division by zero"};
      }));
  ASSERT_FALSE(outcome.ok());
  EXPECT_EQ(outcome.error().code, ErrorCode::kArithmetic);
  EXPECT_EQ(node(0).nodes(), 0u);
  ASSERT_TRUE(node(0).write(create_node("person", 1)).ok());
  EXPECT_EQ(node(0).nodes(), 1u);
}

TEST_F(SingleReplicaTest, ALargeStatementRunsBesideTheLane) {
  std::atomic<int> runs{0};
  auto outcome = node(0).write(
      std::make_shared<TestWork>([&](graph::GraphTransaction& t, bool with_budget) -> Result<ClientWrite::Outcome> {
        ++runs;
        std::vector<graph::LabelId> labels{t.label("person")};
        for (int i = 0; i < 10; ++i) {
          if (with_budget && i == 5) return ClientWrite::Outcome::kOverBudget;
          GRAFT_TRY_ASSIGN(graph::NodeId id, t.create_node(labels, {}));
          static_cast<void>(id);
        }
        return ClientWrite::Outcome::kDone;
      }));
  ASSERT_TRUE(outcome.ok()) << outcome.error().message;
  EXPECT_EQ(runs, 2);
  EXPECT_EQ(outcome->counters.nodes_created, 10u);
  EXPECT_EQ(node(0).nodes(), 10u);
}

Status require_unique_numbers(graph::GraphTransaction& t) {
  graph::ConstraintDefinition unique;
  unique.name = "numbers";
  unique.kind = graph::ConstraintKind::kUnique;
  unique.label_or_type = t.label("person");
  unique.keys = {t.property_key("number")};
  return t.create_constraint(unique);
}

TEST_F(SingleReplicaTest, AnErrorOfTheCommitQuotesNoValueThatTheTransactionMayNotRead) {
  constexpr int64_t kHidden = 4711;
  ASSERT_TRUE(node(0).write(create_node("person", kHidden)).ok());
  auto restricted = node(0).begin();
  ASSERT_TRUE(restricted.ok());
  (*restricted)->graph().restrict(graph::ReadAccess::of({}));
  ASSERT_TRUE(require_unique_numbers((*restricted)->graph()).ok());
  ASSERT_TRUE(node(0).write(create_node("person", kHidden)).ok());  // commits first, so only the replay fails
  const auto outcome = node(0).commit(std::move(*restricted));
  ASSERT_FALSE(outcome.ok());
  EXPECT_EQ(outcome.error().code, ErrorCode::kConflict);
  EXPECT_THAT(outcome.error().message,
              testing::HasSubstr("A node that you may not see in full already exists with the label `person`"));
  EXPECT_THAT(outcome.error().message, testing::Not(testing::HasSubstr(std::to_string(kHidden))));
}

TEST_F(RealSingleReplicaTest, ADuplicateThatCommitsFirstFailsTheCreationOfAUniquenessConstraint) {
  ASSERT_TRUE(node(0).write(create_node("person", 1)).ok());
  bool has_duplicate = false;
  const auto outcome = node(0).write(
      std::make_shared<TestWork>([&](graph::GraphTransaction& t, bool on_lane) -> Result<ClientWrite::Outcome> {
        if (on_lane) return ClientWrite::Outcome::kOverBudget;
        GRAFT_TRY(require_unique_numbers(t));
        if (!std::exchange(has_duplicate, true)) GRAFT_TRY(node(0).write(create_node("person", 1)));
        return ClientWrite::Outcome::kDone;
      }));
  ASSERT_FALSE(outcome.ok());
  EXPECT_EQ(outcome.error().code, ErrorCode::kConstraintCreationFailed) << outcome.error().message;
}

TEST_F(SingleReplicaTest, ExplicitTransactionsAreSerializable) {
  ASSERT_TRUE(node(0).write(create_node("counter", 0)).ok());
  auto increment = [](ForkTransaction& t) {
    auto& g = t.graph();
    auto key = g.property_key("number");
    std::vector<graph::NodeId> ids(1);
    auto cursor = g.view().scan_nodes(g.label("counter"));
    EXPECT_EQ(cursor->next(ids), 1u);
    int64_t value = g.view().node_property(ids[0], key).as_integer();
    EXPECT_TRUE(g.set_node_property(ids[0], key, graph::Value::integer(value + 1)).ok());
  };
  auto first = node(0).begin();
  auto second = node(0).begin();
  ASSERT_TRUE(first.ok()) << first.error().message;
  ASSERT_TRUE(second.ok());
  increment(**first);
  increment(**second);
  auto one = node(0).commit(std::move(*first));
  ASSERT_TRUE(one.ok()) << one.error().message;
  auto two = node(0).commit(std::move(*second));
  ASSERT_FALSE(two.ok());
  EXPECT_EQ(two.error().code, ErrorCode::kConflict);
}

// A transaction that reads and counts up, and can be repeated as long as what it told its client stays the same.
class Increment {
 public:
  explicit Increment(bool tells) : tells_(tells) {}
  Result<ClientWrite::Outcome> run(graph::GraphTransaction& g, bool with_budget) {
    ++runs;
    if (with_budget && too_long) return ClientWrite::Outcome::kOverBudget;
    const auto key = g.property_key("number");
    std::vector<graph::NodeId> ids(1);
    EXPECT_EQ(g.view().scan_nodes(g.label("counter"))->next(ids), 1u);
    const int64_t value = g.view().node_property(ids[0], key).as_integer() + 1;
    if (tells_ && told_ && *told_ != value) return Error{ErrorCode::kConflict, "another value"};
    told_ = value;
    GRAFT_TRY(g.set_node_property(ids[0], key, graph::Value::integer(value)));
    GRAFT_TRY_ASSIGN(made, g.create_node(std::vector<graph::LabelId>{g.label("log")}, {}));
    return ClientWrite::Outcome::kDone;
  }
  std::shared_ptr<ClientWrite> again() {
    return std::make_shared<TestWork>(
        [this](graph::GraphTransaction& t, bool with_budget) { return run(t, with_budget); });
  }
  graph::NodeId made = graph::kNoId;
  int runs = 0;
  bool too_long = false;

 private:
  const bool tells_;
  std::optional<int64_t> told_;
};

TEST_F(SingleReplicaTest, ATransactionThatMetAConflictIsRepeated) {
  ASSERT_TRUE(node(0).write(create_node("counter", 0)).ok());
  for (bool too_long : {false, true}) {
    Increment one(false), two(false), teller(true);
    two.too_long = too_long;
    auto first = node(0).begin(), second = node(0).begin(), third = node(0).begin();
    ASSERT_TRUE(one.run((*first)->graph(), false).ok());
    ASSERT_TRUE(two.run((*second)->graph(), false).ok());
    ASSERT_TRUE(teller.run((*third)->graph(), false).ok());
    const graph::NodeId known = two.made;
    ASSERT_TRUE(node(0).commit(std::move(*first), one.again()).ok());
    auto repeated = node(0).commit(std::move(*second), two.again());
    ASSERT_TRUE(repeated.ok()) << repeated.error().message;
    EXPECT_EQ(one.runs, 1);
    EXPECT_EQ(two.runs, too_long ? 3 : 2);
    EXPECT_EQ(two.made, known) << "its client may know the id";
    EXPECT_EQ(repeated->counters.nodes_created, 1u);
    auto told = node(0).commit(std::move(*third), teller.again());
    ASSERT_FALSE(told.ok());
    EXPECT_EQ(told.error().code, ErrorCode::kConflict);
  }
  EXPECT_EQ(node(0).nodes(), 5u);
}

// Each run reads one node more than the one before, and just that one is changed meanwhile.
TEST_F(RealSingleReplicaTest, ALongWriteCommitsAlthoughItsRunsReadMoreAndMore) {
  constexpr size_t kNodes = 8;
  for (size_t i = 0; i < kNodes; ++i) ASSERT_TRUE(node(0).write(create_node("counter", 0)).ok());
  std::vector<graph::NodeId> ids(kNodes);
  const graph::GraphView before(node(0).replica().applied().version);
  ASSERT_EQ(before.scan_nodes(*before.catalog().label("counter"))->next(ids), kNodes);
  const graph::PropertyKeyId key = *before.catalog().property_key("number");
  size_t runs = 0;
  std::atomic<size_t> others_done = 0;
  const auto someone_waits = [&] {
    return std::ranges::any_of(node(0).replica().write_waits(),
                               [](const WriteWait& w) { return w.blocked_by.has_value(); });
  };
  const auto long_write = [&](graph::GraphTransaction& t, bool on_lane) -> Result<ClientWrite::Outcome> {
    if (on_lane) return ClientWrite::Outcome::kOverBudget;
    const graph::NodeId id = ids.at(runs++);
    const int64_t read = t.view().node_property(id, key).as_integer();
    const auto other = [id, key](graph::GraphTransaction& on_head, bool) -> Result<ClientWrite::Outcome> {
      const int64_t now = on_head.view().node_property(id, key).as_integer();
      GRAFT_TRY(on_head.set_node_property(id, key, graph::Value::integer(now + 1)));
      return ClientWrite::Outcome::kDone;
    };
    node(0).replica().autocommit(std::make_shared<TestWork>(other),
                                 [&](const Result<CommitOutcome>& outcome) { others_done += outcome.ok() ? 1 : 0; });
    EXPECT_TRUE(eventually([&] { return others_done == runs || someone_waits(); }));
    GRAFT_TRY(t.set_node_property(id, key, graph::Value::integer(read + 100)));
    return ClientWrite::Outcome::kDone;
  };
  ASSERT_TRUE(node(0).write(std::make_shared<TestWork>(long_write)).ok());
  ASSERT_EQ(runs, 5u) << "optimistic; three times with the last run's node reserved; with the key reserved";
  ASSERT_TRUE(eventually([&] { return others_done == runs; }));
  EXPECT_EQ(graph::GraphView(node(0).replica().applied().version).node_property(ids[4], key).as_integer(), 101);
}

TEST_F(SingleReplicaTest, ForeignBookmarksAreRefused) {
  auto foreign = node(0).read(false, {"graft:00000000000000000000000000000000:1:1"});
  ASSERT_FALSE(foreign.ok());
  EXPECT_EQ(foreign.error().code, ErrorCode::kBookmark);
  auto malformed = node(0).read(false, {"neo4j:1"});
  ASSERT_FALSE(malformed.ok());
  EXPECT_EQ(malformed.error().code, ErrorCode::kBookmark);
  auto own = node(0).write(create_node("person", 1));
  ASSERT_TRUE(own.ok());
  EXPECT_TRUE(node(0).read(false, {own->position.bookmark()}).ok());
}

TEST_F(SingleReplicaTest, TheLastVoterStays) {
  Awaited<Status> removed;
  node(0).replica().remove_member(1, false, nullptr, removed.callback());
  Status status = removed.get();
  ASSERT_FALSE(status.ok());
  EXPECT_NE(status.error().message.find("last voter"), std::string::npos);
}

}  // namespace
}  // namespace graft::replication
