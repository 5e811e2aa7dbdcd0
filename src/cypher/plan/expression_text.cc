#include <string_view>

#include "cypher/plan/describe.h"

namespace graft::cypher {
namespace {

// The name of the variable that the expression reads or declares.
std::string variable_name(const Expr& e, std::span<const SlotInfo> slots) {
  return e.name.empty() && e.slot != kNoSlot && !slots.empty() ? slots[static_cast<size_t>(e.slot)].name : e.name;
}

std::string joined(const std::vector<Expr*>& parts, std::string_view separator, std::span<const SlotInfo> slots) {
  std::string text;
  for (const Expr* e : parts) {
    if (!text.empty()) text += separator;
    if (e != nullptr) text += to_text(*e, slots);
  }
  return text;
}

std::string labels_text(const LabelExpr& l, std::span<const SlotInfo> slots) {
  auto list = [&](std::string_view separator) {
    std::string text;
    for (const LabelExpr* c : l.children) text += (text.empty() ? "" : std::string(separator)) + labels_text(*c, slots);
    return text;
  };
  switch (l.kind) {
    case LabelExprKind::kName: return l.name;
    case LabelExprKind::kAnd: return list("&");
    case LabelExprKind::kOr: return "(" + list("|") + ")";
    case LabelExprKind::kNot: return "!" + list("");
    case LabelExprKind::kWildcard: return "%";
    case LabelExprKind::kDynamicAll: return "$(" + to_text(*l.dynamic, slots) + ")";
    case LabelExprKind::kDynamicAny: return "$any(" + to_text(*l.dynamic, slots) + ")";
  }
  return "";
}

std::string_view infix(ExprKind kind) {
  switch (kind) {
    case ExprKind::kAnd: return " AND ";
    case ExprKind::kOr: return " OR ";
    case ExprKind::kXor: return " XOR ";
    case ExprKind::kEqual: return " = ";
    case ExprKind::kNotEqual: return " <> ";
    case ExprKind::kLess: return " < ";
    case ExprKind::kLessEqual: return " <= ";
    case ExprKind::kGreater: return " > ";
    case ExprKind::kGreaterEqual: return " >= ";
    case ExprKind::kAdd: return " + ";
    case ExprKind::kSubtract: return " - ";
    case ExprKind::kMultiply: return " * ";
    case ExprKind::kDivide: return " / ";
    case ExprKind::kModulo: return " % ";
    case ExprKind::kPower: return " ^ ";
    case ExprKind::kConcat: return " || ";
    case ExprKind::kIn: return " IN ";
    case ExprKind::kStartsWith: return " STARTS WITH ";
    case ExprKind::kEndsWith: return " ENDS WITH ";
    case ExprKind::kContains: return " CONTAINS ";
    case ExprKind::kRegexMatch: return " =~ ";
    default: return "";
  }
}

std::string map_text(const Expr& e, size_t first, std::span<const SlotInfo> slots) {
  std::string text = e.all_properties ? ".*" : "";
  for (size_t i = first; i < e.names.size(); ++i) {
    text += (text.empty() ? "" : ", ") + e.names[i] + ": " + to_text(*e.children[i], slots);
  }
  return "{" + text + "}";
}

std::string case_text(const Expr& e, std::span<const SlotInfo> slots) {
  if (!e.name.empty()) return to_text(*e.children.back(), slots);  // planner/rewrite/path_summaries.h has made it
  size_t i = 0;
  std::string text = "CASE";
  if (e.has_subject) text += " " + to_text(*e.children[i++], slots);
  size_t end = e.children.size() - (e.has_default ? 1 : 0);
  for (; i + 1 < end; i += 2) {
    text += " WHEN " + to_text(*e.children[i], slots) + " THEN " + to_text(*e.children[i + 1], slots);
  }
  if (e.has_default) text += " ELSE " + to_text(*e.children.back(), slots);
  return text + " END";
}

std::string local_text(const Expr& e, std::span<const SlotInfo> slots) {
  std::string_view word = e.kind == ExprKind::kAll    ? "all"
                          : e.kind == ExprKind::kAny  ? "any"
                          : e.kind == ExprKind::kNone ? "none"
                                                      : "single";
  if (e.kind == ExprKind::kReduce) {
    const bool all = e.children.size() > 3;
    return (all ? "allReduce(" : "reduce(") + e.name + " = " + to_text(*e.children[0], slots) + ", " + e.name2 +
           " IN " + to_text(*e.children[1], slots) + " | " + to_text(*e.children[2], slots) +
           (all ? ", " + to_text(*e.children[3], slots) : "") + ")";
  }
  std::string inner = variable_name(e, slots) + " IN " + to_text(*e.children[0], slots);
  if (e.children[1] != nullptr) inner += " WHERE " + to_text(*e.children[1], slots);
  if (e.kind != ExprKind::kListComprehension) return std::string(word) + "(" + inner + ")";
  if (e.children[2] != nullptr) inner += " | " + to_text(*e.children[2], slots);
  return "[" + inner + "]";
}

std::string map_comprehension_text(const Expr& e, std::span<const SlotInfo> slots) {
  std::string text = "{" + e.name + (e.name2.empty() ? "" : ": " + e.name2) + " IN " + to_text(*e.children[0], slots);
  if (e.children[1] != nullptr) text += " WHERE " + to_text(*e.children[1], slots);
  return text + " | " + to_text(*e.children[2], slots) + ": " + to_text(*e.children[3], slots) + "}";
}

std::string after(const Expr& e, std::string_view suffix, std::span<const SlotInfo> slots) {
  return to_text(*e.children[0], slots) + std::string(suffix);
}

}  // namespace

std::string to_text(const Expr& e, std::span<const SlotInfo> slots) {
  if (std::string_view op = infix(e.kind); !op.empty()) {
    std::string text = joined(e.children, op, slots);
    return e.parenthesised ? "(" + text + ")" : text;
  }
  switch (e.kind) {
    case ExprKind::kLiteral: return graph::to_text(e.literal);
    case ExprKind::kParameter: return "$" + e.name;
    case ExprKind::kVariable: return variable_name(e, slots);
    case ExprKind::kCountStar: return "count(*)";
    case ExprKind::kProperty: return after(e, "." + e.name, slots);
    case ExprKind::kIndex: return after(e, "[" + to_text(*e.children[1], slots) + "]", slots);
    case ExprKind::kSlice: {
      auto part = [&](size_t i) { return e.children[i] != nullptr ? to_text(*e.children[i], slots) : std::string(); };
      return after(e, "[" + part(1) + ".." + part(2) + "]", slots);
    }
    case ExprKind::kHasLabels:
    case ExprKind::kHasType: return after(e, ":" + labels_text(*e.labels, slots), slots);
    case ExprKind::kList: return "[" + joined(e.children, ", ", slots) + "]";
    case ExprKind::kMap: return map_text(e, 0, slots);
    case ExprKind::kMapProjection: return after(e, map_text(e, 1, slots), slots);
    case ExprKind::kNot: return "NOT " + to_text(*e.children[0], slots);
    case ExprKind::kNegate: return "-" + to_text(*e.children[0], slots);
    case ExprKind::kPlus: return "+" + to_text(*e.children[0], slots);
    case ExprKind::kIsNull: return after(e, " IS NULL", slots);
    case ExprKind::kIsNotNull: return after(e, " IS NOT NULL", slots);
    case ExprKind::kIsTyped: return after(e, " IS :: " + to_text(*e.type), slots);
    case ExprKind::kIsNotTyped: return after(e, " IS NOT :: " + to_text(*e.type), slots);
    case ExprKind::kIsNormalized: return after(e, " IS NORMALIZED", slots);
    case ExprKind::kIsNotNormalized: return after(e, " IS NOT NORMALIZED", slots);
    case ExprKind::kFunction:
      return e.name + "(" + (e.distinct ? "DISTINCT " : "") + joined(e.children, ", ", slots) + ")";
    case ExprKind::kCase: return case_text(e, slots);
    case ExprKind::kListComprehension:
    case ExprKind::kAll:
    case ExprKind::kAny:
    case ExprKind::kNone:
    case ExprKind::kSingle:
    case ExprKind::kReduce: return local_text(e, slots);
    case ExprKind::kMapComprehension: return map_comprehension_text(e, slots);
    case ExprKind::kPatternComprehension: return "[pattern | ...]";
    case ExprKind::kPatternExpression: return "exists(pattern)";
    case ExprKind::kExists: return "EXISTS { ... }";
    case ExprKind::kCountSubquery: return "COUNT { ... }";
    case ExprKind::kCollectSubquery: return "COLLECT { ... }";
    case ExprKind::kShortestPath: return e.wants_list ? "allShortestPaths(...)" : "shortestPath(...)";
    case ExprKind::kPath: return "path(" + joined(e.children, ", ", slots) + ")";
    case ExprKind::kRecheck: return "deferred errors";
    case ExprKind::kUniqueRelationships: return "unique(" + joined(e.children, ", ", slots) + ")";
    default: return "";
  }
}

}  // namespace graft::cypher
