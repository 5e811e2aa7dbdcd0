// A byte array parameter acts as a list of integers wherever a list is expected. The expected answers are Neo4j 5.26's.

#include <gtest/gtest.h>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

class Bytes : public testing::Test {
 protected:
  // The result of RETURN for $b, the bytes 1 2 255.
  std::string of(const std::string& expression) {
    const auto answer = database_.run("RETURN " + expression + " AS v", {{"b", graph::Value::bytes("\x01\x02\xff")}});
    return answer.ok() ? graph::to_text(answer->rows.at(0).at(0)) : answer.error().message;
  }
  InProcessDatabase database_;
};

TEST_F(Bytes, AreReadAsAList) {
  EXPECT_EQ(of("size($b)"), "3");
  EXPECT_EQ(of("[$b[1], $b[-1], $b[3]]"), "[2, -1, null]");
  EXPECT_EQ(of("$b[0..2]"), "[1, 2]");
  EXPECT_EQ(of("[head($b), last($b), isEmpty($b)]"), "[1, -1, false]");
  EXPECT_EQ(of("tail($b)"), "[2, -1]");
  EXPECT_EQ(of("[x IN $b WHERE x > 0 | x + 1]"), "[2, 3]");
  EXPECT_EQ(of("reduce(s = 0, x IN $b | s + x)"), "2");
  EXPECT_EQ(of("any(x IN $b WHERE x = 2)"), "true");
  EXPECT_EQ(of("[2 IN $b, 7 IN $b]"), "[true, false]");
  EXPECT_EQ(of("toFloatList($b)"), "[1.0, 2.0, -1.0]");
  EXPECT_EQ(of("COLLECT { UNWIND $b AS x RETURN x }"), "[1, 2, -1]");
}

TEST_F(Bytes, AreComparedJoinedAndNamedAsAList) {
  EXPECT_EQ(of("[$b = $b, $b = [1, 2, -1], [1, 2, -1] = $b, $b <> [1]]"), "[true, true, true, true]");
  EXPECT_EQ(of("[$b IN [[1, 2, -1]], {a: $b} = {a: [1, 2, -1]}, $b = [1, 2, null]]"), "[true, true, null]");
  EXPECT_EQ(of("$b + 1"), "[1, 2, -1, 1]");
  EXPECT_EQ(of("[0] + $b"), "[0, 1, 2, -1]");
  EXPECT_EQ(of("$b || $b"), "[1, 2, -1, 1, 2, -1]");
  EXPECT_EQ(of("valueType($b)"), "'LIST<INTEGER NOT NULL> NOT NULL'");
  EXPECT_EQ(of("[$b IS :: LIST<INTEGER>, $b IS :: LIST<FLOAT>, $b IS :: STRING]"), "[true, false, false]");
}

TEST_F(Bytes, StayBytesWhereNobodyAsksForAList) {
  EXPECT_EQ(of("coalesce(null, $b) = $b"), "true");
  const Parameters bytes = {{"b", graph::Value::bytes("\x01\x02")}};
  ASSERT_TRUE(database_.run("CREATE (:B {x: $b})", bytes).ok());
  const auto stored = database_.run("MATCH (n:B) WHERE n.x = $b RETURN n.x, size(n.x), n.x[1]", bytes);
  ASSERT_TRUE(stored.ok());
  EXPECT_EQ(stored->rows.at(0).at(0).type(), graph::ValueType::kBytes);
  EXPECT_EQ(graph::to_text(stored->rows[0][1]) + graph::to_text(stored->rows[0][2]), "22");
  EXPECT_NE(of("toString($b)").find("toString"), std::string::npos);
  EXPECT_TRUE(database_.run("FOREACH (x IN $b | CREATE (:X {x: x}))", bytes).ok());
  EXPECT_EQ(of("COUNT { (:X) }"), "2");
}

}  // namespace
}  // namespace graft::cypher
