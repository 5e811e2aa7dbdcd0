// A MATCH before ORDER BY ... LIMIT, or before a page without ORDER BY. It has up to three methods:
//
//   1. Follow an index, or the ids, in the wanted order, and test each entity.
//   2. Find all matches from the best start, and sort them.
//   3. List the entities that the patterns of the filter lead to, sort these, and test each.
//
// Estimates cannot tell a user who may see everything from one who may see five documents. So the methods take turns in
// a Fallback, and the estimates only decide which one goes first. All return the entities in the order of the index.

#include <algorithm>
#include <iterator>
#include <optional>
#include <tuple>
#include <utility>

#include "cypher/parser/copy_tree.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/key_use.h"
#include "cypher/planner/plan_builder.h"

namespace graft::cypher {
namespace {

Slot entity_of(const LeafChoice& leaf, const QueryGraph& g) {
  return leaf.edge < 0 ? leaf.node : g.edges[static_cast<size_t>(leaf.edge)].slot;
}

bool has_subqueries(const QueryGraph& g) {
  const auto in_steps = [](const GraphEdge& e) {
    return std::ranges::any_of(e.step_predicates, contains_subquery) ||
           (e.inner != nullptr && has_subqueries(*e.inner));
  };
  return std::ranges::any_of(g.predicates, contains_subquery, &GraphPredicate::expression) ||
         std::ranges::any_of(g.edges, in_steps);
}

// Whether an entity that the leaf finds may still lead to no match.
bool has_filter(const QueryGraph& g, const LeafChoice& leaf, const SlotSet& bound) {
  for (int p = 0; p < std::ssize(g.predicates); ++p) {
    const bool is_sought = std::ranges::contains(leaf.solved, p) || std::ranges::contains(leaf.narrowed_by, p);
    if (!is_sought && !all_bound(g.predicates[static_cast<size_t>(p)].needs, bound)) return true;
  }
  return g.edges.size() > (leaf.edge < 0 ? 0 : 1) || g.nodes.size() > (leaf.edge < 0 ? 1 : 2);
}

// Whether the plan reads the same entries as the ordered one, and does no less for each.
bool repeats_leaf(const std::vector<MatchStep>& steps, const LeafChoice& leaf) {
  const auto is_same = [&](const MatchStep& step) {
    return step.kind == MatchStep::kLeaf && std::tie(step.leaf.index, step.leaf.op, step.leaf.node, step.leaf.edge) ==
                                                std::tie(leaf.index, leaf.op, leaf.node, leaf.edge);
  };
  const auto finds_one = [](const MatchStep& step) { return step.kind == MatchStep::kLeaf && step.leaf.rows <= 1; };
  const auto same = std::ranges::find_if(steps, is_same);
  return same != steps.end() && std::all_of(steps.begin(), same, finds_one) &&
         !std::ranges::contains(steps, MatchStep::kJoin, &MatchStep::kind);
}

// The leaf that has the order, below the seeks of unique keys and all later steps.
PlanNode* ordered_leaf(PlanNode* n, Slot entity) {
  const auto has_entity = [&](const PlanNode* input) { return std::ranges::contains(input->available, entity); };
  while (n->left != nullptr) n = has_entity(n->left) || n->right == nullptr ? n->left : n->right;
  return n;
}

// The whole order of the leaf's entities: the wanted keys, the further keys of an index, and the ids.
std::vector<OrderKey> order_of_leaf(const PlanNode& leaf, std::vector<OrderKey> keys, Arena* arena) {
  if (leaf.op == PlanOp::kAllNodesScan || leaf.op == PlanOp::kNodeByLabelScan)
    return {{.slot = keys[0].slot, .descending = keys[0].descending}};
  const auto& seek = leaf.as<PlanIndexSeek>();
  const ServedOrder served = order_of_seek(seek, keys);
  keys.resize(served.keys);
  for (size_t i = served.index_keys; i < seek.properties.size(); ++i) {
    if (i < seek.keys.size() && seek.keys[i].kind == SeekKind::kEqual) continue;
    Expr* property = make_expr(ExprKind::kProperty, {variable_of(seek.entity, arena)}, arena);
    property->name = seek.properties[i].name;
    keys.push_back({seek.entity, served.descending, property});
  }
  keys.push_back({seek.entity, served.descending});
  return keys;
}

std::vector<OrderKey> with_ties(std::vector<OrderKey> keys, const SlotSet& ties, const SlotSet& bound) {
  for (const Slot slot : ties) {
    if (bound.contains(slot)) keys.push_back({.slot = slot});
  }
  return keys;
}

// A method applies all predicates that it can. The others, such as those on a named path, follow the Fallback.
void keep_common(const MatchDone& other, MatchDone* done) {
  for (size_t p = 0; p < done->predicates.size(); ++p) done->predicates[p] = done->predicates[p] && other.predicates[p];
}

}  // namespace

struct MatchBuilder::PageMethods {
  OrderedStart ordered;
  std::optional<MatchState> sorted;
  Candidates candidates;
  MatchState from_candidate;  // the steps that test a candidate
  bool take_turns = true;     // false: the others run only if the seek gives up
  SlotSet ties;
};

std::optional<MatchBuilder::Expectation> MatchBuilder::match_in_order(QueryGraph* g, const WantedOrder& wanted,
                                                                      const MatchState& start,
                                                                      const MatchState& unordered, JoinOrder* order,
                                                                      MatchDone* done, PlanStream* s) {
  // Two searches may select different paths. And pages within the subqueries of pages would multiply the plans.
  const bool may_have_methods = g->last_edges.empty() &&
                                !std::ranges::contains(g->edges, EdgeKind::kSelected, &GraphEdge::kind) &&
                                !(is_within_method_ && has_subqueries(*g));
  std::optional<OrderedStart> ordered = order->cheapest_in_order(*g, start, wanted, unordered, !may_have_methods);
  if (!ordered) return std::nullopt;
  const Slot entity = entity_of(ordered->leaf, *g);
  const bool is_expected_to_win = ordered->is_best || ordered->cost < unordered.cost + unordered.rows;
  // A subquery with many runs may build one table for all of them, which a method that takes turns would never finish.
  if (!ordered->is_best && !wanted.of_page && s->runs > 1) {
    MatchState cheaper = unordered;
    cheaper.cost = std::min(unordered.cost, ordered->cost);
    const bool has_join = std::ranges::contains(unordered.steps, MatchStep::kJoin, &MatchStep::kind);
    if ((has_join && !is_expected_to_win) || choose_subquery_join(*g, cheaper, *s, order)) return std::nullopt;
  }
  PageMethods methods{.ordered = *std::move(ordered)};
  const LeafChoice& leaf = methods.ordered.leaf;
  std::ranges::copy_if(wanted.ties, std::inserter(methods.ties, methods.ties.end()),
                       [&](Slot slot) { return g->introduced.contains(slot) && slot != entity; });

  // Methods order the rows of an entity alike only if they list them all, which a page of a few of them cannot afford.
  constexpr double kManyRows = 16;
  const auto is_node = [&](Slot slot) { return std::ranges::contains(g->nodes, slot); };
  const bool may_be_product = std::ranges::count_if(methods.ties, is_node) > 1 && g->edges.size() > 1 &&
                              !has_subqueries(*g) && wanted.later_filters.empty();
  const bool has_many_ties = !wanted.of_page && !methods.ties.empty() &&
                             (may_be_product || std::ranges::any_of(g->edges, is_long_path) ||
                              methods.ordered.plan.rows > kManyRows * std::max(1.0, leaf.rows));
  // The order of those rows differs between the two kinds of plan, so the choice must not depend on a loop's SKIP.
  const OrderedStart& in_order = methods.ordered;
  const double first_share = in_order.share - wanted.rows / std::max(1.0, unordered.rows);
  const bool wins_first_rows =
      in_order.is_best || in_order.cost * first_share / in_order.share < unordered.cost + unordered.rows;
  const bool stays_with_index = has_many_ties && wins_first_rows && in_order.has_small_regret;

  // A write holds what it reads, and an aggregation may only count the matches instead of listing them.
  const bool tries_all = may_have_methods && !builder_.statement_writes() && !wanted.aggregated && !stays_with_index;
  if (tries_all) methods.candidates = candidates_for(entity, *g, wanted, *s);
  const bool is_filtered = !methods.candidates.empty() || has_filter(*g, leaf, s->bound);
  if (!is_expected_to_win && !stays_with_index && !(tries_all && is_filtered)) return std::nullopt;
  const bool may_give_up = leaf.unindexed != Unindexed::kNone || leaf.may_fail;
  if (!methods.ordered.is_best || leaf.may_fail) methods.sorted = unordered;
  else if (tries_all && is_filtered) methods.sorted = order->start_at_other_key(*g, start, leaf);
  if (methods.sorted && !may_give_up && repeats_leaf(methods.sorted->steps, leaf)) methods.sorted.reset();
  if (methods.sorted && !methods.candidates.empty() && scan_for(entity, methods.sorted->steps) != nullptr)
    methods.sorted.reset();
  methods.take_turns = is_filtered && !stays_with_index;

  const bool has_rival = (methods.sorted || !methods.candidates.empty()) && (methods.take_turns || may_give_up);
  if (!may_have_methods || !has_rival) {
    if (methods.ordered.is_best) return std::nullopt;  // the order is imposed on that plan later
    filters(g, &done->predicates, s, false);
    emit_streaming(g, methods.ordered.plan.steps, done, s);
    return Expectation{unordered.cost};
  }
  if (!methods.candidates.empty()) {
    MatchState found = start;
    found.bound.insert(entity);
    methods.from_candidate = order->continue_in_order(*g, ready_for(*g, std::move(found)));
  }
  filters(g, &done->predicates, s, false);
  const bool was_within_method = std::exchange(is_within_method_, true);
  emit_methods(g, wanted, &methods, done, s);
  is_within_method_ = was_within_method;
  if (!methods.take_turns) return Expectation{unordered.cost};
  return Expectation{std::min(unordered.cost, in_order.cost), !is_expected_to_win};
}

// Nothing is read ahead, and no join changes the order.
void MatchBuilder::emit_streaming(QueryGraph* g, const std::vector<MatchStep>& steps, MatchDone* done, PlanStream* s) {
  const bool few = builder_.exchange_few_rows_wanted(true);
  filters(g, &done->predicates, s, false);
  emit_steps(g, steps, done, s);
  builder_.exchange_few_rows_wanted(few);
}

void MatchBuilder::emit_methods(QueryGraph* g, const WantedOrder& wanted, PageMethods* methods, MatchDone* done,
                                PlanStream* s) {
  // The copies come first, because the steps of all methods have their keys from `g`.
  const auto copy_of_pattern = [&] {
    QueryGraph copy = *g;
    for (size_t p = 0; p < copy.predicates.size(); ++p) {
      if (done->predicates[p]) copy.predicates[p].expression = literal_of(graph::Value::boolean(true), draft_.arena());
    }
    return copy_graph(copy, draft_.arena());
  };
  QueryGraph in_order = copy_of_pattern(), for_sort = copy_of_pattern(), for_candidates = copy_of_pattern();
  const MatchDone before = *done;
  const PlanStream argument{.bound = s->bound, .runs = s->runs};
  OrderedStart& ordered = methods->ordered;
  const Slot entity = entity_of(ordered.leaf, *g);

  PlanStream left = argument;
  left.runs *= std::min(1.0, ordered.share);
  for (MatchStep& step : ordered.plan.steps) {
    if (step.kind == MatchStep::kLeaf && entity_of(step.leaf, *g) == entity) step.leaf.may_fail = false;  // it gives up
  }
  const bool tested_each_row = std::exchange(tests_each_row_, methods->take_turns);
  emit_streaming(&in_order, ordered.plan.steps, done, &left);
  tests_each_row_ = tested_each_row;
  PlanNode* const leaf = ordered_leaf(left.top, entity);
  const std::vector<OrderKey> order = order_of_leaf(*leaf, wanted.keys, draft_.arena());
  const bool has_order = provide_order(left.top, order) == order.size();
  GRAFT_CHECK(has_order);
  auto* fallback = draft_.node<PlanFallback>(PlanFallback::kOrder);
  if (ordered.leaf.index != nullptr) {
    auto& seek = leaf->as<PlanIndexSeek>();
    seek.gave_up = draft_.new_slot(SlotKind::kValue);
    seek.unindexed = ordered.leaf.unindexed;
    seek.feeds_subquery = has_subqueries(in_order) || !g->last_predicates.empty();
    fallback->seek = &seek;
  }

  PlanStream right = argument;
  double right_cost = 0;
  const auto drop_irrelevant = [&](PlanStream* method) {  // min() and max() must not begin with a null
    if (g->relevant_if != nullptr && wanted.aggregated)
      builder_.filter({copy_tree(*g->relevant_if, draft_.arena())}, method);
  };
  if (methods->sorted) {
    MatchDone sorted_done = before;
    emit_steps(&for_sort, methods->sorted->steps, &sorted_done, &right);
    drop_irrelevant(&right);
    emit_sort(PlanOp::kSort, with_ties(order, methods->ties, right.bound), &right);
    keep_common(sorted_done, done);
    right_cost = methods->sorted->cost + methods->sorted->rows;
  }
  if (!methods->candidates.empty()) {
    PlanStream listed = argument;
    MatchDone listed_done = before;
    emit_candidates(&methods->candidates, entity, &listed);
    emit_sort(PlanOp::kSort, order, &listed);
    listed.runs *= std::min(1.0, wanted.rows / std::max(1.0, listed.rows));
    emit_streaming(&for_candidates, methods->from_candidate.steps, &listed_done, &listed);
    keep_common(listed_done, done);
    const double listed_cost = cost_of(methods->candidates);
    if (methods->sorted) {
      auto* inner = draft_.node<PlanFallback>(PlanFallback::kOrder);
      inner->turns = turns_for(right_cost, listed_cost);
      emit_fallback(inner, std::exchange(right, argument), listed, &right);
    } else {
      right = listed;
    }
    right_cost = methods->sorted ? std::min(right_cost, listed_cost) : listed_cost;
  }
  if (methods->take_turns) fallback->turns = turns_for(ordered.cost, right_cost);
  // Matches often lie later in an index than expected, and a sort of all matches returns nothing before its end.
  if (fallback->turns && fallback->turns->first == 0 && methods->candidates.empty() && options_.shake == 0)
    fallback->turns->head_start =
        std::max(fallback->turns->head_start, static_cast<uint64_t>(std::min(1e18, right_cost)));
  emit_fallback(fallback, left, right, s);
  if (methods->take_turns && !wanted.of_page && !wanted.aggregated)
    put_in_order(order, methods->ties, s, !is_one_step(*g));
}

Turns MatchBuilder::turns_for(double left_cost, double right_cost) const {
  constexpr double kWorkPerCost = 2;  // an estimate that holds should not let the other method in
  if (const uint32_t shake = options_.shake; shake != 0) return {shake % 5 == 0 ? 1U : 0U, shake % 50, shake % 7};
  return {.first = left_cost <= right_cost ? 0U : 1U,
          .head_start = static_cast<uint64_t>(std::min(1e18, kWorkPerCost * std::min(left_cost, right_cost)))};
}

PlanSort* MatchBuilder::emit_sort(PlanOp op, const std::vector<OrderKey>& keys, PlanStream* s) {
  const SlotSet bound = s->bound;
  auto* projection = draft_.node<PlanProjection>();
  auto* sort = draft_.node<PlanSort>(op);
  for (const OrderKey& key : keys) {
    const Slot slot = key.access == nullptr ? key.slot : draft_.new_slot(SlotKind::kValue);
    if (key.access != nullptr) projection->items.push_back({slot, expression_of(key, draft_.arena())});
    sort->keys.push_back({slot, key.descending});
    s->bound.insert(slot);
  }
  sort->on_demand = draft_.uses(Optimisation::kTopRows);
  if (!projection->items.empty()) draft_.push(s, projection, s->rows);
  draft_.push(s, sort, s->rows);
  s->bound = bound;
  return sort;
}

// A loop with SKIP needs one order for the rows of an entity, whichever plan finds them. Its first page may have no
// SKIP, and gets that order too unless the entity's rows may be countless, and are very many.
void MatchBuilder::put_in_order(std::vector<OrderKey> keys, const SlotSet& ties, PlanStream* s, bool may_be_countless) {
  const size_t up_to_entity = keys.size();
  keys = with_ties(std::move(keys), ties, s->bound);
  const size_t provided = provide_order(s->top, keys);
  if (provided == keys.size()) return;
  PlanSort* sort = emit_sort(provided > 0 ? PlanOp::kPartialSort : PlanOp::kSort, keys, s);
  sort->ordered_keys = provided;
  sort->within_entity = provided >= up_to_entity;
  sort->waits_briefly = may_be_countless && sort->within_entity && !builder_.skip_follows();
}

bool is_one_step(const QueryGraph& g) {
  return g.edges.size() == 1 && g.edges[0].kind == EdgeKind::kSimple && g.nodes.size() <= 2;
}

SlotSet slots_that_show(const QueryGraph& g, std::span<Clause* const> following) {
  SlotSet slots = slots_read_by(following);
  for (const NamedPath& path : g.paths) {
    if (slots.contains(path.slot)) collect_slots(path.expression, &slots);
  }
  return slots;
}

}  // namespace graft::cypher
