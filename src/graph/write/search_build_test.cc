// Full text and vector indexes built in slices while the graph changes, against the same indexes built at once.

#include <random>

#include "graph/search/fulltext.h"
#include "graph/search/search_options.h"
#include "graph/search/vector_pages.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

IndexDefinition definition(GraphTransaction& t, IndexKind kind, const std::string& name) {
  IndexDefinition index;
  index.name = name;
  index.kind = kind;
  index.labels_or_types = {t.label("A")};
  if (kind == IndexKind::kFulltext) index.labels_or_types.push_back(t.label("B"));
  index.keys = {t.property_key(kind == IndexKind::kFulltext ? "text" : "vector")};
  Value options;
  if (kind == IndexKind::kVector)
    options = Value::map({{"indexConfig", Value::map({{"vector.dimensions", Value::integer(2)}})}});
  set_options(complete_options(kind, options).value(), &index);
  return index;
}

// Everything that a reader can find in it.
std::string content(const GraphView& view, const std::string& name) {
  const IndexDefinition* index = nullptr;
  for (const IndexDefinition& d : view.catalog().indexes())
    if (d.name == name) index = &d;
  if (index == nullptr) return "none";
  std::string out;
  if (index->kind == IndexKind::kVector) {
    for_each_vector_block(view, *index, [&](uint64_t block, const VectorBlock& b) {
      out += std::to_string(block) + ":" + std::to_string(b.count) + " ";
    });
    return out + std::to_string(view.index_entries(index->id));
  }
  const auto reader = FulltextReader::open(view, *index);
  reader->terms(0, "", [&](std::string_view term) {
    out += std::string(term) + ":";
    reader->postings(0, term, true, [&](const FulltextPosting& p) {
      out += " " + std::to_string(p.id) + "/" + std::to_string(p.positions.size()) + "/" + std::to_string(p.length);
      return true;
    });
    return true;
  });
  FulltextStatistics s = reader->statistics(0);
  return out + " = " + std::to_string(s.documents) + " " + std::to_string(s.words);
}

class Changes {
 public:
  explicit Changes(GraphTransaction& t)
      : a_(t.label("A")), b_(t.label("B")), text_(t.property_key("text")), vector_(t.property_key("vector")) {}

  Value text() {
    return Value::string("word" + std::to_string(random_() % 50) + " word" + std::to_string(random_() % 50));
  }
  Value vector() { return Value::list({Value::floating(static_cast<double>(random_() % 9)), Value::floating(1)}); }
  void create(GraphTransaction& t) {
    std::vector<LabelId> labels{a_};
    if (random_() % 3 == 0) labels.push_back(b_);
    nodes_.push_back(t.create_node(labels, {{text_, text()}, {vector_, vector()}}).value());
  }
  void step(GraphTransaction& t) {
    NodeId id = nodes_[random_() % nodes_.size()];
    if (!t.view().node_exists(id)) return;
    switch (random_() % 7) {
      case 0: create(t); break;
      case 1: ASSERT_TRUE(t.set_node_property(id, text_, text()).ok()); break;
      case 2:
        ASSERT_TRUE(t.set_node_property(id, vector_, random_() % 2 == 0 ? vector() : Value::integer(1)).ok());
        break;
      case 3: ASSERT_TRUE(t.add_label(id, b_).ok()); break;
      case 4: ASSERT_TRUE(t.remove_label(id, random_() % 2 == 0 ? a_ : b_).ok()); break;
      case 5: ASSERT_TRUE(t.set_node_property(id, text_, Value()).ok()); break;
      default: ASSERT_TRUE(t.delete_node(id).ok()); break;
    }
  }
  uint64_t below(uint64_t n) { return random_() % n; }

 private:
  std::mt19937_64 random_{5};
  LabelId a_, b_;
  PropertyKeyId text_, vector_;
  std::vector<NodeId> nodes_;
};

TEST(SearchBuild, SlicesBesideWritesGiveTheWholeIndex) {
  TestGraph leader, follower;
  auto t = leader.begin();
  Changes changes(*t);
  for (int i = 0; i < 4000; ++i) changes.create(*t);
  ASSERT_TRUE(follower.apply(leader.commit(std::move(t))).ok());
  t = leader.begin();
  std::vector<IndexId> building;
  for (IndexKind kind : {IndexKind::kFulltext, IndexKind::kVector})
    building.push_back(t->create_index(definition(*t, kind, kind == IndexKind::kFulltext ? "text" : "vector")).value());
  ASSERT_TRUE(follower.apply(leader.commit(std::move(t))).ok());
  ASSERT_EQ(leader.view().catalog().indexes().begin()->state, IndexState::kPopulating);
  for (int round = 0; !building.empty(); ++round) {
    SCOPED_TRACE("round " + std::to_string(round));
    t = leader.begin();
    for (int n = 0; n < 20; ++n) changes.step(*t);
    auto savepoint = t->savepoint();
    StateSums sums = state_sums(t->view());
    auto more = t->index_build_slice(building.back(), 1 + changes.below(400));
    ASSERT_TRUE(more.ok()) << more.error().message;
    for (int n = 0; n < 20; ++n) changes.step(*t);
    if (changes.below(3) == 0) {  // the slice and all later changes are undone
      t->rollback_to(savepoint);
      ASSERT_EQ(state_sums(t->view()).to_string(), sums.to_string());
    } else if (!*more) {
      building.pop_back();
    }
    ASSERT_TRUE(follower.apply(leader.commit(std::move(t))).ok());
    ASSERT_EQ(state_sums(leader.view()).to_string(), state_sums(follower.view()).to_string());
    ASSERT_EQ(state_sums(leader.view()).to_string(), recompute_state_sums(leader.view()).to_string());
  }
  std::string text = content(leader.view(), "text"), vector = content(leader.view(), "vector");
  ASSERT_EQ(content(follower.view(), "text"), text);
  t = leader.begin();
  for (const char* name : {"text", "vector"}) ASSERT_TRUE(t->drop_index(name).ok());
  for (IndexKind kind : {IndexKind::kFulltext, IndexKind::kVector}) {
    IndexId id = t->create_index(definition(*t, kind, kind == IndexKind::kFulltext ? "text" : "vector")).value();
    for (bool more = true; more;) more = t->index_build_slice(id, 1 << 30).value();
  }
  EXPECT_EQ(content(t->view(), "text"), text);
  EXPECT_EQ(content(t->view(), "vector"), vector);
}

TEST(SearchBuild, ASmallWriteCopiesLittleOfALargeIndex) {
  TestGraph graph;
  auto t = graph.begin();
  ASSERT_TRUE(t->create_index(definition(*t, IndexKind::kFulltext, "text")).ok());
  int next_word = 0;
  const auto create = [&] {
    std::string text;
    for (int i = 0; i < 50; ++i) text += "w" + std::to_string(next_word++ * 7 % 9973) + " ";
    return t->create_node(std::vector<LabelId>{t->label("A")}, {{t->property_key("text"), Value::string(text)}})
        .value();
  };
  const NodeId first = create();
  for (int i = 0; i < 2000; ++i) create();
  graph.commit(std::move(t));
  t = graph.begin();
  create();
  ASSERT_TRUE(t->delete_node(first).ok());
  EXPECT_LT(t->release_fork()->bytes_made(), 200'000u);  // a leaf for each word would be twice that
}

// Two fit into the limit, three do not.
constexpr size_t kSizableText = GraphTransaction::kTextBuiltAtOnce * 2 / 5;
constexpr ReplayCost kCostLimit = GraphTransaction::kTextBuiltAtOnce * kCostOfTextByte;

Result<NodeId> node_with_text(GraphTransaction& t, size_t bytes, std::string_view key = "text") {
  std::string text = "word";
  text.resize(bytes, ' ');
  return t.create_node(std::vector<LabelId>{t.label("A")}, {{t.property_key(key), Value::string(text)}});
}

TEST(SearchBuild, TheLimitOnIndexedTextCountsFromWhenItIsSet) {
  TestGraph graph;
  auto t = graph.begin();
  ASSERT_TRUE(t->create_index(definition(*t, IndexKind::kFulltext, "text")).ok());
  const NodeId large = node_with_text(*t, 3 * kSizableText).value();

  t->limit_cost(kCostLimit);
  EXPECT_TRUE(node_with_text(*t, 3 * kSizableText, "not indexed").ok());
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(node_with_text(*t, kSizableText).ok());
  const Result<NodeId> third = node_with_text(*t, kSizableText);
  ASSERT_FALSE(third.ok());
  EXPECT_EQ(third.error().code, ErrorCode::kTimeout);
  EXPECT_EQ(t->view().node_count(), 4u);

  t->limit_cost(kCostLimit);
  EXPECT_TRUE(node_with_text(*t, kSizableText).ok());
  EXPECT_FALSE(t->delete_node(large).ok());  // removals count too
  t->limit_cost(std::nullopt);
  EXPECT_TRUE(t->delete_node(large).ok());
}

TEST(CostLimit, NeitherCreatesNorDeletesAWideNode) {
  constexpr size_t kProperties = 1000;
  TestGraph graph;
  auto t = graph.begin();
  PropertyList properties;
  for (size_t i = 0; i <= kProperties; ++i)
    properties.emplace_back(t->property_key(std::to_string(i)), Value::integer(1));
  const NodeId wide = t->create_node({}, properties).value();
  const StateSums before = state_sums(t->view());

  t->limit_cost(kProperties * kCostOfChange);
  EXPECT_EQ(t->create_node({}, properties).error().code, ErrorCode::kTimeout);
  t->limit_cost(kProperties * kCostOfChange);
  EXPECT_EQ(t->delete_node(wide).error().code, ErrorCode::kTimeout);
  EXPECT_EQ(state_sums(t->view()), before);
  t->limit_cost(std::nullopt);
  EXPECT_TRUE(t->delete_node(wide).ok());
}

TEST(CostLimit, NeitherOverwritesNorDeletesAHugeValue) {
  constexpr size_t kHuge = kCostLimit / kCostOfByte + 1;
  for (bool among_numbers : {false, true}) {  // the two layouts of a column page
    TestGraph graph;
    auto t = graph.begin();
    const PropertyKeyId key = t->property_key("text");
    const NodeId small = t->create_node({}, {{key, among_numbers ? Value::integer(1) : Value::string("a")}}).value();
    const NodeId huge = node_with_text(*t, kHuge).value();
    const StateSums before = state_sums(t->view());

    t->limit_cost(kCostLimit);
    EXPECT_EQ(t->set_node_property(huge, key, Value::integer(2)).error().code, ErrorCode::kTimeout);
    t->limit_cost(kCostLimit);
    EXPECT_EQ(t->delete_node(huge).error().code, ErrorCode::kTimeout);
    EXPECT_EQ(state_sums(t->view()), before);
    t->limit_cost(kCostLimit);
    EXPECT_TRUE(t->delete_node(small).ok());
    EXPECT_TRUE(t->set_node_property(huge, t->property_key("other"), Value::integer(2)).ok());

    t->limit_cost(std::nullopt);
    const ReplayCost counted = t->replay_cost();
    EXPECT_TRUE(t->delete_node(huge).ok());
    EXPECT_GE(t->replay_cost() - counted, kHuge * kCostOfByte);
  }
}

TEST(SearchBuild, ASliceEndsWithTheEntityThatExceedsTheLimit) {
  TestGraph graph;
  auto t = graph.begin();
  for (size_t times : {1u, 1u, 1u, 3u, 1u}) ASSERT_TRUE(node_with_text(*t, times * kSizableText / 16).ok());
  IndexDefinition index = definition(*t, IndexKind::kFulltext, "text");
  index.state = IndexState::kPopulating;
  const IndexId id = t->create_index(index).value();

  EXPECT_EQ(t->slice_size(id, 2), 2u);
  EXPECT_EQ(t->slice_size(id, 100), 3u);
  ASSERT_TRUE(t->index_build_slice(id, 3).value());
  EXPECT_EQ(t->slice_size(id, 100), 1u);  // too large, but the build must go on
  ASSERT_TRUE(t->index_build_slice(id, 1).value());
  EXPECT_EQ(t->slice_size(id, 100), 100u);
  EXPECT_EQ(t->slice_size(id + 1, 100), 100u);  // no such index
}

}  // namespace
}  // namespace graft::graph
