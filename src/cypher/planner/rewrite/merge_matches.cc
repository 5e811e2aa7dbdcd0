// A merged clause evaluates the predicates of a later MATCH on entities that an earlier one would have excluded. Each
// such predicate that may fail gets a guard (GraphPredicate::guard), and so defers its errors until a row is complete.
// Only the conditions on a path's steps cannot do that, and keep their clause apart.

#include "cypher/planner/rewrite/merge_matches.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/join_order.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {
namespace {

constexpr size_t kMaxMergedClauses = 16;  // keeps planning linear

// A WHERE would change which paths shortestPath() chooses.
const MatchClause* plain_match(const Clause* clause) {
  if (clause->kind != ClauseKind::kMatch) return nullptr;
  const auto* match = &clause->as<MatchClause>();
  const auto selects = [](const PathPattern* path) { return path->selector != PathSelector::kNone; };
  const bool plain = !match->optional && match->hints.empty() && match->search == nullptr &&
                     std::ranges::none_of(match->patterns, selects);
  return plain && !has_volatile_call(clause) ? match : nullptr;
}

// A WITH that moves behind the merged clause is computed again for each row of the later patterns.
bool is_cheap_to_repeat(const Expr* e) {
  using enum ExprKind;
  static constexpr std::string_view kFunctions[] = {"coalesce",  "elementId", "id",       "toBoolean", "toFloat",
                                                    "toInteger", "toLower",   "toString", "toUpper",   "trim"};
  const bool cheap = e->function != nullptr ? std::ranges::count(kFunctions, std::string_view(e->function->name)) > 0
                                            : is_one_of(e, {kLiteral, kParameter, kVariable, kProperty, kIndex}) ||
                                                  is_arithmetic(e) || is_value_test(e) || is_connective(e);
  return cheap && std::ranges::all_of(e->children, is_cheap_to_repeat);
}

const ProjectionClause* plain_with(const Clause* clause) {
  if (clause->kind != ClauseKind::kWith) return nullptr;
  const auto* with = &clause->as<ProjectionClause>();
  const auto maps_row = [](const ProjectionItem& item) {
    return is_cheap_to_repeat(item.expression) && is_repeatable(item.expression);
  };
  const bool plain = !with->distinct && with->order.empty() && with->skip == nullptr && with->limit == nullptr;
  return plain && std::ranges::all_of(with->items, maps_row) && !has_volatile_call(clause) ? with : nullptr;
}

// The clauses that have been merged so far. The run must not be used after add() has refused a clause.
class MatchRun {
 public:
  MatchRun(const MatchClause& first, const SlotSet& bound, const CardinalityEstimator& estimates, PlanDraft* draft)
      : bound_(bound), estimates_(estimates), draft_(*draft), merged_(first) {
    note_graph(make_query_graph(first.patterns, first.where, true, bound, draft));
  }

  bool add(const Clause* clause) {
    is_tied_ = false;
    if (const ProjectionClause* with = plain_with(clause)) return add_with(*with);
    const MatchClause* match = plain_match(clause);
    if (match == nullptr || match->repeatable_elements != merged_.repeatable_elements || !add_match(*match))
      return false;
    has_loose_match_ = !is_tied_;
    return true;
  }

  // Whether the clause that was added last is a MATCH that shares a variable with the earlier patterns, or a WITH whose
  // subquery may relate a loose MATCH to them.
  bool is_tied() const { return is_tied_; }

  // Returns the clauses that replace the run, and notes for each entity the clause that binds it.
  std::vector<Clause*> replacement() {
    for (const auto& [slot, clause] : clause_numbers_) draft_.note_clause(slot, clause);
    std::vector<Clause*> clauses = {draft_.node<MatchClause>(merged_)};
    for (const ProjectionClause& with : projections_) clauses.push_back(draft_.node<ProjectionClause>(with));
    return clauses;
  }

 private:
  bool add_with(const ProjectionClause& with) {
    const size_t known = aliases_.size();
    for (const ProjectionItem& item : with.items) {
      if (item.expression->kind == ExprKind::kVariable && item.expression->slot == item.slot) continue;
      // An expression that reads further aliases could double in size with each clause.
      aliases_[item.slot] = is_property_chain(item.expression) ? substituted(item.expression) : item.expression;
    }
    if (aliases_.size() > known) projections_.emplace_back(with).where = nullptr;
    MatchClause filter;
    filter.where = with.where;
    const bool added = add_match(filter);
    is_tied_ = is_tied_ && has_loose_match_ && contains_subquery(with.where);
    return added;
  }

  bool add_match(MatchClause match) {
    SlotSet reads;
    for (PathPattern*& path : match.patterns) {
      path = substituted(path);
      collect_slots(path, &reads);
    }
    match.where = substituted(match.where);
    collect_slots(match.where, &reads);
    QueryGraph g = make_query_graph(match.patterns, match.where, true, bound_, &draft_);
    if (std::ranges::any_of(g.edges, &GraphEdge::bound) &&
        std::ranges::any_of(g.nodes, [&](Slot node) { return has_property_equality(g, node); })) {
      for (PathPattern* path : match.patterns) tie_by_ids(path, &match.where);
      g = make_query_graph(match.patterns, match.where, true, bound_, &draft_);
    }
    reads.insert(g.nodes.begin(), g.nodes.end());
    if (std::ranges::any_of(reads, [&](Slot slot) { return aliases_.contains(slot); }) || !keeps_meaning(g) ||
        hinders_plan(g))
      return false;
    SlotSet ties(g.nodes.begin(), g.nodes.end());
    for (const GraphPredicate& p : g.predicates) {
      const Expr* e = p.expression;
      const bool guarded = !never_fails(e, draft_.plan().slots), is_equality = e->kind == ExprKind::kEqual;
      if (guarded) draft_.note_guard(is_equality ? e->children[1] : e, guard_);
      if (!guarded || !is_equality) collect_slots(e, &ties);  // otherwise only the written order is sure to have a join
    }
    is_tied_ = std::ranges::any_of(ties, [&](Slot slot) { return graph_.introduced.contains(slot); });
    for (const PathPattern* path : match.patterns) note_path(*path);
    note_graph(g);
    merged_.patterns.insert(merged_.patterns.end(), match.patterns.begin(), match.patterns.end());
    if (match.where != nullptr) add_conjunct(match.where, &merged_.where);
    return true;
  }

  void add_conjunct(Expr* conjunct, Expr** where) const {
    *where = *where == nullptr ? conjunct : make_expr(ExprKind::kAnd, {*where, conjunct}, draft_.arena());
  }

  // If only a relationship ties a path to the earlier clauses, the path gets a relationship of its own with the same
  // id. A key of the later clause can then start the search, and the earlier pattern is found by that id.
  void tie_by_ids(PathPattern* path, Expr** where) const {
    const auto has_bound_node = [](const PatternPart* part) { return part->node != nullptr && part->node->bound; };
    if (std::ranges::any_of(path->parts, has_bound_node)) return;
    const auto id_of = [&](Slot slot) { return call_of("id", variable_of(slot, draft_.arena()), draft_.arena()); };
    for (const PatternPart* part : path->parts) {
      RelationshipPattern* r = part->relationship;
      if (r == nullptr || !r->bound || r->var_length || !graph_.introduced.contains(r->slot) ||
          kind_of(r->slot) != SlotKind::kRelationship)
        continue;
      const Slot earlier = std::exchange(r->slot, draft_.new_slot(SlotKind::kRelationship));
      r->bound = false;
      r->variable.clear();
      add_conjunct(make_expr(ExprKind::kEqual, {id_of(earlier), id_of(r->slot)}, draft_.arena()), where);
    }
  }

  void note_graph(const QueryGraph& g) {
    graph_.nodes.insert(graph_.nodes.end(), g.nodes.begin(), g.nodes.end());
    graph_.edges.insert(graph_.edges.end(), g.edges.begin(), g.edges.end());
    graph_.predicates.insert(graph_.predicates.end(), g.predicates.begin(), g.predicates.end());
    graph_.introduced.insert(g.introduced.begin(), g.introduced.end());
    guard_.insert(g.nodes.begin(), g.nodes.end());
    SlotSet reads;
    for (const GraphEdge& e : g.edges) {
      guard_.insert(e.slot);
      reads.merge(read_by_steps(e));
    }
    for (const GraphPredicate& p : g.predicates) {
      SlotSet slots;
      collect_slots(p.expression, &slots);
      if (!all_bound(slots, bound_)) reads.merge(slots);  // otherwise it runs first
    }
    std::ranges::set_intersection(reads, bound_, std::inserter(guard_, guard_.end()));
  }

  void note_path(const PathPattern& path) {
    // A clause is numbered by the position of its first pattern, and may itself be the result of a merge.
    const auto number = [&](Slot slot) {
      clause_numbers_[slot] = static_cast<int>(merged_.patterns.size()) + draft_.clause_of(slot);
    };
    if (path.slot != kNoSlot) pass_through(path.slot);
    for (const PatternPart* part : path.parts) {
      if (part->node != nullptr && !part->node->bound) {
        number(part->node->slot);
        if (!part->node->variable.empty()) pass_through(part->node->slot);
      }
      if (part->relationship != nullptr) {
        number(part->relationship->slot);
        if (!part->relationship->variable.empty()) pass_through(part->relationship->slot);
      }
      if (part->inner == nullptr) continue;
      for (const auto& group : part->groups) pass_through(group.second);
      for (const PatternPart* step : part->inner->parts) {
        if (step->relationship != nullptr) number(step->relationship->slot);
      }
    }
  }

  void pass_through(Slot slot) {
    for (ProjectionClause& with : projections_)
      with.items.push_back({.expression = variable_of(slot, draft_.arena()), .slot = slot});
  }

  // ---- Copies in which aliases are replaced by their values, except inside subqueries and quantified patterns

  Expr* substituted(Expr* e) const {
    if (e == nullptr || aliases_.empty()) return e;
    if (e->kind == ExprKind::kVariable)
      return aliases_.contains(e->slot) ? draft_.node<Expr>(*aliases_.at(e->slot)) : e;
    Expr* copy = draft_.node<Expr>(*e);
    for (Expr*& child : copy->children) child = substituted(child);
    return copy;
  }

  PathPattern* substituted(const PathPattern* path) const {
    auto* copy = draft_.node<PathPattern>(*path);
    for (PatternPart*& part : copy->parts) {
      part = draft_.node<PatternPart>(*part);
      if (part->relationship != nullptr) part->relationship = substituted_element(*part->relationship);
      if (part->node == nullptr) continue;
      part->node = substituted_element(*part->node);
      const auto alias = aliases_.find(part->node->slot);
      if (alias != aliases_.end() && alias->second->kind == ExprKind::kVariable) part->node->slot = alias->second->slot;
    }
    return copy;
  }

  template <class Element>
  Element* substituted_element(Element element) const {
    element.properties = substituted(element.properties);
    element.where = substituted(element.where);
    return draft_.node<Element>(std::move(element));
  }

  // ---- Conditions for a merge

  SlotKind kind_of(Slot slot) const { return draft_.plan().slots[static_cast<size_t>(slot)].kind; }

  bool keeps_meaning(const QueryGraph& g) const {
    const auto is_of_path = [&](Slot slot) {
      return (g.introduced.contains(slot) || graph_.introduced.contains(slot)) && kind_of(slot) != SlotKind::kNode &&
             kind_of(slot) != SlotKind::kRelationship;
    };
    const auto may_fail_on_steps = [&](const GraphPredicate& p) {
      SlotSet slots;
      collect_slots(p.expression, &slots);
      return std::ranges::any_of(slots, is_of_path) && !never_fails(p.expression, draft_.plan().slots);
    };
    return g.last_predicates.empty() && std::ranges::none_of(g.predicates, may_fail_on_steps) &&
           std::ranges::all_of(g.nodes, [&](Slot node) { return kind_of(node) == SlotKind::kNode; }) &&
           std::ranges::all_of(g.edges, [&](const GraphEdge& e) { return has_independent_steps(e); });
  }

  bool has_independent_steps(const GraphEdge& e) const {
    const auto needs_no_guard = [&](const Expr* p) {  // `row.k` needs none if no clause selects by the incoming row
      return never_fails(p, draft_.plan().slots) ||
             (p->kind == ExprKind::kEqual && std::ranges::none_of(guard_, [&](Slot s) { return bound_.contains(s); }) &&
              is_property_chain(p->children[1]));
    };
    return !e.bound && std::ranges::all_of(e.step_predicates, needs_no_guard) &&
           std::ranges::none_of(read_by_steps(e), [&](Slot slot) { return graph_.introduced.contains(slot); }) &&
           (e.inner == nullptr || may_be_matched_early(*e.inner, draft_.plan().slots));
  }

  // Whether the separate clauses have a plan that the search for a join order would not consider.
  bool hinders_plan(const QueryGraph& g) const {
    if (graph_.edges.size() + g.edges.size() > kExactEdges ||
        merged_.patterns.size() + g.nodes.size() > 2 * kMaxMergedClauses)
      return true;
    // A pattern with a bound node always starts at that node, and would not use the key of an earlier clause.
    if (std::ranges::none_of(g.nodes, [&](Slot node) { return bound_.contains(node); })) return false;
    return std::ranges::any_of(leaves(), [](const LeafChoice& leaf) { return leaf.rows <= 1; });
  }

  std::vector<LeafChoice> leaves() const {
    const MatchState start{.bound = bound_,
                           .edge_done = std::vector<bool>(graph_.edges.size()),
                           .predicate_done = std::vector<bool>(graph_.predicates.size())};
    AccessPaths paths(estimates_, draft_.catalog(), draft_.arena(), draft_.uses(Optimisation::kIndexSeeks));
    return paths.leaves(graph_, start);
  }

  const SlotSet& bound_;
  const CardinalityEstimator& estimates_;
  PlanDraft& draft_;
  MatchClause merged_;
  std::vector<ProjectionClause> projections_;  // the WITH clauses that define aliases
  std::map<Slot, Expr*> aliases_;
  std::map<Slot, int> clause_numbers_;  // by node or relationship
  QueryGraph graph_;                    // the concatenated graphs of the clauses
  SlotSet guard_;                       // the variables by which the clauses select rows
  bool is_tied_ = false;
  bool has_loose_match_ = false;  // the last MATCH shares no variable with the earlier ones
};

}  // namespace

size_t merge_matches(std::vector<Clause*>* clauses, size_t first, const SlotSet& bound,
                     const CardinalityEstimator& estimates, PlanDraft* draft) {
  const MatchClause* match = draft->uses(Optimisation::kJoinOrder) ? plain_match((*clauses)[first]) : nullptr;
  if (match == nullptr) return 0;
  const auto begin = clauses->begin() + static_cast<ptrdiff_t>(first);
  const auto limit = begin + static_cast<ptrdiff_t>(std::min(kMaxMergedClauses, clauses->size() - first));
  const auto second = std::find_if_not(begin + 1, limit, plain_with);
  if (second == limit || plain_match(*second) == nullptr) return 0;
  MatchRun run(*match, bound, estimates, draft);
  // Unrelated patterns gain nothing from a merge, and keep the order of their rows without it.
  std::vector<Clause*> replacement;
  auto end = begin;
  for (auto next = begin + 1; next != limit && run.add(*next); ++next) {
    if (!run.is_tied()) continue;
    replacement = run.replacement();
    end = next + 1;
  }
  const size_t before = clauses->size();
  clauses->erase(std::ranges::copy(replacement, begin).out, end);
  return before - clauses->size();
}

}  // namespace graft::cypher
