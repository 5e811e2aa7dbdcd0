// A loop that takes pages without ORDER BY, and continues after the greatest indexed key of each, sees every row.
//
// GRAFT_PAGED_STATEMENTS sets the number of statements.

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "cypher/test_database.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

// Statements that return `seq`, and are complete with a LIMIT.
class RandomPages {
 public:
  explicit RandomPages(uint32_t seed) : random_(seed) {}

  // Neither key has the order in which the entities were created.
  static std::vector<std::string> graph() {
    return {"CREATE INDEX FOR (n:Note) ON (n.seq)",
            "CREATE INDEX FOR ()-[w:WROTE]-() ON (w.seq)",
            "CREATE INDEX FOR (n:Note) ON (n.state)",
            "CREATE CONSTRAINT FOR (n:Member) REQUIRE n.id IS UNIQUE",
            "CREATE INDEX FOR (n:Member) ON (n.age)",
            "CREATE CONSTRAINT FOR (n:Town) REQUIRE n.id IS UNIQUE",
            "CREATE (:Start {at: 0})",
            ("UNWIND range(0, 3) AS t CREATE (town:Town {id: t}) WITH * UNWIND range(t, 599, 4) AS i "
             "CREATE (town)<-[:IN]-(u:Member {id: i, name: 'n' + i, age: i % 59}) FOREACH (j IN [2 * i, 2 * i + 1] | "
             "CREATE (u)-[:WROTE {seq: j * 7 % 1200}]->(:Note {seq: j * 7919 % 1200, by: u.name, state: j % 3}))"),
            "MATCH (u:Member) WHERE u.age % 7 = 0 SET u:Admin"};
  }

  std::string next() {
    const std::string key = pick({"p.seq", "p.seq", "w.seq"});
    std::string text = pick({"", "", "WITH 0 AS zero ", "MATCH (s:Start) "});
    const std::string last = text.starts_with("MATCH") ? "s.at + $last" : "$last";
    std::vector<std::string> parts = {pick({"(p:Note)<-[w:WROTE]-(u)", "(u:Member)-[w:WROTE]->(p:Note)"})};
    for (const std::string& part : {pick({"", "", "(p:Note)", "(p:Note {state: 1})", "(p:Note WHERE p.state > 0)"}),
                                    pick({"", "", "(u:Admin)", "(u:Member WHERE u.age > 20)", "(u:Member {age: 7})",
                                          "(u:Member WHERE u.id >= 1 + 1)"}),
                                    pick({"", "", "(u)-[:IN]->(:Town)", "(u)-[:IN]->(:Town {id: 1})",
                                          "(u)-[:IN]->(t WHERE t.id < 2)", "(u)-[:IN*]->(:Town {id: 1})"})}) {
      if (!part.empty()) parts.push_back(part);
    }
    std::ranges::shuffle(parts, random_);
    for (size_t i = 0; i < parts.size(); ++i)
      text += (i == 0 ? "MATCH " : pick({", ", " MATCH ", " WITH * MATCH "})) + parts[i];
    text += " WHERE " + (random_() % 2 == 0 ? key + " > " + last : last + " < " + key) +
            pick({"", "", " AND " + key + " < 1000", " AND u.name <> 'n5'"});
    if (random_() % 3 == 0) text = "CALL () { " + text + " RETURN p, w, u }";
    return text +
           pick({"", "", " WITH p, w, u", " OPTIONAL MATCH (u)-[:IN]->(home)", " UNWIND [1] AS one",
                 " MATCH (author:Member) WHERE author.name = p.by"}) +
           pick({" RETURN ", " RETURN DISTINCT "}) + key + " AS seq" + pick({"", ", u.name", ", count(*)"});
  }

 private:
  std::string pick(std::initializer_list<std::string> texts) { return texts.begin()[random_() % texts.size()]; }

  std::mt19937 random_;
};

std::set<int64_t> keys_after(InProcessDatabase& database, const std::string& text, int64_t last) {
  const Result<QueryAnswer> answer = database.run(text, {{"last", graph::Value::integer(last)}});
  EXPECT_TRUE(answer.ok()) << answer.error().message;
  std::set<int64_t> keys;
  for (size_t i = 0; answer.ok() && i < answer->rows.size(); ++i) keys.insert(answer->rows[i][0].as_integer());
  return keys;
}

TEST(RandomPaging, SeesEveryRow) {
  InProcessDatabase database;
  for (const std::string& text : RandomPages::graph()) ASSERT_TRUE(database.run(text).ok()) << text;
  const uint32_t count = test_setting("GRAFT_PAGED_STATEMENTS", 150U);
  uint32_t with_rows = 0;
  for (uint32_t seed = 1; seed <= count; ++seed) {
    const std::string text = RandomPages(seed).next();
    SCOPED_TRACE("seed " + std::to_string(seed) + ": " + text);
    database.set_planner({});
    const std::set<int64_t> all = keys_after(database, text, -1);
    with_rows += all.empty() ? 0 : 1;
    const std::string paged = text + " LIMIT " + std::to_string(all.size() / 5 + 1);
    std::set<int64_t> seen;
    for (std::set<int64_t> page = keys_after(database, paged, -1); !page.empty();
         page = keys_after(database, paged, *seen.rbegin()))
      seen.merge(page);
    EXPECT_EQ(seen.size(), all.size());
  }
  EXPECT_GT(with_rows, count * 3 / 4);
}

}  // namespace
}  // namespace graft::cypher
