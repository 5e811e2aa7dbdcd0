// Compares packed postings with those in a tree, and the search that skips with the one that scores every match.

#include "cypher/search/text_search.h"

#include <cmath>
#include <random>

#include <gtest/gtest.h>

#include "cypher/procedures/text_rows.h"
#include "graph/catalog/catalog_data.h"
#include "graph/read/read_access.h"
#include "graph/read/stored_format.h"
#include "graph/search/analysis_version.h"
#include "graph/search/packed_text.h"
#include "testing/setting.h"
#include "testing/test_graph.h"

namespace graft::cypher {
namespace {

using graph::GraphTransaction;
using graph::GraphView;
using graph::Value;

class PackedTextSearch : public ::testing::Test {
 protected:
  using Hits = std::vector<std::pair<uint64_t, double>>;

  // Both indexes have the same nodes. The first is created while the format allows only a tree.
  void SetUp() override {
    write([&](GraphTransaction& t) {
      labels_ = {t.label("tree"), t.label("packed"), t.label("Secret")};
      keys_ = {t.property_key("title"), t.property_key("body")};
      for (const std::string name : {"tree", "packed"}) {
        t.set_system_record(graph::kClusterFormatKey, name == "tree" ? "\x03" : "\x04");
        const graph::IndexKind kind = graph::IndexKind::kFulltext;
        ASSERT_TRUE(
            t.create_index({.name = name, .kind = kind, .labels_or_types = {t.label(name)}, .keys = keys_}).ok());
      }
    });
    ASSERT_FALSE(graph::is_packed(index(leader_.view(), "tree")));
    ASSERT_TRUE(graph::is_packed(index(leader_.view(), "packed")));
  }
  void TearDown() override { graph::packed_text_limits = {}; }

  template <class F>
  void write(const F& change) {
    auto t = leader_.begin();
    change(*t);
    ASSERT_TRUE(follower_.apply(leader_.commit(std::move(t))).ok());
  }
  static const graph::IndexDefinition& index(const GraphView& view, std::string_view name) {
    return *view.catalog_data().index(name);
  }
  graph::FieldPages body_pages(const GraphView& view) const {
    return {view.reader(), graph::index_table(view.meta().generation, index(view, "packed").id), 1, 2};
  }

  size_t below(size_t n) { return random_() % n; }
  std::string word() {
    const auto rank = static_cast<int>(std::pow(300, static_cast<double>(below(1000)) / 1000));
    if (rank % 50 == 7) return below(2) == 0 ? "上海" : "海上";
    return (rank % 5 == 4 ? "wordswithonebeginning" : "w") + std::to_string(rank);
  }
  Value text(size_t max_words) {
    std::string text;
    if (below(1000) == 0) {
      for (int i = 0; i < 4200; ++i) text += "w1 ";  // more positions than are kept
    }
    for (size_t words = below(max_words + 1); words > 0; --words) text += word() + " ";
    return Value::string(text);
  }
  std::string query(int depth = 0) {
    std::string out;
    for (size_t clauses = 1 + below(6); clauses > 0; --clauses) {
      if (below(8) == 0) out += below(3) == 0 ? "-" : "+";
      if (below(8) == 0) out += below(2) == 0 ? "title:" : "body:";
      switch (below(20)) {
        case 0: out += '"' + word() + " " + word() + "\"~" + std::to_string(below(3)); break;
        case 1: out += word() + "*"; break;
        case 2: out += word() + "~1"; break;
        case 3: out += depth < 2 ? "(" + query(depth + 1) + ")" : "(*:*)"; break;
        default: out += word(); break;
      }
      out += below(8) == 0 ? "^" + std::to_string(below(40) * 0.1) + " " : " ";
    }
    return out;
  }

  void create(GraphTransaction& t) {
    const std::span labels = std::span(labels_).first(below(4) == 0 ? 3 : 2);
    nodes_.push_back(t.create_node(labels, {{keys_[0], text(3)}, {keys_[1], text(25)}}).value());
  }
  void change(GraphTransaction& t, size_t percent_created) {
    if (nodes_.empty() || below(100) < percent_created) return create(t);
    const size_t recent = below(2) == 0 ? std::min<size_t>(nodes_.size(), 20) : nodes_.size();
    const auto at = nodes_.end() - static_cast<ptrdiff_t>(1 + below(recent));
    if (below(2) == 0) {
      ASSERT_TRUE(t.set_node_property(*at, keys_[below(2)], below(5) == 0 ? Value() : text(25)).ok());
    } else {
      ASSERT_TRUE(t.delete_node(*at).ok());
      nodes_.erase(at);
    }
  }

  static Hits drain(ProcedureRows& rows) {
    Hits hits;
    for (std::vector<Value> row; rows.next(&row);) hits.emplace_back(row[0].as_node(), row[1].as_number());
    return hits;
  }
  static Hits best(const GraphView& view, std::string_view name, const std::string& query, size_t k = SIZE_MAX) {
    QueryContext context(&view, nullptr, {});
    Hits hits;
    for (const Scored& hit : search_text(context, index(view, name), query, nullptr)->best(k))
      hits.emplace_back(hit.id, hit.score);
    return hits;
  }
  void compare(const GraphView& view) {
    const std::string text = query();
    SCOPED_TRACE(text);
    Hits all = best(view, "tree", text);
    ASSERT_EQ(best(view, "packed", text), all);
    QueryContext context(&view, nullptr, {});
    ASSERT_EQ(drain(*text_rows(context, search_text(context, index(view, "packed"), text, nullptr),
                               graph::EntityKind::kNode, 0, SIZE_MAX)),
              all);
    for (const size_t k : {40u, 5u, 1u}) {
      all.resize(std::min(all.size(), k));
      ASSERT_EQ(best(view, "packed", text, k), all);
      ASSERT_EQ(best(view, "tree", text, k), all);
    }
  }

  graph::TestGraph leader_, follower_;
  std::mt19937_64 random_{test_setting<uint64_t>("GRAFT_SEED", 1)};
  std::vector<graph::LabelId> labels_;
  std::vector<graph::PropertyKeyId> keys_;
  std::vector<graph::NodeId> nodes_;
};

TEST_F(PackedTextSearch, RandomChangesGiveTheAnswersOfATree) {
  graph::packed_text_limits = {
      .tail_size = 30 + below(100), .merge_step = 1 + below(500), .page_bytes = 64 + below(500)};
  const auto without_secrets =
      graph::ReadAccess::of({{.action = graph::AccessAction::kTraverse},
                             {.action = graph::AccessAction::kRead},
                             {.deny = true, .action = graph::AccessAction::kTraverse, .name = "Secret"}});
  int seen_merging = 0;
  for (int round = 0; round < 150 && !HasFailure(); ++round) {
    SCOPED_TRACE("round " + std::to_string(round));
    const size_t percent_created = round < 30 ? 100 : round < 90 ? 60 : 5;
    write([&](GraphTransaction& t) {
      for (size_t n = below(100); n > 0; --n) change(t, percent_created);
      if (round < 30 || below(3) != 0) return;
      const auto savepoint = t.savepoint();
      const std::vector<graph::NodeId> before = nodes_;
      for (size_t n = below(50); n > 0; --n) change(t, 30);
      compare(t.view());
      t.rollback_to(savepoint);
      nodes_ = before;
    });
    const GraphView view = leader_.view();
    for (const GraphView& seen : {view, follower_.view(), view.restricted(without_secrets)}) compare(seen);
    ASSERT_EQ(state_sums(view), state_sums(follower_.view()));
    if (round % 10 == 0) {
      ASSERT_EQ(recompute_state_sums(view), state_sums(view));
    }
    const std::vector<graph::TextSegment> segments = body_pages(view).read_manifest().segments;
    ASSERT_LT(segments.size(), 50u);
    seen_merging += static_cast<int>(
        std::ranges::count(segments, graph::TextSegment::State::kMergeOutput, &graph::TextSegment::state));
  }
  EXPECT_GT(seen_merging, 0);
}

TEST_F(PackedTextSearch, MostMatchesAreSkipped) {
  write([&](GraphTransaction& t) {
    ASSERT_TRUE(t.drop_index("tree").ok());
    for (int i = 0; i < 5000; ++i) create(t);
  });
  const GraphView view = leader_.view();
  QueryContext context(&view, nullptr, {});
  const auto ranking = search_text(context, index(view, "packed"), "w1 w2 w3 w20 w100", nullptr);
  ASSERT_EQ(ranking->best(10).size(), 10u);
  const uint64_t scored = ranking->scored();
  EXPECT_LT(scored * 5, ranking->best(SIZE_MAX).size());
}

TEST_F(PackedTextSearch, RowsAreThoseOfTheCallWhateverIsWrittenAfterIt) {
  graph::packed_text_limits.tail_size = 500;
  const auto t = leader_.begin();
  for (int i = 0; i < 1500; ++i) create(*t);
  const Hits expected = best(t->view(), "packed", "w1 w2 w3");
  QueryContext context(&t->view(), t.get(), {});
  const auto rows = text_rows(context, search_text(context, index(t->view(), "packed"), "w1 w2 w3", nullptr),
                              graph::EntityKind::kNode, 0, SIZE_MAX);
  for (const graph::NodeId id : nodes_) ASSERT_TRUE(t->set_node_property(id, keys_[1], text(25)).ok());
  EXPECT_EQ(drain(*rows), expected);
}

TEST_F(PackedTextSearch, AnIndexShrinksWithItsTexts) {
  write([&](GraphTransaction& t) {
    ASSERT_TRUE(t.drop_index("tree").ok());
    for (int i = 0; i < 12'000; ++i) create(t);
  });
  const auto bytes = [&] { return leader_.view().reader().table_bytes(body_pages(leader_.view()).table); };
  const uint64_t full = bytes();
  std::ranges::shuffle(nodes_, random_);
  const auto keep = [&](size_t count) {
    write([&](GraphTransaction& t) {
      for (; nodes_.size() > count; nodes_.pop_back()) ASSERT_TRUE(t.delete_node(nodes_.back()).ok());
    });
  };
  keep(1000);
  EXPECT_LT(bytes(), full / 2);
  keep(0);
  EXPECT_LT(bytes(), 1000u);
}

TEST_F(PackedTextSearch, ATreeAnswersWhileItIsConverted) {
  graph::packed_text_limits.tail_size = 200;
  write([&](GraphTransaction& t) {
    for (int i = 0; i < 600; ++i) create(t);
  });
  for (bool more = true; more && !HasFailure();) {
    ASSERT_FALSE(graph::is_packed(index(follower_.view(), "tree")));
    write([&](GraphTransaction& t) {
      for (int i = 0; i < 10; ++i) change(t, 30);
      more = t.index_build_slice(index(t.view(), "tree").id, 1 + below(60)).value();
    });
    compare(follower_.view());
    ASSERT_EQ(recompute_state_sums(follower_.view()), state_sums(leader_.view()));
  }
  EXPECT_TRUE(graph::is_packed(index(follower_.view(), "tree")));
}

}  // namespace
}  // namespace graft::cypher
