// No optimisation changes an answer. Each random statement runs without any, with all, with all but one, and with
// random costs, which also correct the plan at a random moment. Rows, errors, the resulting graph and the calls of a
// volatile function have to be the same, except that a plan may avoid the error in a value that the answer does not
// need.
//
// GRAFT_OPTIMISATION_STATEMENTS sets their number, GRAFT_OPTIMISATION_SEED the first seed.

#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>
#include <set>

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "cypher/expression/data_error.h"
#include "cypher/procedures/registry.h"
#include "cypher/runtime/spill_space.h"
#include "cypher/test_database.h"
#include "cypher/test_random_evaluations.h"
#include "cypher/test_random_queries.h"
#include "cypher/test_random_subqueries.h"
#include "env/posix/file_system.h"
#include "env/posix/thread_runner.h"
#include "testing/setting.h"
#include "testing/test_directory.h"

namespace graft::cypher {
namespace {

class RandomOptimisations : public testing::Test {
 protected:
  using Statement = RandomEvaluations::Statement;
  struct Switches {
    std::string name;
    PlannerOptions planner;
    bool row_by_row = false, threads = false, spills = false;
  };
  struct Observed {
    std::optional<Error> error;
    std::vector<std::string> rows, graph;
    int64_t calls = 0, hits = 0;
  };

  RandomOptimisations() {
    functions_.scalar(
        "test.tick() :: INTEGER", "Scalar",
        [](QueryContext&, std::span<const graph::Value>) { return graph::Value::integer(++calls_); },
        "Counts its calls.", kVolatile);
  }
  ~RandomOptimisations() override { helpers_.stop(); }

  static std::vector<Switches> variants(uint32_t seed) {
    std::vector<Switches> all = {{.name = "all"},
                                 {.name = "row by row", .row_by_row = true},
                                 {.name = "threads", .threads = true},
                                 {.name = "random costs", .planner = {.shake = seed}},
                                 {.name = "random costs, threads", .planner = {.shake = seed + 1}, .threads = true},
                                 {.name = "random costs, spilling", .planner = {.shake = seed + 2}, .spills = true}};
    for (uint32_t i = 0; i <= static_cast<uint32_t>(Optimisation::kLast); ++i) {
      // On so small a graph, only random costs lead to samples and hash joins
      all.push_back({.name = "without optimisation " + std::to_string(i),
                     .planner = {.disabled = 1U << i, .shake = (seed + i) % 2 * (seed + i / 2)}});
    }
    return all;
  }

  static int64_t hits_in(const PlanDescription& plan) {
    int64_t hits = 0;
    for (const auto& [name, value] : plan.arguments) hits += name == "DbHits" ? value.as_integer() : 0;
    for (const PlanDescription& child : plan.children) hits += hits_in(child);
    return hits;
  }

  void note_operators(const PlanDescription& plan) {
    operators_.insert(plan.operator_name.substr(0, plan.operator_name.find('@')));
    for (const PlanDescription& child : plan.children) note_operators(child);
  }

  Observed run(InProcessDatabase& database, const Statement& statement, const Switches& switches) {
    database.set_planner(switches.planner);
    database.options().row_by_row = switches.row_by_row;
    database.options().morsel_rows = switches.threads ? 8 : uint64_t{1} << 60;
    database.options().processors = switches.threads ? &processors_ : nullptr;
    database.options().spill = switches.spills ? &spill_ : nullptr;
    calls_ = 0;
    if (statement.writes) database.begin();
    const auto answer = database.run("PROFILE " + statement.text);
    if (!answer.ok()) return {.error = answer.error()};
    note_operators(answer->profile.value_or(PlanDescription()));
    const auto is_abandoned = [](const auto& argument) { return argument.first == "AbandonedDbHits"; };
    started_over_ += std::ranges::count_if(answer->profile.value_or(PlanDescription()).arguments, is_abandoned);
    Observed result{.rows = rows_of(*answer, statement.ordered),
                    .calls = calls_,
                    .hits = hits_in(answer->profile.value_or(PlanDescription()))};
    if (!statement.writes) return result;
    result.graph = rows_of(database.run("MATCH (n) RETURN labels(n), properties(n), COUNT { (n)--() }").value(), false);
    database.rollback();
    return result;
  }

  static void expect_same(const Statement& statement, const Observed& given, const Observed& plain) {
    if (plain.error) {
      ASSERT_TRUE(is_data_error(plain.error->code)) << plain.error->message;
      const bool is_meant = plain.error->code == ErrorCode::kProcedureCallFailed;
      ASSERT_TRUE(given.error || !(is_meant || statement.needs_all_values)) << plain.error->message;
      return;
    }
    ASSERT_FALSE(given.error) << given.error.value_or(Error()).message;
    ASSERT_EQ(given.rows, plain.rows);
    ASSERT_EQ(given.graph, plain.graph);
    ASSERT_EQ(given.calls, plain.calls);
  }

  void compare(InProcessDatabase& database, const Statement& statement, uint32_t seed) {
    const Observed plain = run(database, statement, {.planner = {.optimise = false}, .row_by_row = true});
    failed_ += plain.error ? 1 : 0;
    with_rows_ += plain.rows.empty() ? 0 : 1;
    with_calls_ += plain.calls > 0 ? 1 : 0;
    const int before = differences();
    for (const Switches& switches : variants(seed)) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", " + switches.name + ": " + statement.text);
      const Observed given = run(database, statement, switches);
      expect_same(statement, given, plain);
      if (!plain.error && switches.planner.shake == 0) {
        EXPECT_LE(given.hits, work_tolerance_ * plain.hits + 100);
      }
      if (differences() > before) return;
    }
  }

  static int differences() {
    return testing::UnitTest::GetInstance()->current_test_info()->result()->total_part_count();
  }

  static constexpr int kMaxDifferences = 30;
  static inline std::atomic<int64_t> calls_{0};
  const uint32_t first_ = test_setting("GRAFT_OPTIMISATION_SEED", 1U);
  const uint32_t count_ = test_setting("GRAFT_OPTIMISATION_STATEMENTS", 500U);
  FunctionTable functions_;
  int64_t work_tolerance_ = 4;
  std::set<std::string> operators_;
  env::PosixFileSystem files_;
  const TestDirectory spill_directory_;
  SpillSpace spill_{files_, {.directory = spill_directory_.path(), .test_rows = 20}};
  env::PosixClock clock_;
  env::ThreadRunner helpers_{"helper", 2};
  env::Processors processors_{helpers_, clock_, {.count = 4, .threads_per_loop = 3, .alone_for = env::Duration(0)}};
  uint32_t failed_ = 0, with_rows_ = 0, with_calls_ = 0, started_over_ = 0;
};

TEST_F(RandomOptimisations, KeepGuardsErrorsCallsAndWrites) {
  InProcessDatabase database;
  database.procedures()->add_library({.functions = &functions_});
  for (const std::string& text : RandomEvaluations::graph()) ASSERT_TRUE(database.run(text).ok()) << text;
  for (uint32_t seed = first_; seed < first_ + count_ && differences() < kMaxDifferences; ++seed) {
    const Statement statement = RandomEvaluations(seed).next();
    EXPECT_TRUE(database.run("EXPLAIN " + statement.text).ok()) << statement.text;
    compare(database, statement, seed);
  }
  EXPECT_GE(with_rows_, count_ / 3);
  EXPECT_GE(with_calls_, count_ / 8);
  EXPECT_GE(failed_, count_ / 20);
}

// The graphs take turns: plain, with a restricted user, and inside a transaction that has written.
TEST_F(RandomOptimisations, KeepTheRowsOfCorrelatedPatterns) {
  work_tolerance_ = 20;  // a path search between two bound nodes counts its preparations, which outweigh tiny graphs
  using enum graph::AccessAction;
  const graph::AccessRules rules = {{.action = kTraverse},
                                    {.action = kRead},
                                    {.action = kTraverse, .kind = graph::EntityKind::kRelationship},
                                    {.action = kRead, .kind = graph::EntityKind::kRelationship},
                                    {.deny = true, .action = kTraverse, .name = "C"},
                                    {.deny = true, .action = kRead, .name = "B", .key = "x"}};
  for (uint32_t seed = first_; seed <= first_ + count_ / 25 && !HasFailure(); ++seed) {
    InProcessDatabase database;
    for (const std::string& text : RandomQueries(seed).graph()) ASSERT_TRUE(database.run(text).ok()) << text;
    if (seed % 3 == 1) database.restrict(graph::ReadAccess::of(rules));
    if (seed % 3 == 2) {
      database.begin();
      ASSERT_TRUE(database.run("MATCH (n:B) SET n.x = 2 CREATE (n)-[:R {w: 1}]->(:A {id: n.id + 20})").ok());
    }
    RandomSubqueries random(seed);
    for (uint32_t i = 0; i < 15; ++i) compare(database, {.text = random.next()}, seed + i);
  }
  EXPECT_EQ(failed_, 0U);
  EXPECT_GE(with_rows_, count_ / 5);
  for (const char* name : {"Memoize", "SubqueryJoin", "TopBound"}) EXPECT_TRUE(operators_.contains(name)) << name;
}

TEST_F(RandomOptimisations, WorkIncludesSubqueriesInExpressions) {
  InProcessDatabase database;
  ASSERT_TRUE(database.run("CREATE (g:G) WITH g UNWIND range(1, 100) AS i CREATE (g)-[:T]->()").ok());
  EXPECT_GE(run(database, {.text = "MATCH (g:G) RETURN [(g)-->(n) | COUNT { (n)--() }]"}, {}).hits, 200);
}

TEST_F(RandomOptimisations, NoGuardHidesALimit) {
  InProcessDatabase database;
  database.set_limits(std::chrono::minutes(5), uint64_t{1} << 20);
  const Observed given =
      run(database, {.text = "UNWIND [10000000] AS n RETURN [i IN range(1, n) | i] = [] OR n > 0"}, {});
  EXPECT_EQ(given.error.value_or(Error()).code, ErrorCode::kQueryMemory);
}

TEST_F(RandomOptimisations, KeepTheMatchesOfPatterns) {
  for (uint32_t seed = first_; seed <= first_ + count_ / 50 && !HasFailure(); ++seed) {
    RandomQueries random(seed);
    InProcessDatabase database;
    for (const std::string& text : random.graph()) ASSERT_TRUE(database.run(text).ok()) << text;
    for (int i = 0; i < 15; ++i) {
      const std::string text = random.query();
      compare(database, {.text = text, .ordered = text.find("ORDER BY a") != std::string::npos}, seed);
    }
  }
  EXPECT_GE(with_rows_, count_ / 20);
  EXPECT_GE(started_over_, count_ / 20);
}

// The other tests' graphs are too small for a seek or a look-up to give up, or for the nearest end to be far away.
TEST_F(RandomOptimisations, KeepExtremesAndCommonValues) {
  for (uint32_t seed = first_; seed <= first_ + count_ / 100 && !HasFailure(); ++seed) {
    const auto seeded = [&](const std::string& text) {
      return absl::StrReplaceAll(text, {{"#", std::to_string(seed % 1000)}});
    };
    InProcessDatabase database;
    for (const char* text :
         {"CREATE INDEX FOR (n:N) ON (n.x)", "CREATE INDEX FOR (n:N) ON (n.k)", "CREATE INDEX FOR ()-[r:T]-() ON (r.w)",
          "UNWIND range(0, 59) AS i CREATE (:N {i: i, x: (i + #) / 7 % 3, k: CASE WHEN i % 9 > 0 THEN (i * 17 + #) % "
          "61 END})",
          "MATCH (a:N), (b:N) WHERE (a.i * a.i + b.i * b.i * b.i + a.i * b.i + #) % 41 = 0 CREATE (a)-[:T {w: (a.i + "
          "#) / 5 % 3}]->(b)"})
      ASSERT_TRUE(database.run(seeded(text)).ok()) << text;
    for (const char* text :
         {"MATCH (a:N) WITH a, a.i % 3 AS x MATCH (a)-[r:T]-(b:N) WHERE b.x = x RETURN a.i, b.i",
          "MATCH (a:N) WITH a, a.i % 3 AS x MATCH (a)-[r:T]-(b) WHERE r.w = x RETURN a.i, b.i",
          "MATCH (a:N)-[:T]-(b:N) WHERE a.i % 20 = # % 20 AND b.k < 50 RETURN max(b.k)",
          "WITH # % 20 AS i MATCH (a:N)-[:T]->(b:N) WHERE b.i % 20 = i RETURN min(a.k)",
          "MATCH (a:N)-[r:T]->(b:N) WHERE b.i % 30 = # % 30 RETURN max(r.w)",
          "MATCH (a:N) WITH DISTINCT a MATCH p = (a)-[:T*2..4]-(b) WHERE b.x = a.x RETURN a.i, min(length(p))",
          "MATCH (a:N) WITH DISTINCT a MATCH p = (a)-[:T*..4]-(b) WHERE b.k > a.k RETURN a.i, min(length(p))"})
      compare(database, {.text = seeded(text)}, seed);
  }
  EXPECT_EQ(failed_, 0U);
  EXPECT_TRUE(operators_.contains("Fallback"));
}

// The other tests' graphs have too few entities for DISTINCT to number them in an array.
TEST_F(RandomOptimisations, KeepDistinctEntitiesApart) {
  InProcessDatabase database;
  ASSERT_TRUE(database.run("UNWIND range(0, 299) AS i CREATE (:N {i: i})").ok());
  ASSERT_TRUE(database.run("MATCH (a:N), (b:N) WHERE (a.i * 7 + b.i) % 29 = 0 CREATE (a)-[:T]->(b)").ok());
  const std::vector<std::string> keys = {"", "a.i % 3, ", "a, "},
                                 values = {"b", "r", "CASE WHEN b.i % 5 > 0 THEN b END",
                                           "CASE WHEN a.i < 250 THEN b ELSE r END"};
  for (uint32_t seed = first_; seed <= first_ + count_ / 40 && !HasFailure(); ++seed) {
    const std::string rows = "MATCH (a:N)-[r:T]->(b) WHERE (a.i + b.i) % " + std::to_string(2 + seed % 17) +
                             " > 0 WITH a, " + values[seed % values.size()] + " AS x RETURN " +
                             keys[seed % keys.size()];
    const Statement entities{.text = rows + "count(DISTINCT x)"}, ids{.text = rows + "count(DISTINCT elementId(x))"};
    compare(database, entities, seed);
    EXPECT_EQ(run(database, entities, {}).rows, run(database, ids, {}).rows) << entities.text;
  }
  EXPECT_EQ(failed_, 0u);
}

}  // namespace
}  // namespace graft::cypher
