#pragma once

#include <random>
#include <string>
#include <vector>

namespace graft::cypher {

// Random statements on the graphs of RandomQueries, in which many rows with repeated nodes meet a correlated pattern.
class RandomSubqueries {
 public:
  explicit RandomSubqueries(uint32_t seed) : random_(seed) {}

  // Each choice is a statement of its own, so that all compilers draw in the same order.
  std::string next() {
    std::string text = pick({"MATCH (a)--(b) WITH a, b", "MATCH (a), (b:A) WITH a, b",
                             "MATCH (a) OPTIONAL MATCH (a)-[:R]->(b) WITH a, b",
                             "MATCH (n)-->(b) WITH b, collect(n) AS ns UNWIND ns AS a WITH a, b"});
    text += pick({", 1 AS k ", ", a.x AS k ", " UNWIND [1, 1.0, 0] AS k "});
    text += pick({"", "", "WITH a, b, k ORDER BY a.id "});
    std::string clause = pick(
        {"MATCH # WITH a, b, c.id AS v", "OPTIONAL MATCH # WITH a, b, c.id AS v",
         "OPTIONAL MATCH # WITH a, b, count(c) AS v", "WITH a, b, COUNT { # } AS v", "WITH a, b, COUNT { # } > 1 AS v",
         "WITH a, b, EXISTS { # } AS v", "WITH a, b, k WHERE NOT EXISTS { # } WITH a, b, toString(k) AS v",
         "WITH a, b, reduce(s = 0, i IN [# | c.id] | s + i) AS v",
         "WITH a, b, [n IN [a, b] | COUNT { # AND c <> n }] AS v",
         "CALL (a, b, k) { MATCH # RETURN sum(c.id) + size(toString(k)) AS v }",
         "CALL (a, b, k) { MATCH # RETURN c.id AS v ORDER BY v DESC LIMIT 2 }", "MATCH # WITH a, b, 0 AS v",
         "MATCH # WITH a, b, count(*) AS v",
         "MATCH p = # WITH a, b, p, c.id AS v WHERE all(e IN relationships(p) WHERE e.w > 0) AND length(p) < 3",
         "MATCH # WITH a, b, c AS d, c.id AS v WHERE d.x <> 0 AND 6 / d.x > 2"});
    text += clause.replace(clause.find('#'), 1, pattern());
    return text + pick({" RETURN a.id, b.id, v", " RETURN DISTINCT v", " RETURN a.id, count(DISTINCT v)",
                        " RETURN v, count(*)", " RETURN v, a.id, b.id ORDER BY v DESC, a.id, b.id LIMIT 3",
                        " RETURN b.x, v ORDER BY b.x, v LIMIT 2"});
  }

 private:
  std::string pick(const std::vector<std::string>& choices) { return choices[random_() % choices.size()]; }
  std::string hop() {
    return pick({"-->", "--", "-[:R]->", "<-[:R|S]-", "-[:T]-", "-[:R*0..2]->", "-[:S*1..3]-", "-[*2]->"});
  }

  std::string pattern() {
    std::string text = "(a)" + hop();
    if (random_() % 3 == 0) text += "()" + hop();
    text += pick({"(c)", "(c)", "(c:A)"});
    if (random_() % 3 == 0) text += hop() + "(b)";
    return text + " WHERE " +
           pick({"true", "true", "c.x > 0", "c.x = k", "c.id < b.id", "c IN [a, b]", "c.s IS NOT NULL",
                 "c.x <> 0 AND 4 / c.x > 1"});
  }

  std::mt19937 random_;
};

}  // namespace graft::cypher
