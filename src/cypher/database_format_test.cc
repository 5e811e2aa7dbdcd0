#include <gtest/gtest.h>

#include "cypher/test_database.h"
#include "graph/access/access_records.h"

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

}  // namespace
}  // namespace graft::cypher
