#pragma once

// Random statements that read and write. Their rows and their effect do not depend on the order of the rows.

#include <cstdint>
#include <random>
#include <string>
#include <vector>

namespace graft::cypher {

class RandomStatements {
 public:
  struct Pair {
    std::string plain, apart;
  };
  explicit RandomStatements(uint32_t seed) : random_(seed) {}

  // More nodes and relationships than fit in a batch.
  static std::vector<std::string> graph() {
    return {
        "CREATE CONSTRAINT FOR (n:A) REQUIRE n.u IS UNIQUE",
        "CREATE INDEX FOR (n:A) ON (n.k)",
        "CREATE INDEX FOR (n:A) ON (n.v)",
        "CREATE INDEX FOR (n:B) ON (n.k, n.v)",
        "CREATE INDEX FOR ()-[r:R]-() ON (r.w)",
        "CREATE INDEX FOR ()-[r:R]-() ON (r.i)",
        "UNWIND range(0, 39) AS i CREATE (n:A {u: i, k: i % 7, v: i % 3}) WITH n, i WHERE i % 3 = 0 SET n:B",
        "UNWIND range(40, 49) AS i CREATE (:B {u: i, k: i % 7, v: i % 3})",
        "UNWIND range(0, 59) AS i MATCH (a {u: i * 7 % 50}), (b {u: i * i % 50}) CREATE (a)-[:R {i: i, w: i % 5}]->(b)",
        "UNWIND range(60, 79) AS i MATCH (a {u: i % 50}), (b {u: i * 11 % 50}) CREATE (a)-[:S {i: i, w: i % 5}]->(b)"};
  }

  // plain_scan: the statement begins with a scan and has few clauses, so that it is likely to need no barrier.
  Pair next(bool plain_scan = false) {
    nodes_.clear();
    relationships_.clear();
    names_ = 0;
    many_rows_ = deleted_ = false;
    out_ = {};
    clause(plain_scan ? scan() : read());
    for (int n = plain_scan ? below(4) / 3 : below(3); n > 0; --n) clause(middle());
    updates(1 + below(2));
    if (below(plain_scan ? 9 : 3) == 0 && !deleted_) {
      clause(middle());
      updates(1);
    }
    const std::string result = returned();
    out_.plain += result;
    out_.apart += result;
    return out_;
  }

  // Many rows that find or create entities by keys, beside writes that change those keys. Each row's effect is the same
  // whichever of its matches comes first.
  std::string merging() {
    const std::string key = pick({"k", "v", "x"}), value = pick({"i % 9", "i % 9 * 1.0", "i / 3"});
    const std::string keyed =
        pick({":A", ":B", ":C", "", ":A:B", ":$(['A', 'B', 'C'][i % 3])"}) + " {" + key + ": " + value + "})";
    const std::string type = pick({":R", ":T", ":$(['R', 'S'][i % 2])"}), arrow = pick({"->", "-"});
    const std::string found =
        pick({"MERGE (n" + keyed, "MERGE (n" + keyed, "MERGE (h)-[" + type + "]" + arrow + "(n" + keyed,
              "MERGE (h)-[" + type + " {w: " + value + "}]" + arrow + "(n:B)",
              "MERGE (n:B {u: 45}) MERGE (h)-[" + type + " {" + pick({"w", "x"}) + ": " + value + "}]" + arrow + "(n)",
              "OPTIONAL MATCH (h)-[" + type + "]" + arrow + "(n" + keyed, "OPTIONAL MATCH (n" + keyed});
    const std::string change = pick({"SET n." + key + " = (i + 1) % 9", "REMOVE n." + key, "SET n:C", "REMOVE n:A:C",
                                     "SET n.c = 1", "CREATE (:A:C {" + key + ": i % 9 + 1})"});
    const std::string head = "MATCH (h:A {u: " + number(4) + "}) UNWIND range(0, 29) AS i ";
    switch (below(4)) {
      case 0: return head + found + " RETURN count(n) AS c";
      case 1: return head + "SET h." + key + " = 3 WITH h, i " + found + " RETURN count(n) AS c";
      case 2: return head + "CALL (h, i) { " + found + " WITH n WHERE n <> h AND i % 4 = 0 DETACH DELETE n }";
      default: return head + "CALL (h, i) { " + found + " " + change + " RETURN count(n) AS c } RETURN i, c";
    }
  }

 private:
  int below(int n) { return std::uniform_int_distribution<int>(0, n - 1)(random_); }
  std::string pick(const std::vector<std::string>& from) {
    return from[static_cast<size_t>(below(static_cast<int>(from.size())))];
  }
  std::string number(int n) { return std::to_string(below(n)); }
  std::string label() { return pick({"A", "A", "B"}); }
  std::string node() { return pick(nodes_); }
  std::string new_node() {
    nodes_.push_back("n" + std::to_string(names_++));
    return nodes_.back();
  }
  std::string new_relationship() {
    relationships_.push_back("r" + std::to_string(names_++));
    return relationships_.back();
  }

  std::vector<std::string> variables() const {
    std::vector<std::string> all = nodes_;
    all.insert(all.end(), relationships_.begin(), relationships_.end());
    return all;
  }
  std::string listed(const std::string& between = ", ") const {
    std::string out;
    for (const std::string& name : variables()) out += (out.empty() ? "" : between) + name;
    return out;
  }
  std::string barrier() const {
    std::string out = " WITH collect([" + listed() + "]) AS rows UNWIND rows AS row WITH ";
    const std::vector<std::string> all = variables();
    for (size_t i = 0; i < all.size(); ++i) out += (i > 0 ? ", row[" : "row[") + std::to_string(i) + "] AS " + all[i];
    return out + " ";
  }

  void clause(const std::string& text) {
    out_.plain += text + " ";
    out_.apart += text + barrier();
  }
  void updates(int n) {
    for (; n > 0; --n) clause(update());
    out_.plain += "WITH " + listed() + " ";
  }

  // ---- Reading
  std::string predicate(const std::string& n) {
    switch (below(13)) {
      case 0: return n + ".k >= " + number(6);
      case 1: return n + ".k = " + number(7);
      case 2: return n + ".k IN [" + number(7) + ", " + number(7) + "]";
      case 3: return n + ".v IS NOT NULL";
      case 4: return n + ".v < " + number(4);
      case 5: return "EXISTS { (" + n + ")-[:R]->() }";
      case 6: return "NOT EXISTS { (" + n + ")-[:R]->(:B) }";
      case 7: return "COUNT { (" + n + ")--() } > " + number(4);
      case 8: return n + ":B";
      case 9: return "EXISTS { (:A {k: " + n + ".v}) }";
      case 10: return n + ".u = " + number(50);
      case 11: return "COUNT { (m:B) WHERE m.k = " + n + ".k } > 1";
      default: return n + ".k > " + number(3) + " AND " + n + ".v >= " + number(2);
    }
  }
  std::string where(const std::string& n) { return below(3) == 0 ? "" : " WHERE " + predicate(n); }
  std::string hop() {
    const std::string type = pick({":R", ":R", ":S", ""});
    if (below(2) == 0) return "-[" + new_relationship() + type + "]" + pick({"->", "->", "-"});
    return "-[" + type + "]" + pick({"->", "-"});
  }

  std::string scan() {
    const std::string a = new_node();
    if (below(4) != 0) return "MATCH (" + a + pick({"", ":A", ":B"}) + ")" + (below(2) == 0 ? "" : where(a));
    const std::string over = hop();
    return "MATCH (" + a + ")" + over + "(" + new_node() + ")";
  }

  std::string read() {
    const std::string a = new_node();
    switch (below(12)) {
      case 0:
      case 1:
      case 2: return "MATCH (" + a + ":" + label() + ")" + where(a);
      case 3: return "MATCH (" + a + ")" + where(a);
      case 4:
      case 5: {
        const std::string over = hop(), b = new_node();
        return "MATCH (" + a + ":" + label() + ")" + over + "(" + b + ")" + where(pick({a, b}));
      }
      case 6: {
        const std::string b = new_node(), r = new_relationship();
        return "MATCH (" + a + ")-[" + r + ":R]->(" + b + ") WHERE " + r + ".w " + pick({">= ", "= ", "< "}) +
               number(5);
      }
      case 7: {
        const std::string b = new_node();
        return "MATCH (" + a + ":" + label() + "), (" + b + ":B) WHERE " + a + ".k = " + b + ".k";
      }
      case 8: return "UNWIND [" + number(7) + ", " + number(7) + ", " + number(7) + "] AS i MATCH (" + a + ":A {k: i})";
      case 9: {
        const std::string b = new_node();
        return "MATCH (" + a + ":A)-[:R*1..2]->(" + b + ") WITH DISTINCT " + a + ", " + b;
      }
      case 10: {
        const std::string b = new_node();
        return "MATCH (" + a + ":" + label() + ")-[:R]->(" + b + ")-[:R]->()" + where(b);
      }
      default:
        return "CALL () { MATCH (m:A) WHERE m.k > 3 RETURN m AS " + a + " UNION MATCH (m:B) RETURN m AS " + a + " }";
    }
  }

  std::string middle() {
    const std::string n = node();
    if (!many_rows_ && below(80) == 0) {  // more than a batch, also after operators that collect all rows
      many_rows_ = true;
      return "UNWIND range(1, 40) AS j WITH " + listed() + " ORDER BY " + total_order() + " LIMIT 1100";
    }
    switch (below(14)) {
      case 0:
      case 1:
      case 2: return "WITH " + listed() + " ORDER BY " + n + "." + pick({"k", "v", "k", "u"}) + pick({"", " DESC"});
      case 3:
      case 4:
        return "WITH " + listed() + " ORDER BY " + total_order() + " " + pick({"", "SKIP 2 "}) + "LIMIT " +
               std::to_string(1 + below(30));
      case 5: return "WITH DISTINCT " + listed();
      case 6: return "WITH " + listed() + ", count(*) AS c";
      case 7: return "UNWIND [1, 2] AS j WITH " + listed();
      case 8: return "WITH " + listed() + " WHERE " + predicate(n);
      case 9: return "OPTIONAL MATCH (" + n + ")-[:R]->(" + new_node() + ":" + label() + ")";
      case 10: {
        const std::string b = new_node();
        return "MATCH (" + b + ":" + label() + ") WHERE " + b + "." + pick({"k", "v"}) + " = " + n + ".k AND " + b +
               ".u < 9";
      }
      case 11: return "CALL (" + n + ") { MATCH (" + n + ")-[:R]->(m) RETURN m AS " + new_node() + " }";
      case 12:
        return "CALL (" + n + ") { MATCH (" + n + ")-[:R]->(m:A) RETURN count(m) AS c" + std::to_string(names_++) +
               " }";
      default: {
        const std::string b = new_node();
        return "CALL () { MATCH (m:A) WHERE m.v = 1 RETURN m AS " + b + " ORDER BY m.u LIMIT 2 }";
      }
    }
  }
  std::string total_order() const {
    std::string out;
    for (const std::string& n : nodes_) out += (out.empty() ? "" : ", ") + n + ".u";
    for (const std::string& r : relationships_) out += ", " + r + ".i";
    return out;
  }

  // ---- Writing: the result does not depend on the order of the rows
  std::string update() {
    const std::string n = node(), m = node(), key = pick({"k", "v"});
    switch (
        deleted_
            ? 8 + below(2)
            : below(relationships_.empty() ? 20 : 24)) {  // whether reading a deleted entity fails depends on the plan
      case 0:
      case 1: return "SET " + n + "." + key + " = " + n + "." + key + " + " + pick({"1", "2", "100"});
      case 2: return "SET " + n + "." + key + " = " + number(7);
      case 3: return "SET " + n + " += {k: " + number(7) + ", x: 1}";
      case 4: return "SET " + n + ":" + label();
      case 5: return "REMOVE " + n + ":" + label();
      case 6: return "REMOVE " + n + "." + key;
      case 7: deleted_ = true; return "DETACH DELETE " + n;
      case 8: return "CREATE (:" + label() + " {k: " + number(7) + ", v: 1})";
      case 9:
        return "CREATE (:A {k: " + number(7) + ", c: COUNT { (:" + label() + ") }, e: EXISTS { (:A {v: " + number(3) +
               "}) }})";
      case 10: return "CREATE (" + n + ")-[:R {w: " + number(5) + "}]->(" + m + ")";
      case 11: return "CREATE (" + n + ")-[:R {w: COUNT { (" + n + ")-[:R]->() }}]->(:B {k: " + number(7) + "})";
      case 12: {
        const std::string made = "m" + std::to_string(names_++);
        return "MERGE (" + made + ":A {k: " + number(12) + "}) ON CREATE SET " + made + ".v = 1 ON MATCH SET " + made +
               ".x = coalesce(" + made + ".x, 0) + 1";
      }
      case 13: return "MERGE (" + n + ")-[:" + pick({"R", "T"}) + "]->(" + m + ")";
      case 14: return "FOREACH (i IN [1, 2] | SET " + n + "." + key + " = " + n + "." + key + " + i)";
      case 15: return "FOREACH (i IN [1, 2] | CREATE (:" + label() + " {k: i}))";
      case 16: return "CALL (" + n + ") { SET " + n + "." + key + " = " + n + "." + key + " + 1 }";
      case 17:
        return below(2) == 0
                   ? "CALL (" + n + ") { MATCH (b:B) WHERE b.u = 3 OR b.u = 45 SET b.x = coalesce(b.x, 0) + 1 }"
                   : "CALL (" + n + ") { MATCH (b:A) WHERE b.v >= 0 SET b.v = b.v + 1 SET " + n + ".x = 1 }";
      case 18: return "SET " + n + ".c = COUNT { (:" + label() + ")-[:R]->() }, " + m + ".x = 1";
      case 19: return "SET " + n + ".x = 1" + (n == m ? "" : ", " + m + ".c = COUNT { (b:A) WHERE b.x = 1 }");
      case 20: return "SET " + pick(relationships_) + ".w = " + number(5);
      case 21: {
        const std::string r = pick(relationships_);
        return "SET " + r + ".w = " + r + ".w + 1";
      }
      case 22: deleted_ = true; return "DELETE " + pick(relationships_);
      default: return "SET " + pick(relationships_) + " += {w: 3}";
    }
  }

  std::string returned() {
    const std::string n = node();
    switch (deleted_ ? below(3) : below(9)) {
      case 0: return "RETURN count(*) AS c";
      case 1: return "MATCH (m:" + label() + ") RETURN count(m) AS c, sum(m.k) AS s";
      case 2: return "FINISH";
      case 3: return "RETURN " + n + ".u AS u, " + n + ".k AS k, " + n + ".v AS v";
      case 4: return "RETURN " + n + ".u AS u, " + n + ":B AS b, COUNT { (" + n + ")-[:R]->() } AS c";
      case 5: return "RETURN properties(" + n + ") AS p";
      case 6: return "MATCH (" + n + ")-[:R]->(m) RETURN count(m) AS c";
      case 7: return "MATCH (" + n + ")-[:R]->(m:" + label() + ") RETURN " + n + ".u AS u, count(*) AS c";
      default: return "MATCH (" + n + ")-[:R]->()-[:R]->(m) RETURN count(DISTINCT m) AS c, count(*) AS d";
    }
  }

  std::mt19937 random_;
  std::vector<std::string> nodes_, relationships_;
  int names_ = 0, next_unique_ = 100;
  bool many_rows_ = false, deleted_ = false;
  Pair out_;
};

}  // namespace graft::cypher
