#pragma once

// Random statements for which it matters when and how often an expression is evaluated: with guards, expressions that
// fail, repeated subqueries, mixed numbers and writes. test.tick() counts its calls, and stands for rand().

#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace graft::cypher {

class RandomEvaluations {
 public:
  explicit RandomEvaluations(uint32_t seed) : random_(seed) {}

  // Node 1 is a hub. The nodes from 24 on have no relationships, and only their z is 0.
  static std::vector<std::string> graph() {
    return {
        "CREATE INDEX FOR (n:A) ON (n.x)",
        "CREATE INDEX FOR (n:B) ON (n.x, n.y)",
        "CREATE INDEX FOR (n:A) ON (n.id)",
        "CREATE INDEX FOR (n:A) ON (n.at)",
        "CREATE INDEX FOR ()-[r:R]-() ON (r.w)",
        R"(UNWIND range(0, 29) AS i CREATE (:$(['A', 'B', 'A'][i % 3]) {id: i, x: i % 4,
                 y: [1, 1.0, 2, 2.5, null][i % 5], z: 1 - i / 24, at: [i % 2, 0.5],
                 s: ['2020-01-01', 'n/a', '2018-01-01', null][i % 7 % 4]}))",
        R"(UNWIND range(0, 35) AS j MATCH (a {id: j * 7 % 20}), (b {id: CASE j % 3 WHEN 0 THEN 1 ELSE j * 5 % 24 END})
               CREATE (a)-[:$(['R', 'S'][j % 5 / 3]) {w: j % 4}]->(b))"};
  }

  struct Statement {
    std::string text;
    bool ordered = false, writes = false;
    bool needs_all_values = false;  // the answer needs every value, so no plan can avoid an error by skipping one
  };

  Statement next() {
    const char ending = "TTTLOOWW"[random_() % 8];
    const bool has_more = random_() % 2 == 0;
    return {.text = expand(std::string(has_more ? "@M @B @" : "@M @") + ending),
            .ordered = ending == 'O',
            .writes = ending == 'W',
            .needs_all_values = !has_more && ending == 'T'};
  }

 private:
  // Replaces each @X by one of the choices for X, and each # by the same one of the two nodes.
  std::string expand(const std::string& form) {
    const char node = "ab"[random_() % 2];
    std::string out;
    for (size_t i = 0; i < form.size(); ++i) {
      if (form[i] != '@') {
        out += form[i] == '#' ? node : form[i];
        continue;
      }
      const std::vector<std::string>& choices = grammar_.at(form[++i]);
      out += expand(choices[random_() % choices.size()]);
    }
    return out;
  }

  const std::map<char, std::vector<std::string>> grammar_ = {
      {'l', {"", ":A", ":B"}},
      {'h', {"-->", "<--", "-[:R]->", "-[:R]-", "<-[:S]-"}},
      {'n', {"0", "1", "1.0", "2", "2.5"}},
      // A MATCH that binds a and b
      {'M',
       {"MATCH (a@l)@h(b@l) WHERE @C", "MATCH (a@l)@h(@l)@h(b@l) WHERE @C", "MATCH (a@l)@h(b)@h()@h(a) WHERE @C",
        "MATCH (a@l)-[:R*1..2]->(b@l) WHERE @C", "MATCH (a:A), (b:B) WHERE a.x = b.y AND @C",
        "MATCH (a:A), (b:B) WHERE b.x <> 0 AND a.x = 2 / b.x AND @C", "MATCH (a@l) OPTIONAL MATCH (a)@h(b@l) WHERE @C",
        "MATCH (a@l)@h(b) WITH a, b WHERE @C",
        "UNWIND [0, 1, 2.0] AS u MATCH (a:A)@h(b) WHERE a.x = 2 / u AND u <> 0 AND @C",
        "MATCH (a@l) CALL (a) { MATCH (a)@h(b) WHERE @C RETURN b }"}},
      // Conditions: safe, guarded, failing and volatile ones
      {'C', {"@P", "@P AND @P", "@P AND @P", "@S AND (@P OR @P)", "NOT (@P AND @P)"}},
      {'P', {"@S", "@S", "@G", "@G", "@G", "@F", "@V"}},
      {'S',
       {"#.x >= @n", "#.y = @n", "#.x IN [1.0, 2]", "a.x <= b.y", "#.at = [1, 0.5]", "(#)@h(@l)", "NOT (a)-[:S]-(b)",
        "COUNT { (#)@h() } > 1", "1 < 2"}},
      {'G',
       {"#.x <> 0 AND 6 / #.x > 2", "6 / #.x > 2 AND NOT #.x IN [0, -1, -2]", "(6 / #.x > 2 OR #.x = 0)",
        "date(#.s) > date('2019-01-01') AND #.s <> 'n/a'", "a.x * b.x > 0 AND 6 / #.x > 1", "1 / #.z = 1",
        "COUNT { (#)-[:S]->() } > 0 AND 2 / COUNT { (#)-[:S]->() } > 1",
        "NOT (#)-->({x: 0}) AND EXISTS { (#)-->(e) WHERE 6 / e.x > 2 }"}},
      {'F', {"6 / #.x > 2", "6 / (#.id - 7) < 2", "date(#.s).year > 2019", "1 / (a.id - b.id - 1) = 0"}},
      {'V',
       {"test.tick() > 0", "test.tick() > -#.id", "#.x = sign(test.tick())",
        "COUNT { (#)@h() WHERE test.tick() > 0 } > 0", "apoc.util.validatePredicate(#.id = 7, 'refused', [])"}},
      // A clause between the MATCH and the ending
      {'B',
       {"WITH a, b WHERE @C", "WITH a, b, test.tick() AS t", "WITH a, b, test.tick() AS t WHERE @S",
        "WITH a, b, apoc.util.validatePredicate(#.id = 7, 'refused', []) AS ok", "WITH DISTINCT a, b WHERE @C",
        "MATCH (#)@h(c@l) WHERE @C", "OPTIONAL MATCH (#)@h(c)", "OPTIONAL MATCH (#)@h(c) WHERE @V",
        "CALL () { RETURN test.tick() AS t }", "UNWIND [test.tick(), 0] AS t WITH a, b WHERE @S"}},
      // Endings: T needs all rows, L does not, O is ordered, and W writes
      {'T',
       {"RETURN a.id, b.id", "RETURN count(*)", "RETURN #.id, count(*)", "RETURN count(#) > 0",
        "RETURN a.id, @C AND true AS v",  // a pattern alone may not be returned
        "RETURN count(DISTINCT test.tick())", "WITH #, test.tick() AS v RETURN #.id, count(DISTINCT v)",
        "RETURN #.id, COUNT { MATCH (#)@h() RETURN test.tick() }"}},
      {'L',
       {"RETURN DISTINCT #.id", "RETURN min(#.x)", "RETURN DISTINCT #.id, test.tick() > 0",
        "RETURN #.id, head([(#)@h(e) | 6 / e.z]), size([(#)@h(e) | e.x][..2])",
        "RETURN COLLECT { MATCH (#)@h(e) RETURN e.id ORDER BY e.id }[1]"}},
      {'O',
       {"RETURN a.id, b.id, 6 / #.x ORDER BY a.id DESC, b.id LIMIT 2",
        "RETURN #.id, test.tick() > 0, COUNT { (#)@h() } ORDER BY #.id SKIP 1 LIMIT 3",
        "RETURN DISTINCT #.id, COUNT { (#)--() } ORDER BY COUNT { (#)--() } DESC, #.id LIMIT 3",
        "RETURN #.x, sum(COUNT { (#)-->() }) ORDER BY sum(COUNT { (#)-->() }), #.x"}},
      {'W',
       {"DETACH DELETE #", "SET #.x = 0, #.z = 0", "SET #.seen = test.tick() > 0",
        "WITH # WHERE # IS NOT NULL MERGE (m:A {at: [#.x, 0.5]}) RETURN count(*)",
        "CREATE (:A {x: #.y}) WITH count(*) AS made MATCH (m:A {x: 1}) RETURN made, count(m)",
        "WITH #, COUNT { (#)--() } AS d ORDER BY #.id LIMIT 3 DETACH DELETE # RETURN d"}},
  };
  std::mt19937 random_;
};

}  // namespace graft::cypher
