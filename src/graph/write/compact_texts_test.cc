// Divided pages and compressed values, against a model and against a member that writes the forms of format 6.

#include <random>

#include "graph/pages/column_parts.h"
#include "graph/pages/symbol_table.h"
#include "graph/read/property_reader.h"
#include "graph/read/stored_format.h"
#include "graph/read/stored_size.h"
#include "graph/write/maintenance/repack.h"
#include "graph/write/test_model.h"

namespace graft::graph {
namespace {

class CompactTexts : public testing::Test {
 protected:
  enum Key : PropertyKeyId { kShort, kMedium, kAnySize, kTags, kDigits, kNoise, kCategory, kNumber, kKeys };

  void SetUp() override {
    set_format(compact_, kFormatWithCompactTexts);
    set_format(old_, kFormatWithCompactTexts - 1);
    auto t = compact_.begin();
    for (PropertyKeyId key = 0; key < kKeys; ++key) ASSERT_EQ(t->property_key("p" + std::to_string(key)), key);
    ASSERT_EQ(t->label("N") + t->type("R"), 0u);
    commit(std::move(t));
  }

  static void set_format(TestGraph& graph, uint8_t format) {
    auto t = graph.begin();
    t->set_system_record(kClusterFormatKey, std::string(1, static_cast<char>(format)));
    graph.commit(std::move(t));
  }
  void commit(std::unique_ptr<GraphTransaction> t) { ASSERT_TRUE(old_.apply(compact_.commit(std::move(t))).ok()); }
  uint32_t below(uint64_t n) { return static_cast<uint32_t>(random_() % n); }

  Value prose(size_t size) {
    constexpr std::array kWords{"a ", "the ", "of ", "log ", "to ", "is ", "vote ", "ö ", "in ", "term ", "by ", ". "};
    std::string text;
    while (text.size() < size) text += kWords[below(kWords.size())];
    return Value::string(text);
  }
  Value drawn_from(char first, uint32_t characters, size_t size) {
    std::string text(size, ' ');
    for (char& c : text) c = static_cast<char>(first + below(characters));
    return Value::string(text);
  }
  Value value_for(PropertyKeyId key) {
    switch (key) {
      case kShort: return prose(20 + below(30));
      case kMedium: return prose(200 + below(300));
      case kAnySize: return prose(below(400) == 0 ? kMaxCompressibleBytes - 9 + below(9) : below(8u << below(11)));
      case kTags: return Value::list({prose(below(30)), prose(below(30)), prose(below(30))});
      case kDigits: return drawn_from('0', 10, 120);
      case kNoise: return drawn_from('\0', 128, below(8) == 0 ? kMaxInlineBytes - below(6) : 100);
      case kCategory: return Value::string(std::string(100 + below(5), 'c'));
      default: return Value::integer(below(1000));
    }
  }

  void create(size_t count, size_t per_commit) {
    for (size_t done = 0; done < count; done += per_commit) {
      auto t = compact_.begin();
      for (size_t i = 0; i < per_commit; ++i) {
        std::map<PropertyKeyId, Value> values;
        for (PropertyKeyId key = 0; key < kKeys; ++key) values[key] = value_for(key);
        model_.nodes[t->create_node(std::vector<LabelId>{0}, {values.begin(), values.end()}).value()] = {{0}, values};
      }
      commit(std::move(t));
    }
  }
  void set(GraphTransaction& t, NodeId id, PropertyKeyId key, const Value& value) {
    ASSERT_TRUE(t.set_node_property(id, key, value).ok());
    if (value.is_null()) model_.nodes[id].properties.erase(key);
    else model_.nodes[id].properties[key] = value;
  }

  // Removes a key from some of a few hundred neighbours, or gives them values of that key's kind or of another kind.
  void change_a_range(GraphTransaction& t) {
    const uint32_t percent = std::array{1, 10, 50, 96, 100}[below(5)], choice = below(3);
    const PropertyKeyId key = below(kKeys), kind = choice == 1 ? key : below(kKeys);
    auto node = std::next(model_.nodes.begin(), below(model_.nodes.size()));
    for (int i = 0; i < 500 && node != model_.nodes.end(); ++i, ++node)
      if (below(100) < percent) set(t, node->first, key, choice == 0 ? Value() : value_for(kind));
  }

  // Returns the number of values that the reader gave as words.
  static size_t expect_words(const GraphView& view, std::span<const NodeId> ids, PropertyKeyId key) {
    PropertyReader reader(view, EntityKind::kNode, key, true);
    size_t count = 0;
    for (size_t begin = 0; begin < ids.size(); begin += 64) {
      const std::span<const NodeId> some = ids.subspan(begin, std::min<size_t>(64, ids.size() - begin));
      std::vector<uint64_t> words(some.size());
      std::vector<uint8_t> nulls;
      TextArena texts;
      if (reader.read(some, words.data(), &nulls, &texts) != ValueType::kString) continue;
      for (size_t i = 0; i < some.size(); ++i, ++count) {
        const Value word = !nulls.empty() && nulls[i] != 0 ? Value() : Value::string(word_string(words[i]));
        EXPECT_TRUE(identical(word, view.node_property(some[i], key))) << some[i] << " " << key;
        EXPECT_LE(word_string(words[i]).size(), kMaxWordStringBytes);
      }
    }
    return count;
  }

  void expect_model(const GraphView& view) {
    std::vector<NodeId> ids = drain(*view.scan_nodes(0));
    ASSERT_EQ(ids.size(), model_.nodes.size());
    for (const auto& [id, node] : model_.nodes) {
      const PropertyList found = view.node_properties(id);
      ASSERT_EQ(found.size(), node.properties.size()) << id;
      for (const auto& [key, value] : found) ASSERT_TRUE(identical(value, node.properties.at(key))) << id << " " << key;
    }
    if (below(2) == 0) std::ranges::shuffle(ids, random_);
    for (PropertyKeyId key = 0; key < kKeys; ++key) expect_words(view, ids, key);
  }

  static ColumnId column(const GraphView& view, PropertyKeyId key) {
    return {view.meta().generation, EntityKind::kNode, key};
  }
  static ColumnHeader header(const GraphView& view, PropertyKeyId key, storage::PageNo no) {
    return *header_of(view.reader().page(column(view, key).pages(), no));
  }
  static uint64_t disk_bytes(const GraphView& view) { return graph_size(view.reader()).disk_bytes; }

  TestGraph compact_, old_;
  GraphModel model_;
  std::mt19937_64 random_{static_cast<uint64_t>(GTEST_FLAG_GET(random_seed))};
};

TEST_F(CompactTexts, EachKindOfTextGetsItsForm) {
  create(1024, 8);
  const GraphView view = compact_.view();
  for (const Key key : {kShort, kMedium, kAnySize, kTags, kDigits})
    EXPECT_NE(header(view, key, 3).symbol_table(), 0u) << key;
  for (const Key key : {kNoise, kCategory}) EXPECT_EQ(header(view, key, 3).symbol_table(), 0u) << key;
  for (const Key key : {kMedium, kDigits, kNoise}) EXPECT_TRUE(header(view, key, 3).is_divided()) << key;
  for (const Key key : {kShort, kCategory}) EXPECT_FALSE(header(view, key, 3).is_divided()) << key;
  for (const Key key : {kShort, kMedium, kDigits, kCategory}) {
    EXPECT_EQ(view.reader().table_bytes(column(view, key).long_values()), 0u) << key;
    EXPECT_EQ(expect_words(view, drain(*view.scan_nodes(0)), key), 1024u) << key;
  }
  EXPECT_EQ(find_symbol_table(view.reader(), column(view, kNoise), 4), nullptr) << "random texts are trained on and on";
  EXPECT_LT(2 * disk_bytes(view), disk_bytes(old_.view()));
  for (const storage::TableId table : {column(view, 0).parts(), column(view, 0).symbol_tables()})
    EXPECT_TRUE(old_.view().reader().table(table).empty());
}

TEST_F(CompactTexts, OtherTextsGetAnotherTable) {
  create(256, 256);
  const uint32_t before = header(compact_.view(), kMedium, 0).symbol_table();
  auto t = compact_.begin();
  for (const auto& [id, node] : model_.nodes) set(*t, id, kMedium, value_for(kDigits));
  commit(std::move(t));
  EXPECT_GT(header(compact_.view(), kMedium, 0).symbol_table(), before);
  expect_model(compact_.view());
}

TEST_F(CompactTexts, AllColumnsOfWideEntitiesEndUpCompressed) {
  constexpr PropertyKeyId kColumns = 60;
  NodeId last = kNoId;
  for (int round = 0; round < 4; ++round) {
    auto t = compact_.begin();
    for (uint32_t i = 0; i < kColumnSlots; ++i) {
      PropertyList values;
      for (PropertyKeyId key = 0; key < kColumns; ++key)
        values.emplace_back(t->property_key("p" + std::to_string(key)), prose(80));
      last = t->create_node({}, values).value();
    }
    compact_.commit(std::move(t));
  }
  const GraphView view = compact_.view();
  for (PropertyKeyId key = 0; key < kColumns; ++key)
    EXPECT_NE(ColumnReader(view.reader(), view.meta().generation, EntityKind::kNode, key).stored(last).symbols, nullptr)
        << key;
}

// --gtest_random_seed chooses other changes.
TEST_F(CompactTexts, RandomChangesEqualAModelAndLeaveNoPageBehind) {
  set_format(compact_, kFormatWithSymbolCensus);
  create(600, 100);
  for (int round = 1; round <= 120; ++round) {
    const GraphView pinned = compact_.view();
    if (below(4) == 0) create(1, 1 + below(20));
    auto t = compact_.begin();
    if (below(6) == 0) {
      const GraphModel before = model_;
      const GraphTransaction::Savepoint savepoint = t->savepoint();
      change_a_range(*t);
      t->rollback_to(savepoint);
      model_ = before;
    }
    change_a_range(*t);
    if (round % 20 == 0) expect_model(t->view());
    commit(std::move(t));
    if (round % 10 != 0) continue;
    ASSERT_EQ(recompute_state_sums(pinned).to_string(), state_sums(pinned).to_string());
    ASSERT_NO_FATAL_FAILURE(expect_model(compact_.view()));
    ASSERT_TRUE(recompute_state_sums(old_.view()).properties == state_sums(compact_.view()).properties);
    if (round == 40) set_format(old_, kFormatWithCompactTexts);  // the new forms join the old pages
    // An imported graph has the new forms before its cluster has agreed on a format.
    if (round == 80 || round == 100) set_format(compact_, round == 80 ? 1 : kFormatWithSymbolCensus);
  }
  auto t = compact_.begin();
  for (const auto& [id, node] : model_.nodes) ASSERT_TRUE(t->delete_node(id).ok());
  commit(std::move(t));
  for (const GraphView& view : {compact_.view(), old_.view()}) {
    for (PropertyKeyId key = 0; key < kKeys; ++key) {
      const ColumnId id = column(view, key);
      for (const storage::TableId table : {id.pages(), id.parts(), id.long_values()})
        EXPECT_EQ(view.reader().table_bytes(table), 0u) << key;
    }
  }
}

TEST_F(CompactTexts, RepackingShrinksOldPagesOnAllMembersBesideWrites) {
  set_format(compact_, kFormatWithCompactTexts - 1);
  create(1024, 256);
  const uint64_t before = disk_bytes(compact_.view());
  for (TestGraph* graph : {&compact_, &old_}) set_format(*graph, kFormatWithCompactTexts);
  auto t = compact_.begin();
  start_repack(*t, 1);
  commit(std::move(t));
  std::vector<double> percents;
  for (bool more = true; more;) {
    t = compact_.begin();
    set(*t, below(1024), kMedium, value_for(kMedium));
    more = repack_next_slice(*t).value();
    commit(std::move(t));
    percents.push_back(repack_status(old_.view()).value_or(RepackStatus{}).percent);
  }
  EXPECT_GT(percents.size(), size_t{kKeys} + 2);
  EXPECT_TRUE(std::ranges::is_sorted(percents) && percents.back() == 100);
  for (const GraphView& view : {compact_.view(), old_.view()}) {
    expect_model(view);
    EXPECT_TRUE(databases_being_repacked(view).empty());
    EXPECT_LT(2 * disk_bytes(view), before);
    EXPECT_EQ(recompute_state_sums(view).to_string(), state_sums(compact_.view()).to_string());
  }
}

// A few nodes keep their old texts: as a long value, in a sparse page, and in a page that never changes again.
TEST_F(CompactTexts, TextsThatKeepChangingStayCompressed) {
  constexpr NodeId kNodes = 6000, kUnchanged = 768;
  set_format(compact_, kFormatWithSymbolCensus);
  set_format(old_, kFormatWithCompactTexts);
  auto t = compact_.begin();
  for (NodeId id = 0; id < kNodes; ++id) ASSERT_EQ(t->create_node(std::vector<LabelId>{0}, {}).value(), id);
  for (NodeId day = 0; day < 40; ++day) {
    const std::string folder(drawn_from('0', 75, 60).as_string());
    for (NodeId id = std::min(256 * day, kUnchanged); id < kNodes; ++id)
      set(*t, id, kShort, Value::string(folder + std::to_string(id)));
    if (day == 1) {
      std::string repeated;
      while (repeated.size() < 20'000) repeated += folder;
      set(*t, 256, kShort, Value::string(repeated));
    }
    for (NodeId id = 1; day == 2 && id < 512; ++id)
      if (id != 256) set(*t, id, kShort, Value());
    commit(std::move(t));
    t = compact_.begin();
  }
  expect_model(compact_.view());
  EXPECT_LT(3 * disk_bytes(compact_.view()), 2 * disk_bytes(old_.view()));

  set_format(old_, kFormatWithSymbolCensus);
  start_repack(*t, 1);
  while (repack_next_slice(*t).value()) continue;
  commit(std::move(t));
  for (const GraphView& view : {compact_.view(), old_.view()}) {
    expect_model(view);
    EXPECT_LE(view.reader().table_bytes(column(view, kShort).symbol_tables()), 8 * sizeof(SymbolTable));
  }
  EXPECT_LT(10 * disk_bytes(old_.view()), 12 * disk_bytes(compact_.view()));
}

TEST(ColumnParts, NoTwoPartsHaveTheSamePage) {
  std::set<storage::PageNo> pages{part_page({1, EntityKind::kRelationship, 0}, 0)};
  for (uint32_t bit = 3; bit < 48; ++bit) pages.insert(part_page({1, EntityKind::kNode, 0}, uint64_t{1} << bit));
  for (uint32_t key = 1; key < kMaxPropertyKeys; key *= 2) pages.insert(part_page({1, EntityKind::kNode, key}, 0));
  EXPECT_EQ(pages.size(), 63u);
  for (const storage::PageNo page : pages) EXPECT_TRUE(std::has_single_bit(page) && page <= storage::kMaxPageNo);
}

}  // namespace
}  // namespace graft::graph
