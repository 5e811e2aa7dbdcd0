// Random patterns on random small graphs with loops and parallel relationships: the optimised plan returns the same
// rows as the plain one, which uses no indexes, counts nothing and expands one relationship at a time.

#include <gtest/gtest.h>

#include <algorithm>

#include "cypher/test_database.h"
#include "cypher/test_random_queries.h"

namespace graft::cypher {
namespace {

bool has_operator(InProcessDatabase& database, const std::string& text, std::string_view name) {
  auto prepared = database.engine().prepare(text, database.view());
  return prepared.index() == 0 && has_operator(std::get<0>(prepared)->plan(), name);
}

TEST(RandomPlans, GiveTheRowsOfThePlainPlan) {
  int compared = 0, with_rows = 0, joins = 0, semi_joins = 0;
  for (uint32_t seed = 1; seed <= 60; ++seed) {
    RandomQueries random(seed);
    // shaken: any order of joins and any operator, at any cost
    InProcessDatabase optimised, plain(PlannerOptions{.optimise = false}), shaken(PlannerOptions{.shake = seed});
    for (const std::string& text : random.graph()) {
      for (InProcessDatabase* database : {&optimised, &plain, &shaken}) ASSERT_TRUE(database->run(text).ok()) << text;
    }
    for (int i = 0; i < 50; ++i) {
      const std::string text = random.query();
      const auto wanted = plain.run(text);
      const bool ordered = text.find("ORDER BY a") != std::string::npos;
      std::vector<std::string> rows;
      if (wanted.ok()) rows = rows_of(*wanted, ordered);
      for (InProcessDatabase* database : {&optimised, &shaken}) {
        const std::string where = "seed " + std::to_string(seed) + (database == &shaken ? ", shaken: " : ": ") + text;
        const auto given = database->run(text);
        ASSERT_EQ(given.ok(), wanted.ok()) << where << "\n"
                                           << (given.ok() ? wanted.error().message : given.error().message);
        if (given.ok()) {
          ASSERT_EQ(rows_of(*given, ordered), rows) << where;
        }
        joins += database == &shaken && has_operator(*database, text, "NodeHashJoin") ? 1 : 0;
        semi_joins += database == &shaken && has_operator(*database, text, "SemiJoin") ? 1 : 0;
      }
      if (!wanted.ok()) continue;
      ++compared;
      with_rows += rows.empty() ? 0 : 1;
    }
  }
  EXPECT_GT(compared, 2000);
  EXPECT_GT(with_rows, 1000);
  EXPECT_GT(joins, 200);
  EXPECT_GT(semi_joins, 20);
}

}  // namespace
}  // namespace graft::cypher
