// The law of wordings: a change of a statement that keeps its meaning costs at most five times the steps. It is tried
// on ordered pages whose filter lets nearly all, some or hardly any documents pass, depending on the user who asks.
//
// GRAFT_WORDINGS_SEED and GRAFT_WORDINGS_ROUNDS choose the first round and the number of rounds.

#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "cypher/test_database.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

// Folder 0 is the root of a tree, whose leaves hold 20,000 documents. The user 0 may open all but a few of them, the
// user 1 a fifth, and the user 2 five old ones.
std::vector<std::string> graph_of_documents() {
  return {
      "CREATE CONSTRAINT FOR (n:User) REQUIRE n.id IS UNIQUE",
      "CREATE CONSTRAINT FOR (n:Group) REQUIRE n.id IS UNIQUE",
      "CREATE CONSTRAINT FOR (n:Folder) REQUIRE n.id IS UNIQUE",
      "CREATE INDEX FOR (n:Doc) ON (n.at, n.id)",
      "CREATE INDEX FOR (n:Doc) ON (n.owner)",
      "UNWIND range(0, 156) AS i CREATE (:Folder {id: i})",
      "MATCH (f:Folder WHERE 0 < f.id <= 155) MATCH (p:Folder {id: (f.id - 1) / 5}) CREATE (f)-[:IN]->(p)",
      ("UNWIND range(0, 19999) AS i MATCH (f:Folder {id: CASE WHEN i % 20 = 0 AND i < 100 THEN 156 ELSE 31 + i * 7 % "
       "125 END}) CREATE (:Doc {id: i, at: i / 2, owner: 3 + i % 997})-[:IN]->(f)"),
      "UNWIND range(0, 19) AS i CREATE (:Group {id: i})",
      "MATCH (g:Group WHERE g.id >= 10) MATCH (p:Group {id: g.id - 10}) CREATE (g)-[:MEMBER]->(p)",
      ("UNWIND range(0, 999) AS i MATCH (g:Group {id: CASE WHEN i < 3 THEN 10 + i ELSE 13 + i % 7 END}) "
       "CREATE (:User {id: i})-[:MEMBER]->(g)"),
      ("UNWIND [[0, 0], [1, 2], [2, 156], [3, 7], [4, 8], [5, 40], [6, 3]] AS right MATCH (g:Group {id: right[0]}), "
       "(f:Folder {id: right[1]}) CREATE (g)-[:ALLOW]->(f)"),
      "MATCH (g:Group WHERE g.id < 2), (f:Folder {id: 60}) CREATE (g)-[:DENY]->(f)",
      "CALL db.awaitIndexes()"};
}

class RandomWordings {
 public:
  explicit RandomWordings(uint32_t seed) : random_(seed), denies_(one_in(2)), has_owner_(one_in(4)) {
    const std::string direction = pick({" DESC", " DESC", ""});
    page_ = " ORDER BY d.at" + direction + ", d.id" + direction + pick({"", "", " SKIP 3"}) + " LIMIT 50";
  }

  // Each forces one method, and so suits only some users.
  std::vector<std::string> references() const {
    const std::string denial = denies_ ? " AND NOT EXISTS { (u)-[:MEMBER*0..]->()-[:DENY]->()<-[:IN*0..]-(d) }" : "";
    const std::string allowed = "(u)-[:MEMBER*0..]->()-[:ALLOW]->()<-[:IN*0..]-(d:Doc)";
    return {
        "MATCH (u:User {id: $u}) WITH u LIMIT 1 MATCH (d:Doc) USING INDEX d:Doc(at, id) WHERE d.at < $at AND d.id IS "
        "NOT "
        "NULL AND (EXISTS { " +
            allowed + " }" + (has_owner_ ? " OR d.owner = $u)" : ")") + denial + " RETURN d.id" + page_,
        "MATCH (u:User {id: $u}) CALL (u) { MATCH " + allowed + " RETURN DISTINCT d" +
            (has_owner_ ? " UNION MATCH (d:Doc {owner: $u}) RETURN d" : "") + " } WITH u, d WHERE d.at < $at" + denial +
            " RETURN d.id" + page_};
  }

  std::string next() {
    const bool has_key_inside = one_in(4);
    const std::string user = has_key_inside ? "(:User {id: $u})" : "(u)";
    std::string allowed = test_of(pattern_for(user, "ALLOW"));
    if (has_owner_) allowed = pick({"(" + allowed + " OR d.owner = $u)", "($u = d.owner OR " + allowed + ")"});
    std::vector<std::string> conditions = {pick({"d.at < $at", "$at > d.at", "d.at <= $at - 1"}), allowed};
    if (denies_) conditions.push_back("NOT " + test_of(pattern_for(user, "DENY")));
    std::ranges::shuffle(conditions, random_);
    std::string text =
        has_key_inside
            ? "MATCH (d:Doc)"
            : pick({"MATCH (u:User {id: $u}) MATCH (d:Doc)", "MATCH (d:Doc), (u:User {id: $u})",
                    "MATCH (u:User) WHERE u.id = $u WITH u MATCH (d:Doc)", "MATCH (d:Doc) MATCH (u:User {id: $u})"});
    for (size_t i = 0; i < conditions.size(); ++i)
      text += (i == 0 ? " WHERE " : pick({" AND ", " AND ", " WITH * WHERE "})) + conditions[i];
    return text +
           pick({" RETURN d.id" + page_, " WITH d" + page_ + " RETURN d.id", " WITH DISTINCT d RETURN d.id" + page_});
  }

 private:
  bool one_in(uint32_t n) { return random_() % n == 0; }
  std::string pick(std::initializer_list<std::string> texts) { return texts.begin()[random_() % texts.size()]; }

  std::string pattern_for(const std::string& user, const std::string& right) {
    return absl::StrReplaceAll(pick({"USER-[:MEMBER*0..]->()-[:RIGHT]->()<-[:IN*0..]-(d)",
                                     "(d)-[:IN*]->(:Folder)<-[:RIGHT]-(:Group)<-[:MEMBER*]-USER"}),
                               {{"USER", user}, {"RIGHT", right}});
  }
  std::string test_of(const std::string& pattern) {
    const std::string quantified = absl::StrReplaceAll(pattern, {{"*0..]->", "]->*"}, {"*0..]-(", "]-*("}});
    return pick({"EXISTS { " + quantified + " }", "EXISTS { MATCH " + pattern + " }", pattern,
                 "exists(" + pattern + ")", "COUNT { " + pattern + " } > 0"});
  }

  std::mt19937 random_;
  const bool denies_, has_owner_;
  std::string page_;
};

class Wordings : public testing::Test {
 protected:
  void SetUp() override {
    for (const std::string& text : graph_of_documents()) ASSERT_TRUE(database_.run(text).ok()) << text;
  }

  static int64_t steps_of(const PlanDescription& plan) {
    int64_t steps = 0;
    for (const auto& [name, value] : plan.arguments) {
      if (name == "DbHits" || name == "Rows" || name == "AbandonedDbHits") steps += value.as_integer();
    }
    for (const PlanDescription& child : plan.children) steps += steps_of(child);
    return steps;
  }

  struct Run {
    std::vector<int64_t> ids;
    int64_t steps = 0;
  };
  Run run(const std::string& text, int64_t user) {
    const Parameters parameters = {{"u", graph::Value::integer(user)}, {"at", graph::Value::integer(9000)}};
    const Result<QueryAnswer> answer = database_.run("PROFILE " + text, parameters);
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    if (!answer.ok()) return {};
    Run run{.steps = steps_of(answer->profile.value_or(PlanDescription()))};
    for (const auto& row : answer->rows) run.ids.push_back(row[0].as_integer());
    return run;
  }

  InProcessDatabase database_;
};

TEST_F(Wordings, OfAnOrderedPageCostAboutTheSame) {
  constexpr int64_t kMostTimes = 5, kFewSteps = 3000;  // the latter allows for the head start of the wrong method
  constexpr int kWordingsOfRound = 12;
  const uint32_t first = test_setting("GRAFT_WORDINGS_SEED", 0U), rounds = test_setting("GRAFT_WORDINGS_ROUNDS", 5U);
  for (uint32_t round = first; round < first + rounds; ++round) {
    RandomWordings wordings(round);
    std::map<int64_t, Run> best;  // by user
    for (const int64_t user : {0, 1, 2}) {
      const Run by_index = run(wordings.references()[0], user), from_user = run(wordings.references()[1], user);
      ASSERT_EQ(by_index.ids, from_user.ids) << "round " << round;
      ASSERT_FALSE(by_index.ids.empty()) << "round " << round;
      best[user] = by_index.steps < from_user.steps ? by_index : from_user;
    }
    for (int i = 0; i < kWordingsOfRound; ++i) {
      const std::string text = wordings.next();
      for (const auto& [user, reference] : best) {
        SCOPED_TRACE("round " + std::to_string(round) + ", user " + std::to_string(user) + ": " + text);
        const Run worded = run(text, user);
        EXPECT_EQ(worded.ids, reference.ids);
        EXPECT_LE(worded.steps, kMostTimes * reference.steps + kFewSteps);
      }
    }
  }
}

}  // namespace
}  // namespace graft::cypher
