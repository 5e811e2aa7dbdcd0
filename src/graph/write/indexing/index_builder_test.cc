// Sorted builds beside writers, against a plain model. The leader's rollbacks and repacking give it other page borders
// than its follower.

#include <map>
#include <random>

#include "graph/pages/short_leaf.h"
#include "graph/pages/sorted_build.h"
#include "graph/read/stored_format.h"
#include "graph/write/change_prefetcher.h"
#include "graph/write/databases/graph_copy.h"
#include "graph/write/test_model.h"
#include "graph/write/writer.h"
#include "testing/setting.h"

namespace graft::graph {
namespace {

struct SortedBuildCase {
  explicit SortedBuildCase(uint64_t seed, int entities = 150) : random(seed) {
    definition = {.name = "built",
                  .entity = seed % 2 == 0 ? EntityKind::kNode : EntityKind::kRelationship,
                  .unique = seed / 2 % 2 == 0,
                  .state = IndexState::kPopulating};
    write([&](GraphTransaction& t) {
      definition.labels_or_types = {is_of_nodes() ? t.label("L") : t.type("T")};
      definition.keys = {t.property_key("a")};
      if (seed / 4 % 2 != 0) definition.keys.push_back(t.property_key("b"));
      hub = t.create_node({}, {}).value();
      for (int i = 0; i < entities; ++i) create(t);
      definition.id = t.create_index(definition).value();
    });
  }

  bool is_of_nodes() const { return definition.entity == EntityKind::kNode; }
  IndexState state() { return follower.view().catalog().indexes().begin()->state; }
  SortedBuild build(const GraphView& view) const { return {view.reader(), view.meta(), definition.id}; }
  uint64_t any_id() { return std::next(model.begin(), static_cast<ptrdiff_t>(random() % model.size()))->first; }
  Value new_value() {
    const auto n = static_cast<int64_t>(definition.unique ? random() >> 1 : random() % 30);
    if (n % 5 == 0) return Value::list({Value::integer(n)});
    if (n == 7) return Value::string(std::string(kMaxTreeKeyBytes - random() % 32, 'x'));
    return n % 2 == 0 ? Value::integer(n)
                      : Value::string(std::to_string(n) + std::string(static_cast<size_t>(n % 200), 'x'));
  }

  void write(const std::function<void(GraphTransaction&)>& body) {
    auto t = leader.begin();
    body(*t);
    const ChangeSetBytes changes = leader.commit(std::move(t));
    const GraphView before = follower.view();
    ChangePrefetcher prefetcher(before);
    prefetcher.add_change_set(changes);
    prefetcher.finish();
    ASSERT_TRUE(follower.apply(changes).ok());
    ASSERT_EQ(state_sums(leader.view()).to_string(), state_sums(follower.view()).to_string());
  }
  void create(GraphTransaction& t) {
    PropertyList properties{{definition.keys[0], new_value()}};
    if (definition.keys.size() > 1) properties.emplace_back(definition.keys[1], Value::boolean(true));
    const Result<uint64_t> id = is_of_nodes()
                                    ? t.create_node(definition.labels_or_types, properties)
                                    : t.create_relationship(definition.labels_or_types[0], hub, hub, properties);
    model[id.value()] = properties[0].second;
  }
  bool set(GraphTransaction& t, uint64_t id, const Value& value) {
    const PropertyKeyId key = definition.keys[0];
    if (!(is_of_nodes() ? t.set_node_property(id, key, value) : t.set_relationship_property(id, key, value)).ok())
      return false;
    model[id] = value;
    return true;
  }
  void change_randomly(GraphTransaction& t) {
    const uint64_t id = any_id(), choice = random() % 6;
    if (choice < 2) return create(t);
    if (choice < 4) {
      EXPECT_TRUE(set(t, id, new_value()));
      return;
    }
    if (!is_of_nodes()) EXPECT_TRUE(t.delete_relationship(id).ok());
    else EXPECT_TRUE((choice == 4 ? t.delete_node(id) : t.remove_label(id, definition.labels_or_types[0])).ok());
    model.erase(id);
  }
  void slice(uint64_t entities) {
    write([&](GraphTransaction& t) { t.index_build_slice(definition.id, entities, &failure).value(); });
  }
  void finish() {
    while (state() == IndexState::kPopulating && !::testing::Test::HasFailure()) slice(1 + random() % 40);
  }
  void busy_slice(GraphTransaction& t) {
    change_randomly(t);
    t.index_build_slice(definition.id, random() % 25).value();
    change_randomly(t);
  }
  void roll_back_some_work(GraphTransaction& t) {
    const auto model_before = model;
    const auto savepoint = t.savepoint();
    for (uint64_t n = random() % 3; n > 0; --n) busy_slice(t);
    EXPECT_TRUE(random() % 4 != 0 || t.drop_index(definition.name).ok());
    t.rollback_to(savepoint);
    model = model_before;
  }
  void repack_leader() {
    GraphWriter writer(leader.store().fork(leader.store().head()));
    writer.repack_index(definition.id, "", 100);
    leader.store().append_head(writer.release_fork());
    leader.store().advance_applied();
  }

  void expect_sums() {
    EXPECT_EQ(recompute_state_sums(leader.view()).to_string(), state_sums(follower.view()).to_string());
  }
  void expect_model(const GraphView& view) {
    std::vector<uint64_t> ids;
    ids.reserve(model.size());
    for (const auto& [id, value] : model) ids.push_back(id);
    std::ranges::stable_sort(ids, [&](uint64_t a, uint64_t b) { return compare_order(model[a], model[b]) < 0; });
    const IndexDefinition& index = *view.catalog().indexes().begin();
    EXPECT_EQ(index.state, IndexState::kOnline);
    EXPECT_EQ(drain(*view.index_range(index.id, nullptr, nullptr, false)), ids);
    std::erase_if(ids, [&](uint64_t id) { return model[id].type() != ValueType::kString; });
    const IndexBound strings{{Value::string("")}, true};
    for (const bool descending : {false, true}) {
      EXPECT_EQ(drain(*view.index_range(index.id, &strings, nullptr, descending), 30), ids);
      std::ranges::reverse(ids);
    }
    EXPECT_TRUE(!index.unique || view.index_distinct(index.id) == model.size());
    EXPECT_FALSE(build(view).exists());
  }
  bool has_short_leaf() {
    const GraphView view = follower.view();
    bool found = false;
    view.reader().for_each_page(index_table(view.meta().generation, definition.id), 1,
                                [&](storage::PageNo, storage::PageView page) {
                                  found = is_short_leaf(TreeNode(page));
                                  return !found;
                                });
    return found;
  }

  std::mt19937_64 random;
  TestGraph leader, follower;
  IndexDefinition definition;
  NodeId hub = kNoId;
  std::map<uint64_t, Value> model;
  std::string failure;
};

class SortedBuildTest : public ::testing::Test {
 protected:
  void SetUp() override { sorted_build_limits = {.min_entities = 100, .run_bytes = 600, .fan_in = 4}; }
  void TearDown() override { sorted_build_limits = {}; }
};

TEST_F(SortedBuildTest, BuildsBesideWritersAgreeWithTheModel) {
  for (uint64_t seed = 0; seed < test_setting("GRAFT_INDEX_SEEDS", 16u) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SortedBuildCase c(seed);
    int merges = 0;
    while (c.state() == IndexState::kPopulating && !HasFailure()) {
      c.write([&](GraphTransaction& t) {
        c.roll_back_some_work(t);
        c.busy_slice(t);
      });
      merges += c.build(c.leader.view()).is_merging() ? 1 : 0;
      if (c.random() % 4 != 0) continue;
      c.repack_leader();
      c.expect_sums();
    }
    EXPECT_GT(merges, 3);
    c.expect_model(c.leader.view());
    c.expect_model(c.follower.view());
    c.expect_sums();
  }
}

TEST_F(SortedBuildTest, ADuplicateIsRefusedOrFailsTheBuildInEitherPhase) {
  std::map<std::pair<bool, bool>, int> outcomes;  // by whether the build was merging, and the write was accepted
  for (uint64_t seed = 0; seed < test_setting("GRAFT_INDEX_SEEDS", 40u) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SortedBuildCase c(seed / 2 * 4 + seed % 2);
    for (uint64_t n = 0; n <= seed % 20; ++n) c.slice(20);
    const bool is_merging = c.build(c.leader.view()).is_merging();
    const uint64_t first = c.any_id(), second = c.any_id();
    if (first == second) continue;
    bool accepted = false;
    c.write([&](GraphTransaction& t) { accepted = c.set(t, second, c.model[first]); });
    ++outcomes[{is_merging, accepted}];
    while (seed % 4 == 0 && c.state() == IndexState::kPopulating) c.slice(1);  // separates the two entries
    c.finish();
    c.expect_sums();
    if (accepted) EXPECT_NE(c.failure.find("Both "), std::string::npos);
    else c.expect_model(c.follower.view());
  }
  EXPECT_GT((outcomes[{false, true}]), 0);
  EXPECT_GT((outcomes[{true, true}]), 0);
  EXPECT_GT((outcomes[{true, false}]), 0);
}

TEST_F(SortedBuildTest, BytesAndTheirListAreDuplicates) {
  SortedBuildCase c(0);
  c.write([&](GraphTransaction& t) {
    ASSERT_TRUE(c.set(t, c.model.begin()->first, Value::bytes("\1")));
    ASSERT_TRUE(c.set(t, c.model.rbegin()->first, Value::list({Value::integer(1)})));
  });
  c.finish();
  EXPECT_EQ(c.state(), IndexState::kFailed);
}

TEST_F(SortedBuildTest, ThousandsOfRunsAreMergedAFewAtATime) {
  sorted_build_limits = {.min_entities = 0, .run_bytes = 1};
  SortedBuildCase c(0, 3000);
  c.write([&](GraphTransaction& t) {
    while (!c.build(t.view()).is_merging()) ASSERT_TRUE(t.index_build_slice(c.definition.id, 1).value());
  });
  EXPECT_EQ(c.build(c.leader.view()).source_prefixes().size(), sorted_build_limits.fan_in);
  for (double before = 0; c.state() == IndexState::kPopulating; c.slice(100)) {
    const double percent = c.leader.view().index_populated_percent(c.definition);
    ASSERT_LE(std::exchange(before, percent), percent);
    ASSERT_LT(percent, 100);
  }
  c.expect_model(c.follower.view());
}

TEST_F(SortedBuildTest, AnUnfinishedIndexCanBeCopiedAndDropped) {
  for (const int slices : {3, 10}) {
    SortedBuildCase c(0);
    for (int i = 0; i < slices; ++i) c.slice(20);
    ASSERT_EQ(c.build(c.leader.view()).is_merging(), slices == 10);
    TestGraph copy;
    auto target = copy.begin();
    for (CopyPosition at; at.phase != CopyPosition::Phase::kDone;) at = copy_step(c.leader.view(), at, *target).value();
    c.expect_model(target->view());
    c.write([&](GraphTransaction& t) { ASSERT_TRUE(t.drop_index(c.definition.name).ok()); });
    EXPECT_EQ(state_sums(c.follower.view()).indexes, Sum128{});
    EXPECT_FALSE(c.build(c.follower.view()).exists());
    EXPECT_FALSE(c.has_short_leaf());
  }
}

TEST_F(SortedBuildTest, ABuildFromFormat6EndsWithoutRuns) {
  SortedBuildCase c(0);
  c.write([](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, "\6"); });
  c.slice(100);
  EXPECT_FALSE(c.has_short_leaf());
  c.write([](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, "\7"); });
  c.slice(100);
  EXPECT_TRUE(c.has_short_leaf());
  c.expect_model(c.follower.view());
}

TEST_F(SortedBuildTest, ASmallIndexNeedsNoMerge) {
  SortedBuildCase c(0, 100);
  c.slice(100);
  c.expect_model(c.follower.view());
}

}  // namespace
}  // namespace graft::graph
