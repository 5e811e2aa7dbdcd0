#include <gtest/gtest.h>

#include "cypher/test_database.h"
#include "graph/access/access_records.h"
#include "graph/read/stored_format.h"

namespace graft::cypher {
namespace {

void set_stored_format(InProcessDatabase& database, char format) {
  graph::IdAllocator ids(database.view());
  graph::GraphTransaction transaction(database.store().fork(database.store().head()), ids, nullptr);
  transaction.set_system_record(graph::kClusterFormatKey, std::string(1, format));
  database.store().append_head(transaction.release_fork());
  database.store().advance_applied();
}

TEST(DatabaseFormat, CommandsSayWhyTheyWait) {
  InProcessDatabase database;
  set_stored_format(database, 2);
  EXPECT_TRUE(database.run("CREATE DATABASE neo4j IF NOT EXISTS").ok());
  EXPECT_EQ(database.run("SHOW DATABASES").value().rows.size(), 2u);
  const auto commands = {"CREATE DATABASE abc", "CREATE ALIAS def FOR DATABASE default",
                         "CALL dbms.graph.createGraph('g')", "ALTER DATABASE neo4j SET OPTION maxSize 1",
                         "GRANT CREATE DATABASE ON DBMS TO reader"};
  for (const char* command : commands) {
    const Result<QueryAnswer> answer = database.run(command);
    ASSERT_FALSE(answer.ok()) << command;
    EXPECT_NE(answer.error().message.find("needs format 3: upgrade all members"), std::string::npos) << command;
  }
  set_stored_format(database, 3);
  for (const char* command : commands) EXPECT_TRUE(database.run(command).ok()) << command;
}

TEST(DatabaseFormat, OptionsOfFormat4Wait) {
  for (const char* command :
       {"CREATE DATABASE abc OPTIONS {maxConcurrentTransactions: 2}",
        "CREATE INDEX FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: '1h'}",
        "ALTER DATABASE neo4j SET OPTION expiry 'PAUSED'", "ALTER DATABASE neo4j SET OPTION idempotencyWindow '1m'",
        "ALTER DATABASE neo4j SET OPTION totalQueryMemory '8MB'",
        "ALTER DATABASE neo4j SET OPTION transactionTimeout '1s'", "ALTER DATABASE neo4j SET OPTION queryThreads 1"}) {
    InProcessDatabase database;
    set_stored_format(database, 3);
    const Result<QueryAnswer> answer = database.run(command);
    ASSERT_FALSE(answer.ok()) << command;
    EXPECT_NE(answer.error().message.find("needs format 4: upgrade all members"), std::string::npos) << command;
    set_stored_format(database, 4);
    EXPECT_TRUE(database.run(command).ok()) << command;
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

}  // namespace
}  // namespace graft::cypher
