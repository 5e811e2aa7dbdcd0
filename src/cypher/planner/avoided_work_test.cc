#include <gtest/gtest.h>

#include "cypher/test_database.h"
#include "cypher/test_random_queries.h"

namespace graft::cypher {

namespace {

// 300 people follow 20 others each, and have written 30 notes each. Every 100th note is about topic 0.
class AvoidedWork : public testing::Test {
 protected:
  void SetUp() override {
    for (const char* text :
         {"CREATE INDEX FOR (p:P) ON (p.id)", "CREATE INDEX FOR (t:Topic) ON (t.id)",
          "UNWIND range(0, 299) AS i CREATE (:P {id: i})", "UNWIND range(0, 99) AS i CREATE (:Topic {id: i})",
          "MATCH (a:P) UNWIND range(1, 20) AS i MATCH (b:P {id: (a.id * 7 + i * i) % 300}) CREATE (a)-[:F {w: i}]->(b)",
          ("MATCH (a:P) UNWIND range(a.id * 30, a.id * 30 + 29) AS i MATCH (t:Topic {id: i % 100}) "
           "CREATE (a)-[:WROTE]->(:Note {at: datetime({epochSeconds: i * 7919 % 9001})})-[:ABOUT]->(t)")})
      ASSERT_TRUE(database_.run(text).ok()) << text;
  }

  static double figure(const PlanDescription& plan, std::string_view name) {
    for (const auto& [key, value] : plan.arguments) {
      if (key == name) return value.as_number();
    }
    return 0;
  }
  static double work(const PlanDescription& plan) {
    double sum = figure(plan, "DbHits") + figure(plan, "Rows");
    for (const PlanDescription& child : plan.children) sum += work(child);
    return sum;
  }
  void expect_saving(Optimisation optimisation, const std::string& text) {
    SCOPED_TRACE(text);
    // These would save the same work in another way.
    uint32_t others = 0;
    if (optimisation == Optimisation::kMemoize) others = PlannerOptions::bit(Optimisation::kSubqueryJoins);
    if (optimisation == Optimisation::kPredicatePushdown) others = PlannerOptions::bit(Optimisation::kPathSummaries);
    database_.set_planner({.disabled = others | PlannerOptions::bit(optimisation)});
    const QueryAnswer without = database_.run("PROFILE " + text).value();
    database_.set_planner({.disabled = others});
    const QueryAnswer with = database_.run("PROFILE " + text).value();
    EXPECT_FALSE(with.rows.empty());
    EXPECT_EQ(rows_of(with, false), rows_of(without, false));
    EXPECT_LT(2 * work(with.profile.value_or(PlanDescription())), work(without.profile.value_or(PlanDescription())));
  }

  InProcessDatabase database_;
};

TEST_F(AvoidedWork, SubqueriesRunOnceForEachArgumentOrAsAJoin) {
  for (const std::string use : {"RETURN a.id, sum(COUNT { MATCH (b)-[:WROTE]->(n) RETURN DISTINCT n.at.hour })",
                                "RETURN a.id, [(b)-[:WROTE]->(n) WHERE n.at.second = 1 | 1]",
                                "CALL (b) { MATCH (b)-[:WROTE]->(n) RETURN max(n.at) AS at } RETURN a.id, at",
                                "OPTIONAL MATCH (b)-[:WROTE]->()-[:ABOUT]->(t) WHERE t.id % 50 = 0 RETURN a.id, t.id"})
    expect_saving(Optimisation::kMemoize, "MATCH (a:P)-[:F]->(b) " + use);
  expect_saving(Optimisation::kSubqueryJoins,
                "MATCH (a:P) OPTIONAL MATCH (a)-[:WROTE]->(n)-[:ABOUT]->(:Topic {id: 0}) RETURN a.id, n.at");
}

TEST_F(AvoidedWork, AJoinLargerThanTheMemoryGetsItsRowsGroupedByKey) {
  const std::string text =
      "PROFILE MATCH (a:P)-[:F]->(:P)-[f:F]->(b:P) WHERE f.w < 4 WITH DISTINCT a, b "
      "OPTIONAL MATCH (a)-[:F]->(:P)-[:F]->(:P)-[r:F]->(b) RETURN sum(r.w)";
  const QueryAnswer ample = database_.run(text).value();
  database_.options().memory_budget_bytes = 32 << 20;
  const QueryAnswer scarce = database_.run(text).value();
  EXPECT_TRUE(has_operator(scarce.profile.value_or(PlanDescription()), "SubqueryJoin"));
  EXPECT_TRUE(has_operator(scarce.profile.value_or(PlanDescription()), "Sort"));
  EXPECT_EQ(rows_of(scarce, false), rows_of(ample, false));
  EXPECT_EQ(work(scarce.profile.value_or(PlanDescription())), work(ample.profile.value_or(PlanDescription())));
}

TEST_F(AvoidedWork, RowsAreDroppedEarly) {
  expect_saving(Optimisation::kEarlyDistinct,
                "MATCH (:P {id: 1})-[:F]->()-[:F]->()-[:F]->()-[:F]->(b) RETURN DISTINCT b.id");
  expect_saving(Optimisation::kTopBound,
                "MATCH (n:Note) CALL (n) { MATCH (n)<-[:WROTE]-()-[:F]->(b) RETURN max(b.id) AS most } RETURN n.at, "
                "most ORDER BY n.at LIMIT 3");
  expect_saving(Optimisation::kPredicatePushdown,
                "MATCH (:P {id: 1})-[r:F*1..3]->(b) WITH r, b WHERE all(e IN r WHERE 1 < e.w < 5) RETURN b.id");
  expect_saving(Optimisation::kBatchedPaths, "MATCH (:P {id: 1})-[:F*4]->(b) RETURN count(b)");
}

TEST(InvariantExpressions, ExcludeReadsOfAnAccumulator) {
  const auto rows = InProcessDatabase()
                        .run(
                            "UNWIND [3] AS k RETURN reduce(a = {n: 0}, x IN range(1, k) | {n: a.n + 1}).n, "
                            "size(reduce(a = [], x IN range(1, k) | CASE WHEN 1 IN a THEN a ELSE a + x END))")
                        .value()
                        .rows;
  EXPECT_EQ(rows[0][0].as_integer(), 3);
  EXPECT_EQ(rows[0][1].as_integer(), 1);
}

TEST_F(AvoidedWork, EstimatesFollowPathsListsAndHubs) {
  ASSERT_TRUE(database_.run("MATCH (t:Topic {id: 1}), (n:Note) CREATE (n)-[:ABOUT]->(t)").ok());
  for (const std::string text :
       {"MATCH (:P {id: 1})-[:F*1..3]->(b) RETURN b",
        "MATCH (:P)-[:F]->(b) WITH collect(DISTINCT b) AS all UNWIND all AS p MATCH (p)-[:WROTE]->(n) RETURN n",
        "MATCH (:Topic {id: 1})<-[:ABOUT]-()<-[:WROTE]-()-[:F]->(b) RETURN b",
        "MATCH (a:P)-[f:F]->()-[:F]->() RETURN f.w, count(*)"}) {
    const QueryAnswer answer = database_.run("PROFILE " + text).value();
    const double ratio =
        figure(answer.profile.value_or(PlanDescription()), "EstimatedRows") / static_cast<double>(answer.rows.size());
    EXPECT_TRUE(ratio > 0.3 && ratio < 3) << ratio << ": " << text;
  }
}

}  // namespace

}  // namespace graft::cypher
