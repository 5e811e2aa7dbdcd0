// Seeks in the indexes of labels that the pattern does not name give the rows of a scan, however the labels and the
// graph type change.

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

constexpr const char* kGraphType = "ALTER CURRENT GRAPH TYPE SET { (:Function => :Symbol) }";

void create_symbols(InProcessDatabase* database) {
  for (const char* text : {"CREATE INDEX FOR (n:Symbol) ON (n.id)", "CREATE INDEX FOR (n:File) ON (n.id)", kGraphType,
                           "UNWIND range(0, 1999) AS i CREATE (:Function:Symbol {id: i % 1000}), (:File {id: i})",
                           "CALL db.awaitIndexes()"})
    ASSERT_TRUE(database->run(text).ok()) << text;
}

int64_t scanned_rows(const PlanDescription& plan) {
  int64_t rows = 0;
  for (const auto& [name, value] : plan.arguments)
    rows += name == "Rows" && plan.operator_name.ends_with("Scan") ? value.as_integer() : 0;
  for (const PlanDescription& child : plan.children) rows += scanned_rows(child);
  return rows;
}

TEST(CoveringSeeks, GiveWayToAScanIfTheRowsAreMany) {
  InProcessDatabase database;
  create_symbols(&database);
  const Result<QueryAnswer> answer =
      database.run("PROFILE UNWIND range(0, 99999) AS i MATCH (n {id: i}) RETURN count(*)");
  ASSERT_TRUE(answer.ok());
  EXPECT_EQ(answer->rows[0][0].as_integer(), 4000);
  EXPECT_GT(scanned_rows(answer->profile.value()), 0);
}

TEST(CoveringSeeks, ServeAShortListAndLeaveALongOneToAJoin) {
  InProcessDatabase database;
  create_symbols(&database);
  const auto scanned_for = [&](int length) {
    const graph::Value ids = database.run("RETURN range(1, " + std::to_string(length) + ")").value().rows[0][0];
    const std::string text = "PROFILE UNWIND $ids AS i MATCH (n {id: i}) RETURN count(*)";
    return scanned_rows(database.run(text, {{"ids", ids}}).value().profile.value());
  };
  EXPECT_EQ(scanned_for(5), 0);
  EXPECT_EQ(scanned_for(2000), 4000);  // each node once
  EXPECT_EQ(scanned_for(5), 0);
}

TEST(CoveringSeeks, GiveTheRowsOfAScan) {
  const std::vector<std::string> changes = {"CREATE (:Function:Symbol {id: 5})",
                                            "CREATE (n:Function {id: 5}) SET n:Symbol",
                                            "CREATE (:Function {id: 5})",
                                            "CREATE ({id: 5})",
                                            "CREATE (:File:Symbol {id: 5}), ({id: 5})",
                                            "MATCH (n:Function) WHERE id(n) % 1000 = 5 REMOVE n:Symbol",
                                            "MATCH (n:Function) WHERE NOT n:Symbol SET n:Symbol",
                                            "MATCH (n) WHERE size(labels(n)) = 0 DELETE n",
                                            "ALTER CURRENT GRAPH TYPE SET { }",
                                            kGraphType};
  const std::vector<std::string> reads = {"MATCH (n:Function {id: 5}) RETURN count(*)",
                                          "MATCH (n {id: 5}) RETURN count(*)",
                                          "UNWIND [5, 6] AS id MATCH (n) WHERE n.id = id RETURN count(*)",
                                          "UNWIND [1, 2] AS i CALL () { MERGE (n:Function {id: 7000}) RETURN n } WITH "
                                          "DISTINCT n SET n:Symbol RETURN count(*)"};
  std::map<std::string, int> seeks;
  for (uint32_t seed = 0; seed < 8; ++seed) {
    std::mt19937 random(seed);
    std::array<InProcessDatabase, 2> databases;
    databases[0].set_planner({.optimise = false});
    for (InProcessDatabase& database : databases) create_symbols(&database);
    std::string history;
    const auto run = [&](const std::string& text) {
      history += text + "; ";
      const Result<QueryAnswer> scanned = databases[0].run(text), sought = databases[1].run(text);
      EXPECT_EQ(scanned.ok(), sought.ok()) << history;
      if (!scanned.ok() || !sought.ok() || sought->rows.empty()) return scanned.ok();
      EXPECT_EQ(scanned->rows[0][0].as_integer(), sought->rows[0][0].as_integer()) << history;
      seeks[text] += scanned_rows(sought->profile.value()) == 0 ? 1 : 0;
      return true;
    };
    for (int step = 0; step < 8; ++step) {
      const bool in_transaction = random() % 2 == 0;
      if (in_transaction) std::ranges::for_each(databases, &InProcessDatabase::begin);
      if (step > 0) run(changes[random() % changes.size()]);
      for (const std::string& read : reads) run("PROFILE " + read);
      std::ranges::for_each(databases, &InProcessDatabase::rollback);
    }
  }
  for (const std::string& read : reads) EXPECT_GE(seeks["PROFILE " + read], 8) << read;
}

TEST(CoveringSeeks, ConflictWithAWriteThatEndsTheCover) {
  for (const auto& [read, writes] : std::vector<std::pair<std::string, std::vector<std::string>>>{
           {"MATCH (n {id: 5000}) RETURN n", {"CREATE ({id: 5000})"}},
           {"MATCH (n {id: 5000}) RETURN n", {"MATCH (n:File {id: 1}) REMOVE n:File SET n.id = 5000"}},
           {"MATCH (n:Function {id: 5000}) RETURN n",
            {"ALTER CURRENT GRAPH TYPE SET { }", "CREATE (:Function {id: 5000})"}}}) {
    InProcessDatabase database;
    create_symbols(&database);
    InProcessDatabase::Session session(database);
    session.begin();
    EXPECT_EQ(scanned_rows(session.run("PROFILE " + read).value().profile.value()), 0) << read;
    for (const std::string& write : writes) ASSERT_TRUE(database.run(write).ok()) << write;
    ASSERT_TRUE(session.run("CREATE (:File)").ok());
    EXPECT_FALSE(session.commit().ok()) << read << " beside " << writes.back();
  }
}

}  // namespace
}  // namespace graft::cypher
