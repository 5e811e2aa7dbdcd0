// Entities with many different keys, whose values lie in columns and in rows.

#include <random>

#include "env/posix/thread_runner.h"
#include "graph/read/entity_reader.h"
#include "graph/read/property_reader.h"
#include "graph/read/stored_format.h"
#include "graph/write/bulk_loader.h"
#include "graph/write/test_model.h"

namespace graft::graph {
namespace {

class WideEntities : public testing::Test {
 protected:
  static constexpr PropertyKeyId kKeys = 2000;

  // The leader may write rows. Its follower, whose format is 3, may not.
  void SetUp() override {
    set_format(leader_, kFormatWithRowPages);
    set_format(follower_, 3);
    auto t = leader_.begin();
    for (PropertyKeyId key = 0; key < kKeys; ++key) ASSERT_EQ(t->property_key("p" + std::to_string(key)), key);
    ASSERT_EQ(t->type("T"), 0u);
    commit(std::move(t));
  }

  static void set_format(TestGraph& graph, uint8_t format) {
    auto t = graph.begin();
    t->set_system_record(kClusterFormatKey, std::string(1, static_cast<char>(format)));
    graph.commit(std::move(t));
  }

  void commit(std::unique_ptr<GraphTransaction> t) { ASSERT_TRUE(follower_.apply(leader_.commit(std::move(t))).ok()); }

  uint32_t below(uint64_t n) { return static_cast<uint32_t>(random_() % n); }
  PropertyKeyId skewed_key() { return below(1 + below(1 + below(kKeys))); }

  // Most values of a key have one type.
  Value value_for(PropertyKeyId key) {
    switch (below(40) == 0 ? below(6) : key % 6) {
      case 0: return Value::integer(static_cast<int64_t>(random_()) >> below(64));
      case 1: return Value::floating(below(100) / 8.0);
      case 2: return Value::boolean(below(2) == 0);
      case 3: return Value::string(std::string(below(12), static_cast<char>('a' + below(2))));
      case 4: return Value::string(std::string(below(700), 'x'));
      default: return Value::list(List(below(4), Value::integer(below(9))));
    }
  }

  std::map<PropertyKeyId, Value> random_properties(size_t count) {
    std::map<PropertyKeyId, Value> properties;
    while (properties.size() < count) {
      const PropertyKeyId key = skewed_key();
      properties[key] = value_for(key);
    }
    return properties;
  }

  NodeId create(GraphTransaction& t, const std::map<PropertyKeyId, Value>& properties) {
    const NodeId id = t.create_node({}, {properties.begin(), properties.end()}).value();
    model_.nodes[id] = {{}, properties};
    return id;
  }

  void set(GraphTransaction& t, NodeId id, PropertyKeyId key, const Value& value) {
    ASSERT_TRUE(t.set_node_property(id, key, value).ok());
    if (value.is_null()) model_.nodes[id].properties.erase(key);
    else model_.nodes[id].properties[key] = value;
  }

  void change(GraphTransaction& t, NodeId hub) {
    const auto node = std::next(model_.nodes.begin(), below(model_.nodes.size()));
    const NodeId id = node->first;
    const std::map<PropertyKeyId, Value>& own = node->second.properties;
    const PropertyKeyId key =
        own.empty() || below(2) == 0 ? skewed_key() : std::next(own.begin(), below(own.size()))->first;
    const uint32_t choice = below(100);
    if (choice < 20) {
      create(t, random_properties(below(30)));
    } else if (choice < 30) {
      const std::map<PropertyKeyId, Value> properties = random_properties(below(20));
      const RelationshipId made = t.create_relationship(0, hub, hub, {properties.begin(), properties.end()}).value();
      model_.relationships[made] = {0, hub, hub, properties};
    } else if (choice < 33 && !model_.relationships.empty()) {
      ASSERT_TRUE(t.delete_relationship(model_.relationships.begin()->first).ok());
      model_.relationships.erase(model_.relationships.begin());
    } else if (choice < 40 && id != hub) {
      ASSERT_TRUE(t.delete_node(id).ok());
      model_.nodes.erase(node);
    } else if (choice < 42) {  // the key becomes common, or leaves
      for (const auto& [other, any] : model_.nodes) set(t, other, key, choice == 40 ? value_for(key) : Value());
    } else {
      set(t, id, key, choice < 60 ? Value() : value_for(key));
    }
  }

  static uint64_t row_bytes(const GraphView& view, EntityKind kind = EntityKind::kNode) {
    return view.reader().table_bytes(row_table(view.meta().generation, kind));
  }

  static size_t columns(const GraphView& view, NodeId id) {
    return column_keys(view.reader(), view.meta().generation, EntityKind::kNode, column_page(id)).size();
  }

  static uint64_t property_bytes(const GraphView& view) {
    uint64_t bytes = row_bytes(view) + row_bytes(view, EntityKind::kRelationship);
    for (const storage::TableId table : view.reader().tables()) {
      if (table >= column_table(view.meta().generation, EntityKind::kNode, 0))
        bytes += view.reader().table_bytes(table);
    }
    return bytes;
  }

  void expect_whole_nodes(const GraphView& view) {
    EntityReader entities(view);
    for (const auto& [id, node] : model_.nodes) {
      auto expected = node.properties.begin();
      for (const auto& [key, value] : entities.properties(EntityKind::kNode, id)) {
        ASSERT_TRUE(expected != node.properties.end() && expected->first == key);
        ASSERT_TRUE(identical(value.decode(), expected++->second));
      }
      ASSERT_TRUE(expected == node.properties.end());
    }
  }

  void expect_scan(const GraphView& view, PropertyKeyId key) {
    std::vector<NodeId> ids = drain(*view.scan_nodes());
    ids.insert(ids.begin() + below(ids.size() + 1), kNoId);
    PropertyReader reader(view, EntityKind::kNode, key, view.is_version());
    for (size_t begin = 0; begin < ids.size(); begin += 50) {
      const std::span<const NodeId> some = std::span(ids).subspan(begin, std::min<size_t>(50, ids.size() - begin));
      List boxed(some.size());
      view.property_batch(EntityKind::kNode, some, key, boxed);
      std::vector<uint64_t> words(some.size());
      std::vector<uint8_t> nulls;
      const ValueType type = reader.read(some, words.data(), &nulls);
      for (size_t i = 0; i < some.size(); ++i) {
        const bool has = some[i] != kNoId && model_.nodes[some[i]].properties.contains(key);
        const Value expected = has ? model_.nodes[some[i]].properties[key] : Value();
        ASSERT_TRUE(identical(boxed[i], expected));
        if (type == ValueType::kNull) continue;
        ASSERT_EQ(nulls.empty() || nulls[i] == 0, has);
        if (!has) continue;
        const bool text = type == ValueType::kString;
        ASSERT_TRUE(
            identical(text ? Value::string(word_string(words[i])) : Value::from_word(type, words[i]), expected));
        ++values_read_as_words_;
      }
    }
  }

  void expect_model(const GraphView& view) {
    expect_same(view, model_, 1);
    expect_whole_nodes(view);
    for (int i = 0; i < 12; ++i) expect_scan(view, skewed_key());
    EXPECT_EQ(state_sums(view).properties, state_sums(leader_.view()).properties);
    EXPECT_EQ(recompute_state_sums(view).properties, state_sums(view).properties);
  }

  TestGraph leader_, follower_;
  GraphModel model_;
  std::mt19937_64 random_{42};
  size_t values_read_as_words_ = 0;
};

TEST_F(WideEntities, RandomChangesEqualAModelInBothForms) {
  auto t = leader_.begin();
  const NodeId hub = create(*t, {});
  for (int i = 0; i < 200; ++i) create(*t, random_properties(15));
  commit(std::move(t));
  for (int round = 0; round < 12; ++round) {
    const GraphView pinned = leader_.view();
    t = leader_.begin();
    for (int part = 0; part < 3; ++part) {
      const GraphModel before = model_;
      const GraphTransaction::Savepoint savepoint = t->savepoint();
      for (int i = 0; i < 80; ++i) change(*t, hub);
      if (below(3) != 0) continue;
      t->rollback_to(savepoint);
      model_ = before;
    }
    expect_whole_nodes(t->view());
    expect_scan(t->view(), skewed_key());
    commit(std::move(t));
    EXPECT_EQ(recompute_state_sums(pinned).properties, state_sums(pinned).properties);
    ASSERT_NO_FATAL_FAILURE(expect_model(leader_.view()));
    ASSERT_NO_FATAL_FAILURE(expect_model(follower_.view()));
    if (round != 7) continue;
    EXPECT_EQ(row_bytes(follower_.view()) + row_bytes(follower_.view(), EntityKind::kRelationship), 0u);
    set_format(follower_, kFormatWithRowPages);  // rows join the old pages
  }
  EXPECT_GT(row_bytes(leader_.view(), EntityKind::kRelationship), 0u);
  EXPECT_GT(row_bytes(follower_.view()), 0u);
  EXPECT_GT(values_read_as_words_, 500u);

  t = leader_.begin();
  for (const auto& [id, node] : model_.nodes) ASSERT_TRUE(t->detach_delete_node(id).ok());
  commit(std::move(t));
  EXPECT_EQ(property_bytes(leader_.view()) + property_bytes(follower_.view()), 0u);
}

TEST_F(WideEntities, RareKeysTakeLittleSpaceAndFewColumns) {
  constexpr size_t kNodes = 1024, kKeysOfEach = 20, kBytesOfEach = 6;
  auto t = leader_.begin();
  for (size_t i = 0; i < kNodes; ++i) {
    std::map<PropertyKeyId, Value> properties;
    while (properties.size() < kKeysOfEach) properties[below(kKeys)] = Value::string("v123");
    create(*t, properties);
  }
  commit(std::move(t));
  EXPECT_LT(property_bytes(leader_.view()), 3 * kNodes * kKeysOfEach * kBytesOfEach);
  EXPECT_GT(property_bytes(follower_.view()), 10 * property_bytes(leader_.view()));
  const auto free_columns = [](NodeId id) { return column_page(id) == 0 ? kFreeColumns : 0; };
  for (const auto& [id, node] : model_.nodes) ASSERT_EQ(columns(leader_.view(), id), free_columns(id));

  t = leader_.begin();
  for (const auto& [id, node] : model_.nodes) set(*t, id, 7, Value::integer(1));
  commit(std::move(t));
  for (const auto& [id, node] : model_.nodes) ASSERT_EQ(columns(leader_.view(), id), free_columns(id) + 1);
  expect_model(leader_.view());
}

TEST_F(WideEntities, KeysThatAllHaveAreColumns) {
  auto t = leader_.begin();
  std::map<PropertyKeyId, Value> properties;
  for (PropertyKeyId key = 0; key < 60; ++key) properties[key] = Value::integer(key);
  for (int i = 0; i < 300; ++i) create(*t, properties);
  commit(std::move(t));
  EXPECT_EQ(row_bytes(leader_.view()), 0u);
  EXPECT_LE(property_bytes(leader_.view()), property_bytes(follower_.view()));
  expect_model(leader_.view());
}

TEST_F(WideEntities, AFullRowPageOverflowsIntoColumns) {
  auto t = leader_.begin();
  std::map<PropertyKeyId, Value> properties;
  for (PropertyKeyId key = 0; key < kKeys; ++key) properties[key] = Value::integer(key);
  const NodeId first = create(*t, properties);
  create(*t, properties);
  for (PropertyKeyId key = 0; key < kKeys; ++key) set(*t, first, key, Value::string(std::string(40 + key % 12, 'x')));
  commit(std::move(t));
  EXPECT_GT(columns(leader_.view(), first), kFreeColumns);
  expect_model(leader_.view());
}

TEST_F(WideEntities, BulkLoadWritesRows) {
  auto t = leader_.begin();
  for (int i = 0; i < 400; ++i) create(*t, random_properties(15));
  commit(std::move(t));
  TestGraph copy;
  env::ThreadRunner pool("worker", 1);
  BulkLoader loader(copy.store(), leader_.view().catalog_data(), pool, {});
  for (const auto& [id, node] : model_.nodes) {
    std::vector<PropertyKeyId> keys;
    List values;
    for (const auto& [key, value] : node.properties) {
      keys.push_back(key);
      values.push_back(value);
    }
    ASSERT_TRUE(loader.add_node(id, 0, {keys, values}).ok());
  }
  ASSERT_TRUE(loader.link([](uint64_t, uint64_t) {}).ok());
  EXPECT_LT(columns(copy.view(), model_.nodes.begin()->first), 2 * kFreeColumns);
  expect_model(copy.view());
}

}  // namespace
}  // namespace graft::graph
