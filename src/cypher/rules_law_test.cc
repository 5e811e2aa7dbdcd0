// The law of rules: every committed state obeys every rule, and a transaction that runs alone is refused exactly if its
// result would not. A statement's rules are accepted exactly if the data obeys them all. The judge is a plain query for
// each rule, which scans the whole graph. The simulator's workload `rules` adds faults and the routes of large commits.

#include <gtest/gtest.h>

#include <map>
#include <random>

#include <absl/strings/str_join.h>
#include <fmt/format.h>

#include "base/error_detail.h"
#include "cypher/test_database.h"

namespace graft::cypher {
namespace {

struct JudgedRule {
  const char* definition;
  const char* violations;  // a pattern that matches them
};

// Every node has the label N and an id. Alternatives for one element type exclude each other.
const std::vector<std::vector<JudgedRule>> kJudgedRules = {
    {{"(:A => :B {x :: ANY NOT NULL})", "(n:A) WHERE NOT n:B OR n.x IS NULL"},
     {"(:A => {id :: ANY, x :: ANY} CLOSED), (:C => {y :: INTEGER})",
      "(n:A) WHERE n.m IS NOT NULL OR (n.y IS NOT NULL AND NOT n:C)"},
     {"(:A => {id :: ANY, x :: ANY} CLOSED)", "(n:A) WHERE n.m IS NOT NULL OR n.y IS NOT NULL"}},
    {{"(:B)-[:S =>]->()", "(n)-[:S]->() WHERE NOT n:B"},
     {"()-[:S => CLOSED]->(:B)", "()-[r:S]->(n) WHERE NOT n:B OR r.w IS NOT NULL"}},
    {{"CONSTRAINT c FOR (n:B) REQUIRE n.x >= 0", "(n:B) WHERE n.x < 0"},
     {"CONSTRAINT c FOR (n:B) REQUIRE n.x <= n.y", "(n:B) WHERE n.x > n.y"}},
    {{"CONSTRAINT FOR (n:C) REQUIRE n.m.k > 0", "(n:C) WHERE n.m.k <= 0"}},
    {{"CONSTRAINT FOR ()-[r:R]-() REQUIRE r.w > 0", "()-[r:R]->() WHERE r.w <= 0"}},
    {{"CONSTRAINT FOR (n:B) REQUIRE COUNT { (n)<-[:R]-() } <= 1", "(n:B) WHERE COUNT { (n)<-[:R]-() } > 1"},
     {"CONSTRAINT FOR (n:B) REQUIRE COUNT { (n)-[:R|S]-() } < 3", "(n:B) WHERE COUNT { (n)-[:R|S]-() } > 2"}},
    {{"CONSTRAINT FOR (n:D) REQUIRE COUNT { (n)-[:R]->() } = 1", "(n:D) WHERE COUNT { (n)-[:R]->() } <> 1"},
     {"CONSTRAINT FOR (n:D) REQUIRE COUNT { ()-[:R|S]->(n) } >= 1", "(n:D) WHERE NOT ()-[:R|S]->(n)"}},
    {{"CONSTRAINT FOR (a)-[:R]->(b) REQUIRE (a, b) IS UNIQUE", "(a)-[:R]->(b)<-[:R]-(a)"},
     {"CONSTRAINT FOR (a)-[:R]-(b) REQUIRE (a, b) IS UNIQUE", "(a)-[:R]-(b)-[:R]-(a)"}},
    {{"CONSTRAINT FOR p = ()-[:R]->+() REQUIRE acyclic(p)", "(n:N) WHERE EXISTS { (n)-[:R*]->(n) }"},
     {"CONSTRAINT FOR p = ()-[:R|S]->+() REQUIRE acyclic(p)", "(n:N) WHERE EXISTS { (n)-[:R|S*]->(n) }"}},
    {{"CONSTRAINT k FOR (n:N) REQUIRE n.id IS KEY", "(n:N) WHERE false"},
     {"CONSTRAINT k FOR (n:N) REQUIRE n.id IS UNIQUE", "(n:N) WHERE false"}},
};

class RulesLaw {
 public:
  RulesLaw(uint64_t seed, std::map<std::string, int>* seen) : random_(seed), seen_(*seen) {
    database_.set_follower([this](const graph::ChangeSetBytes& changes) { follow(changes); });
    must("ALTER DATABASE default SET OPTION nestedProperties 'ON'");
    must("CREATE (n:A:B:C:D {id: 0, x: 0, y: 0, m: 0})-[:R {w: 0}]->(n)-[:S]->(n) DETACH DELETE n");
    must(fmt::format("UNWIND range(0, {}) AS id CREATE (:N {{id: id}})", kNodes - 1));
    // With so many nodes, a statement's rules are proven in the background.
    if (seed % 2 == 0) must("UNWIND range(1, 1001) AS v CREATE (:Many {v: v})");
    must("CREATE USER bob SET PASSWORD 'secret password'");
    must("GRANT ROLE editor TO bob");
    must(pick({"DENY READ {y} ON GRAPH * TO editor", "DENY TRAVERSE ON GRAPH * NODES C TO editor",
               "DENY TRAVERSE ON GRAPH * RELATIONSHIPS S TO editor"}));
  }

  void run() {
    for (int step = 0; step < 150 && !testing::Test::HasFailure(); ++step) {
      if (step % 15 == 0) change_rules();
      else if (step % 2 == 0) write_alone();
      else write_concurrently();
      ASSERT_TRUE(obeys(admin_, rules_)) << absl::StrJoin(log_, "\n");
    }
    EXPECT_EQ(graph::state_sums(follower_.view()), graph::state_sums(database_.view()));
  }

 private:
  using Session = InProcessDatabase::Session;
  static constexpr uint64_t kNodes = 5;

  uint64_t below(uint64_t limit) { return random_() % limit; }
  std::string pick(std::initializer_list<const char*> texts) { return texts.begin()[below(texts.size())]; }

  QueryAnswer must(const std::string& text) {
    Result<QueryAnswer> answer = admin_.run(text);
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.error().message;
    return answer.ok() ? *answer : QueryAnswer();
  }

  void follow(const graph::ChangeSetBytes& changes) {
    graph::IdAllocator ids(follower_.view());
    graph::GraphTransaction replay(follower_.store().fork(follower_.store().head()), ids, nullptr);
    ASSERT_TRUE(replay.replay(changes, false).ok());
    follower_.store().append_head(replay.release_fork());
    follower_.store().advance_applied();
  }

  static bool obeys(Session& session, const std::vector<JudgedRule>& rules) {
    return std::ranges::all_of(rules, [&](const JudgedRule& rule) {
      return session.run(fmt::format("MATCH {} RETURN 1 LIMIT 1", rule.violations)).value().rows.empty();
    });
  }

  std::string any_write() {
    const std::string label = pick({"A", "A:B", "B", "B", "C", "D"}), type = pick({"R", "R", "S"});
    const std::string value = pick({"-1", "0", "1", "2", "null"});
    const std::string one = fmt::format("MATCH (a:N {{id: {}}}) ", below(kNodes));
    const std::string both = one + fmt::format("MATCH (b:N {{id: {}}}) ", below(kNodes));
    switch (below(14)) {
      case 0: return one + "SET a:" + label;
      case 1: return one + "REMOVE a:" + label;
      case 2: return one + fmt::format("SET a.{} = {}", pick({"x", "y"}), value);
      case 3: return one + fmt::format("SET a.x = a.x + {}", pick({"-1", "1"}));
      case 4: return one + "SET a.m = " + pick({"{k: 0}", "{k: 1}", "{}", "null"});
      case 5: return one + fmt::format("MATCH (a)-[r]->() SET r.w = {}", value);
      case 6: return one + fmt::format("MATCH (a)-[r:{}]->() DELETE r", type);
      case 7: return one + "MATCH ()-[r]->(a) DELETE r";
      case 8:
        return one + fmt::format("WITH a, a.id AS id DETACH DELETE a CREATE (:N:{} {{id: id, x: {}}})", label, value);
      case 9: return both + fmt::format("SET a:{} CREATE (a)-[:R]->(b)", label);
      default: return both + fmt::format("CREATE (a)-[:{}]->(b)", type);
    }
  }

  std::string specification() { return to_text(must("SHOW CURRENT GRAPH TYPE").rows.at(0).at(0)); }

  // Most draws keep only rules that the data obeys, or few would be accepted.
  void change_rules() {
    const bool is_careless = below(3) == 0;
    std::vector<JudgedRule> drawn;
    std::string text = fmt::format("CONSTRAINT many FOR (n:Many) REQUIRE n.v > -{}", below(3));
    for (const std::vector<JudgedRule>& alternatives : kJudgedRules) {
      const JudgedRule& rule = alternatives[below(alternatives.size())];
      if (below(3) == 0 || (!is_careless && !obeys(admin_, {rule}))) continue;
      drawn.push_back(rule);
      text += std::string(", ") + rule.definition;
    }
    const std::string before = specification();
    const Result<QueryAnswer> changed = admin_.run(log_.emplace_back("ALTER CURRENT GRAPH TYPE SET {" + text + "}"));
    ASSERT_EQ(changed.ok(), obeys(admin_, drawn)) << text << (changed.ok() ? "" : changed.error().message);
    ++seen_[changed.ok() ? "accepted rules" : "refused rules"];
    if (changed.ok()) rules_ = drawn;
    else EXPECT_EQ(specification(), before);
    const graph::Value shown = must("SHOW CURRENT GRAPH TYPE").rows.at(0).at(0);
    EXPECT_FALSE(must(fmt::format("ALTER CURRENT GRAPH TYPE SET {}", shown.as_string())).counters.contains_updates());
  }

  // The rules are checked at the commit, so the judge can see the transaction's result before that.
  void write_alone() {
    Session session(database_);
    const std::string user = below(3) == 0 ? "bob" : "";
    std::vector<std::string> statements(1 + below(3));
    session.log_in(user);
    session.begin();
    for (std::string& statement : statements) {
      statement = log_.emplace_back(any_write());
      const Result<QueryAnswer> answer = session.run(statement);
      if (answer.ok()) continue;
      ASSERT_TRUE(user == "bob" && answer.error().code == ErrorCode::kForbidden) << answer.error().message;
      ++seen_["forbidden"];
      return;
    }
    session.log_in("");
    const bool is_legal = obeys(session, rules_);
    Status committed;
    if (statements.size() == 1) {  // once more, as the lane runs it
      session.rollback();
      session.log_in(user);
      if (const Result<QueryAnswer> answer = session.run(statements[0]); !answer.ok()) committed = answer.error();
    } else {
      committed = session.commit();
    }
    // DETACH DELETE leaves the relationships that its user cannot see.
    if (user == "bob" && !committed.ok() && committed.error().detail == ErrorDetail::kRemainingRelationships) return;
    ASSERT_EQ(committed.ok(), is_legal) << absl::StrJoin(log_, "\n")
                                        << (committed.ok() ? "" : committed.error().message);
    ASSERT_TRUE(is_legal || committed.error().code == ErrorCode::kConstraintViolation);
    ++seen_[is_legal ? "legal" : "illegal"];
  }

  void write_concurrently() {
    std::vector<std::unique_ptr<Session>> sessions;
    for (int i = 0; i < 5; ++i) {
      Session& session = *sessions.emplace_back(std::make_unique<Session>(database_));
      if (i == 1) session.log_in("bob");
      session.begin();
      if (!session.run(log_.emplace_back(any_write())).ok()) sessions.pop_back();
    }
    for (const std::unique_ptr<Session>& session : sessions) {
      const Status committed = session->commit();
      if (!committed.ok() && committed.error().code == ErrorCode::kConflict) ++seen_["conflict"];
      ASSERT_TRUE(obeys(admin_, rules_)) << absl::StrJoin(log_, "\n");
    }
  }

  std::mt19937_64 random_;
  std::map<std::string, int>& seen_;
  InProcessDatabase database_, follower_;
  Session admin_{database_};
  std::vector<JudgedRule> rules_;
  std::vector<std::string> log_;
};

TEST(LawOfRules, EveryCommittedStateObeysThemAndOnlyViolationsAreRefused) {
  std::map<std::string, int> seen;
  for (uint64_t seed = 1; seed <= 24 && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    RulesLaw(seed, &seen).run();
  }
  for (const char* outcome : {"accepted rules", "refused rules", "legal", "illegal", "forbidden", "conflict"})
    EXPECT_GT(seen[outcome], 10) << outcome;
}

}  // namespace
}  // namespace graft::cypher
