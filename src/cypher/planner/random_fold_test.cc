// The law of path summaries: no fold, state graph or best-first search changes an answer. The oracle is the plain plan,
// which lists every trail. random_path_test.cc has the same law for the other searches.

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <format>
#include <map>

#include "cypher/expression/data_error.h"
#include "cypher/planner/test_random_folds.h"
#include "cypher/test_database.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

// With these budgets, each mechanism ends before the listing takes its first step.
constexpr PathBudgets kEagerPathBudgets = {.listing_work = 0, .work_per_listing = 1 << 24, .short_length = 0};

constexpr std::chrono::milliseconds kListingLimit(100);

class PathSummaries : public testing::Test {
 protected:
  using Session = InProcessDatabase::Session;

  static std::vector<PathBudgets> budgets(RandomFolds& random) {
    const auto up_to = [&](int most) { return static_cast<uint32_t>(random.below(most + 1)); };
    PathBudgets cramped = kEagerPathBudgets;
    if (random.below(2) == 0) cramped.remembered_relationships = up_to(3);
    else cramped.state_bytes = up_to(4000);
    return {kEagerPathBudgets, cramped, {up_to(8), 1 + up_to(16), 1 + up_to(5), 0}};
  }

  // Which of several equivalent numbers stands for a group, or is its least, depends on the order of the paths.
  static std::string text_of(const graph::Value& value, bool sums) {
    if (value.type() != graph::ValueType::kFloat || !std::isfinite(value.as_float())) return graph::to_text(value);
    const double number = value.as_float();
    if (std::abs(number - std::round(number)) <= (sums ? 1e-9 : 0) && std::abs(number) < 1e9)
      return std::to_string(std::llround(number));
    return sums ? std::format("{:.7g}", number * (1 + 1e-10)) : graph::to_text(value);
  }
  static std::vector<std::string> rows(const QueryAnswer& answer, bool sums, bool sorted = true) {
    std::vector<std::string> out;
    for (const std::vector<graph::Value>& row : answer.rows) {
      out.emplace_back();
      for (const graph::Value& value : row) out.back() += text_of(value, sums) + " | ";
    }
    if (sorted) std::ranges::sort(out);
    return out;
  }

  static std::string mechanism_in(const PlanDescription& plan) {
    std::string found;
    for (const auto& [name, value] : plan.arguments) found += name == "PathMechanism" ? value.as_string() : "";
    for (const PlanDescription& child : plan.children) found += found.empty() ? mechanism_in(child) : "";
    return found;
  }
  static std::string mechanism_in(const QueryAnswer& answer) {
    return mechanism_in(answer.profile.value_or(PlanDescription()));
  }

  // Runs the statement after the write, which is then rolled back. An empty write: in a transaction of its own.
  Result<QueryAnswer> run(const PlannerOptions& options, const std::string& text, const std::string& write = "") {
    database_->set_planner(options);
    Session session(*database_);
    if (!write.empty()) {
      session.begin();
      GRAFT_TRY(session.run(write));
    }
    session.log_in(user_);
    return session.run("CYPHER 25 PROFILE " + text);
  }

  // Even so small a graph can have too many trails. A question that times out here is skipped.
  Result<QueryAnswer> run_plain(const std::string& text, const std::string& write = "") {
    database_->options().timeout = kListingLimit;
    const absl::Cleanup unlimited = [&] { database_->options().timeout = {}; };
    return run({.optimise = false}, text, write);
  }

  void check_answers(RandomFolds& random, uint32_t shake) {
    const FoldQuestion question = random.question();
    const std::string write = random.below(6) == 0 ? random.write() : "";
    SCOPED_TRACE(write + "; " + user_ + "; " + question.text);
    const Result<QueryAnswer> plain = run_plain(question.text, write);
    if (!plain.ok() && plain.error().code == ErrorCode::kTimeout) return;
    ASSERT_TRUE(plain.ok() || (is_data_error(plain.error().code) && plain.error().code != ErrorCode::kSyntax))
        << plain.error().message;
    for (const PathBudgets& each : budgets(random)) {
      const Result<QueryAnswer> given = run({.shake = shake, .path_budgets = each}, question.text, write);
      if (!plain.ok()) {
        ASSERT_TRUE(given.ok() ? !question.reads_all_values : is_data_error(given.error().code))
            << plain.error().message;
        continue;
      }
      ASSERT_TRUE(given.ok()) << given.error().message;
      ASSERT_EQ(rows(*given, question.sums), rows(*plain, question.sums)) << mechanism_in(*given);
      if (!plain->rows.empty()) ++answers_[mechanism_in(*given)];
    }
  }

  void check_order(RandomFolds& random) {
    const std::string text = random.listing();
    const Result<QueryAnswer> plain = run_plain(text);
    if (!plain.ok()) return;
    const Result<QueryAnswer> usual = run({}, text);
    ASSERT_TRUE(usual.ok()) << text;
    ASSERT_EQ(rows(*usual, false), rows(*plain, false)) << text;
    for (PathBudgets each : budgets(random)) {
      each.short_length = PathBudgets().short_length;
      ASSERT_EQ(rows(run({.path_budgets = each}, text).value(), false, false), rows(*usual, false, false)) << text;
    }
  }

  // The law of reads: a write that changes the answer conflicts with a transaction that has read it.
  void check_conflict(RandomFolds& random) {
    const FoldQuestion question = random.question();
    const std::string write = random.write();
    if (!run_plain(question.text).ok()) return;
    database_->set_planner({.path_budgets = kEagerPathBudgets});
    Session reader(*database_);
    reader.begin();
    const Result<QueryAnswer> before = reader.run("CYPHER 25 PROFILE " + question.text);
    if (!before.ok()) return;
    ASSERT_TRUE(reader.run("CREATE (:Decision)").ok());
    ASSERT_TRUE(database_->run(write).ok());
    const Result<QueryAnswer> after = run_plain(question.text);
    if (!after.ok() || rows(*after, question.sums) == rows(*before, question.sums)) return;
    ASSERT_FALSE(reader.commit().ok()) << question.text << "\n" << write;
    ++conflicts_[mechanism_in(*before)];
  }

  void begin_database() {
    database_ = std::make_unique<InProcessDatabase>();
    for (const char* command :
         {"CREATE INDEX FOR (n:N) ON (n.id)", "CREATE USER reader SET PASSWORD 'long enough' CHANGE NOT REQUIRED",
          "CREATE ROLE some", "GRANT ACCESS ON DATABASE * TO some", "GRANT MATCH {*} ON GRAPH * TO some",
          "DENY TRAVERSE ON GRAPH * NODES Hidden TO some", "DENY READ {w} ON GRAPH * RELATIONSHIPS S TO some",
          "GRANT ROLE some TO reader"})
      ASSERT_TRUE(database_->run(command).ok()) << command;
  }

  // Calls `check` for each seed, on its graph.
  void for_each_graph(uint32_t graphs, const std::function<void(RandomFolds&, uint32_t)>& check) {
    begin_database();
    const uint32_t first = test_setting("GRAFT_PATH_SEED", 1U);
    for (uint32_t seed = first; seed < first + test_setting("GRAFT_PATH_GRAPHS", graphs) && !HasFailure(); ++seed) {
      RandomFolds random(seed);
      const std::string graph = random.graph();
      SCOPED_TRACE("seed " + std::to_string(seed) + ": " + graph);
      ASSERT_TRUE(database_->run("MATCH (n) DETACH DELETE n").ok() && database_->run(graph).ok());
      check(random, seed);
    }
  }

  // A chain of diamonds, which has 2^count paths from its first node to its last.
  void make_diamonds(int count) {
    database_ = std::make_unique<InProcessDatabase>();
    ASSERT_TRUE(database_
                    ->run("UNWIND range(0, $count) AS i CREATE (n:N {id: i}) WITH collect(n) AS ns "
                          "UNWIND range(1, $count) AS i WITH ns[i - 1] AS a, ns[i] AS b "
                          "CREATE (a)-[:R {w: 1}]->(b), (a)-[:R {w: 2}]->(b)",
                          {{"count", graph::Value::integer(count)}})
                    .ok());
  }

  std::unique_ptr<InProcessDatabase> database_;
  std::string user_;
  std::map<std::string, int> answers_, conflicts_;  // by mechanism
};

TEST_F(PathSummaries, GiveWhatListingAllPathsGives) {
  for_each_graph(120, [&](RandomFolds& random, uint32_t seed) {
    user_ = seed % 5 == 0 ? "reader" : "";
    database_->options().row_by_row = seed % 11 == 0;
    for (int i = 0; i < 12 && !HasFailure(); ++i) check_answers(random, seed % 3 == 0 ? seed : 0);
    check_order(random);
  });
  for (const char* mechanism : {"best first", "state graph", "components", "listing"})
    EXPECT_GE(answers_[mechanism], 10) << mechanism;
}

TEST_F(PathSummaries, ConflictWithTheWritesThatChangeThem) {
  for_each_graph(400, [&](RandomFolds& random, uint32_t) {
    for (int i = 0; i < 4 && !HasFailure(); ++i) check_conflict(random);
  });
  for (const char* mechanism : {"best first", "state graph", "components"})
    EXPECT_GE(conflicts_[mechanism], 1) << mechanism;
}

TEST_F(PathSummaries, AnswerForMorePathsThanCanBeListed) {
  make_diamonds(39);
  const std::string match = "MATCH p = (:N {id: 0})-[rs:R*]->(:N {id: 39}) ";
  for (const auto& [rest, answer, mechanism] : std::vector<std::array<std::string, 3>>{
           {"RETURN count(p)", "549755813888 | ", "state graph"},
           {"RETURN sum(reduce(q = 1, r IN rs | q * r.w))", "4052555153018976267 | ", "state graph"},
           {"RETURN max(reduce(s = 0, r IN rs | s + r.w))", "78 | ", "state graph"},
           {"UNWIND rs AS r RETURN count(DISTINCT r)", "78 | ", "state graph"},
           {"RETURN min(reduce(s = 0, r IN rs | s + r.w))", "39 | ", "best first"},
           {"WITH p, reduce(s = 0, r IN rs | s + r.w) AS s ORDER BY s LIMIT 1 RETURN length(p), s", "39 | 39 | ",
            "best first"}}) {
    const QueryAnswer given = run({}, match + rest).value();
    EXPECT_EQ(rows(given, false), std::vector{answer}) << rest;
    EXPECT_EQ(mechanism_in(given), mechanism) << rest;
  }
}

TEST_F(PathSummaries, ReportAnOverflow) {
  make_diamonds(70);
  const std::string match = "MATCH (:N {id: 0})-[rs:R*]->(b:N {id: ";
  for (const std::string& text : {match + "70}) RETURN count(*)", "RETURN COUNT { " + match + "70}) }",
                                  match + "40}) RETURN sum(reduce(q = 1, r IN rs | q * r.w))"}) {
    const Result<QueryAnswer> given = run({}, text);
    ASSERT_FALSE(given.ok()) << text;
    EXPECT_EQ(given.error().code, ErrorCode::kArithmetic) << text;
  }
  EXPECT_EQ(rows(run({}, match + "70}) RETURN sum(reduce(q = 1.0, r IN rs | q * r.w / 3))").value(), true),
            std::vector<std::string>{"1 | "});
}

TEST_F(PathSummaries, GiveWayToTheListingWhereTheyDoNotFit) {
  database_ = std::make_unique<InProcessDatabase>();
  ASSERT_TRUE(database_
                  ->run("CREATE (a:Start), (m) CREATE (a)-[:R]->(m), (a)-[:R]->(m) "
                        "WITH m UNWIND range(1, 60) AS i CREATE (m)-[:R]->(n) "
                        "WITH n UNWIND range(1, 500) AS j CREATE (n)-[:R]->()")
                  .ok());
  const std::string text = "MATCH (:Start)-[:R*]->() RETURN count(*)";
  EXPECT_EQ(mechanism_in(run({}, text).value()), "state graph");
  database_->set_limits(env::Duration(0), uint64_t{4} << 20);
  const QueryAnswer given = run({}, text).value();
  EXPECT_EQ(rows(given, false), std::vector<std::string>{"60122 | "});
  EXPECT_EQ(mechanism_in(given), "listing");
}

TEST_F(PathSummaries, LeaveATreeToTheListing) {
  database_ = std::make_unique<InProcessDatabase>();
  ASSERT_TRUE(database_
                  ->run("CREATE (a:Start) WITH a UNWIND range(1, 60) AS i CREATE (a)-[:R]->(n) "
                        "WITH n UNWIND range(1, 100) AS j CREATE (n)-[:R]->()")
                  .ok());
  for (const auto& [least, count] : {std::pair("1", "6060 | "), std::pair("2", "6000 | ")}) {
    const QueryAnswer given = run({}, std::format("MATCH (:Start)-[:R*{}..]->() RETURN count(*)", least)).value();
    EXPECT_EQ(rows(given, false), std::vector<std::string>{count});
    EXPECT_EQ(mechanism_in(given), "") << least;
  }
}

TEST_F(PathSummaries, AHardQuestionNamesTheRemedyWhenItTimesOut) {
  make_diamonds(40);
  // A busy machine may use up a short limit before the listing has become long.
  std::string message;
  for (std::chrono::milliseconds limit(100); limit.count() < 20'000 && !message.contains("upper bound"); limit *= 2) {
    database_->set_limits(limit, uint64_t{1} << 30);
    const Result<QueryAnswer> given = run({}, "MATCH (:N {id: 0})-[:R*]-() RETURN count(*)");
    ASSERT_FALSE(given.ok());
    ASSERT_EQ(given.error().code, ErrorCode::kTimeout);
    message = given.error().message;
  }
  EXPECT_TRUE(message.contains("upper bound")) << message;
}

}  // namespace
}  // namespace graft::cypher
