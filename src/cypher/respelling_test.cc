// A statement and another spelling of it have the same columns and rows, leave the same graph, and do similar work.
//
// GRAFT_RESPELLINGS=20 cypher_test --gtest_filter='Respelling.*' tries 20 times as many.

#include <gtest/gtest.h>
#include <re2/re2.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <string_view>

#include "cypher/test_database.h"
#include "cypher/test_random_queries.h"
#include "cypher/test_random_statements.h"
#include "cypher/test_respeller.h"
#include "cypher/test_scripts.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

uint32_t respelling_rounds() { return test_setting("GRAFT_RESPELLINGS", 1U); }

// Procedures fill these columns from the clock, so two runs of one statement may differ there.
constexpr std::string_view kClockColumns[] = {"preProcessingMillis",
                                              "computeMillis",
                                              "postProcessingMillis",
                                              "mutateMillis",
                                              "writeMillis",
                                              "projectMillis",
                                              "generateMillis",
                                              "creationTime",
                                              "modificationTime",
                                              "time",
                                              "timeTaken",
                                              "runtime",
                                              "nodesTime",
                                              "relsTime",
                                              "propsTime",
                                              "arrayPropsTime",
                                              "indexTime",
                                              "totalTime"};

// `columns` has the names from before the respelling.
std::vector<std::string> repeatable_rows(QueryAnswer answer, const std::vector<std::string>& columns) {
  for (auto& row : answer.rows) {
    for (size_t i = 0; i < std::min(row.size(), columns.size()); ++i) {
      if (std::ranges::count(kClockColumns, std::string_view(columns[i])) != 0) row[i] = graph::Value();
    }
  }
  return rows_of(answer, false);
}

int64_t profiled_hits(const PlanDescription& plan) {
  int64_t hits = 0;
  for (const auto& [name, value] : plan.arguments) hits += name == "DbHits" ? value.as_integer() : 0;
  for (const PlanDescription& child : plan.children) hits += profiled_hits(child);
  return hits;
}

void expect_similar_work(const QueryAnswer& a, const QueryAnswer& b) {
  constexpr int64_t kFactor = 3, kNegligibleHits = 100;
  const auto [least, most] = std::minmax({profiled_hits(a.profile.value()), profiled_hits(b.profile.value())});
  EXPECT_LE(most, kFactor * least + kNegligibleHits);
}

bool is_respellable_query(const std::string& text) {
  try {
    return QueryOutline(text).is_query;
  } catch (const QueryError&) {
    return false;
  }
}

// Two databases that get the same statements, one of them in other spellings.
class RespelledTwins {
 public:
  void set_parameter(const std::string& name, const std::string& literal) {
    parameters_.emplace_back(name, plain_.value(literal));
  }
  void on_both(const std::function<void(InProcessDatabase&)>& action) {
    action(plain_);
    action(respelled_);
  }

  // False: the statement has failed, or is not a query, and so nothing was compared.
  bool run(const std::string& text, uint32_t seed) {
    const bool is_query = is_respellable_query(text);
    const std::string plain = is_query ? "PROFILE " + text : text;
    const Result<QueryAnswer> wanted = plain_.run(plain, parameters_);
    if (!wanted.ok() || !is_query) {
      EXPECT_EQ(respelled_.run(plain, parameters_).ok(), wanted.ok()) << text;
      return false;
    }
    const QueryOutline outline(text);
    Respeller respeller(outline, seed);
    const std::string other = respeller.text();
    SCOPED_TRACE(text + "\n  as\n" + other);
    const Result<QueryAnswer> given = respelled_.run("PROFILE " + other, parameters_);
    if (!given.ok()) {
      ADD_FAILURE() << given.error().message;
      return false;
    }
    std::vector<std::string> columns = wanted->columns;
    for (std::string& column : columns) column = respeller.renamed(column);
    EXPECT_EQ(given->columns, columns);
    EXPECT_EQ(repeatable_rows(*given, wanted->columns), repeatable_rows(*wanted, wanted->columns));
    if (!respeller.has_added_filter()) expect_similar_work(*given, *wanted);
    if (writes(text)) {
      EXPECT_EQ(graph_of(respelled_), graph_of(plain_));
    }
    return true;
  }

 private:
  bool writes(const std::string& text) {
    const auto prepared = plain_.engine().prepare(text, plain_.view());
    return prepared.index() != 0 || std::get<0>(prepared)->type() != QueryType::kRead;
  }

  // Without ids, which depend on the order in which entities were created.
  static std::vector<std::string> graph_of(InProcessDatabase& database) {
    return rows_of(*database.run("MATCH (a) OPTIONAL MATCH (a)-[r]->(b) "
                                 "RETURN labels(a), properties(a), type(r), properties(r), labels(b), properties(b)"),
                   false);
  }

  InProcessDatabase plain_, respelled_;
  Parameters parameters_;
};

TEST(Respelling, OfRandomReads) {
  uint32_t compared = 0;
  for (uint32_t seed = 1; seed <= 4 * respelling_rounds() && !HasFailure(); ++seed) {
    RandomQueries random(seed);
    RespelledTwins twins;
    for (const std::string& text : random.graph()) twins.run(text, seed);
    for (uint32_t i = 0; i < 50; ++i) compared += twins.run(random.query(), seed * 50 + i) ? 1 : 0;
  }
  EXPECT_GT(compared, 120 * respelling_rounds());
}

TEST(Respelling, OfRandomWrites) {
  uint32_t compared = 0;
  for (uint32_t seed = 1; seed <= 3 * respelling_rounds() && !HasFailure(); ++seed) {
    RandomStatements random(seed);
    RespelledTwins twins;
    for (const std::string& text : RandomStatements::graph()) twins.run(text, seed);
    for (uint32_t i = 0; i < 50; ++i) {
      twins.on_both([](InProcessDatabase& database) { database.begin(); });
      compared += twins.run(random.next().plain, seed * 50 + i) ? 1 : 0;
      twins.on_both([](InProcessDatabase& database) { database.rollback(); });
    }
  }
  EXPECT_GT(compared, 75 * respelling_rounds());
}

// The graph is large enough that a scan in place of a seek shows in the counts.
TEST(Respelling, OfOnePatternAsSeveralClauses) {
  InProcessDatabase database;
  for (const char* text : {"CREATE CONSTRAINT FOR (n:Note) REQUIRE n.id IS UNIQUE",
                           "UNWIND range(0, 9) AS t CREATE (town:Town) WITH * UNWIND range(t, 999, 10) AS i "
                           "CREATE (town)<-[:IN]-(:Member {id: i})-[:WROTE]->(:Note {id: i})"})
    ASSERT_TRUE(database.run(text).ok());
  const auto profile = [&](const std::string& text) {
    database.begin();
    Result<QueryAnswer> answer = database.run("PROFILE UNWIND [{k: 1}, {k: 2}, {k: 3}] AS row MATCH " + text);
    database.rollback();
    return answer;
  };
  std::mt19937 random(1);
  const auto pick = [&](std::initializer_list<const char*> texts) {
    return std::string(texts.begin()[random() % texts.size()]);
  };
  for (uint32_t i = 0; i < 100 * respelling_rounds() && !HasFailure(); ++i) {
    std::vector<std::string> parts = {
        pick({"(u:Member)", "(u)-[:IN]->(:Town)", "(u:Member WHERE u.id % 2 = 1)"}),
        pick({"(u)-[:WROTE]->(p)", "(p)<-[:WROTE*]-(u)", "(u)-[:WROTE]->{1,2}(p)", "path = (u)-[r:WROTE]-(p)"}),
        pick({"(p:Note {id: row.k})", "(p:Note {id: toInteger(row.k) + 1})", "(p:Note WHERE p.id IN [row.k, 7])"})};
    std::ranges::shuffle(parts, random);
    const std::string end = pick({"", " SET p.by = u.id", " WITH u LIMIT 100", " WITH DISTINCT u", " DETACH DELETE p",
                                  " MERGE (u)-[:READ]->(p)"}) +
                            " RETURN u.id";
    std::string one = parts[0], several = parts[0];
    for (const std::string& part : std::span(parts).subspan(1)) {
      one += ", " + part;
      several += pick({" MATCH ", " WITH * MATCH ", " WITH * WHERE row.k > 0 MATCH "}) + part;
    }
    SCOPED_TRACE(several + end);
    const Result<QueryAnswer> wanted = profile(one + end), given = profile(several + end);
    ASSERT_TRUE(wanted.ok() && given.ok());
    EXPECT_EQ(rows_of(*given, false), rows_of(*wanted, false));
    expect_similar_work(*given, *wanted);
  }
}

// Patterns on a skewed graph, as one clause and split at random places. The first run may correct a plan.
TEST(Respelling, OfClausesOnASkewedGraph) {
  InProcessDatabase database;
  for (const char* text :
       {"CREATE CONSTRAINT FOR (n:Member) REQUIRE n.id IS UNIQUE",
        "CREATE CONSTRAINT FOR (n:Note) REQUIRE n.id IS UNIQUE",
        "CREATE CONSTRAINT FOR (n:Town) REQUIRE n.id IS UNIQUE", "CREATE INDEX FOR (n:Member) ON (n.age)",
        "CREATE INDEX FOR (n:Note) ON (n.state)",
        ("UNWIND range(0, 19) AS t CREATE (town:Town {id: t}) WITH * UNWIND range(t, 5999, 20) AS i "
         "CREATE (town)<-[:IN]-(u:Member {id: i, name: 'N' + i, age: 18 + i * 7 % 61, kind: 'k' + i % 3}) "
         "CREATE (u)-[:WROTE]->(:Note {id: 2 * i, by: u.name, state: 'done'}), "
         "(u)-[:WROTE]->(:Note {id: 2 * i + 1, by: u.name, state: 's' + i})"),
        "MATCH (a:Note WHERE a.id > 0), (b:Note {id: a.id / 3}) CREATE (a)-[:ANSWERS]->(b)",
        "MATCH (a:Member) UNWIND [1, 17, 400] AS d MATCH (b:Member {id: (a.id + d) % 6000}) CREATE (a)-[:KNOWS]->(b)",
        "MATCH (u:Member) WHERE u.id < 5 SET u:Admin"})
    ASSERT_TRUE(database.run(text).ok()) << text;
  const Parameters parameters = {
      {"rows", database.value("[k IN range(1, 50) | {k: k, kind: 'k' + k / 2 % 3, text: '' + k, note: {id: k}}]")},
      {"many", database.value("[k IN range(1, 1000) | {name: 'n' + k, town: k % 20}]")}};
  struct Pattern {
    std::string input;
    std::vector<std::string> parts;
    int64_t most_hits = 0;  // a few times those of the best plan
  };
  const std::string rows = "UNWIND $rows AS row ", key = "(u)-[:WROTE]->(p:Note {id: row.k}";
  const Pattern patterns[] = {
      {"", {"(u:Member {id: 3000})-[:WROTE]->(p)", "(p)-[:ANSWERS*]->(:Note {id: 0})"}, 200},
      {"WITH {id: 0} AS root ", {"(u:Member {id: 3000})-[:WROTE]->(p)", "(p)-[:ANSWERS*]->(:Note {id: root.id})"}, 200},
      {"", {"(u:Admin)-[:KNOWS]-(v)", "(v)-[:WROTE]->(p:Note {state: 'done'})"}, 500},
      {"", {"(u WHERE u:Admin OR u:Town)"}, 100},
      {"UNWIND $many AS row ",
       {"(u:Member WHERE toLower(u.name) = toLower(row.name))", "(u)-[:IN]->(:Town {id: row.town})"},
       40'000},
      {rows, {"(u:Member)", key + " WHERE toLower(p.by) = toLower(u.name))"}, 1'000},
      {rows, {"(u:Member)", key + " WHERE any(l IN labels(u) WHERE l IN ['Member'] + row.kind))"}, 1'000},
      {rows, {"(u:Member)", key + " WHERE COUNT { (p)<-[:ANSWERS]-() } > 0)"}, 1'000},
      {rows, {"(u:Member {kind: row.kind})", "(u)-[:WROTE]->(p:Note {id: row.note.id})"}, 1'000},
      {rows, {"(u:Member {kind: row.kind})", "(u)-[:WROTE]->(p:Note {by: 'N' + row.k / 2})"}, 60'000},
      {rows, {"(:Town {id: row.k / 2 % 20})<-[:IN]-(u)", "(u)-[:WROTE]->(:Note {id: toInteger(row.text)})"}, 1'500},
      {rows, {"(u:Member {kind: 'k1'})", "(u)-[:KNOWS*1..2]->(:Member {id: row.k})"}, 5'000},
      {rows, {"(u:Member WHERE u.age > 20)", key + ")"}, 1'000}};
  const auto second_run = [&](const std::string& text) {
    database.run("PROFILE " + text, parameters).value();
    return database.run("PROFILE " + text, parameters).value();
  };
  std::mt19937 random(1);
  for (const auto& [input, parts, most_hits] : patterns) {
    for (uint32_t round = 0; round < 2 * respelling_rounds(); ++round) {
      constexpr const char* kSplits[] = {" MATCH ", " WITH * MATCH "};
      const std::string end = round % 2 == 0 ? " RETURN u.id" : " RETURN u.id LIMIT 1000";
      std::string one = input + "MATCH " + parts[0], several = one;
      for (const std::string& part : std::span(parts).subspan(1)) {
        one += ", " + part;
        several += kSplits[random() % std::size(kSplits)] + part;
      }
      SCOPED_TRACE(several + end);
      const QueryAnswer wanted = second_run(one + end), given = second_run(several + end);
      EXPECT_FALSE(wanted.rows.empty());
      EXPECT_EQ(rows_of(given, false), rows_of(wanted, false));
      expect_similar_work(given, wanted);
      EXPECT_LE(profiled_hits(given.profile.value()), most_hits);
    }
  }
}

// No index serves the join, so a plan that reads the label again after each write does 50 times the work.
TEST(Respelling, OfAJoinBesideWrites) {
  InProcessDatabase database;
  ASSERT_TRUE(database.run("UNWIND range(0, 999) AS i CREATE (:Member {id: i, name: 'n' + i})").ok());
  const auto profile = [&](const std::string& text) {
    database.begin();
    Result<QueryAnswer> answer =
        database.run("PROFILE UNWIND [i IN range(1, 50) | {name: 'n' + i}] AS row " + text + " RETURN u.id");
    database.rollback();
    return answer;
  };
  const Result<QueryAnswer> wanted = profile("MATCH (u:Member {name: row.name}) SET u.seen = true");
  for (const char* match : {"MATCH (u:Member {name: row.name})", "MATCH (u:Member) WHERE row.name = u.name",
                            "OPTIONAL MATCH (u:Member {name: row.name})", "MERGE (u:Member {name: row.name})"}) {
    for (const char* write : {" SET u.seen = true", " SET u:Seen", " CREATE (u)-[:WROTE]->(:Note)",
                              " WITH u CALL apoc.create.addLabels(u, ['Seen']) YIELD node",
                              " WITH u CALL apoc.create.setProperty(u, 'seen', true) YIELD node"}) {
      const std::string clauses = std::string(match) + write;
      for (const std::string& text : {clauses, "CALL (row) { " + clauses + " RETURN u }"}) {
        SCOPED_TRACE(text);
        const Result<QueryAnswer> given = profile(text);
        ASSERT_TRUE(wanted.ok() && given.ok());
        EXPECT_EQ(rows_of(*given, false), rows_of(*wanted, false));
        expect_similar_work(*given, *wanted);
      }
    }
  }
}

// Not those with several clients, with much data, or whose answers depend on the clock, on chance or on their own text.
bool can_be_respelled(const ScriptCase& c) {
  static const re2::RE2 kUnfit(R"(^:[^p]|(?i:rand|uuid|timestamp|timezone|(date|time)(\.\w+)?\(\)|\.realtime|)"
                               R"(\.statement|\.transaction|password|db\.info|\)\.query)|range\([^)]*\d{4})");
  return std::none_of(c.statements.begin(), c.statements.end(),
                      [](const ScriptStatement& s) { return re2::RE2::PartialMatch(s.text, kUnfit); });
}

// A statement's seed depends on its text alone, so that new cases do not change what is tried with the others.
uint32_t compare_script_case(const ScriptCase& c, uint32_t round) {
  static const re2::RE2 kParameter(R"(:param (\S+) = (.*)\n)");
  RespelledTwins twins;
  uint32_t compared = 0;
  for (const ScriptStatement& s : c.statements) {
    std::string name, literal;
    if (re2::RE2::PartialMatch(s.text, kParameter, &name, &literal)) twins.set_parameter(name, literal);
    else compared += twins.run(s.text, static_cast<uint32_t>(std::hash<std::string>()(s.text)) + round) ? 1 : 0;
  }
  return compared;
}

TEST(Respelling, OfTheScripts) {
  constexpr uint32_t kRoundsForAll = 4;  // each round takes a share of the cases
  uint32_t compared = 0;
  for (const auto& [file, cases] : read_scripts()) {
    if (file == "apoc_row_order") continue;  // a subquery between two updates may change how their rows interleave
    for (const ScriptCase& c : cases) {
      if (!can_be_respelled(c)) continue;
      SCOPED_TRACE(file + ": " + c.name);
      for (uint32_t round = 0; round < respelling_rounds(); ++round) {
        if ((std::hash<std::string>()(c.name) + round) % kRoundsForAll == 0) compared += compare_script_case(c, round);
      }
    }
  }
  EXPECT_GT(compared, 200 * respelling_rounds());
}

}  // namespace
}  // namespace graft::cypher
