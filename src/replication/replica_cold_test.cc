// Tests that the shared roles do not wait for cold pages, and that back-pressure spares small writes (ADR 0034).

#include <random>

#include <absl/cleanup/cleanup.h>

#include "graph/pages/sorted_build.h"
#include "replication/commit/pressure/back_pressure.h"
#include "replication/test_replica.h"

namespace graft::replication {
namespace {

class ColdClusterTest : public ReplicaTest {
 protected:
  using Change = std::function<Status(graph::GraphTransaction&)>;
  static constexpr uint64_t kNodes = 12'000;

  void start(uint64_t large_bytes = 2 << 20) {
    for (raft::MemberId id = 1; id <= 3; ++id) {
      TestNode& added = add(id, members(3));
      added.checkpoint_interval = std::chrono::seconds(1);
      added.min_cold_bytes = 0;
      added.large_bytes = large_bytes;
      ASSERT_TRUE(added.start().ok());
    }
    ASSERT_TRUE(eventually([&] { return leader().replica().status().format == kNewestFormat; }));
    for (const auto& n : nodes_)
      if (n.get() != &leader()) followers.push_back(n.get());
    for (TestNode* follower : followers) ASSERT_TRUE(eventually([&] { return follower->read(true).ok(); }));
  }

  static std::shared_ptr<ClientWrite> repeated(uint64_t times, const Change& change) {
    return std::make_shared<TestWork>([=](graph::GraphTransaction& t, bool) -> Result<ClientWrite::Outcome> {
      for (uint64_t i = 0; i < times; ++i) GRAFT_TRY(change(t));
      return ClientWrite::Outcome::kDone;
    });
  }
  void write_everywhere(const std::shared_ptr<ClientWrite>& work) {
    const Result<CommitOutcome> outcome = leader().write(work);
    ASSERT_TRUE(outcome.ok()) << outcome.error().message;
    for (TestNode* follower : followers) ASSERT_TRUE(follower->read(true).ok());
  }
  void pass(env::Duration time) {
    for (const env::Duration end = environment_->now() + time; environment_->now() < end;) environment_->advance();
  }
  // The texts have little in common, so that they fill many pages in compressed form too.
  graph::Value random_text() {
    std::string text(120, ' ');
    for (char& c : text) c = static_cast<char>(' ' + random() % 95);
    return graph::Value::string(text);
  }

  static Change index_on(const std::string& key) {
    return [key](graph::GraphTransaction& t) -> Status {
      graph::IndexDefinition index;
      index.name = key;
      index.labels_or_types = {t.label("N")};
      index.keys = {t.property_key(key)};
      GRAFT_TRY(t.create_index(std::move(index)));
      return {};
    };
  }

  void load() {
    write_everywhere(repeated(1, index_on("name")));
    write_everywhere(repeated(kNodes, create));
    const graph::GraphView view(leader().replica().applied().version);
    const auto cursor = view.scan_nodes();
    for (graph::NodeId id = 0; cursor->next({&id, 1}) > 0;) ids.push_back(id);
    write_everywhere(repeated(5 * kNodes, connect));
  }

  // Runs the work on members whose pages are all on the disk. Every commit needs the same few pages, such as those with
  // counters, which a running member has in memory.
  void expect_prefetched(const char* what, const std::function<void()>& work) {
    SCOPED_TRACE(what);
    constexpr double kPagesOfEveryCommit = 12;
    pass(std::chrono::seconds(4));
    SimulatedEnvironment::current().empty_page_caches();
    pass(std::chrono::seconds(1));
    write_everywhere(repeated(1, connect));
    std::vector<Faults> before;
    for (const auto& n : nodes_) before.push_back(faults_of(*n));
    work();
    for (size_t i = 0; i < nodes_.size(); ++i) {
      EXPECT_LE(faults_of(node(i)).shared - before[i].shared, kPagesOfEveryCommit) << "node " << i + 1;
      EXPECT_GT(faults_of(node(i)).other - before[i].other, 2 * kPagesOfEveryCommit) << "node " << i + 1;
    }
  }

  struct Faults {
    double shared, other;
  };
  static Faults faults_of(const TestNode& n) {
    const MemberMetrics& m = *n.metrics;
    return {m.lane_waits.page_faults.Value() + m.apply_waits.page_faults.Value() + m.raft_waits.page_faults.Value(),
            m.other_waits.page_faults.Value()};
  }

  // The flag is set when the write has committed.
  std::shared_ptr<bool> write_in_background(const std::shared_ptr<ClientWrite>& work) {
    auto committed = std::make_shared<bool>(false);
    leader().replica().autocommit(work,
                                  [committed](const Result<CommitOutcome>& outcome) { *committed = outcome.ok(); });
    return committed;
  }

  std::mt19937_64 random{1};
  std::vector<graph::NodeId> ids;
  std::vector<TestNode*> followers;
  const ReleaseFlag released = std::make_shared<std::atomic<bool>>(false);

  const Change create = [this](graph::GraphTransaction& t) -> Status {
    GRAFT_TRY(t.create_node(std::vector{t.label("N")},
                            {{t.property_key("name"), random_text()}, {t.property_key("bio"), random_text()}}));
    return {};
  };
  const Change connect = [this](graph::GraphTransaction& t) -> Status {
    const graph::NodeId end = ids[random() % (random() % 2 == 0 ? 20 : ids.size())];  // some nodes are hubs
    GRAFT_TRY(t.create_relationship(t.type("R"), ids[random() % ids.size()], end,
                                    {{t.property_key("w"), graph::Value::integer(1)}}));
    return {};
  };
  const Change rename = [this](graph::GraphTransaction& t) {
    return t.set_node_property(ids[random() % ids.size()], t.property_key("name"), random_text());
  };
  const Change remove = [this](graph::GraphTransaction& t) {
    std::swap(ids[20 + random() % (ids.size() - 20)], ids.back());
    const graph::NodeId id = ids.back();
    ids.pop_back();
    return t.detach_delete_node(id);
  };
};

TEST_F(ColdClusterTest, SharedRolesFindTheirPagesFetched) {
  start();
  load();
  expect_prefetched("small writes", [&] {
    for (int i = 0; i < 200; ++i) write_everywhere(repeated(1, connect));
  });
  expect_prefetched("relationships", [&] { write_everywhere(repeated(1000, connect)); });
  expect_prefetched("indexed properties", [&] { write_everywhere(repeated(100, rename)); });
  expect_prefetched("indexed nodes", [&] { write_everywhere(repeated(300, create)); });
  expect_prefetched("deletions", [&] { write_everywhere(repeated(50, remove)); });
  expect_prefetched("a transaction that the lane replays", [&] {
    std::unique_ptr<ForkTransaction> transaction = leader().begin().value();
    ASSERT_TRUE(repeated(150, connect)->run(transaction->graph(), ClientWrite::Budget::kWorker).ok());
    write_everywhere(repeated(1, connect));
    ASSERT_TRUE(leader().commit(std::move(transaction)).ok());
    write_everywhere(repeated(1, connect));
  });
  expect_prefetched("an index build", [&] {
    write_everywhere(repeated(1, index_on("bio")));
    ASSERT_TRUE(eventually([&] {
      return graph::GraphView(leader().replica().applied().version).catalog().indexes().rbegin()->state ==
             graph::IndexState::kOnline;
    }));
    write_everywhere(repeated(1, connect));
  });
}

TEST_F(ColdClusterTest, ASortedBuildIsFetchedToo) {
  graph::sorted_build_limits = {.min_entities = 0, .run_bytes = 50'000};
  const absl::Cleanup restore = [] { graph::sorted_build_limits = {}; };
  start();
  load();
  const auto percent = [&] {
    const graph::GraphView view(leader().replica().applied().version);
    return view.index_populated_percent(*view.catalog().indexes().rbegin());
  };
  expect_prefetched("a sorted build", [&] {
    write_everywhere(repeated(1, index_on("bio")));
    ASSERT_TRUE(eventually([&] { return percent() == 100; }));
    write_everywhere(repeated(1, connect));
  });
}

TEST_F(ColdClusterTest, CommitsOfSeveralEntriesAreFetchedToo) {
  start(8 << 10);
  load();
  expect_prefetched("in parts", [&] { write_everywhere(repeated(100, rename)); });
  expect_prefetched("through a shadow", [&] {
    std::unique_ptr<ForkTransaction> transaction = leader().begin().value();
    transaction->graph().spill_to(
        [](uint64_t bytes) { return std::shared_ptr<char>(new char[bytes], std::default_delete<char[]>()); });
    ASSERT_TRUE(repeated(1000, connect)->run(transaction->graph(), ClientWrite::Budget::kWorker).ok());
    ASSERT_TRUE(leader().commit(std::move(transaction)).ok());
    write_everywhere(repeated(1, connect));
  });
}

TEST_F(ColdClusterTest, ACostlyCommitWaitsUntilAMajorityHasItsPagesWhileSmallWritesPass) {
  start();
  load();
  pass(std::chrono::seconds(4));
  SimulatedEnvironment::current().empty_page_caches();
  pass(std::chrono::seconds(1));
  write_everywhere(repeated(1, connect));
  followers[0]->hang_workers(released);
  followers[1]->hang_workers(std::make_shared<std::atomic<bool>>(false));
  const std::shared_ptr<bool> committed = write_in_background(repeated(1000, connect));
  pass(std::chrono::seconds(1));
  write_everywhere(repeated(1, connect));
  EXPECT_FALSE(*committed);
  *released = true;
  EXPECT_TRUE(eventually([&] { return *committed; }));

  // Prefetching is only a hint, so members that never answer cannot prevent a commit.
  followers[0]->hang_workers(std::make_shared<std::atomic<bool>>(false));
  write_everywhere(repeated(1000, rename));
}

TEST_F(ColdClusterTest, AWriteThatWaitsForFollowersEndsBeforeTheStoreCloses) {
  start();
  load();
  pass(std::chrono::seconds(4));
  SimulatedEnvironment::current().empty_page_caches();
  pass(std::chrono::seconds(1));
  write_everywhere(repeated(1, connect));
  for (TestNode* follower : followers) follower->hang_workers(released);
  TestNode& ending = leader();
  Awaited<Result<CommitOutcome>> outcome;
  // The callback pins a version, as a client's statement does.
  ending.replica().autocommit(repeated(1000, connect),
                              [pin = ending.replica().applied().version,
                               done = outcome.callback()](Result<CommitOutcome> result) { done(std::move(result)); });
  pass(std::chrono::seconds(1));
  ending.kill();
  const Result<CommitOutcome> ended = outcome.get();
  ASSERT_FALSE(ended.ok());
  EXPECT_TRUE(is_retryable(ended.error().code)) << ended.error().message;
}

TEST_F(ColdClusterTest, LaggingFollowersDelayBulkWritesFirstAndCauseNoElection) {
  start();
  TestNode& first = leader();
  const raft::Term term = first.replica().status().raft.term;
  for (TestNode* follower : followers) follower->hang_apply(released);
  ASSERT_TRUE(first.write(repeated(200, create)).ok());
  ASSERT_TRUE(eventually([&] { return first.metrics->back_pressure.Value() == 1; }));
  const std::shared_ptr<bool> bulk = write_in_background(repeated(200, create));
  ASSERT_TRUE(first.write(repeated(1, create)).ok());
  ASSERT_TRUE(eventually([&] { return first.metrics->back_pressure.Value() == 2; }));
  ASSERT_TRUE(first.write(repeated(1, create)).ok());

  std::shared_ptr<bool> last_of_flood;
  for (int i = 0; i < 2000; ++i) last_of_flood = write_in_background(repeated(1, create));
  pass(std::chrono::seconds(15));
  EXPECT_EQ(first.metrics->back_pressure.Value(), 3);
  EXPECT_FALSE(*bulk || *last_of_flood);
  EXPECT_GT(first.nodes(), 300U);

  *released = true;
  EXPECT_TRUE(eventually([&] { return *bulk && *last_of_flood; }));
  EXPECT_EQ(first.nodes(), 2402U);
  EXPECT_EQ(first.replica().status().raft.term, term);
}

TEST(BackPressure, OnlyTheDatabaseThatCausesThePressureLosesItsBulkWrites) {
  using std::chrono::seconds;
  BackPressure pressure;
  pressure.charge_load(1, seconds(1));
  pressure.charge_load(2, 2 * kSmallWriteCost);
  pressure.set(BackPressure::Level::kBulkWaits, seconds(1));
  EXPECT_FALSE(pressure.admits_bulk(1));
  EXPECT_TRUE(pressure.admits_bulk(2) && pressure.admits_bulk(3));
  pressure.charge_load(3, seconds(1));
  EXPECT_FALSE(pressure.admits_bulk(3));

  for (int second = 2; second < 1000; ++second) {
    pressure.set(BackPressure::Level::kRateLimited, seconds(second));
    ASSERT_TRUE(pressure.admits_bulk(2));
    pressure.charge_load(2, 2 * kSmallWriteCost);
    pressure.charge_bulk(2, 2 * kSmallWriteCost);
    ASSERT_FALSE(pressure.admits_bulk(1) || pressure.admits_bulk(2));
    ASSERT_TRUE(pressure.admits_small(2));
  }

  for (int second = 1000; second < 1020; ++second) pressure.set(BackPressure::Level::kNone, seconds(second));
  pressure.charge_load(2, seconds(1));
  pressure.set(BackPressure::Level::kBulkWaits, seconds(1020));
  EXPECT_TRUE(pressure.admits_bulk(1));
  EXPECT_FALSE(pressure.admits_bulk(2));
}

TEST(BackPressure, EachDatabasePaysForItsOwnSmallWrites) {
  BackPressure pressure;
  pressure.set(BackPressure::Level::kRateLimited, std::chrono::seconds(1));
  pressure.charge_small(1, kSmallWriteCost);
  EXPECT_FALSE(pressure.admits_small(1));
  EXPECT_TRUE(pressure.admits_small(2));
  pressure.set(BackPressure::Level::kRateLimited, std::chrono::seconds(2));
  EXPECT_TRUE(pressure.admits_small(1));
}

}  // namespace
}  // namespace graft::replication
