// Pages in their packed and sparse forms, against a model and against a member that keeps all pages plain.

#include <cmath>
#include <random>

#include "graph/pages/ends.h"
#include "graph/pages/entity_cells.h"
#include "graph/read/property_reader.h"
#include "graph/read/stored_format.h"
#include "graph/write/test_model.h"

namespace graft::graph {
namespace {

class PackedPages : public testing::Test {
 protected:
  enum Key : PropertyKeyId { kSmall, kAny, kFloat, kFlag, kCategory, kText, kFloats, kKeys };

  void SetUp() override {
    set_format(packed_, kFormatWithPackedPages);
    set_format(plain_, 3);
    auto t = packed_.begin();
    for (PropertyKeyId key = 0; key < kKeys; ++key) ASSERT_EQ(t->property_key("p" + std::to_string(key)), key);
    for (uint32_t i = 0; i < 3; ++i) ASSERT_EQ(t->label(std::to_string(i)) + t->type(std::to_string(i)), 2 * i);
    hub_ = t->create_node({}, {}).value();
    model_.nodes[hub_];
    commit(std::move(t));
  }

  static void set_format(TestGraph& graph, uint8_t format) {
    auto t = graph.begin();
    t->set_system_record(kClusterFormatKey, std::string(1, static_cast<char>(format)));
    graph.commit(std::move(t));
  }
  void commit(std::unique_ptr<GraphTransaction> t) { ASSERT_TRUE(plain_.apply(packed_.commit(std::move(t))).ok()); }
  uint32_t below(uint64_t n) { return static_cast<uint32_t>(random_() % n); }

  Value value_for(PropertyKeyId key) {
    switch (key) {
      case kSmall: return Value::integer(int64_t{below(20)} - 10);
      case kAny: return Value::integer(static_cast<int64_t>(random_()) >> below(64));
      case kFloat: return Value::floating(below(1000) / 7.0 - 50);
      case kFlag: return Value::boolean(below(2) == 0);
      case kCategory: return Value::string(std::string(3 + below(3), 'c'));
      case kText: return Value::string(std::string(below(50) == 0 ? 600 : below(9), 't') + std::to_string(random_()));
      default: return Value::list(List(below(4), Value::floating(below(9) / 3.0)));
    }
  }

  // Creates `count` nodes, each with a relationship to the hub.
  std::vector<NodeId> create(GraphTransaction& t, size_t count) {
    std::vector<NodeId> ids;
    while (ids.size() < count) {
      std::map<PropertyKeyId, Value> properties;
      for (PropertyKeyId key = 0; key < kKeys; ++key) properties[key] = value_for(key);
      const NodeId id = t.create_node(std::vector<LabelId>{0}, {properties.begin(), properties.end()}).value();
      model_.nodes[id] = {{0}, properties};
      const Value weight = value_for(kSmall);
      link_of_[id] = t.create_relationship(0, id, hub_, {{kSmall, weight}}).value();
      model_.relationships[link_of_[id]] = {0, id, hub_, {{kSmall, weight}}};
      ids.push_back(id);
    }
    return ids;
  }
  void erase(GraphTransaction& t, NodeId id) {
    ASSERT_TRUE(t.delete_relationship(link_of_[id]).ok() && t.delete_node(id).ok());
    model_.relationships.erase(link_of_[id]);
    model_.nodes.erase(id);
  }
  void set(GraphTransaction& t, NodeId id, PropertyKeyId key, const Value& value) {
    ASSERT_TRUE(t.set_node_property(id, key, value).ok());
    if (value.is_null()) model_.nodes[id].properties.erase(key);
    else model_.nodes[id].properties[key] = value;
  }

  void add_label(GraphTransaction& t, NodeId id, LabelId label) {
    ASSERT_TRUE(t.add_label(id, label).ok());
    model_.nodes[id].labels.insert(label);
  }

  // The same change to some of a few hundred neighbouring nodes.
  void change_a_range(GraphTransaction& t) {
    std::vector<NodeId> ids;
    const uint32_t percent = std::array{1, 5, 50, 80, 97}[below(5)], choice = below(10);
    auto node = std::next(model_.nodes.begin(), below(model_.nodes.size()));
    for (int i = 0; i < 400 && node != model_.nodes.end(); ++i, ++node)
      if (below(100) < percent && node->first != hub_) ids.push_back(node->first);
    const PropertyKeyId key = below(kKeys), other = below(kKeys);
    const LabelId label = 1 + below(2);
    for (const NodeId id : ids) {
      if (choice < 2) erase(t, id);
      else if (choice < 5) set(t, id, key, Value());
      else if (choice < 9) set(t, id, key, value_for(choice == 8 ? other : key));
      else add_label(t, id, label);
    }
  }

  void expect_words(const GraphView& view, std::span<const NodeId> ids, PropertyKeyId key) {
    PropertyReader reader(view, EntityKind::kNode, key, view.is_version());
    for (size_t begin = 0; begin < ids.size(); begin += 256) {
      const std::span<const NodeId> some = ids.subspan(begin, std::min<size_t>(256, ids.size() - begin));
      std::vector<uint64_t> words(some.size());
      std::vector<uint8_t> nulls;
      const ValueType type = reader.read(some, words.data(), &nulls);
      for (size_t i = 0; i < some.size() && type != ValueType::kNull; ++i, ++words_read_) {
        const Value word = !nulls.empty() && nulls[i] != 0 ? Value()
                           : type == ValueType::kString    ? Value::string(word_string(words[i]))
                                                           : Value::from_word(type, words[i]);
        ASSERT_TRUE(identical(word, view.node_property(some[i], key))) << some[i] << " " << key;
      }
    }
  }

  void expect_model(const GraphView& view) {
    expect_same(view, model_, 3);
    std::vector<NodeId> ids = drain(*view.scan_nodes(0));
    for (PropertyKeyId key = 0; key < kKeys; ++key) expect_words(view, ids, key);
    std::ranges::shuffle(ids, random_);
    for (const PropertyKeyId key : {kSmall, kFlag, kCategory}) expect_words(view, ids, key);
    std::vector<RelationshipCursor::Item> items(model_.relationships.size() + 1);
    items.resize(view.scan_relationships()->next(items));
    ASSERT_EQ(items.size(), model_.relationships.size());
    for (const auto& [id, start, end] : items) ASSERT_TRUE(start == model_.relationships[id].start && end == hub_);
  }

  void expect_both() {
    ASSERT_NO_FATAL_FAILURE(expect_model(packed_.view()));
    StateSums sums = recompute_state_sums(packed_.view());
    EXPECT_EQ(sums.to_string(), state_sums(packed_.view()).to_string());
    sums.system = state_sums(plain_.view()).system;  // the system records differ in the format number
    EXPECT_EQ(sums.to_string(), state_sums(plain_.view()).to_string());
    EXPECT_EQ(sums.to_string(), recompute_state_sums(plain_.view()).to_string());
  }

  // Calls visit(table, number, page) for the pages of the graph proper.
  template <class F>
  static void each_page(const GraphView& view, const F& visit) {
    for (const storage::TableId table : view.reader().tables()) {
      view.reader().for_each_page(table, 0, [&](storage::PageNo no, storage::PageView page) {
        if (table >> kGenerationShift != 0) visit(table, no, page);
        return true;
      });
    }
  }
  static size_t bytes_of(const GraphView& view) {
    size_t bytes = 0;
    each_page(view, [&](storage::TableId, storage::PageNo, storage::PageView page) { bytes += page.size(); });
    return bytes;
  }
  static void add_new_forms(const GraphView& view, std::set<std::string>* forms) {
    each_page(view, [&](storage::TableId table, storage::PageNo, storage::PageView page) {
      const auto local = static_cast<LocalTable>(table % (1u << kGenerationShift));
      const auto note = [&](bool is, const char* form) { is ? void(forms->insert(form)) : void(); };
      note(local == LocalTable::kNodeKeyMasks, "key masks");
      note(local == LocalTable::kNodeSparse, "sparse");
      note(local == LocalTable::kDegreesOut && degree_width(page) != kPlainDegreeWidth, "degrees");
      note(local == LocalTable::kNodes && reinterpret_cast<const NodeBlock*>(page.data())->mixed > 1, "label sets");
      if (local == LocalTable::kRelationships) {
        const EndsForm ends = reinterpret_cast<const RelationshipBlock*>(page.data())->ends;
        note(ends == EndsForm::kPacked, "packed ends");
        note(ends == EndsForm::kRanked, "ranked ends");
      }
      if (local < LocalTable::kFixedEnd || table % 4 >= 2) return;
      const ColumnHeader* column = header_of(page);
      note(column->width != 0, column->ranked != 0 ? "ranked words" : "packed words");
      note(column->variable != 0 && column->ranked != 0, "ranked cells");
      note(column->shared != 0, "shared cells");
    });
  }
  static constexpr size_t kNewForms = 10;

  // One full block, one with a tenth and one with a few of its entities.
  void create_all_forms() {
    auto t = packed_.begin();
    const std::vector<NodeId> ids = create(*t, size_t{3} * kSlotsPerBlock);
    commit(std::move(t));
    t = packed_.begin();
    for (size_t i = kSlotsPerBlock; i < ids.size(); ++i)
      if (i % (i < size_t{2} * kSlotsPerBlock ? 10 : 100) != 0) erase(*t, ids[i]);
    add_label(*t, ids[0], 1);
    commit(std::move(t));
    std::set<std::string> forms;
    add_new_forms(packed_.view(), &forms);
    ASSERT_EQ(forms.size(), kNewForms) << testing::PrintToString(forms);
  }

  storage::PageView column(PropertyKeyId key, NodeId id) {
    const GraphView view = packed_.view();
    return view.reader().page(column_table(view.meta().generation, EntityKind::kNode, key), column_page(id));
  }

  TestGraph packed_, plain_;
  GraphModel model_;
  NodeId hub_ = kNoId;
  std::map<NodeId, RelationshipId> link_of_;
  std::mt19937_64 random_{11};
  size_t words_read_ = 0;
};

TEST_F(PackedPages, RandomChangesEqualAModelAndPlainPages) {
  ASSERT_NO_FATAL_FAILURE(create_all_forms());
  ASSERT_NO_FATAL_FAILURE(expect_both());
  for (int round = 1; round <= 60; ++round) {
    const GraphView pinned = packed_.view();
    auto t = packed_.begin();
    if (below(4) == 0) {
      const GraphModel before = model_;
      const GraphTransaction::Savepoint savepoint = t->savepoint();
      change_a_range(*t);
      t->rollback_to(savepoint);
      model_ = before;
    }
    create(*t, below(40));
    for (int i = 0; i < 2; ++i) change_a_range(*t);
    if (round % 30 == 0) expect_model(t->view());
    commit(std::move(t));
    if (round % 10 != 0) continue;
    EXPECT_EQ(recompute_state_sums(pinned).to_string(), state_sums(pinned).to_string());
    ASSERT_NO_FATAL_FAILURE(expect_both());
    std::set<std::string> forms;
    add_new_forms(plain_.view(), &forms);
    EXPECT_EQ(forms.empty(), round <= 30) << testing::PrintToString(forms);
    if (round == 30) set_format(plain_, kFormatWithPackedPages);  // the new forms join the old pages
  }
  expect_model(plain_.view());
  EXPECT_GT(words_read_, 10'000u);
}

TEST_F(PackedPages, PagesFollowTheLiveData) {
  const size_t empty = bytes_of(packed_.view());
  for (int round = 0; round < 5; ++round) {
    auto t = packed_.begin();
    const std::vector<NodeId> ids = create(*t, 1000);
    commit(std::move(t));
    for (size_t first = 0; first < ids.size(); first += 100) {
      t = packed_.begin();
      for (size_t i = first; i < first + 100; ++i)
        if (i % 200 != 0) erase(*t, ids[i]);
      commit(std::move(t));
    }
  }
  expect_both();
  constexpr size_t kBytesOfASurvivor = 500, kBytesOfOpenEnds = 8 << 10;
  EXPECT_LT(bytes_of(packed_.view()), empty + model_.nodes.size() * kBytesOfASurvivor + kBytesOfOpenEnds);
  EXPECT_LT(10 * bytes_of(packed_.view()), bytes_of(plain_.view()));

  auto t = packed_.begin();
  while (model_.nodes.size() > 1) erase(*t, model_.nodes.rbegin()->first);
  ASSERT_TRUE(t->delete_node(hub_).ok());
  commit(std::move(t));
  for (TestGraph* graph : {&packed_, &plain_}) {
    each_page(graph->view(), [](storage::TableId table, storage::PageNo, storage::PageView) {
      const auto local = static_cast<LocalTable>(table % (1u << kGenerationShift));
      EXPECT_TRUE(local == LocalTable::kLabelCounts || local == LocalTable::kTypeCounts ||
                  local == LocalTable::kPairCounts || local == LocalTable::kHubTreeIn)
          << static_cast<int>(local);
    });
  }
}

TEST_F(PackedPages, TheLeavesOfAHubJoinAsTheyThinOut) {
  auto t = packed_.begin();
  std::vector<RelationshipId> ids(size_t{20} * kHubLeafEntries);
  for (RelationshipId& id : ids) id = t->create_relationship(1, hub_, hub_, {}).value();
  commit(std::move(t));
  std::reverse(ids.begin() + std::ssize(ids) / 2, ids.end());  // from both sides
  for (size_t first = 0; first < ids.size(); first += 160) {
    t = packed_.begin();
    model_.relationships[ids[first]] = {1, hub_, hub_, {}};
    model_.relationships[ids[first + 1]] = {1, hub_, hub_, {}};
    for (size_t i = first + 2; i < first + 160; ++i) ASSERT_TRUE(t->delete_relationship(ids[i]).ok());
    commit(std::move(t));
  }
  expect_same(packed_.view(), model_, 3);
  size_t leaves = 0;
  each_page(packed_.view(), [&](storage::TableId table, storage::PageNo, storage::PageView) {
    leaves += table == table_of(packed_.view().meta().generation, LocalTable::kHubLeafOut) ? 1 : 0;
  });
  EXPECT_EQ(leaves, 1u);
}

TEST_F(PackedPages, SmallChangesAreMadeInPlace) {
  auto t = packed_.begin();
  const std::vector<NodeId> ids = create(*t, kColumnSlots + 2);
  commit(std::move(t));
  const auto set_alone = [&](NodeId id, PropertyKeyId key, const Value& value) {
    t = packed_.begin();
    set(*t, id, key, value);
    commit(std::move(t));
  };
  const auto base = [&] { return header_of(column(kSmall, ids[0]))->minimum; };

  int repacked = 0;
  for (int64_t value = 0; value > -500; --value) {
    const uint64_t before = base();
    set_alone(ids[0], kSmall, Value::integer(value));
    repacked += base() != before ? 1 : 0;
    ASSERT_NE(header_of(column(kSmall, ids[0]))->width, 0);
  }
  EXPECT_LT(repacked, 50);

  const size_t shared = column(kCategory, ids[0]).size();
  set_alone(ids[1], kCategory, Value::string("ccc!"));
  set_alone(ids[2], kCategory, Value());
  EXPECT_EQ(column(kCategory, ids[0]).size(), shared + 8);  // the new cell

  for (int i = 0; i < 50; ++i) {  // a page that is filling stays plain
    t = packed_.begin();
    const NodeId id = create(*t, 1).front();
    commit(std::move(t));
    const ColumnHeader* cells = header_of(column(kCategory, id));
    ASSERT_EQ(header_of(column(kSmall, id))->width + cells->ranked + cells->shared, 0);
  }
  expect_both();
}

TEST_F(PackedPages, ListsOfFloatsKeepEachBitInFewerBytes) {
  const std::vector<std::pair<double, size_t>> bytes_by_number = {
      {0.5, 4}, {-0.0, 4}, {INFINITY, 4}, {0.1, 8}, {1e300, 8}, {std::bit_cast<double>(0xfff0000000000001), 8}};
  for (const auto& [number, bytes] : bytes_by_number) {
    const Value list = Value::list(List(200, Value::floating(number)));
    auto t = packed_.begin();
    set(*t, hub_, kFloats, list);
    commit(std::move(t));
    const GraphView view = packed_.view();
    std::string given, read;
    encode_value(list, &given);
    encode_value(view.node_property(hub_, kFloats), &read);
    EXPECT_EQ(read, given);
    const storage::TableId table = long_value_table(view.meta().generation, EntityKind::kNode, kFloats);
    EXPECT_EQ(view.reader().table_bytes(table), 1 + 200 * bytes);
    EXPECT_EQ(plain_.view().reader().page(table, hub_), given);
  }
}

TEST_F(PackedPages, AFullSparsePageLeavesValuesInColumns) {
  auto t = packed_.begin();
  const std::vector<NodeId> ids = create(*t, kSlotsPerBlock);
  for (const NodeId id : ids)
    if (id % 16 != 0) erase(*t, id);
  commit(std::move(t));
  ASSERT_EQ(column(kSmall, ids[0]).data(), nullptr);
  t = packed_.begin();
  for (size_t i = 0; i < ids.size(); i += 16) set(*t, ids[i], kSmall, Value::string(std::string(400 + i / 8, 's')));
  commit(std::move(t));
  const GraphView view = packed_.view();
  EXPECT_LE(view.reader().table_bytes(sparse_table(view.meta().generation, EntityKind::kNode)), kMaxSparsePageBytes);
  expect_both();
}

// A damaged page reads as absent, and the store is discarded later. Nothing may crash before that.
TEST_F(PackedPages, MissingPagesCrashNothing) {
  ASSERT_NO_FATAL_FAILURE(create_all_forms());
  const GraphView whole = packed_.view();
  const uint32_t generation = whole.meta().generation;
  for (const storage::TableId table :
       {table_of(generation, LocalTable::kRelationshipEnds), table_of(generation, LocalTable::kDegreesIn),
        table_of(generation, LocalTable::kNodeKeyMasks), table_of(generation, LocalTable::kHubLeafIn),
        sparse_table(generation, EntityKind::kNode), column_table(generation, EntityKind::kNode, kSmall)}) {
    std::unique_ptr<storage::Fork> fork = packed_.store().fork(packed_.store().head());
    fork->drop_table(table);
    GraphTransaction t(std::move(fork), packed_.ids(), nullptr);
    const bool noticed = recompute_state_sums(t.view()) != state_sums(whole);
    EXPECT_EQ(noticed, table != table_of(generation, LocalTable::kDegreesIn));
    expect_words(t.view(), drain(*t.view().scan_nodes()), kSmall);
    for (const auto& [id, link] : link_of_) {
      if (id % 10 != 4 || !model_.nodes.contains(id)) continue;
      EXPECT_TRUE(t.set_node_property(id, kSmall, Value::integer(1000)).ok());
      EXPECT_EQ(t.delete_relationship(link).ok(), table != table_of(generation, LocalTable::kRelationshipEnds));
    }
    EXPECT_NE(t.release_fork(), nullptr);
  }
}

}  // namespace
}  // namespace graft::graph
