#pragma once

// Random patterns on random small graphs with loops and parallel relationships, for tests that compare the answers to
// one query: it has one answer, apart from the order of the rows.

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "cypher/test_database.h"

namespace graft::cypher {

class RandomQueries {
 public:
  explicit RandomQueries(uint32_t seed) : random_(seed) {}

  std::vector<std::string> graph() {
    std::vector<std::string> out = {"CREATE INDEX FOR (n:A) ON (n.x)",      "CREATE INDEX FOR (n:B) ON (n.x, n.y)",
                                    "CREATE TEXT INDEX FOR (n:A) ON (n.s)", "CREATE INDEX FOR ()-[r:R]-() ON (r.w)",
                                    "CREATE INDEX FOR (n:C) ON (n.s)",      "CREATE POINT INDEX FOR (n:A) ON (n.p)"};
    const int nodes = 4 + below(9);
    std::string text = "CREATE ";
    for (int i = 0; i < nodes; ++i) {
      text += (i > 0 ? ", " : "") + std::string("(n") + std::to_string(i) + labels(2) + " {id: " + std::to_string(i);
      if (below(4) > 0) text += ", x: " + std::to_string(below(4));
      if (below(3) > 0) text += ", y: " + std::string(below(5) == 0 ? "'t'" : std::to_string(below(3)));
      if (below(3) > 0) text += ", s: '" + word() + "'";
      if (below(3) > 0)
        text += ", p: point({x: " + std::to_string(below(5)) + ", y: " + std::to_string(below(5)) + "})";
      text += "})";
    }
    const int relationships = below(3 * nodes);
    for (int i = 0; i < relationships; ++i) {
      text += ", (n" + std::to_string(below(nodes)) + ")-[:" + type() + " {w: " + std::to_string(below(4)) + "}]->(n" +
              std::to_string(below(nodes)) + ")";
    }
    out.push_back(text);
    if (below(2) == 0) out.emplace_back("MATCH (a)-[:R]->(b) SET a:A, b:B");  // labels that the counts prove
    return out;
  }

  std::string query() {
    nodes_.clear();
    relationships_.clear();
    std::string text = below(4) == 0 ? "UNWIND [0, 1, 2] AS u " : "";
    const bool unwound = unwound_ = !text.empty();
    if (below(8) == 0) return text + extremes();
    text += "MATCH " + patterns() + where(unwound);
    for (int n = nodes_.empty() ? 0 : below(6) - 3; n > 0; --n) text += filtering_with();
    if (!nodes_.empty() && below(6) == 0) {
      text += " MATCH (" + node() + ")";
      text += hop();
      text += pattern_node();
      text += where(unwound);
    }
    if (below(6) == 0) {  // connected by a value at most
      text += " MATCH (v" + either_label() + " {x: " + std::to_string(below(4)) + "})" +
              (below(2) == 0 ? "" : hop() + "(w)");
      if (below(2) == 0) text += " WHERE v.y = " + node() + ".x";
      nodes_.push_back("v");
    }
    if (below(5) == 0) {
      const std::string kept = node();
      unwound_ = false;
      text += " WITH " + kept + (below(2) == 0 ? "" : ", count(*) AS k") + " MATCH (" + kept + ")" + hop() + "(z)";
      nodes_ = {kept, "z"};
      relationships_.clear();
    } else if (below(6) == 0) {
      text += " OPTIONAL MATCH (" + node() + ")" + hop() + "(z" + (below(2) == 0 ? "" : either_label() + key()) + ")";
      nodes_.push_back("z");
    }
    return text + " RETURN " + result();
  }

 private:
  int below(int n) { return std::uniform_int_distribution<int>(0, std::max(0, n - 1))(random_); }
  std::string pick(const std::vector<std::string>& from) {
    return from[static_cast<size_t>(below(static_cast<int>(from.size())))];
  }
  std::string word() { return pick({"ab", "abc", "bc", "b", "xab", ""}); }
  std::string type() { return pick({"R", "S", "T"}); }
  std::string node() { return nodes_.empty() ? "a" : pick(nodes_); }
  std::string labels(int most) {
    std::string out;
    for (int i = below(most + 1); i > 0; --i) {
      const std::string label = pick({":A", ":B", ":C"});
      if (out.find(label) == std::string::npos) out += label;
    }
    return out;
  }

  std::string either_label() {
    if (below(4) == 0) return pick({":$('A')", ":$(['A', 'B'])", ":$any(['B'])", ":$any(['A', 'C'])", ":A:$('C')"});
    return pick({"", ":A", ":B", ":A|B", ":B|C"});
  }
  std::string number() {
    return unwound_ && below(2) == 0 ? pick({"u", "u + 1", "u * 1.0"}) : std::to_string(below(4));
  }
  std::string key() { return " {x: " + number() + (below(4) == 0 ? ", y: 1}" : "}"); }

  // Passes all variables on; the nodes perhaps under new names.
  std::string filtering_with() {
    const bool renamed = below(2) == 0;
    std::string text = pick({" WITH ", " WITH ", " WITH DISTINCT ", " WITH count(*) AS rows, "});
    text += node() + ".x AS px" + (unwound_ ? ", u" : "");
    for (const std::string& name : relationships_) text += ", " + name;
    for (std::string& name : nodes_) {
      text += ", " + name + (renamed ? " AS " + name + "2" : "");
      if (renamed) name += "2";
    }
    if (below(4) > 0) return text + where(unwound_);
    return text + pick({" WHERE px = " + number(), " WHERE px <> 0 WITH * WHERE 6 / px > 2"});
  }

  // min() and max() of properties with an index. B's y is of mixed types.
  std::string extremes() {
    const int kind = below(5);
    const std::string value = kind == 3 ? "a.y" : kind == 4 ? "r.w" : "a.x";
    const std::string pattern = kind == 0   ? "(a:A)" + hop() + pick({"()", "(:B {x: 1})", "(:A {id: 1})"})
                                : kind == 3 ? "(a:B {x: " + number() + "})"
                                : kind == 4 ? "(a)-[r:R]-()"
                                            : "(a:A)";
    std::string text = (below(4) == 0 ? "OPTIONAL MATCH " : "MATCH ") + pattern;
    text +=
        pick({"", "", " WHERE " + value + " < " + number(), " WHERE " + value + " IN [0, 2, 't']", " WHERE a.id > 2"});
    text += pick({" RETURN ", " RETURN ", unwound_ ? " RETURN u, " : " RETURN a.s AS s, "});
    const std::string least = "min(" + value + ") AS least", greatest = "max(" + value + ") AS greatest";
    return text + pick({least, greatest, least + ", " + greatest, greatest + ", count(*) AS n"});
  }

  std::string hop() {
    std::string inside;
    if (below(3) == 0 && relationships_.size() < 4) {
      relationships_.push_back("r" + std::to_string(relationships_.size()));
      inside = relationships_.back();
    }
    const int kind = below(6);
    if (kind > 0) inside += ":" + pick({"R", "S", "T", "R|S", "R", "R", "$('R')"});
    if (inside.starts_with("r") && below(4) == 0) inside += " {w: " + number() + "}";
    if (!inside.empty() && inside[0] == ':' && below(8) == 0) inside += pick({"*1..2", "*0..1", "*2", "*..3"});
    const std::string box = inside.empty() ? "" : "[" + inside + "]";
    switch (below(3)) {
      case 0: return "-" + box + "->";
      case 1: return "<-" + box + "-";
      default: return "-" + box + "-";
    }
  }

  std::string pattern_node() {
    if (below(8) == 0) return "(" + labels(1) + ")";
    if (!nodes_.empty() && below(3) == 0) return "(" + node() + ")";
    nodes_.push_back(std::string(1, static_cast<char>('a' + nodes_.size())));
    std::string text = "(" + nodes_.back() + (below(6) == 0 ? either_label() : labels(1));
    if (below(6) == 0) text += key();
    return text + ")";
  }

  std::string patterns() {
    std::string text;
    int hops = 1 + below(4);
    for (int paths = 1 + below(2); paths > 0 && hops >= 0; --paths) {
      text += (text.empty() ? "" : ", ") + pattern_node();
      for (int n = paths == 1 ? hops : below(hops + 1); n > 0; --n, --hops) {
        text += hop();
        text += pattern_node();
      }
    }
    return text;
  }

  std::string predicate(bool unwound) {
    const std::string a = node(), b = node();
    const std::string x = std::to_string(below(4)), y = std::to_string(below(3));
    switch (below(unwound ? 29 : 28)) {
      case 0: return a + " <> " + b;
      case 1: return "NOT " + a + " = " + b;
      case 2: return "NOT (" + a + ")-[:" + type() + "]-(" + b + ")";
      case 3: return "(" + a + ")-[:" + type() + "]->(" + b + ")";
      case 4: return "NOT EXISTS { (" + a + ")<-[:" + type() + "]-() }";
      case 5: return a + ".x = " + std::to_string(below(4));
      case 6: return a + ".x > " + std::to_string(below(3)) + " AND " + a + ":A";
      case 7: return a + ".x < " + b + ".x";
      case 8: return a + ":B AND " + a + ".x = 1 AND " + a + ".y >= 0";
      case 9: return a + ":A AND " + a + ".s CONTAINS 'b'";
      case 10: return a + ":A AND " + a + ".s ENDS WITH 'c'";
      case 11: return a + ":C AND " + a + ".s STARTS WITH 'ab'";
      case 12: return a + ".x IN [1, 2] AND " + a + ":A";
      case 13: return "COUNT { (" + a + ")-[:" + type() + "]-() } > " + std::to_string(below(3));
      case 14: return a + ":A AND point.distance(" + a + ".p, point({x: 2, y: 2})) < " + std::to_string(below(4));
      case 15: return a + ":A AND point.withinBBox(" + a + ".p, point({x: 1, y: 1}), point({x: 3, y: 4}))";
      case 16:
        return relationships_.empty() ? a + ":A OR " + b + ":B"
                                      : pick(relationships_) + ".w >= " + std::to_string(below(4));
      case 17: return a + ":B AND " + a + ".x IS NOT NULL AND " + a + ".y IS NOT NULL";
      case 18: return a + ":A AND (" + a + ".x = " + x + " OR " + a + ".s = '" + word() + "')";
      case 19: return a + ":A AND (" + a + ".x = " + x + " OR " + a + ".x IN [1, null, 2] OR 0 = " + a + ".x)";
      case 20:
        return "(" + a + ":A AND " + a + ".x = " + x + " OR " + a + ":B AND " + a + ".x = " + y + " AND " + a +
               ".y IS NOT NULL)";
      case 21: return a + ":A AND (" + a + ".x > " + x + " OR " + a + ".s STARTS WITH 'ab') AND " + a + ".id <> 2";
      case 22: return a + ".x = " + b + ".y";
      case 23: return a + ".x = " + b + ".y AND " + a + ".y = " + b + ".x";
      case 24:
        return relationships_.empty()
                   ? "(id(" + a + ") = " + x + " OR id(" + a + ") = " + y + ")"
                   : "(" + pick(relationships_) + ".w = " + x + " OR " + pick(relationships_) + ".w > 2)";
      case 25: return a + ":A|C AND (" + a + ".x = " + x + " OR " + a + ".s = '" + word() + "')";
      case 26: return "EXISTS { (" + a + ")-[:" + type() + "]-()-->(e" + labels(1) + ") WHERE e.x <= " + x + " }";
      case 27: return "NOT (" + a + ")-[:" + type() + "]->(" + labels(1) + " {x: " + x + "})";
      default: return a + ".x = u";
    }
  }

  std::string where(bool unwound) {
    if (nodes_.empty() || below(3) == 0) return "";
    std::string text = " WHERE " + predicate(unwound);
    for (int more = below(3); more > 0; --more) text += " AND " + predicate(unwound);
    return text;
  }

  std::string result() {
    const std::string a = node(), b = node();
    if (nodes_.empty()) return "count(*) AS n";
    switch (below(13)) {
      case 0:
      case 1: return "count(*) AS n";
      case 2: return a + ".id AS a, count(*) AS n";
      case 3: return a + ".id AS a, " + b + ".id AS b, count(*) AS n";
      case 4: return "DISTINCT " + a + ".id AS a";
      case 5: return "count(DISTINCT " + a + ") AS n, min(" + b + ".x) AS lo";
      case 6: return a + ".x AS a, sum(" + b + ".id) AS s, collect(DISTINCT " + b + ".id) <> [] AS c";
      case 7: return a + ".id AS a, COUNT { (" + a + ")" + hop() + "() } AS n";
      case 8: return a + ".id AS a, " + b + ".id AS b";
      case 9: return relationships_.empty() ? a + ".id AS a" : pick(relationships_) + ".w AS w, " + a + ".id AS a";
      case 10: return "size([(" + a + ")" + hop() + "(q) WHERE q <> " + b + " | q.id]) AS n, " + b + ".id AS b";
      case 11: return a + ".x AS a ORDER BY a";
      default: return a + ".x AS x, " + a + ".y AS y ORDER BY " + a + ".x DESC, y DESC";
    }
  }

  std::mt19937 random_;
  std::vector<std::string> nodes_, relationships_;
  bool unwound_ = false;  // `u` is in scope
};

// A text for each row; sorted unless the query orders them.
inline std::vector<std::string> rows_of(const QueryAnswer& answer, bool ordered) {
  std::vector<std::string> out;
  for (const auto& row : answer.rows) {
    std::string text;
    for (const graph::Value& v : row) text += graph::to_text(v) + " | ";
    out.push_back(text);
  }
  if (!ordered) std::sort(out.begin(), out.end());
  return out;
}

}  // namespace graft::cypher
