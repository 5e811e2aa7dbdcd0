// Random statements that read and write. Each also runs with an explicit barrier before every clause, `WITH collect(..)
// AS rows UNWIND rows AS row`. Both versions must return the same rows and leave the same graph.
//
// GRAFT_BARRIER_STATEMENTS=20000 GRAFT_BARRIER_SEED=7 cypher_test --gtest_filter='RandomWrites.*' runs 20,000
// statements, starting from seed 7.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "cypher/test_database.h"
#include "cypher/test_random_statements.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

// Lines, sorted.
using Outcome = std::vector<std::string>;

void add_rows(const char* what, const QueryAnswer& answer, Outcome* out) {
  for (const auto& row : answer.rows) {
    std::string text = what;
    for (const graph::Value& v : row) text += " " + graph::to_text(v);
    out->push_back(text);
  }
}

// The statement's rows and the graph after it. Empty: the statement failed.
Outcome outcome_of(InProcessDatabase& database, const Result<QueryAnswer>& answer) {
  Outcome out;
  if (!answer.ok()) return out;
  add_rows("row", *answer, &out);
  add_rows("node", *database.run("MATCH (n) RETURN labels(n), properties(n)"), &out);
  add_rows("relationship",
           *database.run("MATCH (a)-[r]->(b) RETURN type(r), properties(r), properties(a), properties(b)"), &out);
  std::sort(out.begin(), out.end());
  return out;
}

// Runs the statement and rolls it back.
Outcome outcome(InProcessDatabase& database, const std::string& text, std::string* error) {
  database.begin();
  const auto answer = database.run(text);
  if (!answer.ok()) *error = answer.error().message;
  Outcome out = outcome_of(database, answer);
  database.rollback();
  return out;
}

// The lines that only one of them has, up to a limit.
std::string difference(const Outcome& a, const Outcome& b) {
  Outcome only;
  std::set_difference(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(only));
  std::string out = std::to_string(only.size()) + " lines\n";
  for (size_t i = 0; i < std::min<size_t>(only.size(), 5); ++i) out += "  " + only[i] + "\n";
  return out;
}

// Whether the two texts have the same outcome, each on its database. *ran: counts statements that do not fail.
bool same_outcome(InProcessDatabase& a, const std::string& text, InProcessDatabase& b, const std::string& text_b,
                  int* ran) {
  std::string error, error_b;
  const Outcome here = outcome(a, text, &error), there = outcome(b, text_b, &error_b);
  *ran += here.empty() ? 0 : 1;
  if (here == there) return true;
  ADD_FAILURE() << text << "\n"
                << error << difference(here, there) << text_b << "\n"
                << error_b << difference(there, here);
  return false;
}

// For two of three graphs, costs are random, so that any plan may be chosen.
std::unique_ptr<InProcessDatabase> filled_database(int seed) {
  auto database =
      std::make_unique<InProcessDatabase>(PlannerOptions{.shake = static_cast<uint32_t>(seed % 3 == 0 ? 0 : seed)});
  for (const std::string& text : RandomStatements::graph()) EXPECT_TRUE(database->run(text).ok()) << text;
  return database;
}

bool has_row_by_row(const PlanDescription& plan) {
  return plan.operator_name == "RowByRow" || std::ranges::any_of(plan.children, has_row_by_row);
}

bool runs_row_by_row(InProcessDatabase& database, const std::string& text) {
  database.begin();
  const auto answer = database.run("PROFILE " + text);
  database.rollback();
  return answer.ok() && has_row_by_row(answer->profile.value_or(PlanDescription()));
}

constexpr int kPerDatabase = 100;

TEST(RandomWrites, ClausesThatRunTogetherDoAsClausesApart) {
  const int wanted = test_setting("GRAFT_BARRIER_STATEMENTS", 3000);
  int ran = 0, different = 0;
  for (int n = 0, seed = test_setting("GRAFT_BARRIER_SEED", 1); n < wanted && different < 5; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const auto database = filled_database(seed);
    RandomStatements random(static_cast<uint32_t>(seed));
    for (int i = 0; i < kPerDatabase && n < wanted; ++i, ++n) {
      const RandomStatements::Pair pair = random.next();
      if (runs_row_by_row(*database, pair.plain)) continue;  // there a barrier changes which update wins
      different += same_outcome(*database, pair.plain, *database, pair.apart, &ran) ? 0 : 1;
    }
  }
  EXPECT_GT(ran, wanted / 2);
}

TEST(RandomWrites, UpdatesThatOverwriteEachOtherDoAsOneRowAfterAnother) {
  const std::vector<std::string> clauses = {
      "SET a.x = i",
      "SET b.x = -i",
      "REMOVE b.x",
      "SET a:C",
      "REMOVE b:C",
      "SET b += {x: 0.5}, a:C",
      "FOREACH (j IN range(1, i % 2) | SET b.x = 'odd')",
      "WITH * CALL (a) { REMOVE a.x }",
      "MERGE (a)-[:T#]->(b) ON MATCH SET b.x = 'again'",
      "WITH * WHERE i % 5 > 0 SET a.y = i",
      "WITH * MATCH (c#:B {u: 40 + i % 3}) SET c#.x = #",
      "WITH * CALL (a, i) { SET a.x = [i] RETURN 1 AS c# UNION ALL RETURN 2 AS c# } SET b.y = c#"};
  std::mt19937 random(1);
  int ran = 0;
  for (int seed = 0; seed < 3; ++seed) {
    const auto database = filled_database(seed);
    for (int n = 0; n < 50; ++n) {
      std::string updates;
      for (const char number : {'1', '2', '3', '4'}) {
        updates += clauses[random() % clauses.size()] + " ";
        std::ranges::replace(updates, '#', number);
      }
      const std::string rows =
          "UNWIND range(0, 39) AS i MATCH (a:B {u: 40 + i % 4}), (b:B {u: 40 + i * i % 7}) WITH * ORDER BY i ";
      ASSERT_TRUE(same_outcome(*database, rows + updates, *database, rows + "CALL (*) { " + updates + "}", &ran));
    }
  }
  EXPECT_EQ(ran, 150);
}

TEST(RandomWrites, LookupsByKeyDoAsThePlainPlan) {
  const int wanted = test_setting("GRAFT_BARRIER_STATEMENTS", 3000) / 6;
  InProcessDatabase plain(PlannerOptions{.optimise = false});
  for (const std::string& text : RandomStatements::graph()) ASSERT_TRUE(plain.run(text).ok()) << text;
  int ran = 0, different = 0;
  for (int n = 0, seed = test_setting("GRAFT_BARRIER_SEED", 1); n < wanted && different < 5; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const auto database = filled_database(seed);
    RandomStatements random(static_cast<uint32_t>(seed));
    for (int i = 0; i < kPerDatabase && n < wanted; ++i, ++n) {
      const std::string text = random.merging();
      different += same_outcome(*database, text, plain, text, &ran) ? 0 : 1;
    }
  }
  EXPECT_GT(ran, wanted * 9 / 10);
}

void replace_all(std::string* text, std::string_view from, std::string_view to) {
  for (size_t at = text->find(from); at != std::string::npos; at = text->find(from, at + to.size()))
    text->replace(at, from.size(), to);
}

// One database has a label, a type and a key that no entity uses. On the other one, each statement creates them.
TEST(RandomWrites, NamesThatAStatementBringsAreKnownToItsLaterClauses) {
  const int wanted = test_setting("GRAFT_BARRIER_STATEMENTS", 3000) / 3;
  int ran = 0, different = 0;
  for (int n = 0, seed = test_setting("GRAFT_BARRIER_SEED", 1); n < wanted && different < 5; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const auto without = filled_database(seed), with = filled_database(seed);
    for (const char* text :
         {"CREATE (:New {x: 1, c: 1, e: 1, new: 1})-[:NEW]->()", "MATCH (n:New)-->(m) DETACH DELETE n, m"}) {
      ASSERT_TRUE(with->run(text).ok());
    }
    RandomStatements random(static_cast<uint32_t>(seed));
    for (int i = 0; i < kPerDatabase && n < wanted; ++i, ++n) {
      std::string text = random.next().plain;
      // The first clause finds existing entities
      const size_t first = std::min(text.find("SET"), text.find("CREATE"));
      std::string later = first == std::string::npos ? "" : text.substr(first);
      if (i % 2 == 0) replace_all(&later, ":B", ":New");
      if (i % 3 != 0) replace_all(&later, ":R", ":NEW");
      if (i % 5 == 0) replace_all(&later, "v", "new");
      text = text.substr(0, first) + later;
      different += same_outcome(*without, text, *with, text, &ran) ? 0 : 1;
    }
  }
  EXPECT_GT(ran, wanted / 2);
}

}  // namespace
}  // namespace graft::cypher
