// A filter on an alias does not make the alias's costly call run twice, and changes neither results nor errors.

#include <gtest/gtest.h>

#include "cypher/procedures/registry.h"
#include "cypher/runtime/query_context.h"
#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

using graph::Value;

class SharedCalls : public testing::Test {
 protected:
  static constexpr int kNodes = 6000;

  void SetUp() override {
    const ScalarFunction counted = [](QueryContext&, std::span<const Value> arguments) {
      ++calls_;
      if (arguments[0].type() == graph::ValueType::kBoolean) throw_type("Integer", arguments[0]);
      return arguments[0];
    };
    functions_.scalar("test.costly(x :: ANY) :: ANY", "Scalar", counted, "Counts its calls.", kPure);
    functions_.scalar("test.volatile(x :: ANY) :: ANY", "Scalar", counted, "Counts its calls.", kVolatile);
    database_.procedures()->add_library({.functions = &functions_});
    ASSERT_TRUE(database_
                    .run("UNWIND range(1, $n) AS i CREATE (n:N {i: i, s: toString(i)})-[:T]->(), (n)-[:T]->()",
                         {{"n", Value::integer(kNodes)}})
                    .ok());
  }

  std::string answer(const std::string& text) {
    calls_ = 0;
    const Result<QueryAnswer> given = database_.run(text);
    return given.ok() ? graph::to_text(Value::list(given->rows.at(0))) : "error";
  }

  // The planner tries a filter on a sample of the nodes, so only a second run has no other calls.
  std::string second_answer(const std::string& text) {
    answer(text);
    return answer(text);
  }

  static inline int calls_ = 0;
  FunctionTable functions_;
  InProcessDatabase database_;
};

TEST_F(SharedCalls, RunOnceForEachNode) {
  const std::pair<const char*, const char*> cases[] = {
      {"MATCH (n:N) WITH test.costly(n.i) AS c WHERE c > 0 RETURN sum(c)", "[18003000]"},
      {"MATCH (n:N) WITH 2 * test.costly(n.i) AS c WHERE c % 6 = 0 AND c <= 12 RETURN collect(c)", "[[6, 12]]"},
      {"MATCH (n:N) WITH n AS m WITH toUpper(test.costly(m.s)) AS c WHERE c ENDS WITH '999' RETURN max(c)", "['999']"},
      {"MATCH (n:N) WITH test.volatile(n.i) AS c WHERE c > 5998 RETURN collect(c)", "[[5999, 6000]]"}};
  for (const auto& [text, wanted] : cases) {
    EXPECT_EQ(second_answer(text), wanted) << text;
    EXPECT_EQ(calls_, kNodes) << text;
  }
}

TEST_F(SharedCalls, AreSharedAcrossAnExpansion) {
  EXPECT_EQ(second_answer("MATCH (n:N)-->(m) WITH m, test.costly(n.i) AS c WHERE c % 100 = 0 RETURN sum(c), count(m)"),
            "[366000, 120]");
  EXPECT_EQ(calls_, kNodes);
}

TEST_F(SharedCalls, FailOnlyForRowsOfThePatternAndSeeWrites) {
  ASSERT_TRUE(database_.run("CREATE (:N {i: true})").ok());
  EXPECT_EQ(answer("MATCH (n:N) WITH test.costly(n.i) AS c WHERE c = 7 RETURN count(c)"), "error");
  EXPECT_EQ(answer("MATCH (n:N)-->() WITH test.costly(n.i) AS c WHERE c = 7 RETURN collect(c)"), "[[7, 7]]");
  EXPECT_EQ(answer("UNWIND [1, 2] AS round CALL () { MATCH (n:N {s: '7'}) WITH n, test.costly(n.i) AS c WHERE c > 0 "
                   "SET n.i = c + 1 RETURN c } RETURN collect(c)"),
            "[[7, 8]]");
}

}  // namespace
}  // namespace graft::cypher
