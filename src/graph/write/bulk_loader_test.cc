#include "graph/write/bulk_loader.h"

#include <random>

#include "env/posix/thread_runner.h"
#include "graph/write/test_model.h"

namespace graft::graph {
namespace {

// A graph that transactions have made, and a bulk load of the same.
class BulkLoad : public testing::Test {
 protected:
  static constexpr PropertyKeyId kKeys[] = {0, 1, 2};

  void SetUp() override {
    auto t = original_.begin();
    for (const char* name : {"a", "b", "c", "d"}) ASSERT_EQ(t->label(name) + t->type(name), 2 * t->property_key(name));
    ASSERT_TRUE(t->create_index({.labels_or_types = {0}, .keys = {0}}).ok());
    ASSERT_TRUE(t->create_index({.entity = EntityKind::kRelationship, .labels_or_types = {1}, .keys = {0}}).ok());
    grow(*t, 3000, 20'000);
    original_.commit(std::move(t));
  }

  // A column of one type, one with strays, and a sparse one with long values.
  PropertyList random_properties() {
    PropertyList list = {{0, Value::integer(static_cast<int64_t>(random_() % 100))},
                         {1, random_() % 16 == 0 ? Value::string("stray") : Value::floating(0.5)}};
    if (random_() % 4 == 0) list.emplace_back(2, Value::string(std::string(random_() % 700, 'x')));
    return list;
  }

  // With hubs, crowded pages, parallel relationships and loops.
  void grow(GraphTransaction& t, int nodes, int relationships) {
    for (int i = 0; i < nodes; ++i) {
      std::vector<LabelId> labels = {0, 1};
      labels.resize(i % 3);
      const PropertyList list = random_properties();
      nodes_.push_back(t.create_node(labels, list).value());
      model_.nodes[nodes_.back()] = {{labels.begin(), labels.end()}, {list.begin(), list.end()}};
    }
    const size_t among[] = {1, 24, 24, nodes_.size()};
    const auto pick = [&] {
      const size_t count = among[random_() % 4];
      return nodes_[random_() % count];
    };
    for (int i = 0; i < relationships; ++i) {
      const auto type = static_cast<TypeId>(i % 3);
      const NodeId start = pick(), end = pick();
      const PropertyList list = random_properties();
      relationships_.push_back(t.create_relationship(type, start, end, list).value());
      model_.relationships[relationships_.back()] = {type, start, end, {list.begin(), list.end()}};
    }
  }

  void delete_relationships(GraphTransaction& t, size_t keep) {
    std::ranges::shuffle(relationships_, random_);
    for (; relationships_.size() > keep; relationships_.pop_back()) {
      ASSERT_TRUE(t.delete_relationship(relationships_.back()).ok());
      model_.relationships.erase(relationships_.back());
    }
  }

  enum class Ids : uint8_t { kNone, kOfRelationships, kAll };  // that are given

  void load(Ids ids, BulkLoader::Options options) {
    BulkLoader loader(copy_.store(), original_.view().catalog_data(), pool_, options);
    List values;
    const auto properties = [&](std::map<PropertyKeyId, Value> map) {
      values = {map[0], map[1], map[2]};
      return BulkLoader::Properties{kKeys, values};
    };
    for (NodeId id : nodes_) {
      std::vector<std::string> names;
      for (LabelId label : model_.nodes[id].labels) names.emplace_back(1, static_cast<char>('a' + label));
      ASSERT_EQ(*loader.add_node(ids == Ids::kAll ? id : kNoId, *loader.label_set(names),
                                 properties(model_.nodes[id].properties)),
                id);
    }
    for (RelationshipId id : relationships_) {
      const GraphModel::Relationship& r = model_.relationships[id];
      ASSERT_TRUE(
          loader.add_relationship(ids != Ids::kNone ? id : kNoId, r.type, r.start, r.end, properties(r.properties))
              .ok());
    }
    ASSERT_TRUE(loader.link([](uint64_t, uint64_t) {}).ok());
    ASSERT_TRUE(loader.build_indexes([](uint64_t, uint64_t) {}).ok());
  }

  void expect_equal() {
    const std::string sums = state_sums(original_.view()).to_string();
    EXPECT_EQ(state_sums(copy_.view()).to_string(), sums);
    EXPECT_EQ(recompute_state_sums(copy_.view()).to_string(), sums);
    expect_same(copy_.view(), model_, 4);
  }

  env::ThreadRunner pool_{"worker", 3};
  TestGraph original_, copy_;
  GraphModel model_;
  std::vector<uint64_t> nodes_, relationships_;
  std::mt19937_64 random_{7};
};

TEST_F(BulkLoad, EqualsTransactionsAndTakesFurtherWrites) {
  load(Ids::kOfRelationships, {});
  expect_equal();
  for (size_t keep : {21'000, 500}) {  // hubs grow, then become ordinary lists
    auto t = original_.begin();
    grow(*t, 100, 3000);
    delete_relationships(*t, keep);
    ASSERT_TRUE(copy_.apply(original_.commit(std::move(t))).ok());
    expect_equal();
  }
}

TEST_F(BulkLoad, NeedsLittleMemory) {
  load(Ids::kOfRelationships, {.sort_bytes = 1000, .checkpoint_bytes = 200'000});
  EXPECT_LT(copy_.store().stats().heap_page_bytes, original_.store().stats().heap_page_bytes / 2);
  expect_equal();
}

TEST_F(BulkLoad, KeepsGivenIdsInAnyOrder) {
  auto t = original_.begin();
  delete_relationships(*t, 5000);
  std::ranges::shuffle(nodes_, random_);
  for (NodeId id : std::span(nodes_).first(100)) {
    ASSERT_TRUE(t->add_label(id, 3).ok());
    model_.nodes[id].labels.insert(3);
  }
  original_.commit(std::move(t));
  load(Ids::kAll, {.checkpoint_bytes = 200'000});
  expect_equal();
}

TEST_F(BulkLoad, NumbersRelationshipsByTheirStart) {
  load(Ids::kNone, {});
  std::vector<GraphModel::Relationship> sorted;
  for (const RelationshipId id : relationships_) sorted.push_back(model_.relationships[id]);
  std::ranges::stable_sort(sorted, {}, [](const auto& r) { return std::tuple(r.type, r.start, r.end); });
  model_.relationships.clear();
  RelationshipId next = 0;
  for (size_t i = 0; i < sorted.size(); ++i) {
    if (i != 0 && sorted[i].type != sorted[i - 1].type) next = (block_of(next - 1) + 1) << kSlotBits;
    model_.relationships[next++] = sorted[i];
  }
  expect_same(copy_.view(), model_, 4);
  const auto bytes = [](TestGraph& graph, LocalTable table) {
    return graph.view().reader().table_bytes(table_of(graph.view().meta().generation, table));
  };
  EXPECT_LT(bytes(copy_, LocalTable::kOut), bytes(original_, LocalTable::kOut) * 4 / 5);
  EXPECT_LT(bytes(copy_, LocalTable::kRelationshipEnds), 3 * sorted.size());

  // Consecutive groups lose an entry, and get neighbours with a wide one.
  GraphWriter writer(copy_.store().fork(copy_.store().head()));
  RelationshipId wide = RelationshipId{1} << 40;
  for (RelationshipId id = 0; id < 6000; id += 50) {
    const GraphModel::Relationship r = model_.relationships.at(id);
    if (id % 100 == 0) {
      ASSERT_TRUE(writer.insert_relationship(++wide, 2, r.start, r.end));
      model_.relationships[wide] = {2, r.start, r.end, {}};
      continue;
    }
    for (const auto& [key, value] : r.properties) writer.set_property(EntityKind::kRelationship, id, key, value, {});
    writer.erase_relationship(id, r.type, r.start, r.end);
    model_.relationships.erase(id);
  }
  copy_.store().append_head(writer.release_fork());
  copy_.store().advance_applied();
  expect_same(copy_.view(), model_, 4);
  NeighbourCursor cursor;
  const GraphView view = copy_.view();
  for (const NodeId id : nodes_) {
    view.expand(id, Direction::kBoth, {}, &cursor);
    for (NeighbourRun run; cursor.next(&run);)
      ASSERT_EQ(reinterpret_cast<uintptr_t>(run.neighbours) % (run.wide ? 8 : 4), 0u);
  }
}

TEST_F(BulkLoad, NumbersAsManyAtATimeAsFit) {
  load(Ids::kNone, {.sort_bytes = 100'000, .checkpoint_bytes = 200'000});
  std::multiset<std::tuple<TypeId, NodeId, NodeId, std::map<PropertyKeyId, std::string>>> given, loaded;
  for (const auto& [id, r] : model_.relationships) given.emplace(r.type, r.start, r.end, as_text(r.properties));
  const GraphView view = copy_.view();
  std::vector<RelationshipCursor::Item> items(given.size() + 1);
  items.resize(view.scan_relationships()->next(items));
  for (const auto& [id, start, end] : items)
    loaded.emplace(view.relationship(id).type, start, end, as_text(view.relationship_properties(id)));
  EXPECT_TRUE(loaded == given);
  EXPECT_EQ(recompute_state_sums(view).to_string(), state_sums(view).to_string());
}

TEST_F(BulkLoad, RefusesIdsThatCannotBe) {
  BulkLoader loader(copy_.store(), original_.view().catalog_data(), pool_, {});
  ASSERT_TRUE(loader.add_node(5, 0, {}).ok());
  EXPECT_FALSE(loader.add_node(5, 0, {}).ok());
  EXPECT_FALSE(loader.add_node(BulkLoader::kMaxId + 1, 0, {}).ok());
  ASSERT_TRUE(loader.add_relationship(7, 0, 5, 5, {}).ok());
  EXPECT_FALSE(loader.add_relationship(7, 0, 5, 5, {}).ok());
  EXPECT_FALSE(loader.add_relationship(8, 1, 5, 5, {}).ok());
}

}  // namespace
}  // namespace graft::graph
