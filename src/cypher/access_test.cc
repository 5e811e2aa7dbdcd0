// Users with limited rights: writes, plans and texts. For reads see random_access_test.cc.

#include <gtest/gtest.h>

#include "base/work_meter.h"
#include "cypher/test_database.h"
#include "graph/read/restricted_reads.h"

namespace graft::cypher {
namespace {

using graph::AccessAction;
using graph::EntityKind;

// Denies the label Secret, the type HIDES and the property `secret`.
class AccessTest : public ::testing::Test {
 protected:
  AccessTest() {
    run("CREATE CONSTRAINT c FOR (n:A) REQUIRE n.id IS UNIQUE");
    run("CREATE (a:A {id: 1, x: 1, secret: 7})-[:R]->(:B {id: 2})-[:R]->(:A:Secret {id: 3}), (a)-[:HIDES]->(:B {id: "
        "4})");
    graph::AccessRules rules;
    for (EntityKind kind : {EntityKind::kNode, EntityKind::kRelationship}) {
      rules.push_back({false, AccessAction::kTraverse, kind, "", ""});
      rules.push_back({false, AccessAction::kRead, kind, "", ""});
    }
    rules.push_back({true, AccessAction::kTraverse, EntityKind::kNode, "Secret", ""});
    rules.push_back({true, AccessAction::kTraverse, EntityKind::kRelationship, "HIDES", ""});
    for (EntityKind kind : {EntityKind::kNode, EntityKind::kRelationship})
      rules.push_back({true, AccessAction::kRead, kind, "", "secret"});
    access_ = graph::ReadAccess::of(rules);
    database_.restrict(access_);
  }

  std::string run(const std::string& text) {
    const auto answer = database_.run(text);
    if (!answer.ok()) return answer.error().message;
    std::string out;
    for (const auto& row : answer->rows)
      for (const graph::Value& v : row) out += (out.empty() ? "" : " ") + graph::to_text(v);
    return out;
  }
  std::string run_as_admin(const std::string& text) {
    database_.restrict(nullptr);
    std::string answer = run(text);
    database_.restrict(access_);
    return answer;
  }
  std::shared_ptr<const PreparedQuery> prepared(const std::string& text, bool admin = false) {
    auto query = database_.engine().prepare(text, database_.view().restricted(admin ? nullptr : access_));
    return std::get<std::shared_ptr<const PreparedQuery>>(query);
  }

  InProcessDatabase database_;
  std::shared_ptr<const graph::ReadAccess> access_;
};

TEST_F(AccessTest, HiddenRelationshipsKeepTheirNodes) {
  for (const char* text : {"MATCH (n {id: 1}) DETACH DELETE n", "MATCH (n {id: 4}) DELETE n"})
    EXPECT_TRUE(run(text).ends_with("because it still has relationships that you may not see.")) << run(text);
  EXPECT_TRUE(run("MATCH (n {id: 1}) DELETE n").ends_with("you must first delete its relationships."));
  EXPECT_EQ(run_as_admin("MATCH (n)--() RETURN count(*)"), "6");
}

TEST_F(AccessTest, HiddenPropertiesSurviveTheReplacementOfAll) {
  run("MATCH (n {id: 1}) SET n = {id: 1, y: 2}");
  EXPECT_EQ(run("MATCH (n {id: 1}) RETURN properties(n)"), "{id: 1, y: 2}");
  EXPECT_EQ(run_as_admin("MATCH (n {id: 1}) RETURN n.secret"), "7");
}

TEST_F(AccessTest, ErrorsDoNotNameHiddenEntities) {
  EXPECT_EQ(run("MERGE (n:A {id: 3}) RETURN n.id"),
            "A node that you may not see in full already exists with the label `A` and property `id`");
  EXPECT_NE(run("CREATE (n:A {id: 1})").find("`id` = 1"), std::string::npos);
}

TEST_F(AccessTest, PlansAndNotificationsTellNothingOfWhatIsHidden) {
  const auto has_estimate = [](const PreparedQuery& query) {
    for (const auto& [name, value] : query.plan().arguments)
      if (name == "EstimatedRows") return true;
    return false;
  };
  const std::string text = "MATCH (n:Secret) RETURN n.secret AS s";
  EXPECT_TRUE(has_estimate(*prepared(text, true)));
  EXPECT_TRUE(prepared(text, true)->notifications().empty());
  EXPECT_FALSE(has_estimate(*prepared(text)));
  EXPECT_FALSE(prepared(text)->notifications().empty());
  for (const Notification& n : prepared("MATCH (n:Secre) RETURN n")->notifications())
    EXPECT_EQ(n.description.find("Did you mean"), std::string::npos) << n.description;
  EXPECT_EQ(run("CALL db.labels()"), "'A' 'B'");
  EXPECT_EQ(run("CALL db.propertyKeys()"), "'id' 'x'");
}

TEST_F(AccessTest, CountingADegreeStopsWhenItIsHighEnough) {
  run_as_admin("CREATE (h:Hub) WITH h UNWIND range(1, 20000) AS i CREATE (h)-[:R]->(:Leaf)");
  const graph::NodeId hub = database_.run("MATCH (h:Hub) RETURN h")->rows.at(0).at(0).as_node();
  const graph::GraphView view = database_.view().restricted(access_);
  int checks = 0;  // one for every few thousand relationships that are looked at
  const WorkMeter::Scope meter([](void* count) { ++*static_cast<int*>(count); }, &checks);
  EXPECT_EQ(view.restriction()->degree(hub, graph::Direction::kOutgoing, {}, 3), 3u);
  EXPECT_EQ(checks, 0);
  EXPECT_EQ(view.restriction()->degree(hub, graph::Direction::kOutgoing, {}), 20000u);
  EXPECT_GT(checks, 0);
}

// Looking at all relationships for each row would be 400 million steps for each of these.
TEST_F(AccessTest, ManyRowsAskForTheDegreeOfOneHub) {
  run_as_admin("CREATE (h:Hub)-[:R]->(h) WITH h UNWIND range(1, 20000) AS i CREATE (h)-[:R]->(:Leaf)");
  run_as_admin("MATCH (h:Hub) UNWIND range(1, 20000) AS i CREATE (h)-[:S]->(:Secret)");
  const std::string rows = "MATCH (h:Hub) UNWIND range(1, 20000) AS i WITH h WHERE ";
  for (const char* holds : {"EXISTS { (h)-->() }", "NOT (h)-[:S]->()", "COUNT { (h)-->() } > 5",
                            "5 <> COUNT { (h)--() }", "COUNT { (h)<--() } = 1", "COUNT { (h)--() } = 20001",
                            "COUNT { (h)--() } >= 20001", "COUNT { (h)-->() } + 1 = 20002"})
    EXPECT_EQ(run(rows + holds + " RETURN count(*)"), "20000") << holds;
  for (const char* fails : {"COUNT { (h)-->() } = 5", "COUNT { (h)--() } > 20001", "COUNT { (h)-->() } < -1"})
    EXPECT_EQ(run(rows + fails + " RETURN count(*)"), "0") << fails;
}

TEST_F(AccessTest, ADegreeFollowsTheStatementsOwnWrites) {
  EXPECT_EQ(
      run("MATCH (a:A) UNWIND [1, 2] AS i CALL (a) { CREATE (a)-[:R]->() RETURN COUNT { (a)-->() } AS n } RETURN n"),
      "2 3");
}

TEST_F(AccessTest, BatchesInTransactionsAreRestrictedToo) {
  EXPECT_EQ(run("UNWIND [1] AS i CALL (i) { MATCH (n) SET n.seen = true RETURN count(*) AS n } IN TRANSACTIONS "
                "MATCH (m) RETURN n, count(m)"),
            "3 3");
  EXPECT_EQ(run_as_admin("MATCH (n) WHERE n.seen RETURN count(*)"), "3");
}

}  // namespace
}  // namespace graft::cypher
