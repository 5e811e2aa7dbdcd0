// Random statements are run four times: boxed and row by row, with typed columns in small morsels, the same with helper
// threads, and with threads while spilling after a few rows. GRAFT_EXECUTION_QUERIES sets their number,
// GRAFT_EXECUTION_SEED the first seed.

#include <gtest/gtest.h>

#include <cmath>
#include <random>

#include "cypher/runtime/spill_space.h"
#include "cypher/test_database.h"
#include "cypher/test_random_queries.h"
#include "env/posix/file_system.h"
#include "env/posix/thread_runner.h"
#include "testing/setting.h"
#include "testing/test_directory.h"

namespace graft::cypher {
namespace {

using graph::Value;

// i, f, s, b and d have one type and no gaps, those with an n have gaps, and the others are hard cases. `late` changes
// its type halfway, and `mixed` from node to node.
constexpr const char* kGraph[] = {
    R"(UNWIND range(0, 699) AS k CREATE (:A {k: k, i: k * 7 % 23 - 5, f: (k * 11 % 37 - 9) / 4.0, s: 'w' + k * 5 % 19,
         b: k % 3 = 0, d: date('2024-01-01') + duration({days: k % 9}), ni: CASE WHEN k % 4 > 0 THEN k % 6 END,
         nf: CASE WHEN k > 300 THEN k % 5 / 2.0 END, ns: CASE WHEN k % 5 > 0 THEN ['', 'ab', 'abcdefghi', 'abcdefghj'][k % 4] END,
         big: [9223372036854775807, -9223372036854775808, 9007199254740993, 3037000500, 0][k % 5],
         odd: [0.0 / 0.0, 1.0 / 0.0, -1.0 / 0.0, -0.0, 0.0, 9007199254740992.0, 2.0][k % 7],
         late: CASE WHEN k < 512 THEN k % 4 ELSE k % 4 * 1.0 END, mixed: [1, 1.0, 'ab', true, null, [1], 2.5][k % 7],
         u: ['Straße', ' ÉCOLE İ\u2003', '\tMixed Case @AZ[`az{ ', 'a😀b,ab,,ΟΔΟΣ', 'aaa', ',', 'abababab'][k % 7] + k % 2,
         digits: ['12', '-7', '+3', '2.5', ' 4', 'x', '', '1e3', null, '9223372036854775807'][k % 10],
         cents: (k * 37 % 2001 - 1000) / 200.0, wide: reduce(t = '', x IN range(1, 20 + k % 9) | t + 'Abcdeföghi'),
         long: CASE WHEN k % 300 = 299 THEN reduce(t = 'ab', x IN range(1, 10) | t + t) ELSE 'ab' + k % 3 END}))",
    "MATCH (n:A) WHERE n.k % 10 = 3 SET n:B",
    "MATCH (n:A) WHERE n.k % 50 = 7 SET n:Hidden",
    R"(MATCH (n:A) WITH collect(n) AS all UNWIND range(0, 1299) AS j
       WITH all[j * 13 % 700] AS a, all[CASE j % 4 WHEN 0 THEN 5 ELSE j * j % 700 END] AS b, j
       CREATE (a)-[:R {i: j % 5, f: j % 8 / 2.0, ns: CASE WHEN j % 2 = 0 THEN 'r' + j % 3 END}]->(b))",
    "MATCH (n:A) WHERE n.k % 97 = 96 AND n.k > 300 DETACH DELETE n",
    "CREATE USER reader SET PASSWORD 'long enough' CHANGE NOT REQUIRED",
    "CREATE ROLE some",
    "GRANT ACCESS ON DATABASE * TO some",
    "GRANT MATCH {*} ON GRAPH * TO some",
    "DENY TRAVERSE ON GRAPH * NODES Hidden TO some",
    "DENY READ {i, s} ON GRAPH * NODES B TO some",
    "GRANT ROLE some TO reader",
};

class RandomAnalytics {
 public:
  // If `shows_ids` is set, statements may return entities. New entities get different ids in each run.
  RandomAnalytics(uint32_t seed, bool shows_ids) : random_(seed), shows_ids_(shows_ids) {}

  std::string next() {
    std::string text = source();
    if (below(3) == 0) text += " WITH *, " + any(1) + " AS v WHERE " + condition(1);
    return text + " " + ending();
  }

 private:
  uint32_t below(size_t n) { return static_cast<uint32_t>(random_() % n); }
  std::string one_of(const std::vector<std::string>& all) { return all[below(all.size())]; }
  std::string node() { return one_of(nodes_); }

  std::string source() {
    nodes_ = {"a"};
    const uint32_t kind = below(12);
    if (kind < 5) return "MATCH (a" + one_of({":A", ":A", ":B", ""}) + ")" + where();
    if (kind == 5)
      return "MATCH (a:A) WHERE " + one_of({"", "NOT "}) + "(a)-[:R]->(" + one_of({"", ":B", "{i: 2}"}) + ")";
    if (kind == 6) return "MATCH (a:A)-[:R]" + one_of({"->", "-"}) + "(x)-[:R]->(y) WHERE x.i < 9 AND y.f > 0";
    nodes_ = {"a", "b"};
    if (kind == 7)
      return "MATCH (a:A), (b:B) WHERE a." + one_of({"k", "odd", "mixed"}) + " = b." + one_of({"i", "late", "ni"});
    if (kind == 8) return "MATCH (a:A) OPTIONAL MATCH (a)-[:R]->(b)" + where();
    if (kind == 9) return "MATCH (a:B), (b:B {i: 1})" + where();
    nodes_.emplace_back("r");
    return "MATCH (a)-[r:R]" + one_of({"->", "-"}) + "(b" + one_of({"", ":B"}) + ")" + where();
  }
  std::string where() { return below(3) == 0 ? "" : " WHERE " + condition(2); }

  std::string number(int depth) {
    const uint32_t kind = depth == 0 ? below(3) : below(10);
    if (kind >= 8) return number_function(depth - 1);
    if (kind == 0) return one_of({"0", "1", "-3", "2.5", "7", "null", "$n"});
    if (kind < 3) return node() + "." + one_of({"i", "f", "i", "f", "k", "ni", "nf", "late", "odd", "big", "none"});
    if (kind == 3) return "CASE WHEN " + condition(depth - 1) + " THEN " + number(0) + one_of({"", " ELSE 1"}) + " END";
    if (kind == 4)
      return one_of({"coalesce(" + number(0) + ", ", "abs(", "-(", "toInteger("}) + number(depth - 1) + ")";
    return "(" + number(depth - 1) + one_of({" + ", " - ", " * ", " * ", " / ", " % ", " ^ "}) + number(depth - 1) +
           ")";
  }
  std::string number_function(int depth) {
    switch (below(6)) {
      case 0: return "size(" + text(depth) + ")";
      case 1:
        return one_of({"toInteger(", "toFloat(", "toIntegerOrNull("}) + (below(2) == 0 ? node() + ".digits" : any(0)) +
               ")";
      case 2: return "round(" + (below(2) == 0 ? node() + ".cents" : number(depth)) + ", " + count() + ")";
      case 3: return node() + ".d." + one_of({"year", "month", "day", "week", "dayOfWeek", "quarterDay", "hour"});
      default:
        return one_of({"floor(", "ceil(", "round(", "sqrt(", "sign(", "log(", "exp(", "toFloat(", "abs("}) +
               number(depth) + ")";
    }
  }
  std::string count() { return one_of({"0", "1", "2", "2", "3", "9", "$n", node() + ".ni", node() + ".i"}); }
  std::string text_function(int depth) {
    const std::string part = one_of({"'ab'", "'a'", "'aa'", "','", "'ö'", "'1'", "''", node() + ".ns"});
    switch (below(8)) {
      case 0: return one_of({"left(", "right(", "substring("}) + text(depth) + ", " + count() + ")";
      case 1: return "substring(" + text(depth) + ", " + count() + ", " + count() + ")";
      case 2: return "replace(" + text(depth) + ", " + part + ", " + text(0) + ")";
      case 3: return "split(" + text(depth) + ", " + part + ")[" + one_of({"0", "1", "2", "-1", "-3", "$n"}) + "]";
      case 4: return "toString(" + any(depth) + ")";
      case 5:
        return one_of({"(" + text(depth) + " + " + number(0), "(" + number(0) + " + " + text(depth),
                       "(" + text(depth) + " || " + text(depth)}) +
               ")";
      default:
        return one_of({"toLower(", "toUpper(", "toLower(", "toUpper(", "trim(", "lTrim(", "rTrim(", "reverse("}) +
               text(depth) + ")";
    }
  }
  std::string text(int depth) {
    const uint32_t kind = depth == 0 ? below(3) : below(12);
    if (kind >= 6) return text_function(depth - 1);
    if (kind == 0) return one_of({"''", "'ab'", "'w1'", "'1'", "$s"});
    if (kind < 3) return node() + "." + one_of({"s", "s", "ns", "long", "u", "u", "wide"});
    if (kind == 3)
      return "CASE " + any(0) + " WHEN " + any(0) + " THEN " + text(0) + " WHEN 1 THEN 'one' ELSE " + any(0) + " END";
    return kind == 4 ? "coalesce(" + text(depth - 1) + ", " + text(depth - 1) + ")"
                     : "(" + text(0) + " + " + text(0) + ")";
  }
  std::string any(int depth) {
    const uint32_t kind = below(depth == 0 ? 7 : 8);
    if (kind == 7) return below(2) == 0 ? "[" + any(depth - 1) + ", 1]" : "{v: " + any(depth - 1) + "}";
    if (kind < 3) return number(depth);
    if (kind < 5) return text(depth);
    return kind == 5 || depth == 0 ? node() + one_of({".b", ".d", ".mixed", shows_ids_ ? "" : ".k"})
                                   : "(" + condition(0) + ")";
  }
  std::string any_of(const std::string& variable) {
    nodes_ = {variable};
    return any(1);
  }
  std::string condition(int depth) {
    const std::string compare = one_of({" = ", " <> ", " < ", " <= ", " > ", " >= "});
    switch (depth == 0 ? below(7) : below(11)) {
      case 0:
      case 1: return number(depth) + compare + number(depth);
      case 2: return text(depth) + one_of({compare, " STARTS WITH ", " ENDS WITH ", " CONTAINS "}) + text(0);
      case 3: return any(0) + compare + any(0);
      case 4: return any(0) + one_of({" IS NULL", " IS NOT NULL"});
      case 5: return any(0) + " IN " + one_of({"[1, 2, 3]", "['ab', 'w1']", "[1.0, null]", "[]", "$list"});
      case 6: return node() + one_of({".b", ":B", ":!B"});
      case 7: return "NOT (" + condition(depth - 1) + ")";
      default:
        return "(" + condition(depth - 1) + one_of({" AND ", " OR ", " OR ", " XOR "}) + condition(depth - 1) + ")";
    }
  }

  // Sums are of small numbers with few binary digits, so that the order of adding does not matter.
  std::string aggregate() {
    const std::string distinct = below(3) == 0 ? "DISTINCT " : "";
    const std::string summed = node() + "." + one_of({"i", "f", "ni", "nf", "late", "k", "i", "f", "big", "mixed"});
    switch (below(8)) {
      case 0: return "count(*)";
      case 1: return "sum(" + distinct + summed + ")";
      case 2: return "avg(" + distinct + summed + ")";
      case 3:
        return one_of({"stDev(" + summed + ")", "percentileDisc(" + summed + ", 0.3)", "sum(duration({days: a.k}))"});
      default: return one_of({"count(", "min(", "max(", "collect(", "collect("}) + distinct + any(1) + ")";
    }
  }
  std::string ending() {
    const std::string order = " ORDER BY x" + one_of({"", " DESC"}) + one_of({"", ", y", ", y DESC"});
    switch (below(8)) {
      case 7:
        return "WITH " + text(2) + " AS x, a MATCH (a)-[:R]->(c) WITH x, " + any_of("c") + " AS y RETURN y, collect(" +
               one_of({"", "DISTINCT "}) + "x) AS z";
      case 0: return "RETURN " + aggregate() + " AS x, " + aggregate() + " AS y";
      case 1: return "RETURN " + any(1) + " AS x, " + aggregate() + " AS y" + one_of({"", order});
      case 2: return "RETURN " + any(0) + " AS x, " + any(0) + " AS y, " + aggregate() + " AS z";
      case 3: return "RETURN DISTINCT " + any(1) + " AS x" + one_of({"", ", " + any(0) + " AS y"});
      case 4: return "RETURN " + any(2) + " AS x";
      default:
        return "RETURN " + any(1) + " AS x, " + any(0) + " AS y, a.k AS k" + order +
               one_of({"", " LIMIT 1", " LIMIT 7", " SKIP 5 LIMIT 30"});
    }
  }

  std::mt19937 random_;
  const bool shows_ids_;
  std::vector<std::string> nodes_;
};

bool nearly_identical(const Value& a, const Value& b) {
  if (identical(a, b)) return true;
  if (a.type() != graph::ValueType::kFloat || b.type() != graph::ValueType::kFloat) return false;
  return std::abs(a.as_float() - b.as_float()) <= 1e-9 * std::max(1.0, std::abs(a.as_float()));
}

void add_rows_of_operators(const PlanDescription& plan, std::string* out) {
  for (const auto& [name, value] : plan.arguments) {
    if (name == "Rows") *out += plan.operator_name + " " + graph::to_text(value) + ", ";
  }
  for (const PlanDescription& child : plan.children) add_rows_of_operators(child, out);
}

class RandomExecution : public testing::Test {
 protected:
  enum class Mode : uint8_t { kRowByRow, kMorsels, kThreads };
  using Runner = std::function<Result<QueryAnswer>(const std::string& prefix)>;  // the prefix is empty, or PROFILE
  ~RandomExecution() override { helpers_.stop(); }

  void set_mode(InProcessDatabase& database, Mode mode, uint64_t morsel_rows) {
    database.options().row_by_row = mode == Mode::kRowByRow;
    database.options().morsel_rows = mode == Mode::kRowByRow ? uint64_t{1} << 60 : morsel_rows;
    database.options().processors = mode == Mode::kThreads ? &processors_ : nullptr;
  }
  void create_graph() {
    for (const char* text : kGraph) ASSERT_TRUE(database_.run(text).ok()) << text;
  }

  // Errors are not compared: if several expressions fail, the boundaries of batches decide which error comes first.
  void compare(InProcessDatabase& database, uint64_t morsel_rows, const Runner& run) {
    std::vector<Result<QueryAnswer>> answers;
    for (const Mode mode : {Mode::kRowByRow, Mode::kMorsels, Mode::kThreads}) {
      set_mode(database, mode, morsel_rows);
      answers.push_back(run(""));
    }
    answers.push_back(run_spilling(database, run));
    const auto& [plain, typed, parallel, spilled] = std::tie(answers[0], answers[1], answers[2], answers[3]);
    ASSERT_EQ(spilled.ok(), plain.ok()) << (plain.ok() ? spilled : plain).error().message;
    ASSERT_EQ(typed.ok(), plain.ok()) << (plain.ok() ? typed : plain).error().message;
    ASSERT_EQ(parallel.ok(), plain.ok()) << (plain.ok() ? parallel : plain).error().message;
    if (!plain.ok()) return;
    ASSERT_EQ(rows_of(*parallel, true), rows_of(*typed, true));
    for (const QueryAnswer* other : {&*typed, &*spilled}) {
      SCOPED_TRACE(other == &*typed ? "typed" : "spilled");
      if (other == &*spilled && rows_of(*spilled, true) != rows_of(*typed, true) && has_subquery_join(run)) continue;
      ASSERT_EQ(other->rows.size(), plain->rows.size());
      for (size_t row = 0; row < plain->rows.size(); ++row) {
        ASSERT_TRUE(std::ranges::equal(other->rows[row], plain->rows[row], nearly_identical))
            << "row " << row << ": " << rows_of(*other, true)[row] << " instead of " << rows_of(*plain, true)[row];
      }
    }
    with_rows_ += plain->rows.empty() ? 0 : 1;
  }

  // A SubqueryJoin that is short of memory runs its pattern for each row, and finds the matches in another order.
  // RandomOptimisations compares the answers of such runs regardless of their order.
  static bool has_subquery_join(const Runner& run) {
    const Result<QueryAnswer> profiled = run("PROFILE ");
    EXPECT_TRUE(profiled.ok() && profiled->profile.has_value());
    return profiled.ok() && has_operator(profiled->profile.value_or(PlanDescription()), "SubqueryJoin");
  }

  // With more rows, some morsels are merged before the operator spills.
  Result<QueryAnswer> run_spilling(InProcessDatabase& database, const Runner& run) {
    constexpr uint32_t kRows[] = {3, 25, 3, 160, 70};
    SpillSpace space(files_,
                     {.directory = spill_directory_.path(), .test_rows = kRows[spilling_runs_++ % std::size(kRows)]});
    database.options().spill = &space;
    Result<QueryAnswer> answer = run("");
    database.options().spill = nullptr;
    EXPECT_EQ(space.used_bytes(), 0u);
    with_spills_ += space.written_bytes() > 0 ? 1 : 0;
    return answer;
  }

  env::PosixFileSystem files_;
  const TestDirectory spill_directory_;
  uint32_t spilling_runs_ = 0, with_spills_ = 0;
  env::PosixClock clock_;
  env::ThreadRunner helpers_{"helper", 2};
  env::Processors processors_{helpers_, clock_, {.count = 4, .threads_per_loop = 3, .alone_for = env::Duration(0)}};
  InProcessDatabase database_;
  uint32_t with_rows_ = 0;
};

TEST_F(RandomExecution, TypedAndParallelRunsGiveTheRowsOfThePlainOne) {
  ASSERT_NO_FATAL_FAILURE(create_graph());
  InProcessDatabase::Session reader(database_);
  reader.log_in("reader");
  const Parameters parameters = {
      {"n", Value::integer(2)}, {"s", Value::string("abc")}, {"list", database_.value("range(0, 40)")}};
  const uint32_t first = test_setting("GRAFT_EXECUTION_SEED", 1U);
  const uint32_t count = test_setting("GRAFT_EXECUTION_QUERIES", 1500U);
  for (uint32_t seed = first; seed < first + count && !HasFailure(); ++seed) {
    const std::string text = RandomAnalytics(seed, seed % 6 != 0).next();
    SCOPED_TRACE("GRAFT_EXECUTION_SEED=" + std::to_string(seed) + ": " + text);
    const auto after_own_writes = [&](const std::string& prefix) {
      database_.begin();
      EXPECT_TRUE(database_.run("MATCH (n:B) SET n.i = n.f, n.s = null CREATE (n)-[:R {i: 1}]->(:A {k: 1})").ok());
      auto answer =
          database_.run(prefix + "MATCH (gone:Hidden) DETACH DELETE gone WITH count(*) AS n " + text, parameters);
      database_.rollback();
      return answer;
    };
    const Runner plain = [&](const std::string& prefix) { return database_.run(prefix + text, parameters); };
    const Runner restricted = [&](const std::string& prefix) { return reader.run(prefix + text, parameters); };
    compare(database_, 20 + seed % 7 * 50, seed % 6 == 0 ? after_own_writes : seed % 6 == 1 ? restricted : plain);
  }
  EXPECT_GT(with_rows_, count / 2);
  EXPECT_GT(with_spills_, count / 4);
  EXPECT_GT(processors_.items_helped(), 0u);
}

TEST_F(RandomExecution, AnExpressionFailsWithItsFirstBadRowOnAnyNumberOfThreads) {
  ASSERT_NO_FATAL_FAILURE(create_graph());
  const std::string year = "date(CASE WHEN a.k < 130 THEN '2020' ELSE 'row ' + a.k END).year";
  for (const std::string& result : {year, "sum(" + year + ")", "stDev(" + year + ")", "a.k ORDER BY " + year}) {
    set_mode(database_, Mode::kRowByRow, 20);
    const auto plain = database_.run("MATCH (a:A) RETURN " + result);
    ASSERT_FALSE(plain.ok());
    ASSERT_NE(plain.error().message.find("row "), std::string::npos) << plain.error().message;
    set_mode(database_, Mode::kThreads, 20);
    const auto parallel = database_.run("MATCH (a:A) RETURN " + result);
    ASSERT_FALSE(parallel.ok());
    EXPECT_EQ(parallel.error().message, plain.error().message) << result;
  }
}

// A transaction that is run again compares its answers with those that a version gave.
TEST_F(RandomExecution, AReadInATransactionGivesTheSameBitsAsOneOfAVersion) {
  ASSERT_NO_FATAL_FAILURE(create_graph());
  set_mode(database_, Mode::kThreads, 50);
  std::vector<std::string> texts = {"MATCH (a:A) RETURN a.i, sum(1.0 / (a.k + 3)), avg(sqrt(a.k))"};
  for (uint32_t seed = 1; seed <= 150; ++seed) texts.push_back(RandomAnalytics(seed, true).next());
  const Parameters parameters = {{"n", Value::integer(2)}, {"s", Value::string("abc")}, {"list", Value()}};
  for (const std::string& text : texts) {
    const auto of_version = database_.run(text, parameters);
    const uint64_t helped = processors_.items_helped();
    database_.begin();
    const auto in_transaction = database_.run(text, parameters);
    database_.rollback();
    EXPECT_EQ(processors_.items_helped(), helped) << text;
    ASSERT_EQ(in_transaction.ok(), of_version.ok()) << text;
    if (!of_version.ok()) continue;
    EXPECT_EQ(rows_of(*in_transaction, true), rows_of(*of_version, true)) << text;
  }
}

// The oracle above shares the states of aggregations, so these are compared with list comprehensions.
TEST_F(RandomExecution, ListsAndDistinctValuesOfGroupsAreThoseOfTheirRows) {
  ASSERT_TRUE(database_.run("UNWIND range(0, 5999) AS k CREATE (:N {k: k})").ok());
  for (const char* groups : {"1", "3", "150"}) {
    for (const char* value : {"k", "k % 7", "k * k % 1009", "'v' + k % 701", "[1, 1.0, null, 'a', 2.0, 2, 3][k % 7]"}) {
      const std::string of = std::string(" k % ") + groups;
      const auto wanted = database_.run(
          "UNWIND range(0, " + std::string(groups) + " - 1) AS g WITH g, [v IN [k IN range(g, 5999, " + groups +
          ") | " + value +
          "] WHERE v IS NOT NULL] AS all WITH g, all, reduce(s = [], v IN all | CASE WHEN v IN s THEN s ELSE "
          "s + v END) AS different RETURN g, all, different, size(different)");
      ASSERT_TRUE(wanted.ok()) << wanted.error().message;
      for (const uint64_t morsel_rows : {40, 1500, 100000}) {
        set_mode(database_, Mode::kThreads, morsel_rows);
        const auto got = database_.run("MATCH (n:N) WITH n.k AS k WITH" + of + " AS g, " + value +
                                       " AS v RETURN g, collect(v), collect(DISTINCT v), count(DISTINCT v)");
        ASSERT_TRUE(got.ok()) << got.error().message;
        ASSERT_EQ(rows_of(*got, true), rows_of(*wanted, true)) << groups << ", " << value << ", " << morsel_rows;
      }
    }
  }
}

TEST_F(RandomExecution, PatternsGiveTheSameRowsInMorsels) {
  const uint32_t graphs = test_setting("GRAFT_EXECUTION_QUERIES", 1500U) / 50;
  for (uint32_t seed = 1; seed <= graphs && !HasFailure(); ++seed) {
    RandomQueries random(seed);
    InProcessDatabase database(PlannerOptions{.shake = seed % 2 * seed});
    for (const std::string& text : random.graph()) ASSERT_TRUE(database.run(text).ok()) << text;
    for (int i = 0; i < 30 && !HasFailure(); ++i) {
      const std::string text = random.query();
      SCOPED_TRACE("seed " + std::to_string(seed) + ": " + text);
      compare(database, 1, [&](const std::string& prefix) { return database.run(prefix + text); });
    }
  }
  EXPECT_GT(with_rows_, graphs * 5);
}

TEST_F(RandomExecution, ProfileCountsTheRowsOfAllThreads) {
  ASSERT_NO_FATAL_FAILURE(create_graph());
  for (const char* text : {"MATCH (a:A)-[r]->(b) WHERE a.i + r.i > b.i RETURN b.s, count(*)",
                           "MATCH (a:A) WHERE a.i = 3 RETURN a.k", "MATCH (a:A) RETURN a.k ORDER BY a.f LIMIT 3",
                           "MATCH (a:A) UNWIND range(1, CASE a.k WHEN 400 THEN 50000 ELSE 1 END) AS x RETURN x"}) {
    std::string alone, together;
    for (const Mode mode : {Mode::kRowByRow, Mode::kThreads}) {
      set_mode(database_, mode, 50);
      const auto answer = database_.run(std::string("PROFILE ") + text);
      ASSERT_TRUE(answer.ok());
      add_rows_of_operators(answer->profile.value_or(PlanDescription()), mode == Mode::kThreads ? &together : &alone);
    }
    EXPECT_NE(alone, "");
    EXPECT_EQ(together, alone) << text;
  }
}

TEST_F(RandomExecution, LimitsEndAllThreads) {
  ASSERT_NO_FATAL_FAILURE(create_graph());
  set_mode(database_, Mode::kThreads, 50);
  const std::string endless = "MATCH (a:A) WHERE a.k > 300 UNWIND range(1, 1000000000000) AS x RETURN ";
  database_.set_limits(std::chrono::milliseconds(200), uint64_t{1} << 30);
  EXPECT_EQ(database_.run(endless + "sum(x % 2)").error().code, ErrorCode::kTimeout);
  database_.set_limits(std::chrono::minutes(5), uint64_t{8} << 20);
  EXPECT_EQ(database_.run(endless + "x, count(*)").error().code, ErrorCode::kQueryMemory);
  EXPECT_EQ(database_.run(endless + "collect(x)").error().code, ErrorCode::kQueryMemory);
  for (const char* kept : {"x % 9, collect('v' + x)", "x % 9, count(DISTINCT x / 4)", "toString(x), count(*)"})
    EXPECT_EQ(database_.run(endless + kept).error().code, ErrorCode::kQueryMemory) << kept;
}

}  // namespace
}  // namespace graft::cypher
