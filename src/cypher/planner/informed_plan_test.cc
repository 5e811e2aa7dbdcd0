// Plans that rest on samples and proofs must save work, and stay correct and cheap when the data changes.

#include <gtest/gtest.h>

#include <string>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

using graph::Value;

// One line for each operator, from the top.
std::string plan_text(const PlanDescription& plan) {
  std::string out = plan.operator_name;
  for (const auto& [key, value] : plan.arguments) {
    if (key == "Details") out += " " + std::string(value.as_string());
  }
  out += "\n";
  for (const PlanDescription& child : plan.children) out += plan_text(child);
  return out;
}

double argument_of(const PlanDescription& plan, std::string_view name) {
  for (const auto& [key, value] : plan.arguments) {
    if (key != name) continue;
    return value.type() == graph::ValueType::kFloat ? value.as_float() : static_cast<double>(value.as_integer());
  }
  return -1;
}

// 3,000 persons, each in one of 30 cities and following three. 1 % have the role 'rare' and the team 'few'.
class InformedPlans : public testing::Test {
 protected:
  void SetUp() override {
    run("UNWIND range(0, 29) AS i CREATE (:City {id: i, country: i % 15})");
    run("UNWIND range(0, 2999) AS i CREATE (:Person {id: i, age: i % 100, "
        "role: CASE i % 100 WHEN 7 THEN 'rare' ELSE 'common' END, team: CASE i % 100 WHEN 8 THEN 'few' ELSE 'many' "
        "END})");
    run("CREATE INDEX FOR (p:Person) ON (p.id)");
    run("MATCH (p:Person), (c:City) WHERE c.id = p.id % 30 CREATE (p)-[:LIVES_IN]->(c)");
    run("MATCH (a:Person) UNWIND [1, 17, 400] AS d MATCH (b:Person {id: (a.id + d) % 3000}) "
        "CREATE (a)-[:FOLLOWS {gap: d}]->(b)");
  }
  QueryAnswer run(const std::string& text, const Parameters& parameters = {}) {
    auto answer = db_.run(text, parameters);
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    return answer.ok() ? std::move(answer).value() : QueryAnswer();
  }
  int64_t number(const std::string& text, const Parameters& parameters = {}) {
    return run(text, parameters).rows.at(0).at(0).as_integer();
  }
  PlanDescription profile(const std::string& text, const Parameters& parameters = {}) {
    return run("PROFILE " + text, parameters).profile.value_or(PlanDescription());
  }
  std::string plan(const std::string& text, const Parameters& parameters = {}) {
    return plan_text(profile(text, parameters));
  }
  // The leaf at which the plan begins.
  std::string start(const std::string& text, const Parameters& parameters = {}) {
    const PlanDescription whole = profile(text, parameters), *leaf = &whole;
    while (!leaf->children.empty()) leaf = leaf->children.data();
    return plan_text(*leaf);
  }
  bool shows(const std::string& text, std::string_view part) { return plan(text).find(part) != std::string::npos; }
  double estimate(const std::string& text) { return argument_of(profile(text), "EstimatedRows"); }
  std::shared_ptr<const PreparedQuery> prepared(const std::string& text) {
    return std::get<0>(db_.engine().prepare(text, db_.view()));
  }

  InProcessDatabase db_;
};

TEST_F(InformedPlans, SelectivitiesComeFromSamples) {
  EXPECT_NEAR(estimate("MATCH (p:Person) WHERE p.role = 'common' RETURN p"), 2970, 60);
  EXPECT_NEAR(estimate("MATCH (p:Person) WHERE p.age >= 40 AND p.age < 45 RETURN p"), 150, 70);
  EXPECT_NEAR(estimate("MATCH (p:Person) WHERE any(d IN [2, 3] WHERE p.age % d = 0) RETURN p"), 2010, 200);
  EXPECT_NEAR(estimate("MATCH ()-[f:FOLLOWS]->() WHERE f.gap > 1 RETURN f"), 6000, 600);
}

TEST_F(InformedPlans, AnErrorInASampleIsNoErrorOfTheStatement) {
  EXPECT_EQ(number("MATCH (a:Person)-[:FOLLOWS]->(b:Person) WHERE a.age = 50 AND 1000 / b.age > 0 WITH a, b "
                   "WHERE a.id < 0 RETURN count(*)"),
            0);
  EXPECT_TRUE(db_.run("EXPLAIN MATCH (p:Person) WHERE p.age = $missing AND 1 / 0 = p.id RETURN p").ok());
}

TEST_F(InformedPlans, TheSelectiveFilterIsUsedFirst) {
  EXPECT_EQ(start("MATCH (a:Person)-[:FOLLOWS]->(b:Person) WHERE a.age < 2 AND b.role = 'common' RETURN a, b"),
            "NodeByLabelScan a:Person\n");
  const std::string branch = "MATCH (c:City {country: 3})<-[:LIVES_IN]-(a:Person)-[:FOLLOWS]->(b:Person) ";
  EXPECT_EQ(start(branch + "RETURN b.age, count(*)"), "NodeByLabelScan c:City\n");
  const std::string chain = "MATCH (a:Person)-[:FOLLOWS]->(b:Person)-[:FOLLOWS]->(c:Person)-[:LIVES_IN]->(:City) ";
  EXPECT_EQ(start(chain + "WHERE a.role = 'rare' RETURN count(*)"), "NodeByLabelScan a:Person\n");
  EXPECT_EQ(number(chain + "WHERE a.role = 'rare' RETURN count(*)"), 30 * 9);
  EXPECT_TRUE(shows(chain + "WHERE a.id = 5 AND a.role = 'common' RETURN count(*)", "Walk"));
}

TEST_F(InformedPlans, ConsecutiveMatchesArePlannedAsOne) {
  const std::string first = "MATCH (a:Person)-[:FOLLOWS]->(b:Person) ";
  EXPECT_EQ(start(first + "MATCH (b)-[:LIVES_IN]->(c:City {id: 3}) RETURN a, b, c"), "NodeByLabelScan c:City\n");
  // Each clause may use a relationship of the other again
  EXPECT_EQ(number(first + "MATCH (b)<-[:FOLLOWS]-(c {role: 'rare'}) RETURN count(a.id + c.id)"), 30 * 3 * 3);
  EXPECT_EQ(number(first + ", (b)<-[:FOLLOWS]-(c {role: 'rare'}) RETURN count(a.id + c.id)"), 30 * 3 * 2);
}

TEST_F(InformedPlans, ProvedLabelsAreNotChecked) {
  EXPECT_FALSE(shows("MATCH (a:Person {age: 1})-[:FOLLOWS*1..2]->(b:Person) RETURN a, b", "WHERE :Person"));
  EXPECT_FALSE(shows("MATCH (:Person)-[f:FOLLOWS]->(:Person) RETURN f.gap, count(*)", "Filter"));
  EXPECT_FALSE(shows("MATCH (p:Person) WHERE NOT (p)-[:LIVES_IN]->(:City) RETURN count(*)", ":City"));
  EXPECT_FALSE(shows("MATCH (p:Person)-[:LIVES_IN]->(c:City) RETURN c.country, count(*)", "& p:Person"));
  EXPECT_TRUE(shows("MATCH (:Person)-[:FOLLOWS]->(:Person) RETURN count(*)", "CountStore"));
  EXPECT_EQ(number("MATCH (:Person)-[r:LIVES_IN]-(:Person) RETURN count(r.x) + count(*)"), 0);
  EXPECT_EQ(number("MATCH (:Person)-[r:LIVES_IN|FOLLOWS]->(:Person) RETURN count(r.x) + count(*)"), 9000);
}

TEST_F(InformedPlans, AProofHasToHoldInTheVersionThatIsRead) {
  const std::string text = "MATCH (:Person)-[f:FOLLOWS]->(:Person) RETURN sum(f.gap)";
  const std::string stranger = "MATCH (p:Person {id: 1}) CREATE (p)-[:FOLLOWS {gap: 1}]->(:Robot)";
  const int64_t sum = number(text);
  const auto proved = prepared(text);
  db_.begin();
  run(stranger);
  EXPECT_EQ(number(text), sum);
  db_.rollback();
  EXPECT_EQ(number("MATCH (p:Person {id: 1}) CREATE (p)-[:FOLLOWS {gap: 1}]->(:Robot) WITH p " + text), sum);
  EXPECT_EQ(number(text), sum);
  // Prepared on one version, and started on a later one
  const graph::GraphView view = db_.view();
  bool done = false;
  EXPECT_EQ(db_.engine().start(proved, view, nullptr, {})->next(10, &done).value().values.at(0).as_integer(), sum);
}

TEST_F(InformedPlans, ATransactionConflictsWithTheLossOfALabelThatItDidNotCheck) {
  InProcessDatabase::Session other(db_);
  db_.begin();
  run("MATCH (:Person)-[f:FOLLOWS]->(:Person) RETURN sum(f.gap)");
  run("CREATE (:City)");
  ASSERT_TRUE(other.run("MATCH (p:Person {id: 1}) REMOVE p:Person").ok());
  EXPECT_FALSE(db_.commit().ok());
}

TEST_F(InformedPlans, ASampleIsNoRead) {
  InProcessDatabase::Session other(db_);
  db_.begin();
  run("EXPLAIN MATCH (a:Person)-[:FOLLOWS]->(b) WHERE a.age < 2 SET b.x = 1");
  run("CREATE (:City)");
  ASSERT_TRUE(other.run("MATCH (p:Person) SET p.age = 1").ok());
  EXPECT_TRUE(db_.commit().ok());
}

TEST_F(InformedPlans, ARestrictedUsersPlanShowsNothingOfHiddenValues) {
  using graph::AccessAction, graph::EntityKind;
  db_.restrict(
      graph::ReadAccess::of(graph::AccessRules{{false, AccessAction::kTraverse, EntityKind::kNode, "", ""},
                                               {false, AccessAction::kTraverse, EntityKind::kRelationship, "", ""},
                                               {false, AccessAction::kRead, EntityKind::kNode, "", ""},
                                               {true, AccessAction::kRead, EntityKind::kNode, "", "role"}}));
  const auto text = [](const std::string& role) {
    return "MATCH (a:Person)-[:FOLLOWS]->(b:Person) WHERE a.role = '" + role + "' AND b.age < 20 RETURN a, b";
  };
  EXPECT_EQ(start(text("rare")), start(text("common")));
  EXPECT_TRUE(shows(text("rare"), "Filter a:Person") || shows(text("rare"), "Filter b:Person"));
}

TEST_F(InformedPlans, DetailsNameTheVariablesOfAPatternsPredicates) {
  EXPECT_TRUE(shows("MATCH (:Person)-[f:FOLLOWS {gap: 1}]->() RETURN f", "f.gap = "));
  EXPECT_TRUE(shows("MATCH (a:Person) RETURN a UNION MATCH (a:Person) RETURN a", "Distinct a\n"));
}

TEST_F(InformedPlans, RareAndCommonParametersGetPlansOfTheirOwn) {
  const std::string text = "MATCH (a:Person {role: $role})-[:FOLLOWS]->(b:Person {team: $team}) RETURN a, b";
  const Parameters rare_a = {{"role", Value::string("rare")}, {"team", Value::string("many")}},
                   rare_b = {{"role", Value::string("common")}, {"team", Value::string("few")}};
  for (const bool indexed : {false, true}) {
    if (indexed) run("CREATE INDEX FOR (p:Person) ON (p.role)");
    if (indexed) run("CREATE INDEX FOR (p:Person) ON (p.team)");
    const uint64_t made = db_.engine().plan_use().made;
    for (int i = 0; i < 3; ++i) {
      EXPECT_NE(start(text, rare_a).find(" a:Person"), std::string::npos);
      EXPECT_NE(start(text, rare_b).find(" b:Person"), std::string::npos);
    }
    EXPECT_EQ(db_.engine().plan_use().made, made + 2);
  }
}

TEST_F(InformedPlans, ParametersThatChangeNoPlanAreNotLookedAt) {
  for (const char* text : {"MATCH (p:Person {id: $x})-[:FOLLOWS]->(q:Person) WHERE q.age > $x RETURN q",
                           "MATCH (p:Person) WHERE p.age > $x RETURN count(*)"}) {
    run(text, {{"x", Value::integer(5)}});
    EXPECT_NE(db_.engine().find_prepared(text, db_.view()), nullptr) << text;
  }
}

TEST_F(InformedPlans, APlanFollowsTheValuesWhenTheCountsStay) {
  const std::string text = "MATCH (a:Person {role: 'rare'})-[:FOLLOWS]->(b:Person) WHERE b.age < 10 RETURN a, b";
  EXPECT_EQ(start(text), "NodeByLabelScan a:Person\n");
  run("MATCH (p:Person) SET p.role = 'rare'");
  for (int i = 0; i < 100; ++i) prepared("PROFILE " + text);
  EXPECT_EQ(start(text), "NodeByLabelScan b:Person\n");
}

TEST_F(InformedPlans, AHubIsNoticedInAPatternThatIsCheapOnAverage) {
  run("UNWIND range(0, 59) AS i CREATE (:Tag {id: i})");
  run("CREATE INDEX FOR (t:Tag) ON (t.id)");
  run("MATCH (p:Person), (t:Tag {id: 0}) CREATE (p)-[:LIKES]->(t)");
  EXPECT_NEAR(estimate("MATCH (:Tag {id: 0})<-[:LIKES]-(p)-[:LIVES_IN]->(c) RETURN p, c"), 3000, 300);
  EXPECT_LT(estimate("MATCH (:Tag {id: 1})<-[:LIKES]-(p)-[:LIVES_IN]->(c) RETURN p, c"), 100);
  EXPECT_NEAR(estimate("MATCH (p:Person)-[:LIKES]->(:Tag {id: 0}) USING SCAN p:Person RETURN p"), 3000, 300);
}

TEST_F(InformedPlans, HubsAreNoticedOneStepBehindAKey) {
  run("UNWIND range(0, 9) AS i CREATE (t:Topic {id: i}) FOREACH (k IN range(1, 20) | CREATE (t)<-[:ABOUT]-(:Tag))");
  run("CREATE INDEX FOR (t:Topic) ON (t.id)");
  run("MATCH (t:Topic)<-[:ABOUT]-(tag), (p:Person) WHERE p.id < CASE t.id WHEN 0 THEN 600 ELSE 60 END "
      "CREATE (p)-[:LIKES]->(tag)");
  EXPECT_NEAR(estimate("MATCH (:Topic {id: 0})<-[:ABOUT]-(tag)<-[:LIKES]-(p) RETURN tag, p"), 12000, 1200);
  EXPECT_NEAR(estimate("MATCH (p)-[:LIKES]->(tag)-[:ABOUT]->(:Topic {id: 0}) RETURN tag, p"), 12000, 1200);
  EXPECT_LT(estimate("MATCH (:Topic {id: 1})<-[:ABOUT]-(tag)<-[:LIKES]-(p) RETURN tag, p"), 3000);
}

TEST_F(InformedPlans, GroupsAreEstimatedFromIndexesAndTheCalendar) {
  EXPECT_NEAR(estimate("MATCH (:Person {id: 1})-[:FOLLOWS]->()-[:FOLLOWS]->(b) RETURN DISTINCT b.id"), 9, 3);
  run("MATCH (p:Person) SET p.born = date('2000-01-01') + duration({days: p.id})");
  EXPECT_EQ(estimate("MATCH (p:Person) RETURN p.born.quarter, count(*)"), 4);
}

TEST_F(InformedPlans, ExistsOverManyRowsIsASemiJoin) {
  const std::string exists = "EXISTS { (p)-[:FOLLOWS]->()-[:FOLLOWS]->(q:Person) WHERE q.role = 'rare' }";
  const std::string some = "MATCH (p:Person) WHERE " + exists + " RETURN count(*)",
                    none = "MATCH (p:Person) WHERE NOT " + exists + " RETURN count(*)";
  EXPECT_TRUE(shows(some, "\nSemiJoin p"));
  EXPECT_TRUE(shows(none, "AntiSemiJoin p"));
  const int64_t per_row = number("MATCH (p:Person) RETURN sum(CASE WHEN " + exists + " THEN 1 ELSE 0 END)");
  EXPECT_GT(per_row, 0);
  EXPECT_EQ(number(some), per_row);
  EXPECT_EQ(number(none), 3000 - per_row);
  EXPECT_EQ(number("MATCH (c:Person) OPTIONAL MATCH (c)-[:LIVES_IN]->(p:Person) WITH p WHERE NOT " + exists +
                   " RETURN count(*)"),
            3000);
  EXPECT_TRUE(shows("MATCH (p:Person) WHERE p.id < 2 AND " + exists + " RETURN p", "SemiApply"));
  EXPECT_TRUE(shows("MATCH (p:Person) WHERE " + exists + " RETURN p LIMIT 1", "SemiApply"));
  EXPECT_TRUE(shows("MATCH (p:Person) WHERE " + exists + " SET p.seen = true", "SemiApply"));
}

}  // namespace
}  // namespace graft::cypher
