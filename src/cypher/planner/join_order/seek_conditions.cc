#include "cypher/planner/join_order/seek_conditions.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "base/work_meter.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/query_graph.h"
#include "cypher/semantic/analyzer.h"
#include "graph/search/computed_keys.h"

namespace graft::cypher {
namespace {

// Returns the comparison with its sides exchanged, or nullopt if `kind` is not a comparison.
std::optional<ExprKind> mirrored(ExprKind kind) {
  switch (kind) {
    case ExprKind::kEqual: return kind;
    case ExprKind::kLess: return ExprKind::kGreater;
    case ExprKind::kLessEqual: return ExprKind::kGreaterEqual;
    case ExprKind::kGreater: return ExprKind::kLess;
    case ExprKind::kGreaterEqual: return ExprKind::kLessEqual;
    default: return std::nullopt;
  }
}

bool is_call(const Expr* e, std::string_view name) {
  return e->kind == ExprKind::kFunction && e->function != nullptr && e->function->name == name;
}

bool is_literal_of(const Expr* e, graph::ValueType type) {
  return e->kind == ExprKind::kLiteral && e->literal.type() == type;
}

// A literal prefix of every string that matches the regular expression. Only simple expressions are analysed.
std::string_view literal_prefix(std::string_view pattern) {
  if (pattern.find_first_of("|(\\") != std::string_view::npos) return {};
  if (pattern.starts_with('^')) pattern.remove_prefix(1);
  size_t end = pattern.find_first_of(".[]{})*+?^$");
  if (end == std::string_view::npos || pattern[end] == '.' || pattern[end] == '[') return pattern.substr(0, end);
  // A quantifier may follow the last character, so that is left out with all its bytes.
  if (end > 0) --end;
  while (end > 0 && (pattern[end] & 0xC0) == 0x80) --end;
  return pattern.substr(0, end);
}

// The items of a list that is written out, also if it has been folded into a literal. Otherwise none.
std::vector<Expr*> items_of(const Expr* list, size_t most, Arena* arena) {
  std::vector<Expr*> items;
  if (is_literal_of(list, graph::ValueType::kList)) {
    for (size_t i = 0; i < std::min(most, list->literal.items().size()); ++i)
      items.push_back(literal_of(list->literal.items()[i], arena));
  }
  if (list->kind == ExprKind::kList) items = list->children;
  if (items.size() > most) items.resize(most);
  return items;
}

class Implications {
 public:
  explicit Implications(Arena* arena) : arena_(arena) {}
  std::vector<Expr*> take() { return std::move(found_); }

  // e is true.
  void add(Expr* e) {
    WorkMeter::steps(1 + e->children.size());
    found_.push_back(e);
    if (e->kind == ExprKind::kNot) return add_false(e->children[0]);
    if (e->kind == ExprKind::kOr) return add_shared_bounds(e);
    if (e->kind == ExprKind::kAny) return add_any(e);
    if (e->kind == ExprKind::kAnd) {
      for (Expr* part : e->children) add(part);
    }
    if (!is_value_test(e) && !is_one_of(e, {ExprKind::kIn, ExprKind::kRegexMatch})) return;
    std::vector<Expr*> sides = e->children;
    for (Expr*& side : sides) side = with_static_key(side);
    if (sides != e->children) return add(e->kind, sides);
    if (sides.size() != 2) return;
    add_comparison(e->kind, sides[0], sides[1]);
    const std::optional<ExprKind> kind = mirrored(e->kind);
    if (kind && sides[0]->kind != sides[1]->kind) add_comparison(*kind, sides[1], sides[0]);
  }

 private:
  void add(ExprKind kind, std::vector<Expr*> children) { add(make_expr(kind, std::move(children), arena_)); }

  Expr* with_static_key(Expr* e) const {
    if (e->kind != ExprKind::kIndex || !is_literal_of(e->children[1], graph::ValueType::kString)) return e;
    Expr* property = make_expr(ExprKind::kProperty, {e->children[0]}, arena_);
    property->name = e->children[1]->literal.as_string();
    return property;
  }

  // NOT a < b does not imply a >= b: both comparisons are false for NaN.
  void add_false(Expr* e) {
    if (e->kind == ExprKind::kNot) add(e->children[0]);
    if (e->kind == ExprKind::kNotEqual) add(ExprKind::kEqual, e->children);
    if (e->kind == ExprKind::kIsNull) add(ExprKind::kIsNotNull, e->children);
    if (e->kind != ExprKind::kOr) return;
    for (Expr* part : e->children) add_false(part);
  }

  void add_comparison(ExprKind kind, Expr* a, Expr* b) {
    if (kind == ExprKind::kIn && b->kind == ExprKind::kList && b->children.size() == 1)
      add(ExprKind::kEqual, {a, b->children[0]});
    if (kind == ExprKind::kRegexMatch && is_literal_of(b, graph::ValueType::kString)) {
      const std::string_view prefix = literal_prefix(b->literal.as_string());
      if (!prefix.empty()) add(ExprKind::kStartsWith, {a, literal_of(graph::Value::string(prefix), arena_)});
    }
    if (mirrored(kind) && a->kind == ExprKind::kList) add_items(kind, a->children, b);
    if (kind != ExprKind::kEqual || b->kind != ExprKind::kLiteral) return;
    if (b->literal.type() == graph::ValueType::kBoolean) b->literal.as_boolean() ? add(a) : add_false(a);
    if (is_call(a, "coalesce") && a->children.size() == 2 && a->children[1]->kind == ExprKind::kLiteral &&
        compare_equal(a->children[1]->literal, b->literal) != 1)
      add(kind, {a->children[0], b});
  }

  // Equal lists agree in all items. Otherwise the first item decides first.
  void add_items(ExprKind kind, const std::vector<Expr*>& items, const Expr* other) {
    const std::vector<Expr*> others = items_of(other, items.size(), arena_);
    for (size_t i = 0; i < others.size() && (i == 0 || kind == ExprKind::kEqual); ++i)
      add(or_equal(kind), {items[i], others[i]});
  }

  static ExprKind or_equal(ExprKind kind) {
    return kind == ExprKind::kLess ? ExprKind::kLessEqual : kind == ExprKind::kGreater ? ExprKind::kGreaterEqual : kind;
  }

  // any(x IN list WHERE n.k = x)
  void add_any(const Expr* any) {
    const Expr* test = any->children[1];
    for (size_t side = 0; side < 2 && test->kind == ExprKind::kEqual; ++side) {
      Expr *item = test->children[side], *other = test->children[1 - side];
      if (item->kind == ExprKind::kVariable && item->slot == any->slot && slots_of(other, {any->slot}).empty())
        add(ExprKind::kIn, {other, any->children[0]});
    }
  }

  void add_shared_bounds(const Expr* either) {
    std::vector<std::vector<Expr*>> alternatives;
    for (Expr* alternative : either->children) {
      Implications implied(arena_);
      implied.add(alternative);
      alternatives.push_back(implied.take());
    }
    for (const Expr* first : alternatives[0]) {
      if (!mirrored(first->kind)) continue;
      for (const ExprKind bound : {ExprKind::kLessEqual, ExprKind::kGreaterEqual}) {
        const auto has_bound = [&](const std::vector<Expr*>& conditions) {
          WorkMeter::steps(conditions.size());
          return std::ranges::any_of(conditions, [&](const Expr* e) { return implies(e, bound, first->children); });
        };
        if (implies(first, bound, first->children) && std::ranges::all_of(alternatives, has_bound))
          found_.push_back(make_expr(bound, first->children, arena_));
      }
    }
  }

  // Whether e implies `sides[0] bound sides[1]`.
  static bool implies(const Expr* e, ExprKind bound, const std::vector<Expr*>& sides) {
    const auto fits = [&](ExprKind kind, size_t left) {
      return (kind == ExprKind::kEqual || or_equal(kind) == bound) && same_expression(e->children[left], sides[0]) &&
             same_expression(e->children[1 - left], sides[1]);
    };
    const std::optional<ExprKind> mirror = mirrored(e->kind);
    return mirror && (fits(e->kind, 0) || fits(*mirror, 1));
  }

  Arena* arena_;
  std::vector<Expr*> found_;
};

}  // namespace

std::vector<Expr*> implied_conditions(Expr* predicate, Arena* arena) {
  if (!is_repeatable(predicate)) return {};  // both the seek and the filter evaluate the operands
  Implications implications(arena);
  implications.add(predicate);
  std::vector<Expr*> out = implications.take();
  std::erase(out, predicate);
  return out;
}

bool KeyConditions::is_property(const Expr* e) const {
  for (auto key = inner_path_.rbegin(); key != inner_path_.rend(); ++key, e = e->children[0])
    if (e->kind != ExprKind::kProperty || e->name != *key) return false;
  return e->kind == ExprKind::kProperty && e->name == key_ && e->children[0]->kind == ExprKind::kVariable &&
         e->children[0]->slot == entity_;
}

Expr* KeyConditions::operand(const SeekCondition& condition, ExprKind kind) const {
  const Expr* e = condition.expression;
  if (e->kind == kind && is_property(e->children[0]) && known_(e->children[1])) return e->children[1];
  return mirrored(e->kind) == kind && is_property(e->children[1]) && known_(e->children[0]) ? e->children[0] : nullptr;
}

bool KeyConditions::by_first(ExprKind kind, SeekKind seek, SeekKey* out) {
  for (const SeekCondition& condition : conditions_) {
    Expr* value = operand(condition, kind);
    if (value == nullptr) continue;
    *out = {seek, value};
    used_ = {condition};
    return true;
  }
  return false;
}

bool KeyConditions::by_values(SeekKey* out) {
  const bool equal = by_first(ExprKind::kEqual, SeekKind::kEqual, out);
  return (equal && !used_[0].implied) || by_first(ExprKind::kIn, SeekKind::kIn, out) || equal;
}

bool KeyConditions::by_items(SeekKey* out, Arena* arena) {
  std::vector<Expr*> items;
  used_.clear();
  for (const SeekCondition& condition : conditions_) {
    const Expr* e = condition.expression;
    if (e->kind != ExprKind::kIn || !is_property(e->children[1]) || !known_(e->children[0])) continue;
    // A further item may be guarded by the first, so it must not fail.
    if (!items.empty() && !is_one_of(e->children[0], {ExprKind::kLiteral, ExprKind::kParameter, ExprKind::kVariable}))
      continue;
    items.push_back(e->children[0]);
    used_.push_back(condition);
  }
  if (items.size() == 1) *out = {SeekKind::kEqual, items[0]};
  if (items.size() > 1)
    *out = {.kind = SeekKind::kIn, .lower = make_expr(ExprKind::kList, items, arena), .needs_all_values = true};
  if (!items.empty()) return true;
  for (const SeekCondition& condition : conditions_) {
    if (!seeks_any_item(condition.expression, out)) continue;
    used_ = {condition};
    return true;
  }
  return false;
}

// any(x IN values WHERE x IN n.k), any(x IN n.k WHERE x IN values), any(x IN n.k WHERE x = value) or coll.hasAnyOf()
bool KeyConditions::seeks_any_item(const Expr* any, SeekKey* out) const {
  for (size_t side = 0; side < 2 && is_call(any, "coll.hasAnyOf"); ++side) {
    if (!is_property(any->children[side]) || !known_(any->children[1 - side])) continue;
    *out = {SeekKind::kIn, any->children[1 - side]};
    return true;
  }
  if (any->kind != ExprKind::kAny) return false;
  Expr *list = any->children[0], *test = any->children[1];
  if (!is_one_of(test, {ExprKind::kIn, ExprKind::kEqual})) return false;
  const auto is_item = [&](const Expr* e) { return e->kind == ExprKind::kVariable && e->slot == any->slot; };
  const size_t side = test->kind == ExprKind::kEqual && is_item(test->children[1]) ? 1 : 0;
  Expr* other = test->children[1 - side];
  if (!is_item(test->children[side]) || !slots_of(other, {any->slot}).empty()) return false;
  if (test->kind == ExprKind::kIn && is_property(other)) std::swap(list, other);
  if (!is_property(list) || !known_(other)) return false;
  *out = {test->kind == ExprKind::kIn ? SeekKind::kIn : SeekKind::kEqual, other};
  return true;
}

bool KeyConditions::by_substring(SeekKey* out) {
  return by_first(ExprKind::kContains, SeekKind::kContains, out) ||
         by_first(ExprKind::kEndsWith, SeekKind::kEndsWith, out);
}

bool KeyConditions::by_bounds(SeekKey* out) {
  *out = {SeekKind::kRange};
  used_.clear();
  const bool prefix = by_first(ExprKind::kStartsWith, SeekKind::kPrefix, out);
  for (const SeekCondition& condition : conditions_) {
    const Expr* e = condition.expression;
    if (e->kind == ExprKind::kIsNotNull && is_property(e->children[0])) used_.push_back(condition);
    for (const ExprKind kind : {ExprKind::kLess, ExprKind::kLessEqual, ExprKind::kGreater, ExprKind::kGreaterEqual}) {
      const SeekBound bound{operand(condition, kind), kind == ExprKind::kLess || kind == ExprKind::kLessEqual,
                            kind == ExprKind::kLessEqual || kind == ExprKind::kGreaterEqual};
      if (bound.value == nullptr) continue;
      if (Expr*& end = bound.upper ? out->upper : out->lower; end == nullptr && !prefix) {
        end = bound.value;
        (bound.upper ? out->upper_inclusive : out->lower_inclusive) = bound.inclusive;
        used_.push_back(condition);
      } else if (is_repeatable(bound.value)) {
        out->further.push_back(bound);
        used_.push_back({e, condition.predicate, true});
      }
    }
  }
  if (out->lower == nullptr && out->upper == nullptr) used_.clear();
  return !used_.empty();
}

bool KeyConditions::by_existence(SeekKey* out) {
  *out = {SeekKind::kExists};
  used_.clear();
  for (const SeekCondition& condition : conditions_) {
    const Expr* e = condition.expression;
    if (!condition.implied && e->kind == ExprKind::kIsNotNull && is_property(e->children[0]))
      used_.push_back(condition);
  }
  return !used_.empty();
}

bool KeyConditions::by_area(SeekKey* out) const {
  for (const SeekCondition& condition : conditions_) {
    const Expr* e = condition.expression;
    if (is_call(e, "point.withinBBox") && is_property(e->children[0]) && known_(e->children[1]) &&
        known_(e->children[2])) {
      *out = {SeekKind::kBox, e->children[1], e->children[2]};
      return true;
    }
    const bool below = is_one_of(e, {ExprKind::kLess, ExprKind::kLessEqual});
    if (!below && !is_one_of(e, {ExprKind::kGreater, ExprKind::kGreaterEqual})) continue;
    const Expr* call = e->children[below ? 0 : 1];
    Expr* bound = e->children[below ? 1 : 0];
    if (!is_call(call, "point.distance") || !known_(bound)) continue;
    for (size_t side = 0; side < 2; ++side) {
      if (!is_property(call->children[side]) || !known_(call->children[1 - side])) continue;
      *out = {SeekKind::kDistance, call->children[1 - side], bound};
      return true;
    }
  }
  return false;
}

bool KeyConditions::is_null_without_property(const Expr* e) const {
  const bool passes_null_on = (is_value_test(e) && !is_one_of(e, {ExprKind::kIsNull, ExprKind::kIsNotNull})) ||
                              is_arithmetic(e) ||
                              is_one_of(e, {ExprKind::kNot, ExprKind::kRegexMatch, ExprKind::kProperty});
  return is_property(e) || (passes_null_on && std::ranges::any_of(e->children, [&](const Expr* c) {
                              return is_null_without_property(c);
                            }));
}

bool KeyConditions::demands_property(const Expr* e) const {
  const auto demands = [&](const Expr* part) { return demands_property(part); };
  switch (e->kind) {
    case ExprKind::kAnd: return std::ranges::any_of(e->children, demands);
    case ExprKind::kOr: return std::ranges::all_of(e->children, demands);
    case ExprKind::kIn: return is_null_without_property(e->children[0]) || is_null_without_property(e->children[1]);
    case ExprKind::kIsTyped: return e->type->not_null && is_null_without_property(e->children[0]);
    case ExprKind::kAny:
    case ExprKind::kIsNotNull: return is_null_without_property(e->children[0]);
    default: return is_null_without_property(e);
  }
}

bool KeyConditions::demand_property() const {
  return std::ranges::any_of(conditions_, [&](const SeekCondition& c) { return demands_property(c.expression); });
}

std::vector<Expr*> KeyConditions::bounds(bool upper) const {
  std::vector<Expr*> values;
  for (const SeekCondition& condition : conditions_) {
    Expr* value = operand(condition, upper ? ExprKind::kLess : ExprKind::kGreater);
    if (value == nullptr) value = operand(condition, upper ? ExprKind::kLessEqual : ExprKind::kGreaterEqual);
    if (value != nullptr && is_repeatable(value)) values.push_back(value);
  }
  return values;
}

Expr* KeyConditions::at_value(Expr* predicate, const Expr* value, Arena* arena) const {
  WorkMeter::steps(1);
  if (is_one_of(predicate, {ExprKind::kAnd, ExprKind::kOr})) {
    std::vector<Expr*> parts = predicate->children;
    for (Expr*& part : parts) part = at_value(part, value, arena);
    if (parts == predicate->children) return predicate;
    if ((std::erase(parts, nullptr) > 0 && predicate->kind == ExprKind::kAnd) || parts.empty()) return nullptr;
    return parts.size() == 1 ? parts[0] : make_expr(predicate->kind, parts, arena);
  }
  if (!mirrored(predicate->kind)) return predicate;
  const auto are_tied = [&](const Expr* a, const Expr* b) {
    return (is_property(a) && same_expression(b, value)) || (is_property(b) && same_expression(a, value));
  };
  const Expr *left = predicate->children[0], *right = predicate->children[1];
  if (are_tied(left, right)) return is_one_of(predicate, {ExprKind::kLess, ExprKind::kGreater}) ? nullptr : predicate;
  if (left->kind != ExprKind::kList && right->kind != ExprKind::kList) return predicate;
  // Lists whose first items are equal compare as their further items do.
  std::vector<Expr*> a = items_of(left, SIZE_MAX, arena), b = items_of(right, SIZE_MAX, arena);
  if (a.size() < 2 || b.size() < 2 || !are_tied(a[0], b[0])) return predicate;
  const auto tail = [&](const std::vector<Expr*>& items) {
    return make_expr(ExprKind::kList, {items.begin() + 1, items.end()}, arena);
  };
  return make_expr(predicate->kind, {tail(a), tail(b)}, arena);
}

std::vector<Expr*> keyset_cursor(const std::vector<Expr*>& predicates, Slot entity, std::span<const std::string> keys,
                                 bool upper, const std::function<bool(const Expr*)>& known, Arena* arena) {
  const auto conditions_in = [&](const std::vector<Expr*>& list) {
    std::vector<SeekCondition> conditions;
    for (Expr* predicate : list) {
      conditions.push_back({predicate});
      for (const Expr* implied : implied_conditions(predicate, arena)) conditions.push_back({implied});
    }
    return conditions;
  };
  if (keys.size() < 2) return {};
  const std::vector<SeekCondition> conditions = conditions_in(predicates);
  const KeyConditions first(conditions, entity, keys[0], known);
  for (Expr* value : first.bounds(upper)) {
    std::vector<Expr*> among_ties;  // only the predicates that say more about the entities with this value
    for (Expr* predicate : predicates) {
      Expr* simpler = first.at_value(predicate, value, arena);
      if (simpler != nullptr && simpler != predicate) among_ties.push_back(simpler);
    }
    std::vector<Expr*> cursor = keyset_cursor(among_ties, entity, keys.subspan(1), upper, known, arena);
    if (cursor.empty()) {
      cursor = KeyConditions(conditions_in(among_ties), entity, keys[1], known).bounds(upper);
      if (cursor.empty()) continue;
      cursor.resize(1);
    }
    cursor.insert(cursor.begin(), value);
    return cursor;
  }
  return {};
}

std::vector<std::string> key_names_of(const graph::IndexDefinition& index, const graph::Catalog& catalog) {
  std::vector<std::string> names;
  names.reserve(index.keys.size());
  for (const graph::PropertyKeyId key : index.keys) names.emplace_back(catalog.property_key_name(key));
  return names;
}

void set_index(const graph::IndexDefinition& index, const graph::Catalog& catalog, PlanIndexSeek* seek) {
  seek->index = index.id;
  seek->unique = index.unique;
  seek->index_name = index.name;
  seek->index_kind = index.kind;
  seek->inner_path = graph::inner_path_of(index);
  const uint32_t token = index.labels_or_types[0];
  seek->label_or_type = {
      index.entity == graph::EntityKind::kNode ? catalog.label_name(token) : catalog.type_name(token), token};
  for (graph::PropertyKeyId key : index.keys) seek->properties.push_back({catalog.property_key_name(key), key});
}

}  // namespace graft::cypher
