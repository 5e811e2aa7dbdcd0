// Tests the results of seeks, joins and paginated queries, and how much data they read.

#include <gtest/gtest.h>

#include <string>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

class IndexWork : public testing::Test {
 protected:
  QueryAnswer run(const std::string& text) {
    auto answer = db_.run(text, parameters_);
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    return answer.ok() ? std::move(answer).value() : QueryAnswer();
  }
  // 200 users have written 20 messages each.
  void add_messages(const std::string& index) {
    run("CREATE " + index);
    run("UNWIND range(0, 199) AS u CREATE (a:User {id: u}) WITH a, u UNWIND range(u * 20, u * 20 + 19) AS i "
        "CREATE (a)-[:WROTE {at: i}]->(:Msg {id: i, at: i, day: i / 5, room: i % 2, path: '/p' + (10000 + i)})");
  }
  static int64_t hits_of(const PlanDescription& plan, std::string* operators) {
    int64_t hits = 0;
    for (const auto& [key, value] : plan.arguments) hits += key == "DbHits" ? value.as_integer() : 0;
    *operators += " " + plan.operator_name + ":" + std::to_string(hits);
    for (const PlanDescription& child : plan.children) hits += hits_of(child, operators);
    return hits;
  }
  // column: the expected first column, as a list.
  void expect(const std::string& text, const std::string& column, int64_t most_hits = 100) {
    const QueryAnswer answer = run("PROFILE " + text);
    graph::List values;
    for (const auto& row : answer.rows) values.push_back(row[0]);
    EXPECT_EQ(graph::to_text(graph::Value::list(values)), column) << text;
    std::string operators;
    EXPECT_LE(hits_of(answer.profile.value_or(PlanDescription()), &operators), most_hits) << text << "\n" << operators;
  }
  void set(const std::string& name, const std::string& literal) { parameters_.emplace_back(name, db_.value(literal)); }

  InProcessDatabase db_;
  Parameters parameters_;
};

TEST_F(IndexWork, RandomPredicatesAreDrawnForEachMatch) {
  run("CREATE INDEX FOR (n:Item) ON (n.one)");
  run("CREATE (g:Group) WITH g UNWIND range(0, 999) AS i CREATE (g)-[:HAS]->(:Item {one: 1})");
  for (const std::string match : {"(n:Item) WHERE rand() < 0.5", "(n:Item) WHERE n.one = toInteger(rand() * 2)",
                                  "(g:Group)-->(n) WHERE rand() < 0.5 OR g.x = 1"})
    expect("MATCH " + match + " RETURN 300 < count(n.one) < 700", "[true]", 3000);
  run("MATCH (n:Item) WHERE rand() < 0.1 DETACH DELETE n");
  expect("MATCH (n:Item) RETURN 800 < count(*) < 980", "[true]", 1000);
}

TEST_F(IndexWork, ListsOfMixedNumbersAreFound) {
  run("CREATE INDEX FOR (p:Place) ON (p.at)");
  set("at", "[52, 13.4]");
  expect("UNWIND [1, 2, 3] AS i MERGE (p:Place {at: $at}) RETURN count(DISTINCT p)", "[1]");
  run("CREATE (:Place {at: [9007199254740993, 2]})");
  for (const std::string test :
       {"= [52, 13.4]", "IN [$at, [52.0, 13.4]]", "<= $at", "< [53, 'a']", "= [9007199254740993, 2.0]"})
    expect("MATCH (p:Place) WHERE p.at " + test + " RETURN count(p)", "[1]");
}

TEST_F(IndexWork, SubstringsAreFoundWithoutReadingOtherStrings) {
  add_messages("TEXT INDEX FOR (m:Msg) ON (m.path)");
  expect("MATCH (m:Msg) WHERE m.path CONTAINS '12345' RETURN m.id", "[2345]", 5);
  expect("MATCH (m:Msg) WHERE m.path CONTAINS '/p13999' RETURN m.id", "[3999]", 5);
  expect("MATCH (m:Msg) WHERE m.path ENDS WITH '123' RETURN m.id ORDER BY m.id", "[123, 1123, 2123, 3123]", 10);
  expect("MATCH (m:Msg) WHERE m.path CONTAINS '1' RETURN count(*)", "[4000]", 4000);
}

TEST_F(IndexWork, AreasAreFoundWithoutReadingAStrip) {
  run("CREATE POINT INDEX FOR (p:P) ON (p.at)");
  run("UNWIND range(-800, 800) AS i UNWIND [-179.99, 179.99] AS x "
      "CREATE (:P {at: point({longitude: x, latitude: i / 10.0})})");
  const std::string match = "MATCH (p:P) WHERE point.", count = " RETURN count(*)";
  expect(match + "distance(p.at, point({longitude: 180, latitude: 0})) < 12000" + count, "[6]", 10);
  expect(
      match + "withinBBox(p.at, point({longitude: 179, latitude: 1}), point({longitude: -179, latitude: 1.1}))" + count,
      "[4]", 10);
  expect(match + "distance(p.at, point({longitude: 0, latitude: 90})) < 1120000" + count, "[2]", 10);
  // Far below the surface, a degree is shorter.
  run("CREATE (:P {at: point({longitude: 1, latitude: 0, height: -3000000})})");
  expect(match + "distance(p.at, point({longitude: 0, latitude: 0, height: -3000000})) < 60000" + count, "[1]", 10);
}

TEST_F(IndexWork, PagesOfSeveralSoughtValuesStopEarly) {
  add_messages("INDEX FOR (m:Msg) ON (m.room, m.at)");
  const std::string match = "MATCH (m:Msg) WHERE m.room IN [1, 7, 0] ";
  expect(match + "RETURN m.id ORDER BY m.room, m.at LIMIT 3", "[0, 2, 4]");
  expect(match + "RETURN m.id ORDER BY m.at DESC LIMIT 3", "[3999, 3998, 3997]");
  expect(match + "AND m.at > 10 RETURN m.id ORDER BY m.at, m.room SKIP 1 LIMIT 3", "[12, 13, 14]");
}

TEST_F(IndexWork, BytesAndTheirListFindEachOther) {
  parameters_.emplace_back("b", graph::Value::bytes("\x01\xff"));
  run("CREATE INDEX FOR (n:B) ON (n.k, n.i)");
  run("UNWIND range(0, 299) AS i CREATE (:B {k: [$b, [1, -1], [1, 255]][i % 3], i: i})");
  for (const std::string test : {"= $b", "= [1, -1]", "= [1.0, -1.0]", "IN [$b, [1, -1]]"})
    expect("MATCH (n:B) WHERE n.k " + test + " AND n.i >= 0 RETURN n.i ORDER BY n.i LIMIT 4", "[0, 1, 3, 4]");
  expect("UNWIND [0, 1, 2] AS i MATCH (n:B {k: $b, i: i}) RETURN i", "[0, 1]");
  expect("UNWIND [0, 1, 2] AS i MATCH (n:$(toUpper('b' + left('', i))) {k: [1, -1], i: i}) RETURN i", "[0, 1]", 1000);
  expect("MATCH (n:B) RETURN count(DISTINCT n.k)", "[2]", 1000);
  run("CREATE CONSTRAINT FOR (n:U) REQUIRE n.k IS UNIQUE");
  expect("UNWIND [$b, [1, -1]] AS k MERGE (n:U {k: k}) RETURN count(DISTINCT n)", "[1]");
  EXPECT_FALSE(db_.run("CREATE (:U {k: [1, -1]})").ok());
  EXPECT_FALSE(db_.run("CREATE (n {k: [1, -1]}) SET n:U").ok());
}

TEST_F(IndexWork, HashJoinsKeepTheOrderOfTheirInput) {
  run("UNWIND range(0, 1999) AS i CREATE (:Item {id: i, odd: i % 2})");
  run("UNWIND range(1, 5) AS i CREATE (:Score {item: i * 100, points: i})");
  expect("UNWIND [900, 5, null, 300, -1, 5] AS i MATCH (n:Item {id: i}) RETURN n.id", "[900, 5, 300, 5]", 2000);
  expect("MATCH (s:Score) WITH s ORDER BY s.points DESC LIMIT 3 MATCH (n:Item {id: s.item}) RETURN n.id",
         "[500, 400, 300]", 2010);
  expect("UNWIND [1, 0, 1, 0] AS i MATCH (n:Item {odd: i}) RETURN collect(n.id)[1999..2001]", "[[1998, 1]]", 8000);
  expect("UNWIND [5, 10] AS i MATCH (n:Item) WHERE n.id <> 0 AND 10 / n.id = i RETURN n.id", "[2, 1]", 4000);
}

TEST_F(IndexWork, APageStartsFromTheIndexOfItsOrder) {
  add_messages("INDEX FOR (m:Msg) ON (m.at)");
  set("n", "2");
  expect("MATCH (m:Msg) WHERE m.at > 7 RETURN m.id ORDER BY m.at, m.id LIMIT 3", "[8, 9, 10]");
  expect("MATCH (m:Msg) RETURN m.id ORDER BY m.at DESC SKIP $n LIMIT $n", "[3997, 3996]");
  expect("MATCH (m:Msg) RETURN m.id ORDER BY m.at, m.id SKIP 2 * $n LIMIT toInteger($n)", "[4, 5]");
  expect("MATCH (m:Msg) WITH m ORDER BY m.at RETURN m.id LIMIT 2", "[0, 1]");
  expect("WITH 7 AS t MATCH (m:Msg) WHERE m.at > t RETURN m.id ORDER BY m.at LIMIT 2", "[8, 9]");
  expect("MATCH (u:User) MATCH (u)-[:WROTE]->(m:Msg) RETURN u.id ORDER BY m.at DESC LIMIT 1", "[199]");
  expect("MATCH (m:Msg) OPTIONAL MATCH (m)<--(u) WITH m, count(u) AS c RETURN m.id + c ORDER BY m.at LIMIT 2",
         "[1, 2]");
  expect(
      "UNWIND [1, 199] AS i CALL (i) { MATCH (u:User)-[:WROTE]->(m:Msg) WHERE m.at IS NOT NULL AND u.id <> i "
      "RETURN u.id AS id ORDER BY m.at DESC LIMIT 2 } RETURN id",
      "[199, 199, 198, 198]", 400);
  expect(
      "MATCH (u:User)-[:WROTE]->(m:Msg) WHERE m.at IS NOT NULL AND EXISTS { (u)-->({room: 1}) } RETURN m.id ORDER BY "
      "m.at LIMIT 1",
      "[0]", 600);
  // The guess that matches are spread evenly is wrong. From the users it takes 620 hits.
  expect("MATCH (u:User)-[:WROTE]->(m:Msg) WHERE u.id < 20 RETURN m.id ORDER BY m.at DESC LIMIT 1", "[399]", 5000);
  run("CREATE (:Msg {id: -1})");
  expect("MATCH (m:Msg) RETURN m.id ORDER BY m.at DESC SKIP $n LIMIT $n", "[3998, 3997]", 4100);
  expect("MATCH (m:Msg) RETURN m.id ORDER BY m.at LIMIT 2", "[0, 1]");
}

TEST_F(IndexWork, APageEndsAfterItsTies) {
  add_messages("INDEX FOR (m:Msg) ON (m.day)");
  set("day", "400");
  set("id", "2003");
  expect("MATCH (m:Msg) RETURN m.id ORDER BY m.day, m.id DESC SKIP 14 LIMIT 2", "[10, 19]");
  expect("MATCH (m:Msg) RETURN sum(m.id), m.day ORDER BY m.day LIMIT 4", "[10, 35, 60, 85]");
  expect("MATCH (m:Msg) RETURN DISTINCT m.day ORDER BY m.day DESC LIMIT 2", "[799, 798]");
  for (const std::string after : {"m.day > $day OR (m.day = $day AND m.id > $id)", "[m.day, m.id] > [$day, $id]"})
    expect("MATCH (m:Msg) WHERE " + after + " RETURN m.id ORDER BY m.day, m.id LIMIT 2", "[2004, 2005]");
}

TEST_F(IndexWork, ALatePageSeeksBothKeysOfItsCursor) {
  add_messages("INDEX FOR (m:Msg) ON (m.room, m.at)");
  set("room", "0");
  set("at", "2000");
  for (const std::string after : {"m.room > $room OR (m.room = $room AND m.at > $at)", "[m.room, m.at] > [$room, $at]",
                                  "m.room >= $room AND (m.room > $room OR m.at > $at)"})
    expect("MATCH (m:Msg) WHERE " + after + " RETURN m.id ORDER BY m.room, m.at LIMIT 2", "[2002, 2004]");
  expect("MATCH (m:Msg) WHERE [m.room, m.at] < [$room, $at] RETURN m.id ORDER BY m.room DESC, m.at DESC LIMIT 2",
         "[1998, 1996]");
}

TEST_F(IndexWork, APageOfGroupsStillCountsAndPrunes) {
  run("CREATE INDEX FOR (n:N) ON (n.k)");
  run("UNWIND range(1, 12) AS k CREATE (:N {k: k})");
  run("MATCH (a:N), (b:N) CREATE (a)-[:A]->(b), (a)-[:B]->(b), (a)-[:C]->(b)");
  expect("MATCH (n:N)-[:A]->()-[:B]->()-[:C]->() WHERE n.k > 0 RETURN count(*), n.k ORDER BY n.k LIMIT 2",
         "[1728, 1728]", 1000);
  expect("MATCH (n:N)-[:A*..5]->(x) WHERE n.k > 0 RETURN count(DISTINCT x), n.k ORDER BY n.k LIMIT 2", "[12, 12]",
         5000);
}

TEST_F(IndexWork, PagesOfRelationshipsAndIds) {
  add_messages("INDEX FOR ()-[w:WROTE]-() ON (w.at)");
  expect("MATCH (:User)-[w:WROTE]->(m) RETURN m.id ORDER BY w.at DESC, m.id LIMIT 2", "[3999, 3998]");
  parameters_.emplace_back("id", run("MATCH (m:Msg {id: 2000}) RETURN id(m)").rows.at(0).at(0));
  expect("MATCH (m:Msg) RETURN m.id ORDER BY id(m) LIMIT 2", "[0, 1]");
  expect("MATCH (:User)-[:WROTE]->(m:Msg) RETURN m.id ORDER BY id(m) DESC LIMIT 2", "[3999, 3998]");
  expect("MATCH (m:Msg) WHERE id(m) > $id RETURN m.id ORDER BY id(m) LIMIT 2", "[2001, 2002]");
  expect("MATCH (m:Msg) WHERE $id >= id(m) RETURN m.id ORDER BY id(m) DESC LIMIT 2", "[2000, 1999]");
}

TEST_F(IndexWork, CompositeIndexes) {
  add_messages("INDEX FOR (m:Msg) ON (m.room, m.path)");
  expect("MATCH (m:Msg) WHERE m.room = 1 AND m.path > '/' RETURN m.id ORDER BY m.room DESC, m.path DESC LIMIT 2",
         "[3999, 3997]");
  expect("MATCH (m:Msg {room: 0}) RETURN m.id ORDER BY m.path DESC LIMIT 2", "[3998, 3996]");
  expect("MATCH (m:Msg) WHERE m.room = 1 AND m.path STARTS WITH '/p1001' RETURN m.id", "[11, 13, 15, 17, 19]", 5);
  run("CREATE INDEX FOR (m:Msg) ON (m.id, m.at)");
  set("ids", "range(0, 5999)");
  db_.options().memory_budget_bytes = 16 << 20;
  expect("MATCH (m:Msg) WHERE m.id IN $ids AND m.at IN $ids RETURN count(*)", "[4000]", 4000);
}

TEST_F(IndexWork, AllBoundsAndSpellingsAreSought) {
  add_messages("INDEX FOR (m:Msg) ON (m.at)");
  run("CREATE TEXT INDEX FOR (m:Msg) ON (m.path)");
  run("MATCH (m:Msg) WHERE m.id < 20 SET m.place = point({x: m.id, y: 0})");
  run("CREATE POINT INDEX FOR (m:Msg) ON (m.place)");
  set("path", "'/p10017'");
  for (const std::string test :
       {"m.at >= 0 AND m.at > 16 AND m.at < 900 AND 17 >= m.at", "m['at'] = 17", "NOT m.at <> 17", "(m.at = 17) = true",
        "any(x IN [17, -1] WHERE x = m.at)", "17 IN [m.at]", "[m.room, m.at] = [1, 17]", "coalesce(m.at, 0) = 17",
        "m.path = $path", "m.path IN ['/p10017', 'x']", "m.path =~ '/p10017.*'", "m.place = point({x: 17, y: 0})"})
    expect("MATCH (m:Msg) WHERE " + test + " RETURN m.id", "[17]", 1);
  run("CREATE (:Msg {id: -1, path: 5})");
  expect("MATCH (m:Msg) WHERE m.path IN [5, $path] RETURN sum(m.id)", "[16]", 4001);
}

TEST_F(IndexWork, ASparseIndexStandsInForItsLabel) {
  add_messages("INDEX FOR (m:Msg) ON (m.note)");
  run("MATCH (m:Msg) WHERE m.id < 20 SET m.note = 'n' + m.id");
  expect("MATCH (m:Msg) WHERE m.note <> 'n3' RETURN count(*)", "[19]", 20);
  expect("MATCH (m:Msg) WHERE m.note CONTAINS '3' RETURN count(*)", "[2]", 20);
  expect("MATCH (m:Msg) RETURN count(m.note)", "[20]", 20);
  expect("MATCH (m:Msg) RETURN count(*), count(m.note)", "[4000]", 4000);
}

TEST_F(IndexWork, AHubIsReachedFromItsIndexedNeighbours) {
  add_messages("INDEX FOR (m:Msg) ON (m.at)");
  run("CREATE (h:Hub) WITH h MATCH (m:Msg {room: 1}) CREATE (h)-[:HAS]->(m)");
  for (const std::string test : {"IN [3997, 3998, 3999]", "> 3996"})
    expect("MATCH (h:Hub) WITH h LIMIT 1 MATCH (h)-[:HAS]->(m:Msg) WHERE m.at " + test + " RETURN m.id",
           "[3997, 3999]");
}

TEST_F(IndexWork, ACommonValueRulesOutTheOlderNeighboursOfAHub) {
  run("CREATE INDEX FOR (j:Job) ON (j.state)");
  run("CREATE INDEX FOR ()-[h:HAS]-() ON (h.state)");
  run("CREATE (q:Queue) WITH q UNWIND range(0, 3999) AS i WITH q, i, CASE WHEN i < 2000 THEN 'done' ELSE 'open' END "
      "AS state CREATE (q)-[:HAS {state: state}]->(:Job {id: i, state: state, tag: [i / 2000]})");
  const std::string match =
      "UNWIND ['open'] AS state MATCH (q:Queue) WITH q, state LIMIT 1 MATCH (q)-[h:HAS]->(j:Job) ";
  for (const std::string test : {"WHERE j.state = state", "WHERE h.state = state"}) {
    expect(match + test + " RETURN j.id LIMIT 1", "[2000]");
    expect(match + test + " RETURN count(*)", "[2000]", 2100);
  }
  run("CREATE INDEX FOR (j:Job) ON (j.tag)");
  parameters_.emplace_back("bytes", graph::Value::bytes("\1"));
  run("MATCH (j:Job {id: 3999}) SET j.tag = $bytes");
  expect(match + "WHERE j.tag = [size(state) / 4] RETURN count(*)", "[2000]", 5000);
}

// The paths are too many for samples. They all end at ports, however many other nodes there are.
TEST_F(IndexWork, CountlessPathsAreNotListedForAJoin) {
  run("UNWIND range(0, 19999) AS i CREATE (:Other)");
  run("UNWIND range(0, 199) AS i CREATE (:Port {code: i, country: i % 25})");
  run("MATCH (a:Port), (b:Port) WHERE (a.code * a.code + 7 * b.code) % 29 = 0 CREATE (a)-[:ROUTE]->(b)");
  expect(
      "UNWIND range(1, 10) AS code MATCH p = (:Port {code: code})-[:ROUTE*1..4]-(:Port {country: 7}) "
      "RETURN length(p) AS n ORDER BY n LIMIT 3",
      "[1, 1, 1]", 40'000);
}

TEST_F(IndexWork, AnOrderedStartNeedNotBeReached) {
  add_messages("INDEX FOR (m:Msg) ON (m.at)");
  set("last", "0");
  expect(
      "WITH $last AS last OPTIONAL MATCH (:User)-[:WROTE]->(m:Msg) WHERE last > 5 AND m.at > last "
      "WITH m LIMIT 5 RETURN m.at ORDER BY m.at LIMIT 1",
      "[null]");
}

TEST_F(IndexWork, AnExtremeStartsFromTheIndexOfItsValue) {
  add_messages("INDEX FOR (m:Msg) ON (m.at)");
  const std::string match = "MATCH (u:User)-[:WROTE]->(m:Msg {room: 1}) WHERE u.id % 2 = 0 ";
  expect(match + "RETURN max(m.at)", "[3979]", 300);
  expect("WITH 1 AS one " + match + "RETURN min(m.at)", "[1]", 300);
  // The matches lie at the far end of the index, so that the seek gives up.
  expect("MATCH (u:User)-[:WROTE]->(m:Msg) WHERE u.id < 50 RETURN max(m.at)", "[999]", 6000);
}

TEST_F(IndexWork, LongPathsWithoutAKeyStartAtTheSortKey) {
  run("CREATE CONSTRAINT FOR (p:Person) REQUIRE p.id IS UNIQUE");
  run("CREATE INDEX FOR (p:Person) ON (p.age)");
  run("UNWIND range(0, 2999) AS i CREATE (:Person {id: i, age: i % 70})");
  run("UNWIND range(0, 14999) AS i MATCH (p:Person {id: i % 3000}), (q:Person {id: (i * i + i / 7) % 3000}) "
      "CREATE (p)-[:KNOWS]->(q)");
  expect("MATCH (p:Person)-[:KNOWS*1..5]->(q:Person) WHERE q.age < 30 RETURN p.id ORDER BY p.id LIMIT 2", "[0, 0]",
         100'000);
}

TEST_F(IndexWork, AMinimumOrACommonValueIsNoReasonToKeepAStart) {
  add_messages("INDEX FOR (m:Msg) ON (m.at)");
  run("CREATE INDEX FOR (m:Msg) ON (m.room)");
  run("MATCH (u:User) SET u.active = true");
  run("UNWIND range(200, 3199) AS id CREATE (:User {id: id, active: false})");
  expect("MATCH (m:Msg {room: 1}) RETURN min(m.at)", "[1]", 300);
  expect("MATCH (:User {active: true})-[:WROTE]->(m:Msg) RETURN max(m.at)", "[3999]", 300);
}

TEST_F(IndexWork, AnExtremeKeepsItsStartAtAKey) {
  add_messages("INDEX FOR (m:Msg) ON (m.at)");
  run("MATCH (m:Msg) MERGE (r:Room {id: m.room}) CREATE (r)<-[:IN]-(m)");
  run("CREATE INDEX FOR (m:Msg) ON (m.room)");
  for (const std::string match : {"MATCH (:Room {id: 1})<-[:IN]-(m:Msg)", "MATCH (m:Msg {room: 1})"}) {
    const QueryAnswer answer = run("PROFILE " + match + " RETURN max(m.at)");
    std::string operators;
    hits_of(answer.profile.value_or(PlanDescription()), &operators);
    EXPECT_EQ(operators.find("IndexScan"), std::string::npos) << operators;
  }
}

}  // namespace

}  // namespace graft::cypher
