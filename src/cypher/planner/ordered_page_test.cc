// The methods of an ordered page (plan_ordered.cc) agree on ties and errors, and a transaction holds only the winner's
// reads.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

// The reader 0 follows all 3,000 posts, and the reader 1 the first three. Ten posts share each `day`, and each post has
// three tags. The post 20 has a `size` of 0.
class OrderedPages : public testing::Test {
 protected:
  void SetUp() override {
    for (const char* text :
         {"CREATE CONSTRAINT FOR (r:Reader) REQUIRE r.id IS UNIQUE",
          "CREATE CONSTRAINT FOR (p:Post) REQUIRE p.id IS UNIQUE", "CREATE INDEX FOR (p:Post) ON (p.day)",
          "CREATE INDEX FOR (p:Post) ON (p.kind, p.day, p.size)", "UNWIND range(0, 6) AS i CREATE (:Tag {id: i})",
          "UNWIND range(0, 99) AS i CREATE (:Reader {id: i})",
          ("UNWIND range(0, 2999) AS n WITH n * 7 % 3000 AS i CREATE (p:Post {id: i, day: i / 10, kind: i % 3, "
           "size: CASE i WHEN 20 THEN 0 ELSE 1 + i % 2 END})"),
          "MATCH (p:Post), (t:Tag) WHERE (p.id + t.id) % 7 < 3 WITH * ORDER BY t.id DESC CREATE (p)-[:HAS]->(t)",
          "MATCH (r:Reader), (p:Post) WHERE r.id = 0 OR (r.id = 1 AND p.id < 3) CREATE (r)-[:FOLLOWS]->(p)",
          "CALL db.awaitIndexes()"})
      ASSERT_TRUE(database_.run(text).ok()) << text;
  }

  std::vector<std::string> rows_of(const std::string& text) {
    const Result<QueryAnswer> answer = database_.run(text);
    if (!answer.ok()) return {answer.error().message};
    std::vector<std::string> rows;
    for (const auto& row : answer->rows) rows.push_back(graph::to_text(graph::Value::list(row)));
    return rows;
  }

  static int64_t hits_of(const PlanDescription& plan) {
    int64_t hits = 0;
    for (const auto& [name, value] : plan.arguments) hits += name == "DbHits" ? value.as_integer() : 0;
    for (const PlanDescription& child : plan.children) hits += hits_of(child);
    return hits;
  }
  int64_t hits_of(const std::string& text) { return hits_of(database_.run("PROFILE " + text).value().profile.value()); }

  InProcessDatabase database_;
};

TEST_F(OrderedPages, ALoopWithSkipSeesEachRowOnceWhicheverMethodWins) {
  for (const std::string text :
       {"MATCH (:Reader {id: 0})-[:FOLLOWS]->(p:Post) WHERE p.id < 60 RETURN p.id ORDER BY p.day DESC",
        "MATCH (:Tag {id: 1})<-[:HAS]-(p:Post)-[:HAS]->(t) WHERE p.id < 90 RETURN p.id, t.id ORDER BY p.day",
        ("MATCH (:Reader {id: 0})-[:FOLLOWS]->(p:Post) WHERE p.kind IN [2, 0] AND p.id < 90 RETURN p.id ORDER BY p.day "
         "DESC"),
        "MATCH (:Reader {id: 0})-[:FOLLOWS]->(p:Post) WHERE p.day IN [1, 3, 4] RETURN p.id ORDER BY p.day DESC",
        ("MATCH (p:Post)-[:HAS]->(t) WHERE p.id < 30 AND EXISTS { (:Reader {id: 0})-[:FOLLOWS]->(p) } "
         "RETURN p.id, t.id ORDER BY p.day")}) {
    database_.set_planner({.optimise = false});
    std::vector<std::string> all = rows_of(text), seen;
    ASSERT_GE(all.size(), 30U) << text;
    for (size_t page = 0; page * 7 < all.size(); ++page) {
      // A multiple of 5 lets the sort go first.
      database_.set_planner({.disabled = PlannerOptions::bit(Optimisation::kSampling),
                             .shake = page % 2 == 0 ? 0U : static_cast<uint32_t>(5 * page + 1 - page % 3)});
      const std::string paged = text + (page == 0 ? "" : " SKIP " + std::to_string(7 * page)) + " LIMIT 7";
      seen.append_range(rows_of(paged));
    }
    std::ranges::sort(all);
    std::ranges::sort(seen);
    EXPECT_EQ(seen, all) << text;
  }
}

TEST_F(OrderedPages, ALoopSeesEachOfTheManyRowsOfOneEntityAlthoughItsFirstPageHasNoSkip) {
  ASSERT_TRUE(database_.run("MATCH (r:Reader {id: 0}), (p:Post) WHERE p.id % 2 = 0 CREATE (r)-[:LIKES]->(p)").ok());
  for (const std::string text : {"MATCH (r:Reader)-[e]->(p:Post) RETURN r.id, p.id, type(e) ORDER BY r.id",
                                 "MATCH (r:Reader)-[e]->(p:Post) WHERE r.id >= 0 RETURN r.id, p.id, type(e)",
                                 "MATCH (r:Reader)-->(p:Post) WHERE r.id >= 0 RETURN r.id, p.id"}) {
    std::vector<std::string> all = rows_of(text), seen = rows_of(text + " LIMIT 700");
    while (seen.size() < all.size()) {
      const std::vector<std::string> page = rows_of(text + " SKIP " + std::to_string(seen.size()) + " LIMIT 700");
      ASSERT_FALSE(page.empty()) << text;
      seen.append_range(page);
    }
    std::ranges::sort(all);
    std::ranges::sort(seen);
    EXPECT_TRUE(seen == all) << text;
  }
}

TEST_F(OrderedPages, APageWithSkipDoesNotListTheCountlessRowsOfItsFirstEntity) {
  EXPECT_LT(hits_of("MATCH (r:Reader)-->(p:Post), (r)-->(q:Post) RETURN p.id, q.id ORDER BY r.id SKIP 20 LIMIT 20"),
            100'000);
}

TEST_F(OrderedPages, MayStandInARepeatedSubqueryWithAConstantKey) {
  EXPECT_EQ(
      rows_of("MATCH (t:Tag) WITH COLLECT { MATCH (:Reader {id: 1})-[:FOLLOWS*]->(p:Post) WHERE p.id = t.id + 0 OR "
              "p.size > 9 RETURN p.id ORDER BY p.day DESC LIMIT 5 } AS ids RETURN sum(size(ids))"),
      std::vector<std::string>{"[3]"});
}

TEST_F(OrderedPages, AnErrorCountsOnlyIfItsRowWouldReachThePage) {
  for (const std::string match : {"MATCH (p:Post) WHERE p.id >= 0 AND p.day >= 0 AND ", "MATCH (p:Post) WHERE ",
                                  "MATCH (:Reader {id: 0})-[:FOLLOWS]->(p:Post) WHERE ",
                                  "MATCH (p:Post) WHERE EXISTS { (:Reader {id: 0})-[:FOLLOWS]->(p) } AND "}) {
    for (const std::string order : {"p.id", "p.day, p.id"}) {
      const std::string text = match + "10 / p.size > 0 RETURN p.id ORDER BY " + order + " LIMIT ";
      EXPECT_EQ(rows_of(text + "20").size(), 20U) << text;
      EXPECT_EQ(rows_of(text + "21"), std::vector<std::string>{"/ by zero"}) << text;
    }
  }
}

TEST_F(OrderedPages, APredicateOnAVariableOfTheFiltersPatternMayFail) {
  const auto page = [&](const std::string& reader) {
    return rows_of("MATCH (p:Post) WHERE p.id >= 0 AND EXISTS { (r:Reader {id: " + reader +
                   "})-[:FOLLOWS]->(p) WHERE 6 / r.id > 2 } RETURN p.id ORDER BY p.id DESC LIMIT 2");
  };
  EXPECT_EQ(page("1"), (std::vector<std::string>{"[2]", "[1]"}));
  EXPECT_EQ(page("0"), std::vector<std::string>{"/ by zero"});
}

TEST_F(OrderedPages, ATransactionHoldsOnlyTheReadsOfTheWinner) {
  const auto commits_beside = [&](int reader, const std::string& write) {
    InProcessDatabase::Session session(database_);
    session.begin();
    EXPECT_TRUE(session
                    .run("MATCH (p:Post) WHERE p.id >= 0 AND EXISTS { (:Reader {id: $reader})-[:FOLLOWS]->(p) } "
                         "RETURN p.id ORDER BY p.id DESC LIMIT 5",
                         {{"reader", graph::Value::integer(reader)}})
                    .ok());
    EXPECT_TRUE(database_.run(write).ok()) << write;
    EXPECT_TRUE(session.run("CREATE (:Visit)").ok());
    return session.commit().ok();
  };
  // The index wins for the reader 0, and the listing for the reader 1.
  EXPECT_TRUE(commits_beside(0, "MATCH (p:Post {id: 7}) SET p.id = -7"));
  EXPECT_FALSE(commits_beside(0, "CREATE (:Post {id: 5000})"));
  EXPECT_TRUE(commits_beside(1, "CREATE (:Post {id: 5001})"));
  EXPECT_FALSE(commits_beside(1, "MATCH (r:Reader {id: 1}), (p:Post {id: 900}) CREATE (r)-[:FOLLOWS]->(p)"));
}

// The index is expected to win the first pages, and the sort the later ones.
TEST_F(OrderedPages, ALoopSeesEachRowOnceAtEveryDepth) {
  for (const char* text :
       {"CREATE CONSTRAINT FOR (t:Topic) REQUIRE t.id IS UNIQUE", "UNWIND range(0, 9) AS i CREATE (:Topic {id: i})",
        "UNWIND range(0, 199) AS i MATCH (t:Topic {id: i % 10}) CREATE (:Thread {id: i, kind: i % 4})-[:IN]->(t)",
        ("UNWIND range(0, 29) AS j MATCH (r:Reader), (h:Thread {id: (r.id * 7 + j * 37) % 200}) "
         "CREATE (r)-[:LIKES]->(h)")})
    ASSERT_TRUE(database_.run(text).ok()) << text;
  const std::string text =
      "MATCH (r:Reader)-[:LIKES]->(h:Thread)-[:IN]->(t:Topic) WHERE h.kind = 1 RETURN r.id, h.id, t.id ORDER BY t.id";
  std::vector<std::string> all = rows_of(text), paged;
  for (size_t skip = 0; skip < all.size(); skip += 20)
    paged.append_range(rows_of(text + " SKIP " + std::to_string(skip) + " LIMIT 20"));
  std::ranges::sort(all);
  std::ranges::sort(paged);
  EXPECT_EQ(all.size(), 750);
  EXPECT_EQ(paged, all);
}

TEST_F(OrderedPages, AFirstPageDoesNotListAllRowsOfAHub) {
  const std::string text =
      "MATCH (p:Post)<-[:FOLLOWS]-(r:Reader)-[:FOLLOWS]->(q:Post) WHERE p.kind < 2 RETURN r.id, p.id ORDER BY r.id "
      "LIMIT 10";
  EXPECT_EQ(rows_of(text).size(), 10);
  EXPECT_LT(hits_of(text), 100'000);
}

TEST_F(OrderedPages, APageForEachOfManyRowsMatchesItsPatternOnce) {
  ASSERT_TRUE(database_.run("MATCH (r:Reader), (t:Tag) WHERE r.id % 7 = t.id CREATE (r)-[:WATCHES]->(t)").ok());
  const std::string text =
      "MATCH (r:Reader) CALL (r) { MATCH (r)-[:WATCHES]->(:Tag)<-[:HAS]-(p:Post) WHERE p.day > 297 "
      "RETURN p ORDER BY p.day DESC LIMIT 30 } RETURN count(*)";
  EXPECT_LT(hits_of(text), 5'000);
  EXPECT_LT(hits_of("MATCH (r:Reader) CALL (r) { MATCH (p:Post) WHERE p.id % 100 = r.id AND p.day >= 0 "
                    "RETURN p ORDER BY p.day DESC LIMIT 10 } RETURN count(*)"),
            10'000);
}

TEST_F(OrderedPages, ANamedFunctionDoesNotKeepThePageFromStopping) {
  ASSERT_TRUE(
      database_.run("CALL apoc.custom.declareFunction('isEven(n :: INTEGER) :: BOOLEAN', 'RETURN $n % 2 = 0')").ok());
  const std::string text = "MATCH (p:Post) WHERE custom.isEven(p.id) RETURN p.id ORDER BY p.id DESC LIMIT 2";
  EXPECT_EQ(rows_of(text), (std::vector<std::string>{"[2998]", "[2996]"}));
  EXPECT_LT(hits_of(text), 100);
}

TEST_F(OrderedPages, WithoutOrderByAPageDoesNotListAllRowsOfItsFirstEntity) {
  ASSERT_TRUE(database_.run("UNWIND range(0, 59) AS i CREATE (:Post {id: 3000 + i, linked: true})").ok());
  ASSERT_TRUE(database_
                  .run("MATCH (a:Post {linked: true}), (b:Post {linked: true}) WHERE a.id < b.id <= a.id + 6 "
                       "CREATE (a)-[:CITES]->(b)")
                  .ok());
  const std::string product =
      "MATCH (a:Post), (b:Post), (c:Post) WHERE a.id >= 100 AND b.id % 2 = 0 RETURN a.id, b.id, c.id LIMIT 10";
  const std::string paths = "MATCH (:Post {id: 3000})-[:CITES*1..15]->(e:Post) WHERE e.id >= 3020 RETURN e.id LIMIT 10";
  EXPECT_TRUE(rows_of(product)[9].starts_with("[100, "));
  EXPECT_EQ(rows_of(paths), std::vector<std::string>(10, "[3020]"));
  EXPECT_LT(hits_of(product), 50'000);
  EXPECT_LT(hits_of(paths), 50'000);
}

}  // namespace
}  // namespace graft::cypher
