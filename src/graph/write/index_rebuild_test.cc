// Tests that full-text indexes are rebuilt when text analysis changes, once the cluster's format allows that.

#include <random>

#include "graph/catalog/catalog_data.h"
#include "graph/read/stored_format.h"
#include "graph/search/analysis_version.h"
#include "graph/search/fulltext.h"
#include "graph/search/search_options.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

class IndexRebuild : public ::testing::Test {
 protected:
  void SetUp() override {
    write([](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, "\x02"); });
  }

  // On the leader, and replayed on the follower.
  template <class F>
  void write(const F& change) {
    auto t = leader_.begin();
    change(*t);
    ASSERT_TRUE(follower_.apply(leader_.commit(std::move(t))).ok());
    const std::string sums = state_sums(leader_.view()).to_string();
    ASSERT_EQ(state_sums(follower_.view()).to_string(), sums);
    ASSERT_EQ(recompute_state_sums(leader_.view()).to_string(), sums);
  }
  void raise_format() {
    write([](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, "\x03"); });
  }
  void set_libraries(const std::string& libraries, uint64_t epoch) {
    std::string record;
    ByteWriter out(&record);
    encode_analysis({kFirstPackedRevision - 1, libraries, epoch}, &out);
    write([&](GraphTransaction& t) { t.set_system_record(kClusterAnalysisKey, record); });
  }
  void create_index(IndexKind kind) {
    write([&](GraphTransaction& t) {
      IndexDefinition index{
          .name = "t", .kind = kind, .labels_or_types = {t.label("A")}, .keys = {t.property_key("t")}};
      if (kind == IndexKind::kFulltext) {
        const Value config = Value::map({{"fulltext.analyzer", Value::string("french")}});
        set_options(complete_options(kind, Value::map({{"indexConfig", config}})).value(), &index);
      }
      ASSERT_TRUE(t.create_index(index).ok());
    });
  }
  static Result<NodeId> create(GraphTransaction& t, const std::string& text) {
    return t.create_node(std::vector<LabelId>{t.label("A")}, {{t.property_key("t"), Value::string(text)}});
  }
  void create_nodes() {
    write([&](GraphTransaction& t) {
      for (int i = 0; i < 200; ++i) nodes_.push_back(create(t, "l'ami mot").value());
    });
  }
  void change_a_node(GraphTransaction& t) {
    const NodeId id = nodes_[random_() % nodes_.size()];
    const Value text = Value::string("l'ami mot " + std::to_string(random_() % 9));
    if (random_() % 2 == 0) ASSERT_TRUE(t.set_node_property(id, t.property_key("t"), text).ok());
    else ASSERT_TRUE((random_() % 2 == 0 ? t.add_label(id, t.label("A")) : t.remove_label(id, t.label("A"))).ok());
  }
  bool slice(uint64_t entities) {
    bool more = false;
    write([&](GraphTransaction& t) { more = t.index_build_slice(index().id, entities).value(); });
    return more;
  }
  IndexDefinition index() { return *leader_.view().catalog_data().index("t"); }
  uint64_t documents_with(std::string_view term) {
    const GraphView view = follower_.view();
    uint64_t count = 0;
    FulltextReader::open(view, index())->postings(0, term, false, [&](const FulltextPosting&) { return ++count > 0; });
    return count;
  }
  uint64_t documents() { return leader_.view().node_count(index().labels_or_types[0]); }

  TestGraph leader_, follower_;
  std::vector<NodeId> nodes_;
  std::mt19937 random_{3};
};

TEST_F(IndexRebuild, AnOldIndexAnswersUntilItsSuccessorIsWhole) {
  create_nodes();
  create_index(IndexKind::kFulltext);
  EXPECT_FALSE(slice(10));  // the format allows nothing newer
  EXPECT_EQ(analysis_of(index()), AnalysisVersion());
  const Value options = options_of(index());

  raise_format();
  for (bool more = true; more; more = slice(1 + random_() % 20)) {
    ASSERT_EQ(index().state, IndexState::kOnline);
    ASSERT_EQ(documents_with("mot"), documents());
    ASSERT_EQ(documents_with("ami"), 0u);
    write([&](GraphTransaction& t) {
      for (int i = 0; i < 10; ++i) change_a_node(t);
      const auto savepoint = t.savepoint();
      ASSERT_TRUE(t.index_build_slice(index().id, 1 + random_() % 300).ok());
      for (int i = 0; i < 10; ++i) change_a_node(t);
      t.rollback_to(savepoint);
    });
  }
  EXPECT_EQ(analysis_of(index()), (AnalysisVersion{kFirstPackedRevision - 1, text_libraries()}));
  EXPECT_EQ(documents_with("ami"), documents());
  EXPECT_EQ(to_text(options_of(index())), to_text(options));

  write([&](GraphTransaction& t) {
    for (const NodeId id : nodes_) ASSERT_TRUE(t.delete_node(id).ok());
  });
  EXPECT_EQ(follower_.view().index_entries(index().id), 0u);
}

TEST_F(IndexRebuild, WaitsUntilTheMembersHaveTheSameLibraries) {
  raise_format();
  create_nodes();
  create_index(IndexKind::kFulltext);
  EXPECT_FALSE(slice(10));
  set_libraries("", 1);
  EXPECT_FALSE(slice(10));
  set_libraries("one", 2);
  EXPECT_TRUE(slice(150));
  set_libraries("another", 3);
  EXPECT_TRUE(slice(150));  // the rebuild has started over
  EXPECT_FALSE(slice(150));
  EXPECT_EQ(analysis_of(index()).libraries, "another");
  EXPECT_EQ(documents_with("ami"), 200u);
}

TEST_F(IndexRebuild, PostingsArePackedOnceTheFormatAllows) {
  raise_format();
  set_libraries("", 1);  // a record from before that format, and the members differ
  create_nodes();
  create_index(IndexKind::kFulltext);
  EXPECT_FALSE(slice(150));
  EXPECT_FALSE(is_packed(index()));
  write([](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, "\x04"); });
  EXPECT_TRUE(slice(150));
  EXPECT_FALSE(slice(150));
  EXPECT_TRUE(is_packed(index()));
  EXPECT_EQ(documents_with("ami"), 200u);
}

TEST_F(IndexRebuild, OnlyANewIndexGetsLucenesRules) {
  create_nodes();
  create_index(IndexKind::kFulltext);
  write([](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, "\x05"); });
  EXPECT_TRUE(slice(150));
  EXPECT_FALSE(slice(150));
  EXPECT_FALSE(slice(150));  // no second rebuild begins
  const IndexDefinition rebuilt = index();
  EXPECT_EQ(analysis_of(rebuilt).revision, kFirstPackedRevision);

  const auto drop = [](GraphTransaction& t) { ASSERT_TRUE(t.drop_index("t").ok()); };
  write(drop);
  write([&](GraphTransaction& t) { ASSERT_TRUE(t.create_index(rebuilt).ok()); });  // as a restore does
  EXPECT_EQ(analysis_of(index()).revision, kFirstPackedRevision);
  write(drop);
  create_index(IndexKind::kFulltext);
  EXPECT_EQ(analysis_of(index()).revision, kFirstLuceneRevision);
}

TEST_F(IndexRebuild, ASuccessorIsDroppedWithItsIndex) {
  create_nodes();
  create_index(IndexKind::kFulltext);
  raise_format();
  ASSERT_TRUE(slice(50));
  write([](GraphTransaction& t) { ASSERT_TRUE(t.drop_index("t").ok()); });
  EXPECT_EQ(state_sums(leader_.view()).indexes, Sum128());
}

TEST_F(IndexRebuild, LongKeysOfATextIndexWaitForTheFormat) {
  create_index(IndexKind::kText);
  const std::string text(20'000, 'x');
  write([&](GraphTransaction& t) { EXPECT_FALSE(create(t, text).ok()); });
  raise_format();
  write([&](GraphTransaction& t) {
    for (const char* end : {"a", "b"}) nodes_.push_back(create(t, text + end).value());
  });
  const GraphView view = follower_.view();
  std::vector<NodeId> found(4);
  found.resize(view.index_seek(index().id, std::vector{Value::string(text + "b")})->next(found));
  EXPECT_EQ(found, std::vector{nodes_[1]});
}

}  // namespace
}  // namespace graft::graph
