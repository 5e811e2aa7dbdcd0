#include <gtest/gtest.h>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

class RepairTest : public ::testing::Test {
 protected:
  RepairTest() {
    run("CREATE INDEX FOR (n:Other) ON (n.k)");
    run("UNWIND range(1, 100) AS i CREATE (:P {k: i})-[:R {w: 0}]->(:Q)");
  }
  int64_t run(const std::string& text) {
    const QueryAnswer answer = database_.run(text).value();
    return answer.rows.empty() ? 0 : answer.rows[0][0].as_integer();
  }
  Result<QueryAnswer> beside(const std::string& text, const std::string& other) {
    return database_.run_beside(text, [&] { run(other); });
  }

  InProcessDatabase database_;
  const std::string create_ = "CREATE (:P {k: 0})-[:R {w: 0}]->(:Q)";
};

TEST_F(RepairTest, UsualUpdatesCommitBesideNewEntities) {
  for (const char* text : {
           "MATCH (n) SET n.flag = true, n.at = 'today'",
           "MATCH (n:P) WHERE n.k < 50 SET n.k = n.k + 1, n:Low RETURN n.k",
           "MATCH (n:P) REMOVE n.flag RETURN count(*) AS changed",
           "MATCH (n:P) CREATE (n)-[:HAS]->(:Copy {k: n.k})",
           "MATCH (n:P) MERGE (o:Other {k: n.k})",
           "MATCH ()-[r:R]->() SET r.w = r.w + 1 RETURN count(r)",
           "MATCH ()-[r:R]->() DELETE r",
           "MATCH (n:P) DETACH DELETE n",
           "MATCH (n) DETACH DELETE n",
       })
    EXPECT_TRUE(beside(text, create_).ok()) << text;
  EXPECT_EQ(run("MATCH (n) RETURN count(n)"), 0);
}

TEST_F(RepairTest, BothRunsMakeOneStatement) {
  const QueryAnswer answer = beside("MATCH (n:P) SET n.at = datetime() RETURN count(n), count(n.x)", create_).value();
  ASSERT_EQ(answer.rows.size(), 1u);
  EXPECT_EQ(answer.rows[0][0].as_integer(), 101);
  EXPECT_EQ(answer.rows[0][1].as_integer(), 0);
  EXPECT_EQ(answer.counters.properties_set, 101u);
  EXPECT_EQ(run("MATCH (n:P) RETURN count(DISTINCT n.at)"), 1);
}

TEST_F(RepairTest, OtherChangesStillConflict) {
  for (const char* other :
       {"MATCH (n:P {k: 1}) SET n.k = -1", "MATCH (n:P {k: 2}) REMOVE n:P", "MATCH (n:P {k: 3}) DETACH DELETE n"})
    EXPECT_EQ(beside("MATCH (n:P) WHERE n.k > 50 SET n.x = 1", other).error().code, ErrorCode::kConflict) << other;
  for (const char* text : {"MATCH (n:P) WITH n LIMIT 5 SET n.x = 1", "MATCH (n:P) SET n.x = 1 RETURN sum(n.k)",
                           "MATCH (n:P) SET n.x = 1 RETURN count(DISTINCT n.k)", "MATCH (n:P) CREATE (:P)"})
    EXPECT_EQ(beside(text, create_).error().code, ErrorCode::kConflict) << text;
}

TEST_F(RepairTest, NoIndexIsDroppedBeforeTheRepairUsesIt) {
  run("CREATE INDEX gone FOR (n:Q) ON (n.k)");
  const auto answer = database_.run_beside("MATCH (n:P) WHERE n.k = 0 MERGE (:Q {k: n.k})", [&] {
    run(create_);
    run("DROP INDEX gone");
  });
  EXPECT_EQ(answer.error().code, ErrorCode::kConflict);
}

}  // namespace
}  // namespace graft::cypher
