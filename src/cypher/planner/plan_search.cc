// Plans the filter of SEARCH twice: as a listing of the entities that pass, and as a test of given hits.

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "cypher/parser/copy_tree.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/failure.h"
#include "cypher/plan/search_subplans.h"
#include "cypher/planner/join_order/query_graph.h"
#include "cypher/planner/plan_builder.h"
#include "cypher/planner/rewrite/deferred_errors.h"
#include "cypher/planner/rewrite/merge_matches.h"

namespace graft::cypher {
namespace {

// The labels or types of the searched index. If its name is a parameter, they are known only if all indexes of that
// kind agree on them. Returns none if they are not known.
std::vector<std::string> searched_labels(const SearchSubclause& search, const graph::Catalog& catalog) {
  const graph::IndexDefinition* found = nullptr;
  for (const graph::IndexDefinition* index :
       catalog.indexes_of_kind(search.fulltext ? graph::IndexKind::kFulltext : graph::IndexKind::kVector)) {
    if (index->entity != search.entity || (search.index_parameter == nullptr && index->name != search.index)) continue;
    if (found != nullptr && found->labels_or_types != index->labels_or_types) return {};
    found = index;
  }
  return found == nullptr ? std::vector<std::string>() : labels_of(*found, catalog);
}

// Whether the condition only tests for labels or types that every entity of the index passes.
bool holds_for_index(const Expr* condition, Slot candidate, const std::vector<std::string>& labels) {
  if (labels.empty() || condition->kind != ExprKind::kHasLabels) return false;
  const Expr* subject = condition->children[0];
  std::vector<std::string> accepted;
  return subject->kind == ExprKind::kVariable && subject->slot == candidate &&
         plain_alternatives(condition->labels, &accepted) &&
         std::ranges::all_of(labels, [&](const std::string& label) { return std::ranges::contains(accepted, label); });
}

double entities_with(const std::vector<std::string>& labels_or_types, graph::EntityKind entity,
                     const CardinalityEstimator& estimates) {
  if (entity == graph::EntityKind::kRelationship)
    return estimates.average_degree({}, labels_or_types, graph::Direction::kOutgoing) * estimates.nodes_with({});
  double nodes = 0;
  for (const std::string& label : labels_or_types) nodes += estimates.nodes_with({label});
  return nodes;
}

LabelExpr* listed_labels(const SearchSubplans& plans, Arena* arena) {
  auto* either = arena->make<LabelExpr>();
  if (plans.labels_slot != kNoSlot) {
    either->kind = LabelExprKind::kDynamicAny;
    either->dynamic = variable_of(plans.labels_slot, arena);
    return either;
  }
  either->kind = LabelExprKind::kOr;
  for (const std::string& name : plans.labels)
    either->children.push_back(arena->make<LabelExpr>(LabelExpr{.name = name}));
  return either->children.size() == 1 ? either->children[0] : either;
}

// (candidate:A|B) or ()-[candidate:A|B]->()
PathPattern* listed_pattern(const SearchSubclause& search, LabelExpr* labels, PlanDraft* draft) {
  const auto node = [&](NodePattern pattern) {
    return draft->node<PatternPart>(PatternPart{.node = draft->node<NodePattern>(std::move(pattern))});
  };
  auto* path = draft->node<PathPattern>();
  if (search.entity == graph::EntityKind::kNode) {
    path->parts = {node({.variable = search.variable, .labels = labels, .slot = search.candidate})};
    return path;
  }
  auto* relationship = draft->node<RelationshipPattern>(RelationshipPattern{.variable = search.variable,
                                                                            .types = labels,
                                                                            .direction = graph::Direction::kOutgoing,
                                                                            .slot = search.candidate});
  path->parts = {
      node({.slot = draft->new_slot(SlotKind::kNode)}),
      draft->node<PatternPart>(PatternPart{.kind = PatternPartKind::kRelationship, .relationship = relationship}),
      node({.slot = draft->new_slot(SlotKind::kNode)})};
  return path;
}

Expr* conjunction_of(std::vector<Expr*> conjuncts, Arena* arena) {
  std::erase(conjuncts, nullptr);
  if (conjuncts.size() < 2) return conjuncts.empty() ? nullptr : conjuncts[0];
  return make_expr(ExprKind::kAnd, std::move(conjuncts), arena);
}

Expr* subplan_of(PlanStream* inner, const SlotSet& arguments, Slot column, PlanDraft* draft) {
  Expr* e = make_expr(ExprKind::kCollectSubquery, {}, draft->arena());
  e->slot = column;
  e->arguments.assign(arguments.begin(), arguments.end());
  e->plan = draft->end_subplan(inner);
  return e;
}

}  // namespace

// An operand that does not depend on the candidate is computed once for each incoming row. As in Neo4j, `n.k > rand()`
// therefore compares all entities with one value. A test of the row alone may guard an operand that would fail, as in
// `d <> 0 AND n.k > 1 / d`, so beside such a test only the volatile operands move.
void PlanBuilder::draw_search_operands(const SearchSubclause& search, PlanStream* s) {
  std::vector<Expr*> conjuncts;
  split_conjunction(search.where, &conjuncts);
  const auto reads_candidate = [&](const Expr* e) { return !slots_of(e, {search.candidate}).empty(); };
  const bool has_guard = !std::ranges::all_of(conjuncts, reads_candidate);
  for (Expr* test : conjuncts) {
    if (!(is_value_test(test) || test->kind == ExprKind::kIn) || !reads_candidate(test)) continue;
    for (Expr*& operand : test->children) {
      const bool computes_from_row = operand->kind != ExprKind::kVariable && !slots_of(operand, s->bound).empty();
      if (!((computes_from_row && !has_guard) || has_volatile_call(operand)) || reads_candidate(operand)) continue;
      const Slot slot = draft_.new_slot(SlotKind::kValue);
      auto* projection = draft_.node<PlanProjection>();
      projection->items = {{slot, lower(operand, *s)}};
      draft_.leaf_or_top(s);
      s->bound.insert(slot);
      draft_.push(s, projection, s->rows);
      operand = variable_of(slot, draft_.arena());
    }
  }
}

// Returns null if the filter excludes nothing.
const SearchSubplans* PlanBuilder::search_subplans(const SearchSubclause& analysed, PlanStream* s) {
  const std::vector<std::string> labels = searched_labels(analysed, draft_.catalog());
  std::vector<Expr*> conditions;
  split_conjunction(analysed.where, &conditions);
  std::erase_if(conditions, [&](const Expr* e) { return holds_for_index(e, analysed.candidate, labels); });
  if (conditions.empty()) return nullptr;
  SearchSubclause search = analysed;
  search.where = conjunction_of(std::move(conditions), draft_.arena());
  draw_search_operands(search, s);
  auto* plans = draft_.node<SearchSubplans>();
  plans->candidate = search.candidate;
  plans->hits = draft_.new_slot(SlotKind::kValue);
  plans->labels = labels;
  if (plans->labels.empty()) plans->labels_slot = draft_.new_slot(SlotKind::kValue);
  const PlanStream outer{.bound = slots_of(search.where, s->bound), .runs = s->runs * s->rows, .outer = s->top};
  plans->row_slots.assign(outer.bound.begin(), outer.bound.end());

  // Either plan may be abandoned after a few rows, so neither may read ahead.
  const bool few = std::exchange(few_rows_wanted_, true);
  const double page_rows = std::exchange(page_rows_, 0);
  const auto following = std::exchange(following_clauses_, {});
  std::vector<Expr*> tested, listed;
  split_conjunction(copy_tree(*search.where, draft_.arena()), &tested);
  split_conjunction(copy_tree(*search.where, draft_.arena()), &listed);
  search_test(tested, outer, plans);
  search_listing(search, std::move(listed), tested, outer, plans);
  if (const uint32_t shake = match_.options().shake; shake != 0)
    plans->turns = std::array<Turns, 3>{{{1, 1 << 30}, {1, 2000, 1}, {0, 1 << 30}}}[shake % 3];
  few_rows_wanted_ = few;
  page_rows_ = page_rows;
  following_clauses_ = following;
  return plans;
}

void PlanBuilder::search_test(const std::vector<Expr*>& conjuncts, PlanStream inner, SearchSubplans* plans) {
  inner.bound.insert(plans->hits);
  const SlotSet arguments = inner.bound;
  draft_.begin_subplan();
  auto* unwind = draft_.node<PlanUnwind>();
  unwind->slot = plans->candidate;
  unwind->list = variable_of(plans->hits, draft_.arena());
  draft_.leaf_or_top(&inner);
  inner.bound.insert(plans->candidate);
  draft_.push(&inner, unwind, 1);
  filter(conjuncts, &inner);
  plans->recheck = make_expr(ExprKind::kRecheck, defer_all_errors(inner.top, draft_.plan().slots), draft_.arena());
  plans->test = subplan_of(&inner, arguments, plans->candidate, &draft_);
}

// The pattern of an EXISTS is merged into the listing's own, so that it can start anywhere, such as at the user whose
// rights it follows. `planned` has the same conjuncts with their plans, which tell whether they may fail.
void PlanBuilder::search_listing(const SearchSubclause& search, std::vector<Expr*> conjuncts,
                                 const std::vector<Expr*>& planned, PlanStream inner, SearchSubplans* plans) {
  if (plans->labels_slot != kNoSlot) inner.bound.insert(plans->labels_slot);
  const SlotSet arguments = inner.bound;
  draft_.begin_subplan();
  auto* match = draft_.node<MatchClause>();
  match->patterns = {listed_pattern(search, listed_labels(*plans, draft_.arena()), &draft_)};
  for (size_t i = 0; i < conjuncts.size(); ++i) {
    std::vector<Clause*> clauses = {match, match_of_predicate(*conjuncts[i], &draft_)};
    if (clauses[1] == nullptr || planned[i]->plan == nullptr || may_fail(*planned[i], draft_.plan().slots) ||
        merge_matches(&clauses, 0, inner.bound, estimates_, &draft_) == 0)
      continue;
    match = &clauses[0]->as<MatchClause>();
    conjuncts[i] = nullptr;
  }
  conjuncts.push_back(match->where);
  match->where = conjunction_of(std::move(conjuncts), draft_.arena());
  match_.match(*match, &inner);
  constexpr double kMost = 0.5;
  // A function with unknown effects may run a statement, whose cost no turn of the listing would limit.
  plans->expects_hits_to_pass =
      has_volatile_call(search.where) ||
      (!plans->labels.empty() && inner.rows >= kMost * entities_with(plans->labels, search.entity, estimates_));
  defer_all_errors(inner.top, draft_.plan().slots);
  if (match->patterns.size() > 1) {
    auto* distinct = draft_.node<PlanDistinct>();
    distinct->grouping = {{plans->candidate, variable_of(plans->candidate, draft_.arena())}};
    inner.bound = arguments;
    inner.bound.insert(plans->candidate);
    draft_.push(&inner, distinct, inner.rows);
  }
  plans->listing = subplan_of(&inner, arguments, plans->candidate, &draft_);
}

}  // namespace graft::cypher
