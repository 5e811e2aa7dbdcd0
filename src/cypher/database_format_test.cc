#include <gtest/gtest.h>

#include "cypher/test_database.h"
#include "graph/access/access_records.h"
#include "graph/read/stored_format.h"

namespace graft::cypher {
namespace {

void hold_cluster_format(InProcessDatabase& database, uint8_t format) {
  graph::IdAllocator ids(database.view());
  graph::GraphTransaction held(database.store().fork(database.store().head()), ids, nullptr);
  held.set_system_record(graph::kClusterFormatKey, std::string(1, static_cast<char>(format)));
  database.store().append_head(held.release_fork());
  database.store().advance_applied();
}

TEST(DatabaseFormat, TheAnalyzerForCodeWaitsUntilAllMembersHaveIt) {
  for (const uint8_t format : {10, 11}) {
    InProcessDatabase database;
    hold_cluster_format(database, format);
    const char* const statement =
        "CREATE FULLTEXT INDEX FOR (s:S) ON EACH [s.name] OPTIONS {indexConfig: {`fulltext.analyzer`: 'code'}}";
    EXPECT_EQ(database.run(statement).ok(), format == 11);
  }
}

TEST(DatabaseFormat, RecordsOfDatabasesLeaveCachedRightsAlone) {
  InProcessDatabase database;
  const Sum128 before = graph::access_version(database.view());
  ASSERT_TRUE(database.run("CREATE DATABASE abc").ok());
  EXPECT_EQ(graph::access_version(database.view()), before);
  ASSERT_TRUE(database.run("GRANT ACCESS ON DATABASE abc TO editor").ok());
  EXPECT_NE(graph::access_version(database.view()), before);
}

TEST(DatabaseFormat, ClosedRulesShareTheirKeysOnlyOnceAllMembersCanReadThat) {
  for (const uint8_t format : {10, 11}) {
    InProcessDatabase database;
    hold_cluster_format(database, format);
    const char* const type = "{(:A => {a :: INTEGER} CLOSED), (:B => {b :: INTEGER} CLOSED), (:C => {c :: INTEGER})}";
    ASSERT_TRUE(database.run(std::string("ALTER CURRENT GRAPH TYPE SET ") + type).ok());
    const graph::GraphView view = database.view();
    const auto has_hash = [](const graph::ConstraintDefinition& rule) { return rule.shape.shared_keys_hash != 0; };
    EXPECT_EQ(std::ranges::count_if(view.catalog().constraints(), has_hash), format == 10 ? 0 : 2);
    EXPECT_TRUE(database.run("CREATE (:A:B {a: 1, b: 1}), (:B:C {c: 1})").ok());
    EXPECT_FALSE(database.run("CREATE (:B {a: 1})").ok());
    EXPECT_FALSE(database.run("MATCH (n:C) REMOVE n:C").ok());
    EXPECT_FALSE(database.run("ALTER CURRENT GRAPH TYPE DROP {(:C =>)}").ok());
  }
}

}  // namespace
}  // namespace graft::cypher
