// Path searches of which only the ends, or the shortest paths, are needed.

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/path_search.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/planner/rewrite/demand.h"

namespace graft::cypher {

namespace {

// The slots that the search binds and whose values may differ between two paths with the same ends.
SlotSet path_results(const PlanPathSearch& search) {
  const std::vector<Slot> variables = search.pattern.variables();
  SlotSet results(variables.begin(), variables.end());
  results.erase(search.from);
  results.erase(search.to);
  return results;
}

bool share_a_slot(const SlotSet& a, const SlotSet& b) {
  return std::any_of(a.begin(), a.end(), [&](Slot slot) { return b.contains(slot); });
}

bool is_fixed(const SearchPattern& pattern) {
  return std::all_of(pattern.segments.begin(), pattern.segments.end(), [](const PathSegment& s) { return s.single; });
}

// Whether one shortest path to each end can stand for all that the search lists, and is cheaper to find.
bool may_select(const PlanPathSearch& search, const Demand& demand) {
  const SearchPattern& pattern = search.pattern;
  if (search.selection.kind != PathSelection::kAll || pattern.is_nested() || is_fixed(pattern)) return false;
  if (!std::ranges::all_of(pattern.conditions(), [](const Expr* e) { return is_deterministic(*e); })) return false;
  SlotSet results = path_results(search);
  if (share_a_slot(results, demand.observed)) return false;
  // The shortest path has the least sum of all lengths, but not the least of any other result
  size_t variable = 0, measured = 0;
  for (const PathSegment& segment : pattern.segments) {
    if (segment.rounds.min > kMaxCountedRounds && !search.to_is_bound) return false;
    results.erase(segment.length);
    variable += segment.has_fixed_length() ? 0 : 1;
    measured += !segment.has_fixed_length() && demand.least.contains(segment.length) ? 1 : 0;
  }
  if (share_a_slot(results, demand.least) || (measured > 0 && measured < variable)) return false;
  // Several paths cost a search for each end
  return demand.count == nullptr ||
         (measured > 0 && (search.to_is_bound || !pattern.junctions.back().conditions.empty()));
}

void select_shortest(PlanPathSearch* search, const Demand& demand) {
  SlotSet results = path_results(*search);
  results.insert(search->to);
  search->selection.kind = PathSelection::kShortest;
  search->selection.one_end = !demand.observed.contains(search->to) && !share_a_slot(results, demand.least);
  search->selection.nearest_end =
      !demand.observed.contains(search->to) && !demand.least.contains(search->to) && demand.count == nullptr;
  search->selection.work_per_listing = 2;  // the listing that this replaces must not have been much cheaper
  search->count = demand.count;
}

// ---- Single steps behind a search ---------------------------------------------------------------------------------
//
// In (a)-[*]->(m)-[r]->(x) RETURN DISTINCT r, one path to each m is not enough, since that path may contain r. So the
// ends are found first, the steps are taken without regard to the path, and then a path is looked for that avoids the
// steps' relationships.

std::vector<Slot> sorted_union(const std::vector<Slot>& slots, SlotSet more) {
  more.insert(slots.begin(), slots.end());
  more.erase(kNoSlot);
  return {more.begin(), more.end()};
}

// Makes the single relationships at the end of the pattern an operator of their own.
void split_off_steps(PlanPathSearch* tail, PlanDraft* draft) {
  SearchPattern& pattern = tail->pattern;
  auto kept = static_cast<ptrdiff_t>(pattern.segments.size());
  while (kept > 0 && pattern.segments[static_cast<size_t>(kept) - 1].single) --kept;
  if (kept == 0 || !pattern.segments.back().single || pattern.acyclic || !pattern.has_local_conditions_only()) return;
  auto* head = draft->node<PlanPathSearch>(*tail);
  head->pattern.segments.resize(static_cast<size_t>(kept));
  head->pattern.junctions.resize(static_cast<size_t>(kept) + 1);
  head->backward = mirrored(head->pattern);
  tail->from = head->to = head->pattern.junctions.back().node;
  head->to_is_bound = false;
  pattern.segments.erase(pattern.segments.begin(), pattern.segments.begin() + kept);
  pattern.junctions.erase(pattern.junctions.begin(), pattern.junctions.begin() + kept);
  pattern.junctions[0] = {};
  tail->backward = mirrored(pattern);
  SlotSet results;
  for (const PathJunction& junction : head->pattern.junctions) results.insert(junction.node);
  for (const PathSegment& segment : head->pattern.segments) {
    tail->unique_with.push_back(segment.relationships);
    results.insert({segment.relationships, segment.length});
    for (const auto& group : segment.groups) results.insert(group.second);
  }
  draft->replace(&tail->left, head, tail->left, sorted_union(tail->left->available, results), tail->estimated_rows);
}

// The `unique_with` list of an operator that takes single steps; null for any other operator.
std::vector<Slot>* avoided_by_steps(PlanNode* n) {
  if (n->op == PlanOp::kExpandAll || n->op == PlanOp::kExpandInto) return &n->as<PlanExpand>().unique_with;
  auto* search = n->op == PlanOp::kPathSearch ? &n->as<PlanPathSearch>() : nullptr;
  return search != nullptr && is_fixed(search->pattern) ? &search->unique_with : nullptr;
}

SlotSet relationships_of_steps(const PlanNode& n) {
  if (n.op != PlanOp::kPathSearch) return {n.as<PlanExpand>().relationship};
  SlotSet out;
  for (const PathSegment& segment : n.as<PlanPathSearch>().pattern.segments) out.insert(segment.relationships);
  return out;
}

// The search below `top` that these steps avoid, with nothing but steps and filters in between. Or null.
PlanPathSearch* avoided_search(PlanNode* top) {
  const std::vector<Slot>* avoided = avoided_by_steps(top);
  if (avoided == nullptr || avoided->empty()) return nullptr;
  PlanNode* n = top;
  while (avoided_by_steps(n) != nullptr || n->op == PlanOp::kFilter || n->op == PlanOp::kSemiApply ||
         n->op == PlanOp::kAntiSemiApply) {
    WorkMeter::steps(1);
    n = n->left;
  }
  auto* search = n->op == PlanOp::kPathSearch ? &n->as<PlanPathSearch>() : nullptr;
  const bool tied = search != nullptr && share_a_slot({avoided->begin(), avoided->end()}, path_results(*search));
  return tied && !search->has_folds() && search->pattern.has_local_conditions_only() ? search : nullptr;
}

void check_path_after_steps(PlanLink* link, Demand demand, PlanDraft* draft) {
  PlanNode* top = *link;
  PlanPathSearch* search = avoided_search(top);
  if (search == nullptr) return;
  const SlotSet results = path_results(*search);
  for (const PlanNode* n = top; n != search; n = n->left) {
    each_expression(*n, [&](const Expr* e) { add_reads(e, &demand.observed); });
    add_reads_of_tree(n->right, &demand.observed);
    if (n->op == PlanOp::kPathSearch) {
      demand.observed.insert({n->as<PlanPathSearch>().from, n->as<PlanPathSearch>().to});
    } else if (n->op == PlanOp::kExpandAll || n->op == PlanOp::kExpandInto) {
      demand.observed.insert({n->as<PlanExpand>().from, n->as<PlanExpand>().to});
    }
  }
  if (!may_select(*search, demand)) return;
  auto* check = draft->node<PlanPathSearch>(*search);
  for (PlanNode* n = top; n != search; n = n->left) {
    std::vector<Slot>* avoided = avoided_by_steps(n);
    if (avoided != nullptr && std::erase_if(*avoided, [&](Slot slot) { return results.contains(slot); }) > 0)
      check->unique_with = sorted_union(check->unique_with, relationships_of_steps(*n));
  }
  check->to_is_bound = true;
  check->pattern.junctions.back() = {};
  check->backward = mirrored(check->pattern);
  const std::vector<Slot> available = top->available;
  top->available = sorted_union(sorted_union(available, {top->left->available.begin(), top->left->available.end()}),
                                relationships_of_steps(*top));
  draft->replace(link, check, top, available, top->estimated_rows);
}

}  // namespace

void meet_demand(PlanLink* link, const Demand& demand, PlanDraft* draft) {
  if (demand.every_row) return;
  const auto search_at_link = [&] {
    return (*link)->op == PlanOp::kPathSearch ? &(*link)->as<PlanPathSearch>() : nullptr;
  };
  if (const PlanPathSearch* search = search_at_link(); search != nullptr && search->has_folds()) return;
  if (demand.count == nullptr) {
    PlanPathSearch* search = search_at_link();
    if (search != nullptr && search->selection.kind == PathSelection::kAll && !may_select(*search, demand))
      split_off_steps(search, draft);
    check_path_after_steps(link, demand, draft);
  }
  if (PlanPathSearch* search = search_at_link(); search != nullptr && may_select(*search, demand))
    select_shortest(search, demand);
}

}  // namespace graft::cypher
