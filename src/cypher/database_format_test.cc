#include <gtest/gtest.h>

#include "cypher/test_database.h"
#include "graph/access/access_records.h"
#include "graph/read/stored_format.h"

namespace graft::cypher {
namespace {

TEST(DatabaseFormat, RecordsOfDatabasesLeaveCachedRightsAlone) {
  InProcessDatabase database;
  const Sum128 before = graph::access_version(database.view());
  ASSERT_TRUE(database.run("CREATE DATABASE abc").ok());
  EXPECT_EQ(graph::access_version(database.view()), before);
  ASSERT_TRUE(database.run("GRANT ACCESS ON DATABASE abc TO editor").ok());
  EXPECT_NE(graph::access_version(database.view()), before);
}

TEST(DatabaseFormat, IndexesOnItemsAndInnerKeysWaitForAllMembers) {
  InProcessDatabase database;
  graph::IdAllocator ids(database.view());
  graph::GraphTransaction held(database.store().fork(database.store().head()), ids, nullptr);
  held.set_system_record(graph::kClusterFormatKey, "\x09");
  database.store().append_head(held.release_fork());
  database.store().advance_applied();
  for (const std::string key : {"EACH n.tags", "n.meta.lang"}) {
    const auto refused = database.run("CREATE INDEX FOR (n:A) ON " + key);
    ASSERT_FALSE(refused.ok());
    EXPECT_TRUE(refused.error().message.contains("needs format 10")) << refused.error().message;
  }
  EXPECT_TRUE(database.run("CREATE INDEX FOR (n:A) ON n.tags").ok());
}

}  // namespace
}  // namespace graft::cypher
