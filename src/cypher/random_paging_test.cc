// The law of paging: a loop that takes pages without ORDER BY, and continues at the last indexed key of each, sees
// every row, whatever its operator. Where no order can be promised, the statement gets a notification instead.
//
// GRAFT_PAGING_SEED and GRAFT_PAGING_ROUNDS choose the first round and the number of rounds.

#include <absl/strings/match.h>
#include <gtest/gtest.h>

#include <algorithm>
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
          "MATCH (n:Note) SET n.place = [n.seq, {day: n.day}]",
          "MATCH (u:Member) WHERE u.age % 7 = 0 SET u:Admin",
          "CALL db.awaitIndexes()"};
}

// A statement that is complete with a LIMIT. Its first column is the key, of which the next call passes the last
// value as `$last`. The second column tells the rows apart.
struct PagingLoop {
  std::string text;
  bool may_notify = false;  // the statement has a feature for which the manual promises no order
  bool starts_with_null = false;
  bool includes_last = false;  // each page begins with the ties of the last one, which the client drops
  bool descends = false;
};

class RandomPages {
 public:
  explicit RandomPages(uint32_t seed) : random_(seed) {}

  PagingLoop next() {
    PagingLoop loop;
    const std::string key = pick({"p.seq", "p.seq", "p.seq", "w.seq", "w.seq", "id(p)", "100 * p.day + p.serial",
                                  "p.pair", "p.pair", "p.dozen", "p.crowd", "p.place[0]"});
    const auto [head, last] = incoming_rows(&loop);
    std::vector<std::string> parts = {pick({"(p:Note)<-[w:WROTE]-(u)", "(u:Member)-[w:WROTE]->(p:Note)"})};
    for (const std::string& part :
         {pick({"", "", "(p:Note)", "(p:Note {state: 1})", "(p:Note WHERE p.state >= $one)", "(p:Note WHERE p.late)"}),
          pick({"", "", "(u:Admin)", "(u:Member WHERE u.age > 20)", "(u:Member {age: 7})",
                "(u:Member WHERE u.id >= 1 + 1)", "(u:Member WHERE u.age >= 50 * $one)"}),
          pick({"", "", "(u)-[:IN]->(:Town)", "(u)-[:IN]->(:Town {id: 1})", "(u)-[:IN]->(t WHERE t.id < 2)",
                "(u)-[:IN*]->(:Town {id: 1})", "(u WHERE EXISTS { (u)-[:KNOWS]->(:Admin) })"})}) {
      if (!part.empty()) parts.push_back(part);
    }
    std::ranges::shuffle(parts, random_);
    if (one_in(12)) {
      parts.insert(parts.begin(), "(:Member {age: 7})-[:KNOWS*1..3]->(u:Member)");
      loop.may_notify = true;
    }
    // The bound stands in the first clause that has its key, or in a later one.
    const auto has_key = [&](const std::string& part) {
      return absl::StrContains(part, key == "w.seq" ? "[w:" : "(p:");
    };
    const auto first = static_cast<size_t>(std::ranges::find_if(parts, has_key) - parts.begin());
    const size_t bounded = first + random_() % (parts.size() - first);
    std::string text = head;
    for (size_t i = 0; i < parts.size(); ++i) {
      text += (i == 0                          ? "MATCH "
               : i == bounded + 1 || one_in(2) ? pick({" MATCH ", " WITH * MATCH "})
                                               : ", ") +
              parts[i];
      if (i != bounded) continue;
      if (key == "p.seq" && parts.size() == 1 && one_in(3)) text += hint(&loop);
      text += " WHERE " + bound_of(key, last, &loop);
    }
    text += later_pattern(head);
    loop.may_notify |= absl::StrContains(text, "$one");  // the loop might be about that other key
    if (one_in(4)) text = "CALL () { " + text + " RETURN p, w, u }";
    const std::string identity = (has_ties(key) ? "id(p)" : key) + " AS row";
    loop.text = text +
                pick({"", "", " WITH p, w, u", " OPTIONAL MATCH (u)-[:IN]->(home)", " UNWIND [1] AS one",
                      " MATCH (author:Member) WHERE author.name = p.by"}) +
                pick({" RETURN ", " RETURN DISTINCT "}) + key + " AS seq, " + identity +
                pick({"", ", u.name", ", count(*)"});
    if (absl::StrContains(loop.text, "KNOWS*")) loop.text = text + " RETURN DISTINCT " + key + " AS seq, " + identity;
    return loop;
  }

 private:
  static bool has_ties(const std::string& key) { return key == "p.pair" || key == "p.dozen" || key == "p.crowd"; }
  bool one_in(uint32_t n) { return random_() % n == 0; }
  std::string pick(std::initializer_list<std::string> texts) { return texts.begin()[random_() % texts.size()]; }

  // The clauses before the pattern, and the value after which the page begins.
  std::pair<std::string, std::string> incoming_rows(PagingLoop* loop) {
    switch (random_() % 15) {
      case 0: return {"WITH $last AS last ", "last"};
      case 1: return {"MATCH (s:Start) ", "s.at + $last"};
      case 2: return {"MATCH (s:Member {id: 5}) ", "s.at + $last"};
      case 3:
      case 4: return {"UNWIND [{last: $last, town: 1}] AS c ", "c.last"};
      case 5: return {"MATCH (s:Town {id: 1}) WITH s LIMIT 1 ", "$last"};
      case 6: loop->may_notify = true; return {"UNWIND [1, 2] AS town WITH {town: town} AS c ", "$last"};
      case 7: return {"MATCH (s:Town) WITH DISTINCT s.id AS town WITH {town: town} AS c ", "$last"};
      case 8: return {"MATCH (s:Town) WITH DISTINCT s.id AS town, $last AS last WITH {town: town} AS c, last ", "last"};
      case 9:
        return {pick({"MATCH (s:Start), (t:Town) ", "MATCH (s:Member {id: 5}) MATCH (t:Town) "}) +
                    pick({"WITH DISTINCT s, t WITH ", "WITH DISTINCT ", "WITH count(*) AS n, ", "WITH "}) +
                    "{town: t.id} AS c, s.at + $last AS last ",
                "last"};
      case 10:
        loop->may_notify = true;
        return {pick({"MATCH (s:Start) ", "MATCH (s:Member {id: 5}) "}) +
                    "UNWIND [1, 2] AS town WITH {town: town} AS c, s.at + $last AS last ",
                "last"};
      default: return {"", "$last"};
    }
  }

  std::string hint(PagingLoop* loop) {
    loop->may_notify = true;
    return pick({" USING SCAN p:Note", " USING INDEX p:Note(seq)"});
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
    loop->descends = one_in(12);
    loop->includes_last = has_ties(key) ? !one_in(5) : one_in(8);
    loop->may_notify |= loop->descends || key == "p.crowd" || (has_ties(key) && !loop->includes_last);
    const std::string beyond = std::string(loop->descends ? " <" : " >") + (loop->includes_last ? "= " : " ");
    if (loop->starts_with_null) return "($last IS NULL OR " + key + beyond + "$last)";
    if (loop->descends || loop->includes_last || has_ties(key)) return key + beyond + last;
    return pick({key + " > " + last, last + " < " + key, key + " >= " + last + " + 1",
                 key + " >= 0 AND " + key + " > " + last, "NOT " + key + " <= " + last,
                 "NOT " + last + " + 1 > " + key}) +
           pick({"", "", " AND " + key + " < 1000"});
  }

  std::string later_pattern(const std::string& head) {
    if (absl::StrContains(head, " AS c")) return " MATCH (u:Member) WHERE u.town = c.town";
    switch (random_() % 10) {
      case 0: return " MATCH (u:Member) WHERE u.id > $one";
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
    for (const std::string& text : graph_for_pages()) ASSERT_TRUE(database_.run(text).ok()) << text;
  }

  using Rows = std::set<std::pair<int64_t, int64_t>>;

  Rows rows_after(const std::string& text, const graph::Value& last) {
    const Result<QueryAnswer> answer = database_.run(text, {{"last", last}, {"one", graph::Value::integer(1)}});
    EXPECT_TRUE(answer.ok()) << answer.error().message;
    Rows rows;
    for (size_t i = 0; answer.ok() && i < answer->rows.size(); ++i)
      EXPECT_TRUE(rows.emplace(answer->rows[i][0].as_integer(), answer->rows[i][1].as_integer()).second);
    return rows;
  }

  // Ends at a page that brings no new row.
  Rows rows_of_loop(const PagingLoop& loop, const std::string& paged, graph::Value last) {
    for (Rows seen;;) {
      const Rows page = rows_after(paged, last);
      const size_t before = seen.size();
      seen.insert(page.begin(), page.end());
      EXPECT_TRUE(loop.includes_last || seen.size() == before + page.size()) << "A row came twice.";
      if (seen.size() == before) return seen;
      last = graph::Value::integer(loop.descends ? page.begin()->first : page.rbegin()->first);
    }
  }

  bool advises_order(const std::string& text) {
    const graph::GraphView view = database_.view();
    const auto query = std::get<std::shared_ptr<const PreparedQuery>>(database_.engine().prepare(text, view));
    return std::ranges::any_of(query->notifications(),
                               [](const Notification& n) { return n.code.ends_with("UnorderedPageWarning"); });
  }

  InProcessDatabase database_;
};

TEST_F(RandomPaging, SeesEachRowOnce) {
  constexpr uint32_t kLoopsOfRound = 50;
  const uint32_t first = test_setting("GRAFT_PAGING_SEED", 0U), rounds = test_setting("GRAFT_PAGING_ROUNDS", 12U);
  uint32_t with_rows = 0, notified = 0;
  for (uint32_t i = 0; i < rounds * kLoopsOfRound; ++i) {
    const uint32_t round = first + i / kLoopsOfRound, seed = round * kLoopsOfRound + i % kLoopsOfRound;
    const PagingLoop loop = RandomPages(seed).next();
    SCOPED_TRACE("round " + std::to_string(round) + ": " + loop.text);
    const graph::Value start =
        loop.starts_with_null ? graph::Value() : graph::Value::integer(loop.descends ? INT32_MAX : -1);
    database_.set_planner({});
    const Rows all = rows_after(loop.text, start);
    const std::string paged =
        loop.text + " LIMIT " + std::to_string(all.size() / 5 + (loop.includes_last ? 101 : 1));  // beyond any ties
    // Random costs lead to the other plans, and to early fallbacks. They might also list all of countless paths.
    const bool shakes = seed % 3 == 0 && !absl::StrContains(loop.text, "KNOWS*");
    if (shakes) database_.set_planner({.shake = seed + 1});
    if (advises_order(paged)) {
      EXPECT_TRUE(loop.may_notify || shakes);  // random costs may keep clauses apart, so that several rows arrive
      ++notified;
      continue;
    }
    with_rows += all.empty() ? 0 : 1;
    const Rows seen = rows_of_loop(loop, paged, start);
    EXPECT_TRUE(seen == all) << "The loop saw " << seen.size() << " of " << all.size() << " rows.";
  }
  EXPECT_GT(with_rows, rounds * kLoopsOfRound / 2);
  EXPECT_GT(notified, 0U);
}

}  // namespace
}  // namespace graft::cypher
