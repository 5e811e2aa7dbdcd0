// Tests that the text scripts cannot express: repeated runs of a statement, memory, and garbage collection.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

using testing::HasSubstr;

class ProjectionCatalog : public testing::Test {
 protected:
  ProjectionCatalog() {
    database_.options().memory_pool = &pool_;
    EXPECT_EQ(answer("UNWIND range(1, 2000) AS i CREATE (:A)-[:R]->(:B) RETURN count(*)"), "2000");
  }
  // The first value, or the error's message.
  std::string answer(std::string_view text, InProcessDatabase::Session* session = nullptr) {
    const Result<QueryAnswer> result = session == nullptr ? database_.run(text) : session->run(text);
    return !result.ok() ? result.error().message : result->rows.empty() ? "" : graph::to_text(result->rows[0][0]);
  }

  MemoryPool pool_{uint64_t{8} << 20};
  InProcessDatabase database_;
};

TEST_F(ProjectionCatalog, ARepeatedRunChangesNothingTwice) {
  constexpr std::string_view kStatement =
      "CALL gds.graph.project('g', '*', '*') YIELD graphName "
      "CALL gds.wcc.mutate('g', {mutateProperty: 'c'}) YIELD componentCount "
      "CALL gds.graph.nodeProperty.stream('g', 'c') YIELD propertyValue WITH count(DISTINCT propertyValue) AS "
      "components "
      "CALL gds.graph.drop('g') YIELD graphName WITH components, gds.graph.project('h', 1, 2) AS h RETURN components";
  database_.options().effects = std::make_shared<LibraryEffects>();
  EXPECT_EQ(answer(kStatement), "2000");
  EXPECT_EQ(answer(kStatement), "2000");
  database_.options().effects = nullptr;
  EXPECT_EQ(answer("CALL gds.graph.list() YIELD graphName RETURN collect(graphName)"), "['h']");
  EXPECT_THAT(answer(kStatement), HasSubstr("'h' already exists"));
}

TEST_F(ProjectionCatalog, ProjectionsTakeAtMostHalfThePoolAndGiveItBack) {
  int made = 0;
  std::string last;
  do {
    last = answer("CALL gds.graph.project('g" + std::to_string(made++) + "', '*', '*') YIELD nodeCount");
  } while (last == "4000" && made < 1000);
  EXPECT_THAT(last, HasSubstr("which this member cannot keep"));
  EXPECT_GT(pool_.used(), pool_.limit() / 3);
  EXPECT_EQ(answer("CALL gds.pageRank.stats('g0') YIELD didConverge"), "true");
  EXPECT_LE(pool_.used(), pool_.limit() / 2);
  answer("CALL gds.graph.list() YIELD graphName AS name CALL gds.graph.drop(name) YIELD graphName RETURN count(*)");
  EXPECT_EQ(pool_.used(), 0U);
}

TEST_F(ProjectionCatalog, TheSweepFreesOnlyWhatItsUserMayNotUse) {
  const auto sweep = [&] {
    database_.procedures()->state<LibraryState>()->drop_orphans([&] { return database_.view(); });
  };
  answer("CREATE USER bob SET PASSWORD 'secret password' CHANGE NOT REQUIRED");
  answer("GRANT ROLE reader TO bob");
  InProcessDatabase::Session bob(database_);
  bob.log_in("bob");
  EXPECT_EQ(answer("CALL gds.graph.project('g', '*', '*') YIELD nodeCount", &bob), "4000");
  answer("CREATE ROLE other");
  sweep();
  EXPECT_EQ(answer("RETURN gds.graph.exists('g')", &bob), "true");
  answer("DROP USER bob");
  sweep();
  EXPECT_EQ(pool_.used(), 0U);
}

}  // namespace
}  // namespace graft::cypher
