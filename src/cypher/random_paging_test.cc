// The law of paging: a loop that takes pages without ORDER BY, behind a lower bound on an id or an indexed key, sees
// every row, although the statistics change from page to page. It continues at the last key of each page, or by SKIP.
// No warning excuses a lost row, so the loops leave out `>` on ties, and a second key that takes precedence.
//
// GRAFT_PAGING_SEED and GRAFT_PAGING_ROUNDS choose the first round and the number of rounds.

#include <absl/strings/match.h>
#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cypher/test_database.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

// No key has the order in which the entities were created.
std::vector<std::string> graph_for_pages() {
  return {"ALTER DATABASE default SET OPTION nestedProperties 'ON'",
          "CREATE INDEX FOR (n:Note) ON (n.seq)",
          "CREATE CONSTRAINT FOR (n:Note) REQUIRE n.no IS UNIQUE",
          "CREATE INDEX FOR (n:Note) ON (n.place)",
          "CREATE INDEX FOR ()-[w:WROTE]-() ON (w.seq)",
          "CREATE INDEX FOR (n:Note) ON (n.state)",
          "CREATE INDEX FOR (n:Note) ON (n.pair)",
          "CREATE INDEX FOR (n:Note) ON (n.dozen)",
          "CREATE INDEX FOR (n:Note) ON (n.crowd)",
          "CREATE INDEX FOR (n:Note) ON (n.day, n.serial)",
          "CREATE CONSTRAINT FOR (n:Member) REQUIRE n.id IS UNIQUE",
          "CREATE INDEX FOR (n:Member) ON (n.age)",
          "CREATE CONSTRAINT FOR (n:Town) REQUIRE n.id IS UNIQUE",
          "CREATE (:Start {at: 0})",
          ("UNWIND range(0, 3) AS t CREATE (town:Town {id: t}) WITH * UNWIND range(t, 599, 4) AS i "
           "CREATE (town)<-[:IN]-(u:Member {id: i, name: 'n' + i, age: i % 59, town: t, at: 0}) "
           "FOREACH (j IN [2 * i, 2 * i + 1] | CREATE (u)-[:WROTE {seq: j * 7 % 1200}]->(:Note {seq: j * 7919 % 1200, "
           "pair: j * 13 % 1200 * 5 / 6, dozen: j * 13 % 1200 / 12, crowd: j * 13 % 1200 / 100, "
           "by: u.name, state: j % 3, day: j * 11 % 1200 / 100, serial: j * 11 % 100, late: j * 7919 % 1200 > 1000}))"),
          "MATCH (a:Member) UNWIND [1, 17] AS d MATCH (b:Member {id: (a.id + d) % 600}) CREATE (a)-[:KNOWS]->(b)",
          "MATCH (n:Note) SET n.place = [n.seq, {day: n.day}], n.no = n.seq * 7 % 1200",
          "MATCH (n:Note {state: 1}) SET n.crowd = toFloat(n.crowd)",
          "MATCH (u:Member) WHERE u.age % 7 = 0 SET u:Admin",
          "MATCH (n:Note) WHERE n.day < 2 SET n:Draft WITH n WHERE n.day = 0 REMOVE n:Note",
          "MATCH (u)-[w:WROTE]->(n) WHERE w.seq % 20 = 0 CREATE (u)-[:EDITED {seq: w.seq}]->(n) DELETE w",
          "CALL db.awaitIndexes()"};
}

// These nodes match no loop, but give each index of the notes many ties, and other starts other costs.
constexpr const char* kBallast =
    "UNWIND range(1, 6000) AS i CREATE (:Note {seq: 5, place: [5], pair: 5, dozen: 5, crowd: 5, day: 5, serial: 5, "
    "state: 2}), (:Admin), (:Member {id: 1000 + i, age: 7})";

// A statement that is complete with a LIMIT. Its first column is the key, of which the next call passes the last
// value as `$last`. The second column tells the rows apart.
struct PagingLoop {
  std::string text;
  bool skips = false;          // the bound stays the same, and a SKIP in the text grows
  bool writes_cursor = false;  // into the text
  bool starts_with_null = false;
  bool includes_last = false;  // each page begins with the ties of the last one, which the client drops
};

class RandomPages {
 public:
  explicit RandomPages(uint32_t seed) : random_(seed) {}

  PagingLoop next() {
    PagingLoop loop{.skips = one_in(3), .writes_cursor = one_in(3)};
    const std::string key = pick({"p.seq", "p.seq", "p.no", "w.seq", "id(p)", "id(w)", "100 * p.day + p.serial",
                                  "p.day", "p.pair", "p.dozen", "p.crowd", "p.place[0]"});
    const auto [head, last] = incoming_rows();
    const bool in_subquery = one_in(4);
    // A subquery returns whole entities, so each bound inside it may be that of the loop.
    const bool has_rivals = !in_subquery || key == "p.no";
    std::vector<std::string> parts = {pick({"(p:Note)<-[w:WROTE]-(u)", "(u:Member)-[w:WROTE]->(p:Note)"})};
    for (const std::string& part :
         {pick({"", "", "(p:Note)", "(p:Note {state: 1})", has_rivals ? "(p:Note WHERE p.state >= $one)" : "",
                "(p:Note WHERE p.late)"}),
          pick({"", "", "(u:Admin)", "(u:Member {age: 7})", has_rivals ? "(u:Member WHERE u.age > 20)" : "",
                in_subquery ? "" : "(u:Member WHERE u.id >= 1 + 1)",
                has_rivals ? "(u:Member WHERE u.age >= 50 * $one)" : ""}),
          pick({"", "", "(u)-[:IN]->(:Town)", "(u)-[:IN]->(:Town {id: 1})", "(u)-[:IN]->(t WHERE t.id < 2)",
                "(u)-[:IN*]->(:Town {id: 1})", "(u WHERE EXISTS { (u)-[:KNOWS]->(:Admin) })"})}) {
      if (!part.empty()) parts.push_back(part);
    }
    std::ranges::shuffle(parts, random_);
    if (one_in(12)) parts.insert(parts.begin(), "(:Member {age: 7})-[:KNOWS*1..3]->(u:Member)");
    // The bound stands in the first clause that has its key, or in a later one.
    const auto has_key = [&](const std::string& part) {
      return absl::StrContains(part, key == "w.seq" || key == "id(w)" ? "[w:" : "(p:");
    };
    const auto first = static_cast<size_t>(std::ranges::find_if(parts, has_key) - parts.begin());
    const size_t bounded = first + random_() % (parts.size() - first);
    // An ORDER BY that picks one row leaves no order to keep. That is promised only for a unique key.
    std::string text = (key == "p.no" && one_in(2) ? "MATCH (r:Town) WITH r ORDER BY r.id LIMIT 1 " : "") + head;
    for (size_t i = 0; i < parts.size(); ++i) {
      text += (i == 0                          ? "MATCH "
               : i == bounded + 1 || one_in(2) ? pick({" MATCH ", " WITH * MATCH "})
                                               : ", ") +
              parts[i];
      if (i != bounded) continue;
      if (key == "p.seq" && parts.size() == 1 && one_in(3))
        text += pick({" USING SCAN p:Note", " USING INDEX p:Note(seq)"});
      text += " WHERE " + bound_of(key, last, &loop);
    }
    // The rows of one key then differ in another node.
    const bool has_friends = loop.skips && !absl::StrContains(head, " AS c") && one_in(2);
    if (has_friends) text += " MATCH (u)-[:KNOWS]->(f)";
    else text += later_pattern(head, in_subquery);
    if (in_subquery) {
      const std::string rows = " RETURN p, w, u" + std::string(has_friends ? ", f }" : " }");
      text = one_in(2) || has_friends
                 ? "CALL () { " + text + rows
                 : "UNWIND [1, 0] AS half CALL (half) { " + text + " WITH * WHERE u.id % 2 = half" + rows;
    }
    // The bound stands behind a subquery, or in each branch of a UNION.
    if ((key == "p.seq" || key == "p.no" || key == "id(p)") && head.empty() && !has_friends && one_in(2)) {
      const std::string bound = bound_of(key, last, &loop), step = "(u)-[w:WROTE]->(p:Note)";
      const auto branch = [&](const char* test) {
        return "MATCH " + step + " WHERE u.id % 2 " + test + " AND " + bound + " RETURN p, w, u";
      };
      std::string rows =
          pick({"MATCH (u:Member) CALL (u) { MATCH " + step + " RETURN p, w }",
                "MATCH (u:Member) OPTIONAL MATCH (u)-[w:WROTE]->(q:Note) WITH u, w, q AS p",
                "MATCH " + step + " WITH collect(p) AS notes UNWIND notes AS p MATCH (u)-[w:WROTE]->(p)",
                "CALL () { MATCH " + step + " WHERE p.late RETURN p, w, u UNION MATCH " + step + " RETURN p, w, u }"});
      if (key == "p.no") rows += " CALL (u) { MATCH (u)-[:KNOWS]->(peer) RETURN peer ORDER BY peer.age LIMIT 1 }";
      const std::string of_column = absl::StrReplaceAll(bound, {{key, "k"}});
      const std::string of_start = absl::StrReplaceAll(bound, {{"$last", "s.at + $last"}});
      text = one_in(2) ? rows + pick({" WITH * WHERE " + bound, " MATCH (p)<-[:WROTE]-(:Member) WHERE " + bound,
                                      " MATCH (s:Start) WHERE " + (loop.starts_with_null ? bound : of_start),
                                      " WITH DISTINCT p, w, u, " + key + " AS k WHERE " + of_column})
                       : pick({"", "UNWIND [1, 1] AS twice WITH DISTINCT twice "}) + "CALL () { " + branch("= 0") +
                             pick({" UNION ", " UNION ALL "}) + branch("= 1") + " }";
    }
    if (!absl::StrContains(text, " USING ") && one_in(5)) {  // a hint needs the plain label
      absl::StrReplaceAll({{"(p:Note", pick({"(p:Note|Draft", "(p:$('Note')"})}, {"[w:WROTE", "[w:WROTE|EDITED"}},
                          &text);
    }
    const std::string identity = has_friends ? "1000 * id(p) + f.id AS row" : "id(p) AS row";
    const std::string column = "toInteger(" + key + ") AS seq, ";
    loop.text = text +
                pick({"", "", " WITH *", " OPTIONAL MATCH (u)-[:IN]->(home)", " UNWIND [1] AS one",
                      " MATCH (author:Member) WHERE author.name = p.by"}) +
                pick({" RETURN ", " RETURN DISTINCT "}) + column + identity + pick({"", ", u.name", ", count(*)"});
    if (absl::StrContains(loop.text, "KNOWS*")) loop.text = text + " RETURN DISTINCT " + column + identity;
    return loop;
  }

 private:
  static bool has_ties(const std::string& key) {
    return key == "p.day" || key == "p.pair" || key == "p.dozen" || key == "p.crowd";
  }
  bool one_in(uint32_t n) { return random_() % n == 0; }
  std::string pick(std::initializer_list<std::string> texts) { return texts.begin()[random_() % texts.size()]; }

  // The clauses before the pattern, and the value after which the page begins.
  std::pair<std::string, std::string> incoming_rows() {
    switch (random_() % 15) {
      case 0: return {"WITH $last AS last ", "last"};
      case 1: return {"MATCH (s:Start) ", "s.at + $last"};
      case 2: return {"MATCH (s:Member {id: 5}) ", "s.at + $last"};
      case 3:
      case 4: return {"UNWIND [{last: $last, town: 1}] AS c ", "c.last"};
      case 5: return {"MATCH (s:Town {id: 1}) WITH s LIMIT 1 ", "$last"};
      case 6: return {"UNWIND [1, 2] AS town WITH {town: town} AS c ", "$last"};
      case 7: return {"MATCH (s:Town) WITH DISTINCT s.id AS town WITH {town: town} AS c ", "$last"};
      case 8: return {"MATCH (s:Town) WITH DISTINCT s.id AS town, $last AS last WITH {town: town} AS c, last ", "last"};
      case 9:
        return {pick({"MATCH (s:Start), (t:Town) ", "MATCH (s:Member {id: 5}) MATCH (t:Town) "}) +
                    pick({"WITH DISTINCT s, t WITH ", "WITH DISTINCT ", "WITH count(*) AS n, ", "WITH "}) +
                    "{town: t.id} AS c, s.at + $last AS last ",
                "last"};
      case 10:
        return {pick({"MATCH (s:Start) ", "MATCH (s:Member {id: 5}) "}) +
                    "UNWIND [1, 2] AS town WITH {town: town} AS c, s.at + $last AS last ",
                "last"};
      default: return {"", "$last"};
    }
  }

  std::string bound_of(const std::string& key, const std::string& last, PagingLoop* loop) {
    loop->starts_with_null = last == "$last" && one_in(8);
    if (absl::StrContains(key, "serial")) {
      const std::string day = "(" + last + " + 100) / 100 - 1", serial = "(" + last + " + 100) % 100";
      const std::string cursor = "p.day > " + day + " OR (p.day = " + day + " AND p.serial > " + serial + ")";
      if (loop->starts_with_null) return "($last IS NULL OR " + cursor + ")";
      return pick({"(" + cursor + ")", "[p.day, p.serial] > [" + day + ", " + serial + "]"});
    }
    if (key == "p.place[0]") {  // the indexed key is the whole nested value
      loop->starts_with_null = false;
      return "p.place >= [" + last + " + 1]";
    }
    loop->includes_last = has_ties(key) || one_in(8);
    const std::string beyond = loop->includes_last ? " >= " : " > ";
    if (loop->starts_with_null) return "($last IS NULL OR " + key + beyond + "$last)";
    if (loop->includes_last) return key + beyond + last;
    return pick({key + " > " + last, last + " < " + key, key + " >= " + last + " + 1",
                 key + " >= 0 AND " + key + " > " + last, "NOT " + key + " <= " + last,
                 "NOT " + last + " + 1 > " + key}) +
           pick({"", "", " AND " + key + " < 1000"});
  }

  std::string later_pattern(const std::string& head, bool in_subquery) {
    if (absl::StrContains(head, " AS c")) return " MATCH (u:Member) WHERE u.town = c.town";
    switch (random_() % 10) {
      case 0: return in_subquery ? "" : " MATCH (u:Member) WHERE u.id > $one";
      case 1: return " MATCH (u)-[:KNOWS*1..3]->(:Member {age: 7})";
      case 2: return " MATCH (u)-[:KNOWS*]->(:Member {id: 7})";
      default: return "";
    }
  }

  std::mt19937 random_;
};

class RandomPaging : public testing::Test {
 protected:
  void SetUp() override {
    for (InProcessDatabase& database : databases_) {
      for (const std::string& text : graph_for_pages()) ASSERT_TRUE(database.run(text).ok()) << text;
    }
    ASSERT_TRUE(databases_[1].run(kBallast).ok());
  }

  using Row = std::pair<int64_t, int64_t>;
  using Rows = std::set<Row>;

  static std::vector<Row> rows_after(InProcessDatabase& database, const std::string& text, const graph::Value& last) {
    const Result<QueryAnswer> answer = database.run(text, {{"last", last}, {"one", graph::Value::integer(1)}});
    EXPECT_TRUE(answer.ok()) << answer.error().message;
    std::vector<Row> rows;
    for (size_t i = 0; answer.ok() && i < answer->rows.size(); ++i)
      rows.emplace_back(answer->rows[i][0].as_integer(), answer->rows[i][1].as_integer());
    return rows;
  }

  // Ends at a page that brings no new row. Random costs (shake) lead to the other plans, and to early fallbacks.
  Rows rows_of_loop(const PagingLoop& loop, size_t page_rows, graph::Value last, uint32_t shake) {
    Rows seen;
    for (uint32_t number = 0;; ++number) {
      InProcessDatabase& database = databases_[number % 2];
      if (shake != 0 || number < 2) database.set_planner({.shake = shake == 0 ? 0 : shake + number});
      std::string text = loop.text;
      if (loop.writes_cursor) absl::StrReplaceAll({{"$last", "(" + graph::to_text(last) + ")"}}, &text);
      if (loop.skips && number > 0) text += " SKIP " + std::to_string(number * page_rows);
      const std::vector<Row> page = rows_after(database, text + " LIMIT " + std::to_string(page_rows), last);
      const size_t before = seen.size();
      seen.insert(page.begin(), page.end());
      EXPECT_TRUE((loop.includes_last && !loop.skips) || seen.size() == before + page.size()) << "A row came twice.";
      if (seen.size() == before) return seen;
      if (!loop.skips) last = graph::Value::integer(std::ranges::max(page).first);
    }
  }

  std::array<InProcessDatabase, 2> databases_;  // with the same matches and ids, but other statistics
};

TEST_F(RandomPaging, SeesEachRowOnce) {
  constexpr uint32_t kLoopsOfRound = 50;
  const uint32_t first = test_setting("GRAFT_PAGING_SEED", 0U), rounds = test_setting("GRAFT_PAGING_ROUNDS", 8U);
  uint32_t with_rows = 0;
  for (uint32_t i = 0; i < rounds * kLoopsOfRound; ++i) {
    const uint32_t round = first + i / kLoopsOfRound, seed = round * kLoopsOfRound + i % kLoopsOfRound;
    const PagingLoop loop = RandomPages(seed).next();
    SCOPED_TRACE("round " + std::to_string(round) + (loop.skips ? ", with SKIP: " : ": ") + loop.text);
    const graph::Value start = loop.starts_with_null ? graph::Value() : graph::Value::integer(-1);
    databases_[0].set_planner({});
    const std::vector<Row> all = rows_after(databases_[0], loop.text, start);
    const size_t page_rows = all.size() / 5 + (loop.includes_last && !loop.skips ? 101 : 1);  // beyond any ties
    // Random costs might list all of countless paths.
    const bool shakes = seed % 3 == 0 && !absl::StrContains(loop.text, "KNOWS*");
    with_rows += all.empty() ? 0 : 1;
    const Rows seen = rows_of_loop(loop, page_rows, start, shakes ? seed + 1 : 0);
    EXPECT_TRUE(seen == Rows(all.begin(), all.end()))
        << "The loop saw " << seen.size() << " of " << all.size() << " rows.";
  }
  EXPECT_GT(with_rows, rounds * kLoopsOfRound / 2);
}

TEST_F(RandomPaging, WithoutABoundSkipAndLimitKeepTheSequence) {
  for (const std::string text : {"MATCH (u:Admin)-[:KNOWS]->(f)-[:WROTE]->(p:Note) RETURN p.seq, f.id",
                                 "MATCH (u:Member)-[:KNOWS]->(f)-[:IN]->(t:Town) RETURN DISTINCT u.age, t.id",
                                 "MATCH (t:Town)<-[:IN]-(u)-[:WROTE]->(p:Note) RETURN DISTINCT p.dozen, 0",
                                 "MATCH (p:Note)<-[:WROTE]-(u) WHERE p.seq <= 900 RETURN p.seq, u.id"}) {
    const std::vector<Row> all = rows_after(databases_[0], text + " SKIP 0 LIMIT 100000", {});
    for (const auto& [skip, limit] : {std::pair(0, 1), std::pair(3, 7), std::pair(20, 50)}) {
      const std::string page = text + " SKIP " + std::to_string(skip) + " LIMIT " + std::to_string(limit);
      ASSERT_GE(std::ssize(all), skip + limit) << page;
      EXPECT_EQ(rows_after(databases_[0], page, {}), std::vector(all.begin() + skip, all.begin() + skip + limit))
          << page;
    }
  }
}

}  // namespace
}  // namespace graft::cypher
