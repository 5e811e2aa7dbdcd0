// Text and point indexes find every match before, during and after the backfill of their search terms.

#include "graph/search/search_terms.h"

#include <random>
#include <set>

#include "graph/catalog/catalog_data.h"
#include "graph/read/stored_format.h"
#include "graph/search/term_search.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

class SearchTermsBackfill : public ::testing::TestWithParam<IndexKind> {
 protected:
  void SetUp() override { packed_text_limits = {.tail_size = 60, .merge_step = 50, .page_bytes = 256}; }
  void TearDown() override { packed_text_limits = {}; }

  // Commits on the leader, and replays on the follower.
  template <class F>
  void write(const F& change) {
    auto t = leader_.begin();
    change(*t);
    ASSERT_TRUE(follower_.apply(leader_.commit(std::move(t))).ok());
    const std::string sums = state_sums(leader_.view()).to_string();
    ASSERT_EQ(state_sums(follower_.view()).to_string(), sums);
    ASSERT_EQ(recompute_state_sums(leader_.view()).to_string(), sums);
  }

  std::string random_text(size_t characters) {
    std::string text;
    while (characters-- > 0) text += std::array<std::string_view, 4>{"a", "b", "語", {"\0", 1}}[random_() % 4];
    return text;
  }
  Point random_point(bool flat) {
    const auto coordinate = [&] {
      return (static_cast<double>(random_() % 41) - 20) * (random_() % 30 == 0 ? 1e30 : 0.3);
    };
    return {flat ? 7203u : 9157u, coordinate(), coordinate(), flat ? 0 : coordinate()};
  }
  Value random_value() {
    if (random_() % 2 == 0) return Value::point(random_point(random_() % 2 == 0));
    const std::string padding(random_() % 100 == 0 ? kMaxBytesWithGrams : 0, '.');
    return Value::string(padding + random_text(random_() % 12));
  }

  void change_nodes(GraphTransaction& t) {
    for (int i = 0; i < 10; ++i) {
      const NodeId id = nodes_[random_() % nodes_.size()];
      if (i < 6) ASSERT_TRUE(t.set_node_property(id, key_, i == 0 ? Value() : random_value()).ok());
      else ASSERT_TRUE((i == 6 ? t.remove_label(id, label_) : t.add_label(id, label_)).ok());
    }
  }

  // Returns how many candidates did not match.
  size_t check_random_search(const GraphView& view) {
    const bool text = GetParam() == IndexKind::kText, at_end = random_() % 2 == 0;
    const std::string part = random_text(1 + random_() % 6);
    const Point low = random_point(random_() % 2 == 0), high{low.srid, low.x + 4, low.y + 2, low.z + 6};
    const auto matches = [&](const Value& v) {
      if (v.type() != (text ? ValueType::kString : ValueType::kPoint)) return false;
      if (text) return at_end ? v.as_string().ends_with(part) : v.as_string().find(part) != std::string_view::npos;
      const Point p = v.as_point();
      return p.srid == low.srid && p.x >= low.x && p.x <= high.x && p.y >= low.y && p.y <= high.y && p.z >= low.z &&
             p.z <= high.z;
    };
    const auto cursor =
        text ? substring_candidates(view, index_, part, at_end) : area_candidates(view, index_, {{low, high}});
    std::set<NodeId> found;
    for (NodeId id = kNoId; cursor->next({&id, 1}) > 0;)
      EXPECT_TRUE(found.insert(id).second && view.has_label(id, label_));
    for (const NodeId id : nodes_) {
      if (!view.has_label(id, label_) || !matches(view.node_property(id, key_))) continue;
      EXPECT_EQ(found.erase(id), 1u) << to_text(view.node_property(id, key_));
    }
    return found.size();
  }

  TestGraph leader_, follower_;
  LabelId label_ = kNoToken;
  PropertyKeyId key_ = kNoToken;
  IndexId index_ = kNoToken;
  std::vector<NodeId> nodes_;
  std::mt19937 random_{5};
};

TEST_P(SearchTermsBackfill, WaitsForTheFormatAndLosesNoMatch) {
  write([&](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, "\x04"); });
  write([&](GraphTransaction& t) {
    label_ = t.label("A");
    key_ = t.property_key("k");
    index_ = t.create_index({.name = "i", .kind = GetParam(), .labels_or_types = {label_}, .keys = {key_}}).value();
    for (int i = 0; i < 600; ++i)
      nodes_.push_back(t.create_node(std::vector{label_}, {{key_, random_value()}}).value());
    EXPECT_FALSE(t.index_build_slice(index_, 10).value());
  });
  EXPECT_EQ(follower_.view().catalog_data().index(index_)->options, "");

  write([&](GraphTransaction& t) { t.set_system_record(kClusterFormatKey, "\x05"); });
  for (int round = 0; round < 40; ++round) {
    write([&](GraphTransaction& t) {
      const auto savepoint = t.savepoint();
      ASSERT_TRUE(t.index_build_slice(index_, 1 + random_() % 200).ok());
      change_nodes(t);
      check_random_search(t.view());
      t.rollback_to(savepoint);
      ASSERT_TRUE(t.index_build_slice(index_, 30).ok());
      change_nodes(t);
    });
    check_random_search(follower_.view());
  }
  EXPECT_EQ(search_terms_of(*follower_.view().catalog_data().index(index_)), SearchTerms::kComplete);
  size_t needless = 0;
  for (int i = 0; i < 100; ++i) needless += check_random_search(leader_.view()) + check_random_search(follower_.view());
  EXPECT_LT(needless, GetParam() == IndexKind::kText ? 2000u : 100u);

  write([](GraphTransaction& t) { ASSERT_TRUE(t.drop_index("i").ok()); });
  EXPECT_EQ(state_sums(leader_.view()).indexes, Sum128());
}

INSTANTIATE_TEST_SUITE_P(Kinds, SearchTermsBackfill, ::testing::Values(IndexKind::kText, IndexKind::kPoint));

}  // namespace
}  // namespace graft::graph
