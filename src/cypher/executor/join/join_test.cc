// Joins of patterns and by value, and reaching by `*`, on graphs with hubs and of a size at which the operators change
// their methods. The oracle is the plain plan.

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "cypher/test_database.h"
#include "cypher/test_random_queries.h"
#include "env/posix/thread_runner.h"

namespace graft::cypher {
namespace {

class Joins : public testing::Test {
 protected:
  ~Joins() override { helpers_.stop(); }

  QueryAnswer run(const std::string& text) {
    auto answer = db_.run(text);
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    return answer.ok() ? std::move(answer).value() : QueryAnswer();
  }
  std::vector<std::string> rows(const std::string& text, PlannerOptions planner = {}, bool ordered = false) {
    db_.set_planner(planner);
    return rows_of(run(text), ordered);
  }
  void use_threads() {
    db_.options().morsel_rows = 16;
    db_.options().processors = &processors_;
  }

  static void add_up(const PlanDescription& plan, int64_t* hits, std::string* details) {
    for (const auto& [key, value] : plan.arguments) {
      if (key == "DbHits") *hits += value.as_integer();
      if (key == "Details") *details += plan.operator_name + " " + std::string(value.as_string()) + "\n";
    }
    for (const PlanDescription& child : plan.children) add_up(child, hits, details);
  }
  std::string plan_of(const std::string& text, int64_t* hits = nullptr) {
    int64_t sum = 0;
    std::string details;
    add_up(run("PROFILE " + text).profile.value_or(PlanDescription()), &sum, &details);
    if (hits != nullptr) *hits = sum;
    return details;
  }

  std::string pick(const std::vector<std::string>& from) { return from[random_() % from.size()]; }

  // Nodes 0 and 1 are hubs, and the first dozen are closely related. There are loops, parallel relationships, and
  // values of several types.
  void add_skewed_graph() {
    run("UNWIND range(0, 149) AS i CREATE (:N {id: i, x: CASE i % 9 WHEN 0 THEN null WHEN 1 THEN 2.0 ELSE i % 4 END})");
    std::string pairs = "[0, 0], [0, 1], [0, 1], [1, 0], [2, 2], [2, 0], [2, 0]";
    for (int i = 0; i < 300; ++i) {
      const auto end = [&] { return std::to_string(random_() % (random_() % 3 == 0 ? 2 : 150)); };
      const std::string start = std::to_string(random_() % 148 + 2), other = end();
      pairs += i % 2 == 0 ? ", [" + start + ", " + other + "]" : ", [" + other + ", " + start + "]";
    }
    for (int i = 0; i < 100; ++i) pairs += ", [" + std::to_string(i % 12) + ", " + std::to_string(random_() % 12) + "]";
    run("WITH [" + pairs +
        "] AS pairs UNWIND range(0, size(pairs) - 1) AS i MATCH (a:N {id: pairs[i][0]}), (b:N {id: pairs[i][1]}) "
        "CREATE (a)-[:$(CASE i % 5 WHEN 4 THEN 'S' ELSE 'R' END) {w: i % 7}]->(b)");
  }

  std::string hop(const std::string& variable = "") {
    const std::string box = "[" + variable + pick({":R", ":R", ":S", ":R|S"}) + "]";
    return pick({"-" + box + "->", "<-" + box + "-", "-" + box + "-"});
  }
  std::string constraint() {
    const std::string near = "(a)" + hop() + "(c)", far = "(c)" + hop() + "(" + pick({"a", "b"}) + ")";
    return pick({"a <> c", "b <> c", "a.id <> c.id", "a.x < c.x", "a.x + b.x >= c.x", "r.w < s.w", "s.w > a.x",
                 "c.x > 0", near, "NOT " + near, "NOT " + far, "NOT (a:N)" + hop() + "(c:N)",
                 "NOT (" + near + " OR " + far + ")"});
  }

  std::mt19937 random_{1};  // NOLINT(bugprone-random-generator-seed): the same queries each time
  env::PosixClock clock_;
  env::ThreadRunner helpers_{"helper", 2};
  env::Processors processors_{helpers_, clock_, {.count = 4, .threads_per_loop = 3, .alone_for = env::Duration(0)}};
  InProcessDatabase db_;
};

TEST_F(Joins, ConstraintsOnTwoVariablesKeepTheMatches) {
  add_skewed_graph();
  int counted = 0;
  for (uint32_t i = 0; i < 250 && !HasFailure(); ++i) {
    std::string text = "MATCH (a:N)" + hop("r");
    text += "(b)" + hop("s") + "(c)";
    text += pick({"", "", "-[:S]->()", "-[:S]-({x: 2})", hop() + "(a)", hop() + "(a), (c)-[:S]-()"});
    text += " WHERE " + constraint();
    for (auto more = random_() % 3; more > 0; --more) text += " AND " + constraint();
    text += " RETURN " + pick({"count(*)", "count(*)", "a.id, count(*)", "b.id % 3, count(*)", "c.id, count(*)"});
    const std::vector<std::string> wanted = rows(text, {.optimise = false});
    EXPECT_EQ(rows(text, {.shake = i}), wanted) << text;
    EXPECT_EQ(rows(text), wanted) << text;
    counted += plan_of(text).find("count((") != std::string::npos ? 1 : 0;
  }
  EXPECT_GT(counted, 80);
}

TEST_F(Joins, ANodeThatOnlyPredicatesReadIsCounted) {
  run("UNWIND range(0, 23) AS i CREATE (n:N {id: i, x: i % 4})-[:S]->(), (n)-[:S]->(), (n)-[:S]->()");
  run("MATCH (a:N), (b:N) WHERE a.id < b.id AND (a.id + b.id) % 4 > 0 CREATE (a)-[:R {w: a.id}]->(b)");
  for (const std::string where : {"a.id <> c.id", "a.x < c.x AND NOT (a)-[:R]-(c)", "r.w < s.w",
                                  "NOT ((a)-[:R]->(c) OR (a)<-[:R]-(c))", "NOT EXISTS { MATCH (c:N)-[:R]-(a:N) }"}) {
    const std::string text = "MATCH (a:N)-[r:R]-(b)-[s:R]-(c:N)-[:S]->() WHERE " + where + " RETURN count(*)";
    const std::vector<std::string> wanted = rows(text, {.optimise = false});
    EXPECT_EQ(rows(text), wanted) << text;
    const std::string plan = plan_of(text);
    EXPECT_EQ(plan.find("Expand"), std::string::npos) << plan;
    EXPECT_EQ(plan.substr(0, plan.find("count((")).find(" <"), std::string::npos) << plan;
  }
}

TEST_F(Joins, APredicateOnACountedNodeFailsOnlyForAMatch) {
  add_skewed_graph();
  run("CREATE (:N {id: 1000})-[:R]->(:N {id: 1001})-[:R]->(:N {id: 1000})");
  const std::string text =
      "MATCH (a)-[:R]->(b)-[:R]->(c)-[:S]->() WHERE a <> c AND 9 / (a.id - c.id) < 1 RETURN count(*)";
  EXPECT_EQ(rows(text), rows(text, {.disabled = PlannerOptions::bit(Optimisation::kMultiwayJoins)}));
  run("MATCH ()-[:R]->(c {id: 1000}) CREATE (c)-[:S]->()");
  db_.set_planner({});
  const auto failed = db_.run(text);
  ASSERT_FALSE(failed.ok());
  EXPECT_EQ(failed.error().code, ErrorCode::kArithmetic);
}

TEST_F(Joins, AnIntersectionDoesNotRepeatARelationshipOfItsInput) {
  run("UNWIND range(1, 600) AS i CREATE (a {id: i})-[:S]->(a), (a)<-[:R]-(), (a)-[:S]->(), (a)-[:S]->()");
  for (const std::string pattern : {"(a)-[r:R]-(b)-[:R]->()<-[:S]-(a)", "(b)-[r:R]-(a)-[:S]->()<-[:R]-(b)"}) {
    for (uint32_t shake = 0; shake < 10; ++shake)
      EXPECT_TRUE(rows("MATCH " + pattern + " RETURN a.id, r", {.shake = shake}).empty()) << pattern << shake;
  }
}

TEST_F(Joins, AnIntersectionCostsWhatTheShorterListNeeds) {
  run("CREATE INDEX FOR (n:N) ON (n.id)");
  run("CREATE (h:N {id: 0}), (u:N {id: 1}), (u)-[:R]->(h) WITH h, u UNWIND range(2, 20001) AS i "
      "CREATE (h)-[:R]->(n:N {id: i}) WITH u, n, i WHERE i % 5000 = 0 CREATE (u)-[:R]->(n), (u)-[:R]->(:N)");
  const std::string hub = "MATCH (h:N {id: 0}) WITH h LIMIT 1 ", user = "MATCH (u:N {id: 1}) WITH * LIMIT 1 ";
  const std::vector<std::pair<std::string, std::string>> counts = {
      {"MATCH (u)-[:R]->(x)<-[:R]-(h) RETURN count(*)", "4 | "},
      {"MATCH (h)-[:R]->(x)<-[:R]-(u) RETURN count(*)", "4 | "},
      {"MATCH (h)-[:R]-(x)-[:R]-(u) RETURN sum(x.id)", "50000 | "},
      {"MATCH (u)-[:R]->(x) WHERE NOT (h)-[:R]->(x) RETURN count(*)", "5 | "},
      {"MATCH (u)-[:R]->(x) WHERE NOT (h)-[:R]->(x) RETURN count(x.id)", "1 | "},
      {"MATCH (u)-[:R]->(x) WHERE (h)-[:R]->(x) RETURN count(*)", "4 | "},
      {"MATCH (h)-[:R]->(x) WHERE (u)-[:R]->(x) RETURN count(*)", "4 | "},
      {"MATCH (h)-[:R]->(x) WHERE NOT (u)-[:R]->(x) RETURN count(*)", "19996 | "},
      {"MATCH (u)-[:R]->(y)-[:R]->(x)<-[:R]-(u) RETURN count(*)", "4 | "},
  };
  const auto expect_cheap = [&](const std::string& text, const std::string& count) {
    EXPECT_EQ(rows(text), std::vector{count}) << text;
    int64_t hits = 0;
    const std::string plan = plan_of(text, &hits);
    EXPECT_LE(hits, 200) << text << "\n" << plan;
  };
  const std::string both = hub + user;
  for (const auto& [match, count] : counts) expect_cheap(both + match, count);
  for (const std::string ends :
       {"(:N {id: 0})-[:R]->(x)<-[:R]-(:N {id: 1})", "(:N {id: 1})-[:R]->(x)<-[:R]-(:N {id: 0})"}) {
    expect_cheap("MATCH " + ends + " RETURN count(*)", "4 | ");
    expect_cheap("MATCH " + ends + " WHERE x.id + 0 < 6000 RETURN x.id", "5000 | ");
  }
}

TEST_F(Joins, JoinsByValueKeepTheirRowsOnAnyThreads) {
  const std::string keys =
      "{id: i, near: i % 40 - 5, far: i % 40 * 1000000007, s: 'k' + i % 30, some: CASE WHEN i % 3 > 0 THEN i % 20 END, "
      "any: [1, 2.0, 2.5, 0.0 / 0.0, 'k1', [1, 2], null, true][i % 8], late: CASE WHEN i < 100 THEN i ELSE 1.0 * i "
      "END}";
  run("UNWIND range(0, 119) AS i CREATE (:A " + keys + ")");
  run("UNWIND range(50, 349) AS i CREATE (:B " + keys + ")");
  const std::vector<std::string> names = {"id", "near", "far", "s", "some", "any", "late"};
  int counted = 0;
  for (uint32_t i = 0; i < 150 && !HasFailure(); ++i) {
    const std::string key = pick(names), second = pick(names);
    std::string text = pick({"MATCH (a:A), (b:B)", "MATCH (b:B) WITH b ORDER BY b.id DESC MATCH (a:A)",
                             "MATCH (a:A) WITH a, count(*) AS n MATCH (b:B)"});
    text += " WHERE a." + key + " = b." + pick({key, key, pick(names)});
    text += pick({"", " AND b." + second + " = a." + second, " AND a.id % 2 = b.id % 2"});
    text += " RETURN " + pick({"count(*)", "a.s, count(*), sum(a.id)", "b.near, size(collect(b.id))", "DISTINCT a.id",
                               "DISTINCT b.id", "a.id, b.id", "sum(a.id * b.id)"});
    db_.options().processors = nullptr;
    const std::vector<std::string> wanted = rows(text, {.optimise = false}), in_order = rows(text, {}, true);
    EXPECT_EQ(rows(text), wanted) << text;
    counted += plan_of(text).find(", count(") != std::string::npos ? 1 : 0;
    use_threads();
    EXPECT_EQ(rows(text, {}, true), in_order) << text;
    db_.options().morsel_rows = ExecutionOptions().morsel_rows;
  }
  EXPECT_GT(counted, 50);
}

TEST_F(Joins, ACountedSideIsNotListedAndKeepsAGivenOrder) {
  run("UNWIND range(0, 2999) AS i CREATE (:A {k: i % 3}), (:B {k: i % 3})");
  const std::string text = "MATCH (a:A), (b:B) WHERE a.k = b.k RETURN count(*)";
  EXPECT_EQ(rows(text), std::vector<std::string>{"3000000 | "});
  const std::string plan = plan_of(text);
  EXPECT_NE(plan.find("count(left)"), std::string::npos) << plan;
  EXPECT_EQ(rows("UNWIND [2, 7, 0, 1, 0] AS k MATCH (a:A) WHERE a.k + 0 = k RETURN k, count(*)", {}, true),
            (std::vector<std::string>{"2 | 1000 | ", "0 | 2000 | ", "1 | 1000 | "}));
}

TEST_F(Joins, ManyRowsProbeASmallLabelInsteadOfItsIndex) {
  run("CREATE CONSTRAINT FOR (n:B) REQUIRE n.k IS UNIQUE");
  run("UNWIND range(0, 2999) AS i CREATE (:A {k: i % 30}) WITH i WHERE i < 20 CREATE (:B {k: i})");
  const std::string match = "MATCH (a:A) WITH a, a.k + 1 AS k MATCH (b:B) WHERE b.k = k ";
  EXPECT_EQ(rows(match + "RETURN count(b.k)"), std::vector<std::string>{"1900 | "});
  EXPECT_NE(plan_of(match + "RETURN count(b.k)").find("ValueHashJoin"), std::string::npos);
  EXPECT_EQ(plan_of(match + "SET a.seen = b.k").find("ValueHashJoin"), std::string::npos);
}

TEST_F(Joins, ReachingKeepsNoPaths) {
  run("CREATE INDEX FOR (n:N) ON (n.id)");
  run("UNWIND range(0, 39999) AS i CREATE (:N {id: i})");
  run("MATCH (a:N) UNWIND [1, 2, 3, 4] AS k MATCH (b:N {id: (a.id * 4 + k) % 39989}) CREATE (a)-[:R {k: k}]->(b)");
  for (const std::string hops : {"-[:R*]->", "-[:R*0..7]->", "-[:R*]-", "-[r:R WHERE r.k > 1]->+"}) {
    const std::string text =
        "MATCH p = (:N {id: 0})" + hops + "(b) WITH b, min(length(p)) AS d RETURN d, count(*), sum(b.id) ORDER BY d";
    db_.options().row_by_row = true;  // which keeps a tree of paths
    const std::vector<std::string> wanted = rows(text);
    db_.options().row_by_row = false;
    EXPECT_EQ(rows(text), wanted) << text;
    EXPECT_GE(wanted.size(), 8U);
  }
  db_.set_limits(std::chrono::minutes(5), uint64_t{1} << 20);
  EXPECT_EQ(rows("MATCH (:N {id: 0})-[:R*]->(b) RETURN max(b.id)"), std::vector<std::string>{"39988 | "});
}

}  // namespace
}  // namespace graft::cypher
