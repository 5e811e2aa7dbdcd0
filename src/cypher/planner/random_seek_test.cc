// Random predicates and pages on properties of mixed types, of which some are missing: plans that use indexes return
// the same rows in the same order as the plain one.

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>
#include <vector>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

class RandomSeekTexts {
 public:
  explicit RandomSeekTexts(uint32_t seed) : random_(seed), missing_of_ten_(seed % 3 * 4) {}

  std::vector<std::string> graph() {
    std::vector<std::string> out = {"ALTER DATABASE default SET OPTION nestedProperties 'ON'",
                                    "CREATE FULLTEXT INDEX words FOR (x:N) ON EACH [x.a]",
                                    "CREATE POINT INDEX FOR (x:N) ON (x.a)"};
    for (const char* on : {"(x:N) ON", "()-[x:R]-() ON"}) {
      out.push_back(std::string("CREATE TEXT INDEX FOR ") + on + " (x.b)");
      for (const char* keys : {" (x.a)", " (x.a, x.b)", " (x.b, x.a, x.id)"}) {
        if (random_() % 3 != 0) out.push_back(std::string("CREATE INDEX FOR ") + on + keys);
      }
    }
    std::string create = "CREATE (:N " + properties(kNodes) + ")";
    for (uint32_t i = 0; i < kNodes; ++i) create += ", (n" + std::to_string(i) + ":N " + properties(i) + ")";
    for (uint32_t i = 0; i < kNodes; ++i) {
      create += ", (n" + std::to_string(random_() % 8) + ")-[:R ";
      create += properties(i);
      create += "]->(n" + std::to_string(random_() % kNodes) + ")";
    }
    out.push_back(create);
    return out;
  }

  // Each order is total, and no column shows which of 1 and 1.0 stands for a group.
  std::string query() { return expand("M W R"); }

  // For the indexes on items and inner keys. The properties m and t hold maps and lists, and now and then `odd`.
  std::string inner_query() { return expand("M where J return x.id order by x.id"); }
  std::string inner_change(const std::string& odd, uint32_t share) {
    const std::string some = expand(random_() % 2 == 0 ? "match (x:N)" : "match ()-[x:R]->()") + " where x.id % " +
                             std::to_string(share) + " = " + std::to_string(random_() % share);
    if (share > 1 && random_() % 8 == 0) return some + expand(random_() % 2 == 0 ? " remove x.m" : " set x.t = S");
    if (share > 1 && random_() % 8 == 0) return some + " set x.m = " + odd;
    if (share > 1 && random_() % 3 == 0) return some + " and x.t is :: list<any>" + expand(" set x.t = U");
    return some + expand(" set x.m = [E, E, E, E, E, E, E][x.id % 7], x.t = [L, L, [S, S], [1, 1, 1.0], []][x.id % 5]");
  }

 private:
  static constexpr uint32_t kNodes = 60;

  std::string properties(uint32_t id) {
    std::string out = "{id: " + std::to_string(id);
    for (const char* key : {", a: S", ", b: S"}) out += random_() % 10 < missing_of_ten_ ? "" : expand(key);
    return out + "}";
  }

  // A capital letter stands for one of its alternatives, unless it is a label or type.
  std::string expand(const std::string& text) {
    static const std::map<char, std::vector<std::string>> rules = {
        {'M',
         {"match (x:N)", "match (x:N)", "match (y:N)-[:R]->(x:N)", "match (x:N)--(y)", "match (x:N)-[*1..2]->(y)",
          "match (x:N)--()-->(y)", "match (y)-[x:R]-()", "match (:N)-[x:R]->(y)", "with 1 as one match (x:N)",
          "match (y:N) with y order by y.id limit 3 match (y)--(x:N)", "unwind [1, 2] as i match (x:N)"}},
        {'W',
         {"", "where P", "where P", "where P and P", "where x.a = S and P", "where x.a in L and x.b in L",
          "where x.a in L and x.b is not null", "where K C V and K C V and P", "where P or P",
          "where P and exists { (z:N)-->() where z.id = x.id }",
          "where exists { (z:N {a: 1})-[*..2]->(y) where y = x }",
          "where P and (x.a = S or exists { (z:N)-->(y) where z.a = S and id(y) = id(x) })", "where Q", "where Q",
          "where Q and P"}},
        {'Q',  // keyset cursors
         {"(x.a > 1 or (x.a = 1 and x.b C V))", "(x.a < 1.0 or (1.0 = x.a and V C x.b))", "[x.a, x.b] C [1, V]",
          "x.a >= 1 and (x.a > 1 or x.b C V)", "[x.b, x.a, x.id] C ['a', 1, 30]", "[1, 1, 30] C [x.b, x.a, x.id]",
          "x.b = 1 and [x.a, x.id] C [S, 30]",
          "(x.b > 1 or (x.b = 1 and x.a > 1) or (x.b = 1 and x.a = 1 and x.id C 30))"}},
        {'P',
         {"K C V",
          "V C K",
          "K in L",
          "K is not null",
          "K is null",
          "not (P)",
          "(P) = true",
          "K starts with T",
          "K contains T",
          "K starts with T and K C T",
          "[x.a, x.b] C [V, V]",
          "x['a'] C V",
          "any(v in L where K = v)",
          "coalesce(K, S) = V",
          "(x.a > 1 or (x.a = 1 and P))",
          "(2 > x.a or (x.a C 2 and P))",
          "id(x) C 20",
          "K = O",
          "K C O",
          "[m in [K] where m is :: map | m.k][0] C V"}},
        {'K', {"x.a", "x.a", "x.b"}},
        {'E', {"{x: S, year: S, t: L, in: {k: S}}", "{x: 1, t: S, in: null}", "{year: 2020, in: {}}", "{}", "null"}},
        {'U', {"x.t + [S]", "[V] + x.t", "x.t[1..]", "x.t[..1] + [1] + x.t[2..]", "x.t + x.t[..1]"}},
        {'H', {"x.m.x", "x.m.year", "x.m.in.k", "x.m['x']"}},
        {'F', {"x.t", "x.t", "x.m.t"}},
        {'I',
         {"H = V", "H = V", "H = 2020", "H C V", "V C H", "H in L", "H starts with T", "H > V and H <= V", "V in F",
          "V in F", "1 in F", "T in F", "1 in x.t and V in x.t", "none(v in L where v in F)", "x.id in F",
          "any(v in L where v in F)", "any(v in F where v in L)", "any(v in F where V = v)",
          "any(v in F where v = [v, 1][1])"}},
        {'J', {"I", "I", "I", "I and I", "I and P", "(I or I)", "not (I)", "(I) is null"}},
        {'C', {"=", "<", "<=", ">", ">=", "<>"}},
        {'S',
         {"0", "1", "1", "1.0", "2", "2.5", "T", "T", "true", "0.0 / 0.0", "[1, 2]", "[1, 2.5]", "date('2020-01-01')",
          "point({x: 1, y: 2})", "O", "O", "O"}},
        {'O',
         {"{}", "{k: 1}", "{k: 1.0}", "{k: S}", "{k: null}", "{k: 1, j: T}", "{j: T, k: [S]}", "['a', 1]", "[1, null]",
          "[[1, 2], S]", "[O]"}},
        {'T', {"''", "'a'", "'ab'", "'b'", "'é'"}},
        {'V', {"S", "S", "S", "S", "1", "1", "null", "[1.0, 2]", "[2, 'a']", "[0, null]"}},
        {'L', {"[V, V, V]", "[V, V, V, V] + range(0, 20)", "[T, T]"}},
        {'R',
         {"return x.id order by x.id", "return count(K)", "return x.id order by K D, x.id D G",
          "return x.id order by K D, K D, x.id D G", "return x.id order by x.a, x.b, x.id G",
          "return x.id order by x.b desc, x.a desc, x.id desc G",
          "with K as k order by k D G return [k = 1, k < 2, k > 'a', k is null]",
          "with K as k, sum(x.id) as s return s order by k D G",
          "with x, count(*) as c order by K D, x.id return [x.id, c] G",
          "with distinct x order by K D, x.id G return x.id", "return x.id order by id(x) D G"}},
        {'D', {"asc", "desc"}},
        {'G', {"limit 1", "limit 5", "skip 14 limit 3", "limit 40", "skip 2 limit 100"}}};
    std::string out;
    for (const char c : text) {
      const auto rule = out.ends_with(':') ? rules.end() : rules.find(c);
      out += rule == rules.end() ? std::string(1, c) : expand(rule->second[random_() % rule->second.size()]);
    }
    return out;
  }

  std::mt19937 random_;
  const uint32_t missing_of_ten_;
};

void tally_operators(const PlanDescription& plan, std::map<std::string, int>* tally) {
  ++(*tally)[plan.operator_name];
  for (const PlanDescription& child : plan.children) tally_operators(child, tally);
}

TEST(RandomSeeks, GiveTheRowsOfThePlainPlanInTheirOrder) {
  std::map<std::string, int> operators;
  const auto rows_of = [&](InProcessDatabase& database, const std::string& text) {
    const auto answer = database.run("PROFILE " + text);
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    std::string rows;
    if (!answer.ok()) return rows;
    tally_operators(answer->profile.value_or(PlanDescription()), &operators);
    for (const auto& row : answer->rows) rows += graph::to_text(row[0]) + " ";
    return rows;
  };
  for (uint32_t seed = 1; seed <= 15; ++seed) {
    RandomSeekTexts random(seed);
    InProcessDatabase optimised, plain(PlannerOptions{.optimise = false}), shaken(PlannerOptions{.shake = seed * 7});
    const std::vector<std::string> setup = random.graph();
    for (InProcessDatabase* database : {&optimised, &plain, &shaken}) {
      for (const std::string& text : setup) ASSERT_TRUE(database->run(text).ok()) << text;
      if (seed % 10 != 2) continue;
      using enum graph::AccessAction;
      constexpr auto kNode = graph::EntityKind::kNode, kRelationship = graph::EntityKind::kRelationship;
      database->restrict(graph::ReadAccess::of(graph::AccessRules{{false, kTraverse, kNode, "", ""},
                                                                  {false, kTraverse, kRelationship, "", ""},
                                                                  {false, kRead, kNode, "", ""},
                                                                  {false, kRead, kRelationship, "", ""},
                                                                  {true, kRead, kNode, "", "b"}}));
    }
    for (int i = 0; i < 80; ++i) {
      const std::string text = random.query(), expected = rows_of(plain, text);
      ASSERT_EQ(rows_of(optimised, text), expected) << "seed " << seed << ": " << text;
      ASSERT_EQ(rows_of(shaken, text), expected) << "seed " << seed << ", shaken: " << text;
    }
  }
  for (const char* name : {"Fallback", "LimitWithTies", "NodeIndexSeek", "NodeIndexSeekByRange", "NodeIndexScan"})
    EXPECT_GT(operators[name], 20) << name;
}

// A failure has to be the scan's too. Which of several failing rows is reported depends on the plan.
TEST(RandomSeeks, OfItemsAndInnerKeysGiveTheRowsAndErrorsOfAScan) {
  std::map<std::string, int> tally;
  const auto outcome = [&](InProcessDatabase& database, const std::string& text) {
    const auto answer = database.run("PROFILE " + text);
    std::string rows = answer.ok() ? "" : "error";
    ++tally[answer.ok() ? "answers" : "errors"];
    if (!answer.ok()) return rows;
    tally_operators(answer->profile.value_or(PlanDescription()), &tally);
    for (const auto& row : answer->rows) rows += graph::to_text(row[0]) + " ";
    return rows;
  };
  const std::vector<std::string> odd = {"date('2020-01-01')",
                                        "point({x: 1, y: 2})",
                                        "duration('P1D')",
                                        "'a'",
                                        "[1]",
                                        "{in: 1, t: ['a', apoc.text.repeat('a', 9000)]}",
                                        "{x: apoc.text.repeat('a', 9000), year: 0.0 / 0.0}"};
  for (uint32_t seed = 0; seed < 2 * odd.size(); ++seed) {
    RandomSeekTexts random(seed);
    InProcessDatabase plain(PlannerOptions{.optimise = false}), indexed(PlannerOptions{.shake = seed % 2 * seed});
    plain.options().row_by_row = true;
    const auto change = [&](const std::string& text) {
      for (InProcessDatabase* database : {&plain, &indexed}) ASSERT_TRUE(database->run(text).ok()) << text;
    };
    for (const std::string& text : random.graph()) change(text);
    for (int i = 0; i < 4; ++i) change(random.inner_change("", 1));
    for (const char* on : {"(x:N) ON ", "()-[x:R]-() ON "}) {
      for (const char* key : {"(x.m.x)", "x.m.year", "(x.m.in.k)", "EACH x.t", "EACH x.m.t"})
        ASSERT_TRUE(indexed.run(std::string("CREATE INDEX FOR ") + on + key).ok()) << key;
    }
    for (int i = 0; i < 120; ++i) {
      if (i % 4 == 0) change(random.inner_change(odd[seed / 2], 20));
      if (i % 40 == 10) change("MATCH (x:N) WHERE x.id % 9 = 4 REMOVE x:N SET x:Was");
      if (i % 40 == 30) change("MATCH (x:Was) SET x:N");
      if (i == 100) change("MATCH (x:N) WHERE x.id % 11 = 9 DETACH DELETE x");
      const bool has_own_writes = i % 5 == 0;
      if (has_own_writes) plain.begin(), indexed.begin(), change(random.inner_change(odd[seed / 2], 3));
      const std::string text = random.inner_query();
      ASSERT_EQ(outcome(indexed, text), outcome(plain, text)) << "seed " << seed << ": " << text;
      plain.rollback(), indexed.rollback();
    }
  }
  for (const char* name : {"errors", "NodeIndexSeek", "NodeIndexSeekByRange", "DirectedRelationshipIndexSeek"})
    EXPECT_GT(tally[name], 20) << name;
  EXPECT_GT(tally["answers"], 2 * tally["errors"]);
}

}  // namespace

}  // namespace graft::cypher
