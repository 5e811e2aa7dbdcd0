// A predicate that moves is evaluated on rows that it would not have seen, so it must not fail on them: in
// `WHERE n.x <> 0 WITH n WHERE 10 / n.x > 1` the second one stays. Comparisons move, also inside all() or none() over a
// path. An operand that may fail moves if it is known before the MATCH and nothing on the way has filtered by its
// variables, or if no row has been dropped since the MATCH: then the deferred errors of the MATCH (deferred_errors.h)
// are those of the predicate.
//
// A moved predicate has copies of the expressions behind its aliases. Costly calls share their results with the
// originals (expression/eval_shared.cc).

#include "cypher/planner/rewrite/predicate_pushdown.h"

#include <algorithm>
#include <map>

#include "cypher/functions/registry.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/planner/join_order/query_graph.h"
#include "cypher/planner/join_order/wanted_order.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {
namespace {

// These keep planning linear: a statement may have a thousand clauses, and each alias may double an expression.
constexpr size_t kMaxClausesPassed = 32;
constexpr int kMaxMovedNodes = 2000;

void find_aggregations(const Expr* e, std::vector<const Expr*>* out) {
  if (e == nullptr) return;
  if (is_aggregation(e)) return out->push_back(e);
  for (const Expr* child : e->children) find_aggregations(child, out);
}

// A WHERE evaluates its volatile conjuncts last, so its other conjuncts may move.
bool is_volatile_in_filter_only(const Clause& clause) {
  if (clause.kind != ClauseKind::kWith) return false;
  ProjectionClause unfiltered = clause.as<ProjectionClause>();
  unfiltered.where = nullptr;
  return !has_volatile_call(&unfiltered);
}

// A function with a kernel costs no more than looking up its result.
bool has_costly_call(const Expr* e) {
  if (e == nullptr) return false;
  const FunctionInfo* const function = e->kind == ExprKind::kFunction ? e->function : nullptr;
  return e->kind == ExprKind::kRegexMatch || std::ranges::any_of(e->children, has_costly_call) ||
         (function != nullptr && function->kernel == nullptr && !function->takes_first_not_null &&
          function->effects.reads != GraphReach::kIdentity);
}

// Lists and maps are not kept.
bool is_worth_sharing(const Expr* e) {
  const bool is_call = e->kind == ExprKind::kFunction && e->function != nullptr &&
                       (e->function->result_type & ~(kListMask | kMapMask)) != 0;
  return (is_call || e->kind == ExprKind::kRegexMatch) && has_costly_call(e);
}

class PredicatePushdown {
 public:
  PredicatePushdown(MatchClause* match, const SlotSet& bound, PlanDraft* draft)
      : match_(*match), bound_(bound), draft_(*draft) {
    for (const PathPattern* path : match->patterns) {
      for (const PatternPart* part : path->parts) {
        if (part->node) own_.insert(part->node->slot);
        if (part->relationship && !part->relationship->var_length) own_.insert(part->relationship->slot);
      }
      // A predicate in the WHERE of shortestPath() would change which paths are chosen.
      if (path->selector == PathSelector::kNone) add_lists_of(*path);
      else has_selector_ = true;
      guard(path);
    }
    std::erase_if(own_, [&](Slot slot) { return bound.contains(slot); });
    split_conjunction(match->where, &predicates_);
    for (const Expr* e : predicates_) {
      SlotSet slots;
      collect_slots(e, &slots);
      if (!all_bound(slots, bound)) guard(e);  // fully bound predicates run before the pattern
    }
  }

  void run(std::span<Clause* const> later) {
    const size_t written = predicates_.size();
    for (Clause* clause : later) {
      if (!pass(clause) || has_volatile_call(clause)) break;
    }
    if (predicates_.size() > written) match_.where = conjunction(predicates_);
  }

 private:
  void add_lists_of(const PathPattern& path) {
    for (const PatternPart* part : path.parts) {
      if (part->relationship && part->relationship->var_length && !bound_.contains(part->relationship->slot))
        entity_lists_.insert(part->relationship->slot);
      for (const auto& [variable, list] : part->groups) {
        if (is_entity(variable_of(variable, draft_.arena()))) entity_lists_.insert(list);
      }
    }
    own_.insert(entity_lists_.begin(), entity_lists_.end());
    if (path.slot != kNoSlot) own_.insert(path.slot);
  }

  bool is_path(const Expr* e) const {
    return e->kind == ExprKind::kVariable && own_.contains(e->slot) &&
           draft_.plan().slots[static_cast<size_t>(e->slot)].kind == SlotKind::kPath;
  }

  bool is_entity_list(const Expr* e) const {
    if (e->kind == ExprKind::kVariable) return entity_lists_.contains(e->slot);
    return (e->function == builtin_function("nodes") || e->function == builtin_function("relationships")) &&
           is_path(e->children[0]);
  }

  static bool is_quantifier(const Expr* e) {
    return is_one_of(e, {ExprKind::kAll, ExprKind::kAny, ExprKind::kNone, ExprKind::kSingle});
  }

  // A predicate about one entity alone becomes neither the key of a join nor a condition on a step, which fail at once.
  bool defers_its_errors(const Expr* e) const {
    SlotSet slots;
    collect_slots(e, &slots);
    return slots.size() == 1 && own_.contains(*slots.begin()) &&
           draft_.plan().slots[static_cast<size_t>(*slots.begin())].kind == SlotKind::kNode && !has_selector_;
  }

  // Moves the eligible predicates out of the clause. Returns false if no later predicate can move across the clause.
  bool pass(Clause* clause) {
    // Such a clause must see every row.
    if (has_volatile_call(clause) && !is_volatile_in_filter_only(*clause)) return false;
    if (clause->kind == ClauseKind::kWith || clause->kind == ClauseKind::kReturn)
      return pass_projection(&clause->as<ProjectionClause>());
    rows_dropped_ = true;
    if (match_.optional) return false;
    if (clause->kind == ClauseKind::kUnwind) {
      guard(clause->as<UnwindClause>().list);
      return true;
    }
    if (clause->kind != ClauseKind::kMatch) return false;
    auto* match = &clause->as<MatchClause>();
    for (const PathPattern* path : match->patterns) guard(path);
    if (!match->optional) take_from(&match->where);
    guard(match->where);
    return true;
  }

  bool pass_projection(ProjectionClause* c) {
    std::vector<const Expr*> aggregations, keys;
    for (const ProjectionItem& item : c->items) {
      const size_t before = aggregations.size();
      find_aggregations(item.expression, &aggregations);
      if (aggregations.size() > before) continue;
      keys.push_back(item.expression);
      if (item.expression->kind != ExprKind::kVariable || item.expression->slot != item.slot)
        aliases_[item.slot] = item.expression;
    }
    if (!aggregations.empty()) {
      for (const SortItem& item : c->order) find_aggregations(item.expression, &aggregations);
      skip_nulls_of_extremes(aggregations, keys);
    }
    if (match_.optional || c->skip || c->limit || (!aggregations.empty() && keys.empty())) return false;
    grouped_ |= c->distinct || !aggregations.empty();
    take_from(&c->where);
    return true;
  }

  // min(n.key) and max(n.key) ignore nodes without the key. An added IS NOT NULL lets an index on the key replace the
  // label scan.
  void skip_nulls_of_extremes(const std::vector<const Expr*>& aggregations, const std::vector<const Expr*>& keys) {
    // A group must keep a row, as OPTIONAL MATCH does for each of its input rows.
    const auto is_from_input = [&](const Expr* key) {
      const Expr* value = translated(key);
      return match_.optional && value != nullptr && slots_of(value, own_).empty();
    };
    const auto is_same_extreme = [&](const Expr* e) {
      return extreme_of(*e) != 0 && same_expression(e->children[0], aggregations[0]->children[0]);
    };
    if (!std::ranges::all_of(aggregations, is_same_extreme) || !std::ranges::all_of(keys, is_from_input)) return;
    Expr* value = translated(aggregations[0]->children[0]);
    if (value == nullptr || value->kind != ExprKind::kProperty || value->children[0]->kind != ExprKind::kVariable ||
        !own_.contains(value->children[0]->slot))
      return;
    const graph::PropertyKeyId key = draft_.catalog().property_key(value->name).value_or(graph::kNoToken);
    const auto has_key = [&](const graph::IndexDefinition& index) {
      return index.kind == graph::IndexKind::kRange && std::ranges::count(index.keys, key) > 0;
    };
    if (std::ranges::any_of(draft_.catalog().indexes(), has_key))
      predicates_.push_back(make_expr(ExprKind::kIsNotNull, {value}, draft_.arena()));
  }

  void take_from(Expr** where) {
    std::vector<Expr*> conjuncts, staying, guards;
    split_conjunction(*where, &conjuncts);
    const bool all_move = !rows_dropped_ && !grouped_ && std::ranges::all_of(conjuncts, [&](const Expr* e) {
      const Expr* moved = translated(e);
      return moved != nullptr && (may_move(moved, !slots_of(moved, own_).empty()) || defers_its_errors(moved));
    });
    for (Expr* e : conjuncts) {
      Expr* moved = translated(e);
      const bool about_match = moved != nullptr && !slots_of(moved, own_).empty();
      if (moved != nullptr && (all_move || may_move(moved, about_match))) {
        predicates_.push_back(moved);
        share_calls(e, moved, false);
        if (about_match) guards.push_back(e);
      } else {
        staying.push_back(e);
        rows_dropped_ = true;
        guard(e);
      }
    }
    for (const Expr* e : guards) guard(e);
    if (staying.size() < conjuncts.size()) *where = conjunction(staying);
  }

  Expr* conjunction(const std::vector<Expr*>& conjuncts) const {
    if (conjuncts.size() > 1) return make_expr(ExprKind::kAnd, conjuncts, draft_.arena());
    return conjuncts.empty() ? nullptr : conjuncts[0];
  }

  // Notes that rows may have been dropped because of the variables in an expression or a path.
  template <class Part>
  void guard(const Part* part) {
    SlotSet slots;
    collect_slots(part, &slots);
    for (Slot slot : slots) {
      const auto alias = aliases_.find(slot);
      if (guarded_.insert(slot).second && alias != aliases_.end()) guard(alias->second);
    }
  }

  // A copy of the expression in terms of the variables that the MATCH sees. Null: there is none.
  Expr* translated(const Expr* e) {
    nodes_left_ = kMaxMovedNodes;
    Expr* copy = is_translatable(e) ? translate(e) : nullptr;
    return copy != nullptr && is_deterministic(*copy) ? copy : nullptr;
  }
  const Expr* without_alias(const Expr* e) const {
    while (e->kind == ExprKind::kVariable && aliases_.contains(e->slot)) e = aliases_.at(e->slot);
    return e;
  }
  bool is_translatable(const Expr* e) {
    e = without_alias(e);
    if (--nodes_left_ < 0 || is_aggregation(e)) return false;
    if (e->kind == ExprKind::kVariable)
      return own_.contains(e->slot) || bound_.contains(e->slot) || locals_.contains(e->slot);
    if (is_quantifier(e)) locals_.insert(e->slot);
    if (e->pattern || e->query || (e->slot != kNoSlot && !is_quantifier(e)) || !has_static_names(e->labels))
      return false;
    return std::ranges::all_of(e->children, [&](const Expr* child) { return !child || is_translatable(child); });
  }
  Expr* translate(const Expr* e) const {
    Expr* copy = draft_.arena()->make<Expr>(*without_alias(e));
    for (Expr*& child : copy->children) child = child ? translate(child) : nullptr;
    return copy;
  }

  // copy: the translation of e. in_alias: e is a part of a projection.
  void share_calls(Expr* e, Expr* copy, bool in_alias) const {
    if (e == nullptr) return;
    if (e->kind == ExprKind::kVariable && aliases_.contains(e->slot))
      return share_calls(aliases_.at(e->slot), copy, true);
    if (in_alias && is_worth_sharing(e) && reads_one_own_node(e)) {
      copy->keeps_results = true;
      copy->shared_with = e->shared_with = e;
      return;
    }
    for (size_t i = 0; i < e->children.size(); ++i) share_calls(e->children[i], copy->children[i], in_alias);
  }
  bool reads_one_own_node(const Expr* e) const {
    SlotSet slots;
    collect_slots(e, &slots);
    if (slots.size() != 1) return false;
    const Expr* const variable = without_alias(variable_of(*slots.begin(), draft_.arena()));
    return variable->kind == ExprKind::kVariable && own_.contains(variable->slot) &&
           draft_.plan().slots[static_cast<size_t>(variable->slot)].kind == SlotKind::kNode;
  }

  bool is_entity(const Expr* e) const {
    if (e->kind != ExprKind::kVariable) return false;
    if (locals_.contains(e->slot)) return true;  // may_move() has checked the list
    const SlotKind kind = draft_.plan().slots[static_cast<size_t>(e->slot)].kind;
    return kind == SlotKind::kNode || kind == SlotKind::kRelationship;
  }

  bool cannot_fail(const Expr* e) const {
    switch (e->kind) {
      case ExprKind::kLiteral:
      case ExprKind::kParameter:
      case ExprKind::kVariable: return true;
      case ExprKind::kProperty: return is_entity(e->children[0]);
      case ExprKind::kList:
        return std::ranges::all_of(e->children, [&](const Expr* item) { return cannot_fail(item); });
      case ExprKind::kFunction:
        if (e->function == builtin_function("length")) return is_path(e->children[0]);
        if (e->function == builtin_function("size")) return is_entity_list(e->children[0]);
        return e->function && (e->function->name == "id" || e->function->name == "elementId") &&
               is_entity(e->children[0]);
      default: return false;
    }
  }

  bool may_be_computed_early(const Expr* e) const {
    SlotSet slots;
    collect_slots(e, &slots);
    // A group holds both 1 and 1.0, which a computation can tell apart.
    while (e->kind == ExprKind::kProperty) e = e->children[0];
    if (grouped_ && !slots.empty() && e->kind != ExprKind::kVariable) return false;
    return std::ranges::none_of(
        slots, [&](Slot slot) { return own_.contains(slot) || guarded_.contains(slot) || locals_.contains(slot); });
  }

  // about_match: the predicate will be evaluated after all those that only read earlier variables.
  bool may_move(const Expr* e, bool about_match) const {
    const auto is_early = [&](const Expr* operand) { return about_match && may_be_computed_early(operand); };
    const auto is_operand = [&](const Expr* operand) { return cannot_fail(operand) || is_early(operand); };
    if (is_connective(e))
      return std::ranges::all_of(e->children, [&](const Expr* child) { return may_move(child, about_match); });
    if (is_quantifier(e))
      return is_entity_list(e->children[0]) && e->children[1] != nullptr && may_move(e->children[1], about_match);
    if (is_value_test(e)) return std::ranges::all_of(e->children, is_operand);
    if (e->kind != ExprKind::kIn) return e->kind == ExprKind::kHasLabels && is_entity(e->children[0]);
    return is_operand(e->children[0]) &&
           (e->children[1]->kind == ExprKind::kList ? is_operand(e->children[1]) : is_early(e->children[1]));
  }

  MatchClause& match_;
  const SlotSet& bound_;
  PlanDraft& draft_;
  SlotSet own_;           // the variables that the MATCH binds
  SlotSet entity_lists_;  // the variables of own_ that are lists of nodes or relationships
  SlotSet locals_;        // the variables that all(), any(), none() and single() declare
  bool has_selector_ = false, rows_dropped_ = false;
  std::vector<Expr*> predicates_;  // of the MATCH
  std::map<Slot, Expr*> aliases_;  // the aliases that the projections so far have defined
  SlotSet guarded_;
  bool grouped_ = false;  // DISTINCT or an aggregation was passed
  int nodes_left_ = 0;
};

}  // namespace

void push_down_predicates(std::span<Clause* const> clauses, const SlotSet& bound, PlanDraft* draft) {
  if (clauses[0]->kind != ClauseKind::kMatch || has_volatile_call(clauses[0])) return;
  PredicatePushdown(&clauses[0]->as<MatchClause>(), bound, draft)
      .run(clauses.subspan(1, std::min(clauses.size() - 1, kMaxClausesPassed)));
}

}  // namespace graft::cypher
