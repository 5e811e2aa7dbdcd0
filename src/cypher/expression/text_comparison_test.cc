// Comparisons of stored texts with constants, against the same comparisons of decoded values.

#include <array>
#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cypher/test_database.h"
#include "graph/pages/column.h"

namespace graft::cypher {
namespace {

// --gtest_random_seed chooses other texts.
class StoredTextComparisons : public testing::Test {
 protected:
  static constexpr size_t kNodes = 600;
  static constexpr std::array kKeys{"brief", "medium", "mixed"};

  void SetUp() override {
    graph::List rows;
    for (size_t i = 0; i < kNodes; ++i) {
      graph::Map row{{"brief", text(20 + below(30))}, {"medium", text(100 + below(300))}, {"mixed", any_value()}};
      if (below(20) == 0) row.erase(row.begin());
      rows.push_back(graph::Value::map(std::move(row)));
    }
    run("UNWIND $rows AS row CREATE (n:N)-[r:R]->() SET n = row, r = row", {{"rows", graph::Value::list(rows)}});
    run("MATCH (n:N) WHERE id(n) % 3 = 0 SET n:Secret");
  }

  size_t below(size_t n) { return random_() % n; }

  // The few pieces give texts long common prefixes. The rare characters have no symbol, and are escaped.
  std::string pieces(size_t size) {
    static constexpr std::array<std::string_view, 8> kPieces{"a",  "ab",  "the log ", "the ",
                                                             "ö ", "€ 1", "b",        {"\0\0", 2}};
    std::string text;
    while (text.size() < size) {
      if (below(40) == 0) text += static_cast<char>(below(128));
      else text += kPieces[below(kPieces.size())];
    }
    return text;
  }
  graph::Value text(size_t size) { return graph::Value::string(texts_.emplace_back(pieces(size))); }
  graph::Value any_value() {
    switch (below(12)) {
      case 0: return graph::Value::integer(7);
      case 1: return graph::Value::list({text(40), text(40)});
      case 2: return {};
      default: return text(below(size_t{4} << below(11)));
    }
  }
  // A stored text or its beginning, perhaps with another end.
  graph::Value constant() {
    std::string text = texts_[below(texts_.size())];
    if (below(2) == 0) text.resize(below(std::min<size_t>(text.size(), below(2) == 0 ? 12 : text.size()) + 1));
    return graph::Value::string(below(2) == 0 ? text : text + pieces(1));
  }

  std::vector<graph::List> run(const std::string& statement, const Parameters& parameters = {}) {
    return session_.run(statement, parameters).value().rows;
  }

  // A comprehension's variable holds a decoded value. Returns the number of true results.
  size_t expect_same_results(const std::string& match, int rounds) {
    size_t hits = 0;
    for (int round = 0; round < rounds; ++round) {
      const std::string property = std::string("x.") + kKeys[below(kKeys.size())];
      std::string columns;
      for (const char* const op : {"=", "<>", "<", "<=", ">", ">=", "STARTS WITH"}) {
        columns += fmt::format("{0} {1} $c, [v IN [{0}] | v {1} $c][0], $c {1} {0}, [v IN [{0}] | $c {1} v][0], ",
                               property, op);
      }
      const graph::Value c = constant();
      for (const graph::List& row : run(fmt::format("{} RETURN {} x", match, columns), {{"c", c}})) {
        for (size_t i = 0; i + 1 < row.size(); i += 2) {
          if (identical(row[i], row[i + 1])) continue;
          ADD_FAILURE() << "column " << i << " for " << property << " of " << to_text(row.back()) << ", " << to_text(c);
          return hits;
        }
        hits += identical(row[0], graph::Value::boolean(true)) ? 1 : 0;
      }
    }
    return hits;
  }

  InProcessDatabase database_;
  InProcessDatabase::Session session_{database_};
  std::vector<std::string> texts_;
  std::mt19937_64 random_{static_cast<uint64_t>(GTEST_FLAG_GET(random_seed))};
};

TEST_F(StoredTextComparisons, EqualThoseOfDecodedTexts) {
  const graph::GraphView view = database_.view();
  for (const char* const key : kKeys) {
    graph::ColumnReader column(view.reader(), view.meta().generation, graph::EntityKind::kNode,
                               view.catalog().property_key(key).value());
    const auto is_compressed = [&](const graph::List& row) {
      return column.stored(row[0].as_node()).symbols != nullptr;
    };
    EXPECT_GT(std::ranges::count_if(run("MATCH (n:N) RETURN n"), is_compressed), kNodes / 4) << key;
  }
  EXPECT_GT(expect_same_results("MATCH (x:N)", 150), 0u);
  expect_same_results("MATCH ()-[x:R]->()", 20);
  expect_same_results("MATCH (n) OPTIONAL MATCH (n)<--(x) WITH x ORDER BY id(x) % 7", 20);
}

TEST_F(StoredTextComparisons, SeeUncommittedChanges) {
  session_.begin();
  for (int round = 0; round < 10; ++round) {
    run(fmt::format("MATCH (n:N) WHERE id(n) % 10 = {} SET n.{} = $v", round, kKeys[below(kKeys.size())]),
        {{"v", any_value()}});
    expect_same_results("MATCH (x:N)", 4);
  }
  expect_same_results("MATCH (x:N) SET x.brief = $c + x.brief", 6);
}

TEST_F(StoredTextComparisons, HideWhatAUserMayNotRead) {
  for (const char* const command : {"CREATE USER bob SET PASSWORD 'secret password' CHANGE NOT REQUIRED",
                                    "GRANT ROLE reader TO bob", "DENY READ {*} ON GRAPH * NODES Secret TO reader"})
    run(command);
  session_.log_in("bob");
  expect_same_results("MATCH (x:N)", 30);
  EXPECT_TRUE(run("MATCH (x:Secret) WHERE x.medium >= '' RETURN x").empty());
}

TEST_F(StoredTextComparisons, ConflictWithAChangeOfARejectedText) {
  for (const char* const key : kKeys) {
    session_.begin();
    EXPECT_TRUE(run(fmt::format("MATCH (x:N) WHERE x.{} = 'wanted' RETURN x", key)).empty());
    run("CREATE (:Other)");
    ASSERT_TRUE(database_.run(fmt::format("MATCH (x:N) WITH x LIMIT 1 SET x.{} = 'wanted'", key)).ok());
    EXPECT_FALSE(session_.commit().ok()) << key;
  }
}

}  // namespace
}  // namespace graft::cypher
