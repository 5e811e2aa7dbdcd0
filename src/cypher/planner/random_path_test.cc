// Random path patterns on random small graphs with loops and parallel relationships. The oracle is the plain plan,
// which lists every path and filters afterwards; selections are made from its rows here.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <random>
#include <set>

#include "cypher/test_database.h"
#include "cypher/test_random_queries.h"
#include "testing/setting.h"

namespace graft::cypher {
namespace {

struct RandomPattern {
  std::string text;                      // from (a) to (b)
  std::string mode;                      // empty, or "ACYCLIC "
  std::string where;                     // about the path p and its parts; may be empty
  std::vector<std::string> identifiers;  // expressions that tell the matches of one path apart
  std::vector<std::string> inner;        // properties of single nodes and relationships between the ends
  bool one_variable_length = false, bounded = true;
};

class RandomPaths {
 public:
  explicit RandomPaths(uint32_t seed) : random_(seed) {}
  int below(int n) { return std::uniform_int_distribution<int>(0, n - 1)(random_); }
  std::string pick(const std::vector<std::string>& from) {
    return from[static_cast<size_t>(below(static_cast<int>(from.size())))];
  }

  std::string graph() {
    nodes_ = 3 + below(6);
    std::string text = "CREATE ";
    for (int i = 0; i < nodes_; ++i) {
      text += (i > 0 ? ", (n" : "(n") + std::to_string(i) + (below(3) > 0 ? ":N:A" : ":N") +
              " {id: " + std::to_string(i) + (below(6) > 0 ? ", x: " + number(4) : "") + "})";
    }
    for (int i = 0, count = 3 + below(7); i < count; ++i) {
      text += ", (n" + number(nodes_) + ")-[:" + pick({"R", "R", "S"}) + " {id: " + std::to_string(i) +
              (below(8) > 0 ? ", w: " + number(4) : "") + "}]->(n" + number(nodes_) + ")";
    }
    return text;
  }

  RandomPattern pattern() {
    RandomPattern p;
    conditions_ = {"all(e IN relationships(p) WHERE e.w > 0)",
                   "none(n IN nodes(p) WHERE n.x = 1)",
                   "NOT any(e IN relationships(p) WHERE e.w = 2)",
                   "all(n IN nodes(p)[1..-1] WHERE n:A)",
                   "all(n IN tail(nodes(p)) WHERE n.x <> 2)",
                   "all(n IN nodes(p)[..-1] WHERE (n)-[:R]->())",
                   "all(e IN relationships(p) WHERE e.w >= a.x)",
                   "all(n IN nodes(p) WHERE n.x <= b.x)",
                   "any(e IN relationships(p) WHERE e.w = 1)",
                   "length(p) > " + number(3),
                   "length(p) <= " + number(4),
                   number(4) + " = size(nodes(p))",
                   "length(p) % 2 = 1",
                   "allReduce(t = 0, e IN relationships(p) | 2 * t + e.w, t < 7)",
                   "allReduce(t = a.id, n IN nodes(p) | n.id - t, t <> 2)",
                   "allReduce(t = 0, n IN nodes(p) | t + 1, t <= b.id)",
                   "a.x < b.x",
                   "b:A",
                   "NOT (b)-->()"};
    p.text = "(a" + end_filter() + ")";
    for (int i = 0, parts = 1 + below(2) * below(3); i < parts; ++i) {
      const std::string n = std::to_string(i);
      if (i > 0) {
        p.text += "(m" + n + pick({"", "", ":A"}) + ")";
        p.identifiers.push_back("m" + n + ".id");
        p.inner.push_back("m" + n + ".id");
        conditions_.insert(conditions_.end(), {"m" + n + ".x > 0", "m" + n + ".x < b.x", "m" + n + " <> a"});
      }
      const std::string other = number(parts);  // a part on either side
      elsewhere_ = pick({"a.x", "b.x", "length(p) - 2", other == "0" ? "a.x" : "m" + other + ".x",
                         other == n ? "b.x" : "size([] + r" + other + ")"});
      add_part(n, i > 0 || parts > 1, &p);
      p.one_variable_length &= parts == 1;
    }
    if (below(4) == 0) p.mode = "ACYCLIC ";
    p.text += "(b" + end_filter() + ")";
    for (int i = below(2) * (1 + below(2)); i > 0; --i)
      p.where += (p.where.empty() ? " WHERE " : " AND ") + pick(conditions_);
    return p;
  }

 private:
  std::string number(int limit) { return std::to_string(below(limit)); }
  std::string end_filter() { return below(2) == 0 ? ":N {id: " + number(nodes_) + "}" : pick({"", "", ":A"}); }
  std::string hop(const std::string& variable, const std::string& more = "") {
    const std::string box = "[" + variable + pick({"", ":R", ":R", ":R|S"}) + more + "]";
    return pick({"-" + box + "->", "-" + box + "->", "<-" + box + "-", "-" + box + "-", "-" + box + "-"});
  }

  void add_part(const std::string& n, bool may_be_single, RandomPattern* p) {
    const std::string r = "r" + n, u = "u" + n, v = "v" + n, w = "w" + n, s = "s" + n;
    const int kind = below(may_be_single ? 10 : 7);
    if (kind >= 7) {
      p->text += hop(r);
      p->identifiers.push_back(r + ".id");
      p->inner.push_back(r + ".id");
      conditions_.push_back(r + ".w > 0");
      return;
    }
    const std::string range = kind < 3 ? pick({"*", "*", "*0..", "*2..", "*..3", "*0..2", "*2..4", "*3"})
                                       : pick({"+", "+", "*", "{2,}", "{1,2}", "{0,3}", "{2}", "{3,5}"});
    p->bounded &= range != "*" && range != "+" && !range.ends_with("..") && !range.ends_with(",}");
    p->one_variable_length = kind < 3;
    if (kind < 3) {
      p->text += hop(r, range + (below(6) == 0 ? " {w: " + pick({"1", elsewhere_}) + "}" : ""));
    } else if (kind < 5) {
      p->text += "((" + u + pick({"", "", ":A"}) + ")" + hop(r) + "(" + v + ")" +
                 pick({"", "", " WHERE " + r + ".w > 0", " WHERE " + u + ".x <= " + v + ".x",
                       " WHERE " + v + ".x >= " + elsewhere_}) +
                 ")" + range;
      p->identifiers.push_back("[n IN " + v + " | n.id]");
      conditions_.push_back("none(n IN " + u + " WHERE n.x = 0)");
      conditions_.push_back("allReduce(t = 0, n IN " + pick({u, v}) + " | 2 * t + n.id, t < 9)");
    } else {
      const bool nested = kind == 6 && below(2) == 0;
      p->text += "((" + u + ")" + hop(r) + "(" + v + ")" + hop(s, nested ? "*0..2" : "") + "(" +
                 (below(8) == 0 ? u : w) + ")" +
                 pick({"", " WHERE " + v + ":A", " WHERE " + r + ".w <> " + v + ".x",
                       nested ? "" : " WHERE " + r + ".w <= " + s + ".w"}) +
                 ")" + range;
      p->identifiers.push_back("[n IN " + u + " | n.id]");
    }
    p->identifiers.push_back("[e IN " + r + " | e.id]");
    conditions_.insert(conditions_.end(), {"all(e IN " + r + " WHERE e.w < 3)", "size(" + r + ") < 3",
                                           "allReduce(t = 1, e IN " + r + " | e.id - t, t < 4)"});
  }

  std::mt19937 random_;
  int nodes_ = 0;
  std::string elsewhere_;  // a number that the present part may read
  std::vector<std::string> conditions_;
};

class RandomPathSearch : public testing::Test {
 protected:
  // By pair of ends, then by length: the matches.
  using Matches = std::map<std::string, std::map<int64_t, std::multiset<std::string>>>;

  static Matches matches_of(InProcessDatabase& database, const std::string& match, const RandomPattern& p) {
    std::string text =
        match + " RETURN [a.id, b.id], length(p), [[e IN relationships(p) | e.id], [n IN nodes(p) | n.id]";
    for (const std::string& identifier : p.identifiers) text += ", " + identifier;
    const auto answer = database.run(text + "]");
    EXPECT_TRUE(answer.ok()) << text << "\n" << answer.error().message;
    Matches out;
    for (size_t i = 0; answer.ok() && i < answer->rows.size(); ++i) {
      const auto& row = answer->rows[i];
      out[graph::to_text(row[0])][row[1].as_integer()].insert(graph::to_text(row[2]));
    }
    return out;
  }

  static int64_t hits_of(const PlanDescription& plan) {
    int64_t hits = 0;
    for (const auto& [name, value] : plan.arguments) hits += name == "DbHits" ? value.as_integer() : 0;
    for (const PlanDescription& child : plan.children) hits += hits_of(child);
    return hits;
  }
  static int64_t hits_of(const QueryAnswer& answer) { return hits_of(answer.profile.value_or(PlanDescription())); }

  // Which paths of the last length are taken is free.
  static void expect_selection(const Matches& all, Matches given, size_t count, bool groups) {
    for (const auto& [ends, by_length] : all) {
      size_t left = count;
      for (const auto& [length, paths] : by_length) {
        if (left == 0) break;
        const std::multiset<std::string> chosen = std::move(given[ends][length]);
        given[ends].erase(length);
        ASSERT_EQ(chosen.size(), groups ? paths.size() : std::min(left, paths.size()))
            << ends << " of length " << length;
        ASSERT_TRUE(std::includes(paths.begin(), paths.end(), chosen.begin(), chosen.end())) << ends;
        left -= groups ? 1 : chosen.size();
      }
    }
    for (const auto& [ends, by_length] : given) ASSERT_TRUE(by_length.empty()) << "too many for " << ends;
  }

  void check_selector(RandomPaths& random, InProcessDatabase& database, const std::string& mode, const RandomPattern& p,
                      Matches all) {
    const size_t count = 1 + static_cast<size_t>(random.below(2) * random.below(4));
    const bool groups = random.below(2) == 0,
               function = p.mode.empty() && p.one_variable_length && count == 1 && random.below(2) == 0;
    std::string match = "MATCH " + mode + "p = SHORTEST " + std::to_string(count) + " " + p.mode +
                        (groups ? "GROUPS (" : "(") + p.text + p.where + ")";
    if (function) {
      match = "MATCH " + mode + "p = " + (groups ? "allShortestPaths(" : "shortestPath(") + p.text + ")" + p.where;
      for (auto& [ends, by_length] : all) {  // these functions know no round trips
        if (ends[1] == ends[4]) by_length.erase(by_length.upper_bound(0), by_length.end());
      }
    }
    if (random.below(3) == 0) match = "MATCH (a), (b) " + match;
    SCOPED_TRACE(match);
    expect_selection(all, matches_of(database, match, p), count, groups);
  }

  // A statement that needs few of the paths.
  static std::string question(RandomPaths& random, const std::string& mode, const RandomPattern& p) {
    const std::string match = "MATCH " + mode + "p = " + p.mode + p.text + p.where,
                      before = random.pick({"", "", "MATCH (a), (b) "});
    const std::string inner = p.inner.empty() ? "b.x" : random.pick(p.inner);
    return random.pick({
        before + match + " RETURN DISTINCT a.id, b.id",
        before + match + " RETURN DISTINCT a.id, " + inner + " AS i",
        before + match + " RETURN a.id, count(DISTINCT " + inner + ") AS c, min(length(p))",
        before + match + " RETURN DISTINCT a.id",
        before + match + " WITH a, b, p WITH a, b, size(nodes(p)) AS n RETURN a.id, b.id, min(n)",
        before + match + " RETURN a.id, min(length(p)), max(length(p))",
        match + " RETURN a.id, min(length(p))",
        "MATCH (a) " + match + " RETURN a.id, min(length(p) + 1)",
        match + " RETURN length(p) AS l ORDER BY l LIMIT 1",
        before + match + " RETURN length(p) AS l, b.id ORDER BY l, b.id LIMIT " + random.pick({"1", "3", "7"}),
        match + " RETURN b.id ORDER BY b.id DESC LIMIT " + random.pick({"1", "4"}),
        before + match + " WITH p LIMIT 1 RETURN count(*)",
        before + match + " RETURN a.id, b.id, count(*)",
        "MATCH (a), (b) WITH DISTINCT a, b " + match + " WITH a, b, p LIMIT 1000000 RETURN a.id, b.id, count(*)",
        "MATCH (a), (b) RETURN a.id, b.id, EXISTS { " + match + " } AS e",
        "MATCH (a) WHERE NOT EXISTS { " + match + " } RETURN a.id",
        "MATCH (a) OPTIONAL " + match + " RETURN a.id, b.id, min(length(p))",
        match + " RETURN b.id AS x UNION " + match + " RETURN a.id AS x",
        "MATCH " + mode + "p = " + p.mode + p.text + ", (a)-[t]-(c)" + p.where + " RETURN DISTINCT b.id, t.id",
    });
  }

  void check_pattern(RandomPaths& random, InProcessDatabase& plain, InProcessDatabase& unpruned,
                     InProcessDatabase& database) {
    const RandomPattern p = random.pattern();
    const std::string mode = p.mode.empty() && p.bounded && p.identifiers.size() <= 2 &&
                                     p.text.find('5') == std::string::npos && random.below(4) == 0
                                 ? "REPEATABLE ELEMENTS "
                                 : "";
    const std::string match = "MATCH " + mode + "p = " + p.mode + p.text + p.where;
    SCOPED_TRACE(match);
    const Matches all = matches_of(plain, match, p);
    with_matches_ += all.empty() ? 0 : 1;
    ASSERT_EQ(matches_of(database, random.pick({"", "MATCH (a), (b) "}) + match, p), all);
    for (int i = 0; i < 2; ++i) {
      check_selector(random, i == 0 && random.below(4) == 0 ? plain : database, mode, p, all);
      const std::string text = question(random, mode, p);
      const auto wanted = plain.run(text), given = database.run("PROFILE " + text);
      ASSERT_TRUE(wanted.ok() && given.ok()) << text << "\n" << (given.ok() ? wanted : given).error().message;
      ASSERT_EQ(rows_of(*given, false), rows_of(*wanted, false)) << text;
      constexpr int64_t kFewHits = 500;
      const int64_t hits = hits_of(*given);
      if (hits > kFewHits && !has_random_costs_ &&
          hits > kFewHits + 6 * hits_of(unpruned.run("PROFILE " + text).value()))
        costlier_with_pruning_.push_back(text);
    }
  }

  uint32_t with_matches_ = 0;
  std::vector<std::string> costlier_with_pruning_;
  bool has_random_costs_ = false;  // the two plans may then differ in more than pruning, so their work is not compared
};

TEST_F(RandomPathSearch, GivesWhatListingAllPathsGives) {
  constexpr uint32_t kPatternsPerGraph = 10;
  const uint32_t first = test_setting("GRAFT_PATH_SEED", 1U), graphs = test_setting("GRAFT_PATH_GRAPHS", 60U);
  for (uint32_t seed = first; seed < first + graphs && !HasFailure(); ++seed) {
    RandomPaths random(seed);
    has_random_costs_ = seed % 3 == 0;
    const uint32_t shake = has_random_costs_ ? seed : 0;
    // Where the work is not compared, summaries begin at once. random_fold_test.cc has the questions that are made for
    // them.
    const PathBudgets budgets =
        has_random_costs_ ? PathBudgets{.listing_work = 0, .work_per_listing = 64, .short_length = 0} : PathBudgets();
    InProcessDatabase plain(PlannerOptions{.optimise = false}),
        optimised(PlannerOptions{.shake = shake, .path_budgets = budgets}),
        unpruned(PlannerOptions{.disabled = PlannerOptions::bit(Optimisation::kPathPruning), .shake = shake});
    const std::string graph = random.graph();
    SCOPED_TRACE("seed " + std::to_string(seed) + ": " + graph);
    for (InProcessDatabase* database : {&plain, &unpruned, &optimised}) {
      ASSERT_TRUE(database->run("CREATE INDEX FOR (n:N) ON (n.id)").ok());
      ASSERT_TRUE(database->run(graph).ok());
    }
    for (uint32_t i = 0; i < kPatternsPerGraph && !HasFailure(); ++i) check_pattern(random, plain, unpruned, optimised);
  }
  EXPECT_GE(with_matches_, graphs * kPatternsPerGraph / 5);
  // A pruned search can cost more than listing all paths of so small a graph, for example if the search starts at the
  // right end, where allReduce() cannot stop it early. At most one statement in a thousand may be such a case.
  const uint32_t statements = 2 * graphs * kPatternsPerGraph;
  EXPECT_LE(costlier_with_pruning_.size(), statements / 1000) << testing::PrintToString(costlier_with_pruning_);
}

}  // namespace
}  // namespace graft::cypher
