// Recombines parts of query texts. Each result must be answered or rejected, without a crash or a hang.

#include <gtest/gtest.h>

#include <cstdio>
#include <string>
#include <vector>

#include "cypher/test_fuzzed_database.h"
#include "cypher/test_query_mutator.h"
#include "testing/fuzz.h"

namespace graft::cypher {
namespace {

const QueryMutator& mutator() {
  static const QueryMutator mutator(statements_of_tests());
  return mutator;
}

TEST(CypherFuzz, MutatedTextsAreAnsweredOrRefused) {
  FuzzedDatabase fuzzed;
  InProcessDatabase& db = fuzzed.database;
  size_t planned = 0, all = 0;
  FuzzRun run("CypherFuzz.MutatedTextsAreAnsweredOrRefused", 20'000);
  for (uint64_t seed = 0; run.next(&seed); ++all) {
    const std::string text = mutator().make(seed);
    auto answer = db.engine().prepare(text, db.view());
    if (const auto* error = std::get_if<QueryError>(&answer)) {
      EXPECT_NE(error->code, ErrorCode::kInternal) << "seed " << seed << ": " << text;
      EXPECT_FALSE(error->message.empty()) << "seed " << seed << ": " << text;
    } else {
      ++planned;
      EXPECT_FALSE(std::get<std::shared_ptr<const PreparedQuery>>(answer)->plan().operator_name.empty())
          << text;  // as EXPLAIN shows it
    }
  }
  EXPECT_GT(planned, all / 10);  // enough of them are still valid queries
}

// One after another, or several in a transaction while another session writes.
TEST(CypherFuzz, MutatedQueriesRun) {
  auto fuzzed = std::make_unique<FuzzedDatabase>();
  FuzzRun run("CypherFuzz.MutatedQueriesRun", 4000);
  size_t ended = 0, all = 0;
  for (uint64_t seed = 0; run.next(&seed); ++all) {
    if (seed % 50 == 0 || !fuzzed->agree) fuzzed = std::make_unique<FuzzedDatabase>();
    SCOPED_TRACE("seed " + std::to_string(seed));
    Mutator random(seed);
    InProcessDatabase::Session first(fuzzed->database), second(fuzzed->database);
    const uint64_t statements = random.next(8) == 0 ? 4 : 1;
    if (statements > 1) first.begin();
    for (uint64_t i = 0; i < statements; ++i) {
      const std::string text = mutator().make(seed * 4 + i + 1'000'000);
      auto answer = (i == 1 ? second : first).run(text, fuzzed->parameters);
      ended += answer.ok();
      if (!answer.ok()) {
        EXPECT_NE(answer.error().code, ErrorCode::kInternal) << text << "\n" << answer.error().message;
      }
      if (::testing::Test::HasFailure()) std::fprintf(stderr, "%s\n", text.c_str());
    }
    if (statements > 1 && first.open() && random.next(4) != 0) {
      Status status = first.commit();
      if (!status.ok()) {
        EXPECT_NE(status.error().code, ErrorCode::kInternal) << status.error().message;
      }
    }
  }
  EXPECT_GT(ended, all / 10);
}

TEST(CypherFuzz, ARecountOfVectorsPassesOverUnusedIds) {
  FuzzedDatabase fuzzed;
  constexpr char kNodeWithLargeId[] =
      "\x02\x01\x05\x01\x50\x04\x80\xb6\xb6\xb6\x20\x01\x05\x02\x00\x02\x02\x02\x03\x03\x04\x01\x61";
  storage::Store& store = fuzzed.database.store();
  graph::IdAllocator ids(fuzzed.database.view());
  graph::GraphTransaction transaction(store.fork(store.applied()), ids, nullptr);
  ASSERT_TRUE(transaction.replay({kNodeWithLargeId, sizeof(kNodeWithLargeId) - 1}, true).ok());
  ASSERT_GT(transaction.view().id_limit(graph::EntityKind::kNode), uint64_t{1} << 32);
  EXPECT_EQ(graph::recompute_state_sums(transaction.view()), graph::state_sums(transaction.view()));
}

std::string repeated(std::string_view piece, size_t n) {
  std::string out;
  out.reserve(piece.size() * n);
  while (n-- > 0) out += piece;
  return out;
}

TEST(CypherFuzz, DepthAndLengthAreBounded) {
  InProcessDatabase db;
  const std::string deep[] = {
      "RETURN " + repeated("(", 10000) + "1" + repeated(")", 10000) + " AS x",
      "RETURN " + repeated("[", 10000) + repeated("]", 10000) + " AS x",
      "RETURN " + repeated("{a:", 10000) + "1" + repeated("}", 10000) + " AS x",
      "RETURN " + repeated("NOT ", 100000) + "true AS x",
      "RETURN " + repeated("-", 1000) + "1 AS x",
      "RETURN " + repeated("- ", 100000) + "1 AS x",
      "RETURN 1" + repeated(" + 1", 100000) + " AS x",
      "RETURN true" + repeated(" AND true", 100000) + " AS x",
      "RETURN 1" + repeated(" = 1", 100000) + " AS x",
      "WITH {a: 1} AS a RETURN a" + repeated(".a", 100000) + " AS x",
      "RETURN " + repeated("[x IN ", 5000) + "[1]" + repeated(", 1]", 5000) + " AS x",
      "RETURN " + repeated("CASE WHEN true THEN ", 5000) + "1" + repeated(" END", 5000) + " AS x",
      "RETURN " + repeated("EXISTS { RETURN ", 3000) + "1" + repeated(" }", 3000) + " AS x",
      repeated("CALL { ", 3000) + "RETURN 1 AS x" + repeated(" RETURN 1 AS y }", 3000) + " RETURN 1",
      repeated("WHEN true THEN { ", 3000) + "RETURN 1 AS x" + repeated(" }", 3000),
      repeated("RETURN 1 AS x NEXT ", 5000) + "RETURN x",
      "RETURN " + repeated("s'{", 5000) + "1" + repeated("}'", 5000) + " AS x",
      "MATCH (n:" + repeated("(", 10000) + "A" + repeated(")", 10000) + ") RETURN n",
      "MATCH (n:" + repeated("!", 10000) + "A) RETURN n",
      "MATCH (a)" + repeated("-->()", 20000) + " RETURN a",
      repeated("MATCH (n) ", 50000) + "RETURN 1",
      repeated("WITH 1 AS x ", 50000) + "RETURN x",
      repeated("RETURN 1 AS x UNION ALL ", 20000) + "RETURN 1 AS x",
      "RETURN " + repeated("(a", 20000),
      repeated("FOREACH (x IN [1] | ", 3000) + "CREATE ()" + repeated(")", 3000),
      "RETURN '" + repeated("x", 1 << 20) + "' AS x",
      "RETURN [1" + repeated(", 1", 100000) + "] AS x",
      "CREATE (a)" + repeated(", ({x: 1})", 20000),
  };
  for (const std::string& text : deep) {
    SCOPED_TRACE(text.substr(0, 60));
    auto answer = db.run(text);
    if (!answer.ok()) {
      EXPECT_NE(answer.error().code, ErrorCode::kInternal)
          << text.substr(0, 60) << " " << answer.error().message.substr(0, 200);
    }
  }
}

}  // namespace
}  // namespace graft::cypher
