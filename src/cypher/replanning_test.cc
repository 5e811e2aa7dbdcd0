// A plan that does many times the expected work is corrected, and no other plan pays for that.

#include <gtest/gtest.h>

#include <string>

#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

// Half of the notes are 'done', and each of the others has a state of its own. The average state has two notes.
class Replanning : public testing::Test {
 protected:
  static constexpr std::string_view kMatch = "MATCH (u:Admin)-[:WROTE]->(p:Note {state: $state}) ";

  void SetUp() override {
    run("CREATE INDEX FOR (n:Note) ON (n.state)");
    run("UNWIND range(0, 4999) AS i CREATE (u:Member {id: i})-[:WROTE]->(:Note {state: 'done'}), "
        "(u)-[:WROTE]->(:Note {state: 's' + i})");
    run("MATCH (u:Member) WHERE u.id % 1000 = 7 SET u:Admin");
  }
  QueryAnswer run(const std::string& text, std::string_view state = "done") {
    return db_.run(text, {{"state", graph::Value::string(state)}}).value();
  }
  QueryAnswer profile(std::string_view end, std::string_view state = "done") {
    return run("PROFILE " + std::string(kMatch).append(end), state);
  }
  static bool has(const QueryAnswer& answer, std::string_view argument) {
    return std::ranges::any_of(answer.profile.value_or(PlanDescription()).arguments,
                               [&](const auto& each) { return each.first == argument; });
  }
  static bool starts_at_admins(const QueryAnswer& answer) {
    return has_operator(answer.profile.value_or(PlanDescription()), "NodeByLabelScan");
  }
  uint64_t plans_made() { return db_.engine().plan_use().made; }

  InProcessDatabase db_;
};

TEST_F(Replanning, AReadStartsAgainAndKeepsTheBetterPlan) {
  EXPECT_FALSE(has(profile("RETURN u.id", "s7"), "Corrected"));
  const QueryAnswer first = profile("RETURN u.id"), second = profile("RETURN u.id");
  EXPECT_TRUE(starts_at_admins(first) && has(first, "Corrected") && has(first, "AbandonedDbHits"));
  EXPECT_TRUE(starts_at_admins(second) && has(second, "Corrected") && !has(second, "AbandonedDbHits"));
  EXPECT_EQ(first.rows.size(), 5U);
  EXPECT_EQ(second.rows.size(), 5U);
}

TEST_F(Replanning, AWriteHasItsEffectOnceAndTheNextCallGetsTheBetterPlan) {
  const QueryAnswer first = profile("CREATE (:Log)"), second = profile("CREATE (:Log)");
  EXPECT_TRUE(!starts_at_admins(first) && has(first, "Corrected"));
  EXPECT_TRUE(starts_at_admins(second));
  EXPECT_EQ(run("MATCH (n:Log) RETURN count(*)").rows.at(0).at(0).as_integer(), 10);
}

TEST_F(Replanning, AReadThatHasReturnedARowGoesOn) {
  const std::string text = std::string(kMatch) + "RETURN u.id";
  const graph::GraphView view = db_.view();
  ExecutionOptions options;
  options.parameters = {{"state", graph::Value::string("done")}};
  const auto execution = db_.engine().start(std::get<0>(db_.engine().prepare(text, view)), view, nullptr, options);
  size_t rows = 0;
  for (bool done = false; !done;) rows += execution->next(1, &done).value().rows();
  EXPECT_EQ(rows, 5U);
  Planning planning(options);
  const graph::Value outline = plan_outline(*std::get<0>(db_.engine().prepare(text, view, &planning)));
  EXPECT_NE(graph::to_text(outline).find("corrected: true"), std::string::npos);
}

TEST_F(Replanning, CommonAndRareParametersDoNotTakeTurns) {
  profile("RETURN u.id");
  profile("RETURN u.id", "s7");
  const uint64_t made = plans_made();
  for (int i = 0; i < 40; ++i) {
    const QueryAnswer common = profile("RETURN u.id"), rare = profile("RETURN u.id", "s7");
    EXPECT_TRUE(starts_at_admins(common) && !has(common, "AbandonedDbHits"));
    EXPECT_FALSE(starts_at_admins(rare));
  }
  EXPECT_EQ(plans_made(), made);
}

TEST_F(Replanning, APlanThatWasRightStaysAndNeedsNoSamples) {
  const std::string text = "PROFILE MATCH (p:Note {state: $state})<-[:WROTE]-(u) USING INDEX p:Note(state) RETURN u.id";
  EXPECT_FALSE(has(run(text), "Corrected"));
  EXPECT_NE(db_.engine().find_prepared(text, db_.view()), nullptr);
}

TEST_F(Replanning, PagesBySkipKeepTheirPlan) { EXPECT_FALSE(has(profile("RETURN u.id SKIP 4 LIMIT 2"), "Corrected")); }

// A post has far less than one reply on average, so listing the replies seems to cost a little less than counting them.
TEST_F(Replanning, ACorrectionGoesOnCountingWhatHasBeenCounted) {
  run("CREATE INDEX FOR (p:Post) ON (p.state)");
  run("UNWIND range(0, 29999) AS i CREATE (:Post {state: 's' + i})");
  run("UNWIND range(0, 3999) AS i CREATE (p:Post {state: 'done'}), (p)<-[:REPLY_OF]-(), (p)<-[:REPLY_OF]-()");
  for (const std::string end : {"count(r)", "p, count(r)"}) {
    const std::string text = "PROFILE MATCH (p:Post {state: $state})<-[:REPLY_OF]-(r) RETURN " + end;
    for (const char* state : {"s7", "done", "done"})
      EXPECT_TRUE(has_operator(run(text, state).profile.value_or(PlanDescription()), "Walk")) << state << ": " << end;
  }
}

}  // namespace
}  // namespace graft::cypher
