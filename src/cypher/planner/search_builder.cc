#include "cypher/planner/search_builder.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/work_meter.h"
#include "cypher/plan/determinism.h"
#include "cypher/planner/path_predicates.h"

namespace graft::cypher {

namespace {

bool has_slot(const std::vector<Slot>& slots, Slot slot) {
  return std::find(slots.begin(), slots.end(), slot) != slots.end();
}

bool is_variable_of(const PathStep& step, Slot slot) {
  return has_slot(step.from, slot) || has_slot(step.relationship, slot) || has_slot(step.to, slot);
}

// The step that has all these variables, or null.
PathStep* step_with(PathSegment* segment, const SlotSet& slots) {
  for (PathStep& step : segment->steps) {
    const auto has = [&](Slot slot) {
      return segment->nested ? has_slot(step.relationship, slot) : is_variable_of(step, slot);
    };
    if (std::all_of(slots.begin(), slots.end(), has)) return &step;
  }
  return nullptr;
}

}  // namespace

SearchBuilder::SearchBuilder(PlanDraft* draft, const SlotSet& bound, Slot from, bool trail)
    : draft_(*draft), bound_(bound), search_(draft->node<PlanPathSearch>()) {
  search_->from = from;
  search_->pattern.junctions.emplace_back();
  search_->pattern.trail = trail;
}

// ---- Edges --------------------------------------------------------------------------------------------------------

// Each place in a pattern binds its own variable. A variable that is used twice gets a second slot and an equality
// test.
Slot SearchBuilder::second_name(Slot slot, std::vector<Expr*>* conditions) {
  const Slot second = draft_.new_slot(draft_.plan().slots[static_cast<size_t>(slot)].kind);
  conditions->push_back(make_expr(
      ExprKind::kEqual, {variable_of(second, draft_.arena()), variable_of(slot, draft_.arena())}, draft_.arena()));
  return second;
}

PathStep SearchBuilder::step_of(const GraphEdge& e) {
  PathStep step{.direction = e.direction, .types = draft_.type_tokens(e.types)};
  step.relationship = {e.kind == EdgeKind::kSimple ? e.slot : e.step};
  return step;
}

void SearchBuilder::add(const GraphEdge& e, bool reversed) {
  SearchPattern& pattern = search_->pattern;
  GRAFT_CHECK(edges_.empty() || e.acyclic_path == acyclic_path());
  pattern.acyclic = e.acyclic_path != nullptr;
  PathSegment segment = e.kind == EdgeKind::kQuantified ? quantified(e) : PathSegment{.steps = {step_of(e)}};
  segment.rounds = e.length;
  segment.limits = e.limits;
  segment.single = e.kind == EdgeKind::kSimple;
  segment.relationships = e.bound ? second_name(e.slot, &equalities_) : e.slot;
  segment.length = e.length_slot;
  if (segment.single) segment.steps[0].relationship = {segment.relationships};
  for (Expr* predicate : e.step_predicates) round_predicates_.push_back({pattern.segments.size(), predicate});
  pattern.segments.push_back(reversed ? mirrored(std::move(segment)) : std::move(segment));
  pattern.junctions.push_back({reversed ? e.from : e.to, {}});
  edges_.push_back(&e);
  nodes_.insert(end());
  results_.insert({end(), e.slot});
  results_.insert(e.binds.begin(), e.binds.end());
  if (e.kind == EdgeKind::kQuantified) search_->spelling = PlanPathSearch::kQuantified;
}

PathSegment SearchBuilder::quantified(const GraphEdge& e) {
  const QueryGraph& round = *e.inner;
  PathSegment segment{.round_path = e.quantified->inner->slot, .groups = e.quantified->groups};
  std::vector<Expr*> predicates;
  SlotSet seen = {round.edges[0].from};
  for (const GraphEdge& edge : round.edges) {
    PathStep step = step_of(edge);
    step.from = segment.steps.empty() ? std::vector<Slot>{edge.from} : segment.steps.back().to;
    step.to = {seen.insert(edge.to).second ? edge.to : second_name(edge.to, &predicates)};
    if (edge.kind == EdgeKind::kVarLength) {
      segment.nested = true;
      step.hops = edge.length;
      step.list = edge.slot;
      step.conditions = edge.step_predicates;
    }
    segment.steps.push_back(std::move(step));
  }
  for (const GraphPredicate& p : round.predicates) predicates.push_back(p.expression);
  for (Expr* predicate : predicates) round_predicates_.push_back({search_->pattern.segments.size(), predicate});
  return segment;
}

void SearchBuilder::close(Slot path, bool reversed) {
  SearchPattern& pattern = search_->pattern;
  pattern.path = path;
  pattern.reversed = reversed;
  search_->to = end();
  search_->to_is_bound = bound_.contains(end());
  SlotSet seen = {end()};
  for (size_t i = 1; i + 1 < pattern.junctions.size(); ++i) {
    Slot& node = pattern.junctions[i].node;
    if (bound_.contains(node) || !seen.insert(node).second) node = second_name(node, &equalities_);
  }
  if (search_->to_is_bound) pattern.junctions.back().node = kNoSlot;
  for (size_t i = 0; i < pattern.segments.size(); ++i) {
    if (!pattern.segments[i].single) continue;
    PathStep& step = pattern.segments[i].steps[0];
    if (pattern.junctions[i].node != kNoSlot) step.from = {pattern.junctions[i].node};
    if (pattern.junctions[i + 1].node != kNoSlot) step.to = {pattern.junctions[i + 1].node};
  }
  const std::vector<Slot> variables = pattern.variables();
  own_.insert(variables.begin(), variables.end());
  for (const RoundPredicate& p : round_predicates_) take_for_rounds(&pattern.segments[p.segment], p.predicate);
  for (Expr* equality : equalities_) take(equality);
}

// ---- Predicates ---------------------------------------------------------------------------------------------------

SlotSet SearchBuilder::own_reads(const Expr* e) const { return slots_of(e, own_); }

void SearchBuilder::take_for_rounds(PathSegment* segment, Expr* predicate) {
  WorkMeter::steps(segment->steps.size());
  const SlotSet reads = own_reads(predicate);
  // A nested step may take no relationship at all, and then tests nothing
  PathStep* step = segment->nested && reads.empty() ? nullptr : step_with(segment, reads);
  if (step != nullptr) return step->conditions.push_back(predicate);
  const bool one_round = std::all_of(reads.begin(), reads.end(), [&](Slot slot) {
    return slot == segment->round_path ||
           std::any_of(segment->steps.begin(), segment->steps.end(),
                       [&](const PathStep& each) { return slot == each.list || is_variable_of(each, slot); });
  });
  (one_round ? segment->round_conditions : segment->late_conditions).push_back(predicate);
}

bool SearchBuilder::take_if_local(Expr* predicate) {
  WorkMeter::steps(own_.size());
  if (!is_deterministic(*predicate)) return false;  // must be evaluated once for each path
  if (take_element_test(predicate)) return true;
  const SlotSet reads = own_reads(predicate);
  if (reads.empty()) return false;
  for (PathJunction& junction : search_->pattern.junctions) {
    if (reads.size() > 1 || junction.node != *reads.begin()) continue;
    junction.conditions.push_back(predicate);
    return true;
  }
  for (PathSegment& segment : search_->pattern.segments) {
    PathStep* step = segment.single ? step_with(&segment, reads) : nullptr;
    if (step == nullptr) continue;
    step->conditions.push_back(predicate);
    return true;
  }
  return false;
}

void SearchBuilder::take(Expr* predicate) {
  if (!take_if_local(predicate)) search_->pattern.path_conditions.push_back(predicate);
}

// The variable of all() or none() becomes another name of the elements of its list.
bool SearchBuilder::take_element_test(const Expr* predicate) {
  const std::optional<ElementTest> test = element_test_of(predicate);
  if (!test || !own_reads(test->predicate).empty()) return false;
  const Slot inner_of = edge_of_inner_nodes(test->list);
  const Slot list = test->list->kind == ExprKind::kVariable ? test->list->slot : kNoSlot;
  bool taken = false;
  const auto add = [&](std::vector<Slot>* names, std::vector<Expr*>* conditions) {
    names->push_back(test->variable);
    conditions->push_back(test->negated ? make_expr(ExprKind::kNot, {test->predicate}, draft_.arena())
                                        : test->predicate);
    taken = true;
  };
  for (PathSegment& segment : search_->pattern.segments) {
    if (segment.single || segment.nested) continue;
    if (segment.relationships == inner_of) add(&segment.inner_node, &segment.inner_conditions);
    const auto group =
        std::find_if(segment.groups.begin(), segment.groups.end(), [&](const auto& g) { return g.second == list; });
    const Slot element = group == segment.groups.end() ? kNoSlot : group->first;
    for (PathStep& step : segment.steps) {
      if (segment.relationships == list || has_slot(step.relationship, element))
        add(&step.relationship, &step.conditions);
      else if (!taken && has_slot(step.from, element)) add(&step.from, &step.conditions);
      else if (!taken && has_slot(step.to, element)) add(&step.to, &step.conditions);
    }
  }
  return taken;
}

// ---- Predicates on a path of which the search may find only a part ------------------------------------------------

SearchBuilder::Overlap SearchBuilder::first_overlap(std::span<const GraphEdge> path) const {
  const std::vector<PathSegment>& segments = search_->pattern.segments;
  for (size_t first = 0; first < path.size(); ++first) {
    WorkMeter::steps(edges_.size());
    const auto at = static_cast<size_t>(std::ranges::find(edges_, &path[first]) - edges_.begin());
    if (at == edges_.size()) continue;
    const bool reversed = segments[at].reversed;
    const size_t most = std::min(path.size() - first, reversed ? at + 1 : edges_.size() - at);
    size_t count = 1;
    for (; count < most; ++count) {
      const size_t next = reversed ? at - count : at + count;
      if (edges_[next] != &path[first + count] || segments[next].reversed != reversed) break;
    }
    return {first, count, reversed ? at + 1 - count : at};
  }
  return {};
}

// The rest of the path may be single relationships between known nodes, which every step then has to avoid.
std::optional<std::vector<Expr*>> SearchBuilder::take_acyclic(const GraphPredicate& p, const QueryGraph& g) {
  const std::span<const GraphEdge> path = acyclic_edges_of(p.expression, g);
  const Overlap overlap = first_overlap(path);
  if (overlap.count != edges_.size()) return std::nullopt;
  GRAFT_CHECK(search_->pattern.acyclic);
  Arena* arena = draft_.arena();
  std::vector<Expr*> known = {variable_of(search_->from, arena)}, on_row;
  const auto is_new = [&](Slot node) {
    WorkMeter::steps(known.size());
    Expr* in = make_expr(ExprKind::kIn, {variable_of(node, arena), make_expr(ExprKind::kList, known, arena)}, arena);
    return make_expr(ExprKind::kNot, {in}, arena);
  };
  for (size_t i = 0; i < path.size(); ++i) {
    if (i >= overlap.first_edge && i < overlap.first_edge + overlap.count) continue;
    const Slot node = i < overlap.first_edge ? path[i].from : path[i].to;
    if (path[i].kind != EdgeKind::kSimple || !bound_.contains(node)) return std::nullopt;
    on_row.push_back(is_new(node));
    known.push_back(variable_of(node, arena));
  }
  if (on_row.empty()) return on_row;
  const Slot reached = draft_.new_slot(SlotKind::kNode);
  for (PathSegment& segment : search_->pattern.segments) {
    for (PathStep& step : segment.steps) {
      step.to.push_back(reached);
      step.conditions.push_back(is_new(reached));
    }
  }
  return on_row;
}

void SearchBuilder::prune_by(const GraphPredicate& p, const QueryGraph& g) {
  const std::optional<ReducedList> list = reduced_list_of(p.expression, g);
  const Overlap overlap = list ? first_overlap(list->edges) : Overlap();
  if (!list || overlap.count == 0) return;
  Arena* arena = draft_.arena();
  Expr* call = arena->make<Expr>(*p.expression);
  for (const Expr* part : {call->children[0], call->children[2], call->children[3]}) {
    if (!all_bound(slots_of(part, p.needs), bound_)) return;
  }
  const bool nodes = list->over == PathReduction::kNodes;
  if (nodes || overlap.first_edge > 0) {  // the accumulator begins with the part of the path that the row has
    std::vector<Expr*> walk = {variable_of(list->edges[0].from, arena)};
    for (const GraphEdge& e : list->edges.first(overlap.first_edge))
      walk.insert(walk.end(), {variable_of(e.slot, arena), variable_of(e.to, arena)});
    if (!std::ranges::all_of(walk, [&](const Expr* e) { return bound_.contains(e->slot); })) return;
    Expr* so_far = arena->make<Expr>(*call);
    so_far->children.pop_back();
    so_far->children[1] = call_of(nodes ? "nodes" : "relationships", make_expr(ExprKind::kPath, walk, arena), arena);
    call->children[0] = so_far;
  }
  search_->pattern.reductions.push_back(
      {list->over, overlap.first_segment, overlap.first_segment + overlap.count - 1, list->of_round, {call}});
}

}  // namespace graft::cypher
