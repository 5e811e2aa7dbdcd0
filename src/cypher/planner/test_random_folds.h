#pragma once

// Random small graphs with awkward values, and random questions about their paths, for random_fold_test.cc.

#include <array>
#include <random>
#include <string>
#include <vector>

namespace graft::cypher {

struct FoldQuestion {
  std::string text;
  bool sums = false;              // floats may differ in their last digits
  bool reads_all_values = false;  // so an overflow in the plain plan has to be an error in every plan
};

class RandomFolds {
 public:
  explicit RandomFolds(uint32_t seed) : random_(seed) {}
  int below(int n) { return std::uniform_int_distribution<int>(0, n - 1)(random_); }
  std::string pick(const std::vector<std::string>& from) {
    return from[static_cast<size_t>(below(static_cast<int>(from.size())))];
  }

  // It may have cycles, loops and parallel relationships. Restricted users see no Hidden node and no `w` of type S.
  std::string graph() {
    nodes_ = 3 + below(5);
    is_acyclic_ = below(3) == 0;
    numbers_ = std::array{kIntegers, kIntegers, kFloats, kMixed}[static_cast<size_t>(below(4))];
    odd_value_ = below(2) == 0 ? ""
                               : pick({"null", "null", "-2", "-2", "0.0 / 0.0", "1.0 / 0.0", "0.5", "'x'",
                                       "4611686018427387904", "3037000500", "9007199254740993"});
    std::string text = "CREATE ";
    for (int i = 0; i < nodes_; ++i) {
      text += (i > 0 ? ", (n" : "(n") + std::to_string(i) + pick({":N", ":N:A", ":N:A", ":N:A", ":N", ":N:Hidden"}) +
              " {id: " + std::to_string(i) + ", w: " + value() + ", t: " + value() + "})";
    }
    for (int count = 4 + below(is_acyclic_ ? 6 : 4); count > 0; --count) {
      const int to = is_acyclic_ ? 1 + below(nodes_ - 1) : below(nodes_);
      text += ", (n" + number(is_acyclic_ ? to : nodes_) + ")" + relationship() + "(n" + std::to_string(to) + ")";
    }
    return text;
  }

  std::string write() {
    const std::string some = "MATCH ()-[e {id: " + number(relationships_) + "}]->() ";
    return pick({some + "SET e.w = " + value(), some + "SET e.t = " + value(), some + "SET e.w = -3", some + "DELETE e",
                 "MATCH (n:N {id: " + number(nodes_) + "}) " + pick({"SET n:A", "REMOVE n:A", "SET n.w = " + value()}),
                 "MATCH (a:N {id: " + number(nodes_) + "}), (b:N {id: " + number(nodes_) + "}) CREATE (a)" +
                     relationship() + "(b)"});
  }

  // Every path, in an order that must not depend on the budgets.
  std::string listing() {
    const std::string pattern = new_pattern();
    return "MATCH p = " + pattern + " WHERE " + condition() + " RETURN [e IN relationships(p) | e.id], a.id, b.id";
  }

  FoldQuestion question() {
    const std::string pattern = new_pattern(), where = new_where();
    const std::string match = pick({"", "", "", "MATCH (a:N), (b:N) "}) + "MATCH p = " + mode_ + pattern + where;
    const int kind = below(10);
    if (kind < 3) return sum_question(match, where.empty());
    if (kind < 6) return {best_question(match)};
    if (kind < 8) return {distinct_question(match)};
    return {nested_question(pattern, where)};
  }

 private:
  std::string number(int limit) { return std::to_string(below(limit)); }
  std::string value() {
    if (!odd_value_.empty() && below(7) == 0) return odd_value_;
    if (numbers_ == kMixed) return pick({"1", "2", "3", "3", "2.5", "2.5"});  // 3 / 2 is less than 2.5 / 2
    return numbers_ == kFloats ? pick({"0.0", "0.1", "0.2", "0.3", "0.7", "1.0", "1.1", "2.6"}) : number(5);
  }
  std::string relationship() {
    return "-[:" + pick({"R", "R", "R", "S"}) + " {id: " + std::to_string(relationships_++) + ", w: " + value() +
           ", t: " + value() + "}]->";
  }
  std::string end() { return below(2) == 0 ? ":N {id: " + number(nodes_) + "}" : pick({":N", ":N", ":A"}); }
  std::string hop(const std::string& inside) {
    const std::string direction = below(5) == 0 ? pick({">", "<", "-"}) : direction_;
    return (direction == "<" ? "<-[" : "-[") + inside + (direction == ">" ? "]->" : "]-");
  }

  std::string new_pattern() {
    direction_ = pick({">", ">", ">", "<", "<", "-"});
    mode_ = below(8) == 0 ? "ACYCLIC " : "";
    lists_ = {"relationships(p)", "relationships(p)", "relationships(p)", "nodes(p)",
              pick({"nodes(p)[1..]", "nodes(p)[..-1]", "tail(nodes(p))", "reverse(relationships(p))",
                    "[x IN relationships(p) WHERE x.t > 1]", "[x IN relationships(p) | {w: x.t, t: x.w, id: x.id}]"})};
    positions_.clear();
    std::string text = "(a" + end() + ")";
    for (int i = 0, parts = 1 + below(2) * below(3); i < parts; ++i) {
      const std::string n = std::to_string(i);
      if (i > 0) text += "(m" + n + pick({"", "", ":A"}) + ")";
      if (i > 0) positions_.push_back("m" + n + ".id");
      text += part(n, parts > 1);
    }
    return text + "(b" + end() + ")";
  }

  std::string part(const std::string& n, bool may_be_single) {
    const std::string r = "r" + n, typed = r + pick({"", "", ":R", ":R|S"});
    const int kind = below(may_be_single ? 8 : 6);
    (kind >= 6 ? positions_ : lists_).push_back(kind >= 6 ? r + ".id" : r);
    if (kind >= 6) return hop(typed);
    if (kind < 4) return hop(typed + pick({"*", "*", "*", "*0..", "*2..", "*..3", "*0..4", "*2..4"}));
    lists_.push_back(pick({"u", "v"}) + n);
    return "((u" + n + ")" + hop(typed) + "(v" + n + ")" + (below(3) == 0 ? hop("") + "()" : "") +
           pick({"", "", " WHERE " + r + ".t > 0", " WHERE v" + n + ":A"}) + ")" +
           pick({"+", "+", "*", "{1,3}", "{2,}"});
  }

  std::string new_where() {
    std::string where;
    for (int i = below(3); i > 0; --i) where += (where.empty() ? " WHERE " : " AND ") + condition();
    return where;
  }
  std::string reduce(const std::string& initial, const std::string& step) {
    return "reduce(s = " + initial + ", e IN " + pick(lists_) + " | " + step + ")";
  }
  std::string linear_fold() {
    if (below(6) == 0) return pick({"length(p)", "size(" + pick(lists_) + ")"});
    return reduce(
        pick({"0", "1", "1", "1.0", "-1", "a.id"}),
        pick({"s + e.w", "s + e.w", "e.w + s + e.t", "s - e.w", "s * e.w", "s * e.w", "e.w * s / 2", "s * e.w / 4.0",
              "s / e.w", "s + coalesce(e.w, 1)", "CASE WHEN e.t > 1 THEN s + e.w ELSE s END"}));
  }
  std::string fold() {
    const std::string list = pick(lists_), less = pick({" < ", " <= ", " > ", " >= "});
    if (below(2) == 0) return linear_fold();
    return pick({reduce(pick({"2", "9", "-1"}), "CASE WHEN e.w" + less + "s THEN e.w ELSE s END"),
                 reduce(pick({"2", "9", "-1"}), "CASE WHEN s" + less + "e.w THEN s ELSE e.w END"),
                 reduce(pick({"-1", "9"}), "CASE WHEN e.t" + less + pick({"s", "s + 1"}) + " THEN e.w END"),
                 reduce("0", "CASE WHEN s + e.w" + less + "5 THEN s + e.w END"), reduce("0", "2 * s + e.w"),
                 reduce("0", "e.w - s"), reduce("9.0", "CASE WHEN e.t > 2 THEN e.w ELSE s / 2 END"),
                 "last(" + list + ").w", list + "[0].w", "head(" + list + ").t - last(" + list + ").t",
                 pick({"coll.min", "coll.max"}) + "([e IN " + list + " | e.w])"});
  }
  std::string neighbours() {
    const std::string list = pick(lists_), less = pick({" < ", " < ", " <= ", " > ", " = "});
    const bool from_one = below(3) == 0;
    const std::string x = list + (from_one ? "[i - 1]" : "[i]"), y = list + (from_one ? "[i]" : "[i + 1]");
    const std::string size = "size(" + list + ") - " + (from_one || below(10) == 0 ? "1" : "2");
    return pick({"all", "all", "all", "none"}) + "(i IN range(" + (from_one ? "1, " : "0, ") + size + ") WHERE " +
           pick({x + ".t" + less + y + ".t", x + ".t" + less + y + ".t", x + ".w + 1" + less + y + ".t",
                 y + ".t - " + x + ".t" + less + "2", x + ".t <= " + y + ".t AND " + y + ".w" + less + x + ".w",
                 x + ".t + " + x + ".w" + less + y + ".t OR " + x + ".w = 1"}) +
           ")";
  }
  std::string condition() {
    const std::string list = pick(lists_), less = pick({" < ", " <= ", " <= ", " > "});
    return pick({neighbours(), neighbours(), fold() + less + number(7), fold() + less + number(7),
                 reduce("0", "s + e.w") + " <= " + pick({"0.6", "4", "7", "a.id", "b.id"}), fold() + " IS NOT NULL",
                 pick({"any", "any", "single", "NOT all"}) + "(e IN " + list + " WHERE e.w" + less + "2)",
                 "allReduce(s = 0, e IN " + list + " | s + e.w, s" + less + "6)",
                 "allReduce(s = -1, e IN " + list + " | CASE WHEN e.t > s THEN e.t END, s IS NOT NULL)",
                 pick({"a <> b", "a IN nodes(p)[1..]", "2 IN [n IN nodes(p) | n.id]", "NOT (b)-[:S]->()"})});
  }

  std::string keys() {
    const std::string inner = positions_.empty() ? "b.id" : pick(positions_);
    return pick(
        {"", "", "b.id AS y, ", "a.id AS x, b.id AS y, ", "a.id AS x, ", inner + " AS i, ", "length(p) AS l, "});
  }

  FoldQuestion sum_question(const std::string& match, bool is_unfiltered) {
    const std::string sum =
        pick({"sum(", "sum(", "avg("}) + linear_fold() + pick({"", "", "", " * b.w", " / 2"}) + ") AS v";
    const std::string counts = pick({"count(*) AS c", "count(p) AS c", "sum(b.id) AS c", "count(" + fold() + ") AS c"});
    if (below(4) == 0) return {match + " RETURN " + keys() + counts + pick({"", ", max(length(p)) AS l2"})};
    if (below(5) == 0)
      return {match + " WITH a, b, " + linear_fold() + " AS f RETURN b.id, sum(f), min(f), count(*)", true};
    return {match + " RETURN " + keys() + sum + pick({"", ", " + counts}), true, is_unfiltered};
  }

  std::string best_question(const std::string& match) {
    const std::string value = fold(), order = " ORDER BY v" + pick({"", "", " DESC"});
    return pick({match + " RETURN " + keys() + pick({"min(", "max("}) + value +
                     pick({"", " + 1", " / 2", " / 2", " * -1"}) + ") AS v",
                 match + " RETURN " + keys() + pick({"min(", "max("}) + value + ") AS v",
                 match + " RETURN " + keys() + "min(" + value + ") AS v, max(" + fold() + ") AS u",
                 match + " RETURN " + value + " AS v" + order + " LIMIT 1",
                 match + " RETURN b.id AS y, " + value + " AS v" + order + ", y LIMIT 1",
                 match + " WITH *, " + value + " AS v" + order + " LIMIT 1 RETURN v, " + value + " AS again",
                 match + " WITH b, " + value + " AS v WHERE v <= 5 RETURN b.id, min(v)"});
  }

  std::string distinct_question(const std::string& match) {
    const std::string first = positions_.empty() ? "a.id" : pick(positions_);
    const std::string second = positions_.empty() ? "b.id" : pick(positions_);
    return pick({match + " RETURN DISTINCT " + keys() + first + " AS f", match + " RETURN DISTINCT a.id, b.id",
                 match + " RETURN DISTINCT " + keys() + first + " AS f, " + second + " AS s",
                 match + " RETURN " + keys() + "count(DISTINCT " + first + ") AS c",
                 match + " RETURN DISTINCT b.id, " + pick({fold(), condition()}) + " AS v",
                 match + " UNWIND " + pick(lists_) + " AS e RETURN " + keys() + "count(DISTINCT e.id) AS c",
                 match + " WITH b, nodes(p) AS ns UNWIND ns AS n WITH DISTINCT n WHERE n:A RETURN n.id"});
  }

  std::string nested_question(const std::string& pattern, const std::string& where) {
    const std::string match = "MATCH p = " + mode_ + pattern + where,
                      inner = positions_.empty() ? "b.id" : pick(positions_);
    const std::string cycle = "(a)" + hop(pick({"", ":R"}) + pick({"*", "*", "*2..", "*..3", "* {t: 1}"})) + "(a)";
    const std::string shortest =
        "MATCH p = SHORTEST 1 " + mode_ + "(" + pattern + (where.empty() ? " WHERE " + condition() : where) + ")";
    return pick(
        {"MATCH (a:N) RETURN a.id, COUNT { " + match + " } AS c",
         "MATCH (a:N), (b:N) RETURN a.id, b.id, EXISTS { " + match + " } AS e",
         "MATCH (a:N) OPTIONAL " + match + " RETURN a.id, count(DISTINCT " + inner + ") AS c",
         "MATCH (a:N) OPTIONAL " + match + " RETURN a.id, count(p) AS c",
         "MATCH (a:N) CALL (a) { " + match + " RETURN min(" + fold() + ") AS v, count(*) AS c } RETURN a.id, v, c",
         match + " WITH p LIMIT 1 RETURN count(length(p)) AS c",
         match + " MATCH (b)-[:S]-(c) RETURN DISTINCT " + inner + " AS i, c.id",
         pick({"", "MATCH (a:N), (b:N) "}) + shortest + " RETURN a.id, b.id, length(p)",
         "MATCH (a:N), (b:N) MATCH p = shortestPath((a)" + hop(pick({"r*", "r*0..", "r*..4"})) +
             "(b)) WHERE all(i IN range(0, size(r) - 2) WHERE r[i].t <= r[i + 1].t) RETURN a.id, b.id, length(p)",
         pick({"MATCH " + cycle + " RETURN a.id, count(*)", "MATCH (a:N) WHERE EXISTS { " + cycle + " } RETURN a.id"}),
         "MATCH " + cycle + " RETURN DISTINCT a.id"});
  }

  std::mt19937 random_;
  int nodes_ = 0, relationships_ = 0;
  bool is_acyclic_ = false;
  enum Numbers : uint8_t { kIntegers, kFloats, kMixed } numbers_ = kIntegers;
  std::string odd_value_;  // replaces some values, unless it is empty
  // Of the present pattern.
  std::string direction_, mode_;
  std::vector<std::string> lists_, positions_;
};

}  // namespace graft::cypher
