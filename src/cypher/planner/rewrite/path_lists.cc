#include "cypher/planner/rewrite/path_lists.h"

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

Expr* substitute(Expr* e, const std::function<Expr*(Expr*)>& replacement, Arena* arena) {
  if (e == nullptr) return nullptr;
  WorkMeter::steps(1);
  if (Expr* replaced = replacement(e)) return replaced;
  if (e->plan != nullptr) return e;
  std::vector<Expr*> children;
  for (Expr* child : e->children) children.push_back(substitute(child, replacement, arena));
  if (children == e->children) return e;
  Expr* copy = arena->make<Expr>(*e);
  copy->children = std::move(children);
  copy->shared_with = nullptr;
  return copy;
}

Expr* substitute(Expr* e, Slot variable, Expr* value, Arena* arena) {
  return substitute(
      e, [&](Expr* part) { return part->kind == ExprKind::kVariable && part->slot == variable ? value : nullptr; },
      arena);
}

Expr* sole_argument(const Expr* e, const char* function) {
  const bool calls = e->kind == ExprKind::kFunction && e->children.size() == 1 && e->function != nullptr &&
                     e->function == builtin_function(function);
  return calls ? e->children[0] : nullptr;
}

std::optional<int64_t> small_integer(const Expr* e) {
  if (e == nullptr || e->kind != ExprKind::kLiteral || e->literal.type() != graph::ValueType::kInteger)
    return std::nullopt;
  const int64_t value = e->literal.as_integer();
  return value >= INT32_MIN && value <= INT32_MAX ? std::optional(value) : std::nullopt;
}

PathLists::PathLists(const PlanPathSearch& search, const SearchPattern& pattern, PlanDraft* draft)
    : pattern_(pattern), arena_(draft->arena()), row_(search.left->available.begin(), search.left->available.end()) {
  const std::vector<Slot> variables = pattern.variables();
  own_.insert(variables.begin(), variables.end());
  own_.erase(search.from);
  own_.erase(search.to);
  for (size_t i = 0; i < pattern.segments.size(); ++i)
    segment_of_step_.insert(segment_of_step_.end(), pattern.segments[i].steps.size(), i);
}

void PathLists::define(Slot slot, Expr* value) {
  // Definitions may read each other twice, so that following all of them would take exponential time.
  constexpr size_t kMostDefinitions = 12;
  if (own_.contains(slot) || !depends_on_path(value)) return;
  own_.insert(slot);
  if (definitions_.size() < kMostDefinitions) definitions_.emplace(slot, value);
}

Expr* PathLists::definition(Slot slot) const { return definitions_.contains(slot) ? definitions_.at(slot) : nullptr; }

Expr* PathLists::resolve(Expr* e) const {
  while (e->kind == ExprKind::kVariable && definitions_.contains(e->slot)) e = definitions_.at(e->slot);
  return e;
}

bool PathLists::depends_on_path(const Expr* e) const { return !slots_of(e, own_).empty(); }

bool PathLists::reads_only(const Expr* e, SlotSet variables) const {
  const std::function<bool(const Expr*)> is_readable = [&](const Expr* part) {
    if (part == nullptr) return true;
    WorkMeter::steps(1);
    if (part->kind == ExprKind::kVariable) return variables.contains(part->slot) || row_.contains(part->slot);
    if (part->plan != nullptr || part->pattern != nullptr || part->query != nullptr ||
        !has_static_names(part->labels) || part->kind == ExprKind::kRecheck)
      return false;
    variables.insert({part->slot, part->slot2});
    return std::ranges::all_of(part->children, is_readable);
  };
  return e == nullptr || (is_readable(e) && is_deterministic(*e));
}

PathElements PathLists::elements_of(size_t first, size_t last, PathElements::Source source) const {
  PathElements elements;
  for (const size_t segment : segment_of_step_)
    elements.by_step.push_back(segment >= first && segment <= last ? source : PathElements::kNothing);
  return elements;
}

std::optional<bool> PathLists::is_reversed_path(Expr* e) const {
  if (e == nullptr) return std::nullopt;
  e = resolve(e);
  if (e->kind == ExprKind::kVariable && e->slot == pattern_.path) return pattern_.reversed;
  const size_t count = pattern_.segments.size();
  if (e->kind != ExprKind::kPath || e->children.size() != 2 * count + 1) return std::nullopt;
  const bool reversed = pattern_.segments[0].reversed;
  for (size_t i = 0; i < count; ++i) {
    const PathSegment& segment = pattern_.segments[reversed ? count - 1 - i : i];
    if (segment.reversed != reversed || e->children[2 * i + 1]->slot != segment.relationships) return std::nullopt;
  }
  return reversed;
}

std::optional<PathList> PathLists::list_of_variable(Slot slot) const {
  size_t first_step = 0;
  for (size_t i = 0; i < pattern_.segments.size(); first_step += pattern_.segments[i++].steps.size()) {
    const PathSegment& segment = pattern_.segments[i];
    if (segment.relationships == slot && !segment.single)
      return PathList{elements_of(i, i, PathElements::kRelationship), segment.reversed};
    const auto group = std::ranges::find(segment.groups, slot, &std::pair<Slot, Slot>::second);
    for (size_t j = 0; group != segment.groups.end() && j < segment.steps.size(); ++j) {
      const PathStep& step = segment.steps[j];
      PathList list{elements_of(i, i, PathElements::kNothing), segment.reversed};
      PathElements::Source& source = list.elements.by_step[first_step + j];
      if (std::ranges::contains(step.relationship, group->first)) source = PathElements::kRelationship;
      else if (std::ranges::contains(step.from, group->first)) source = PathElements::kFrom;
      else if (std::ranges::contains(step.to, group->first)) source = PathElements::kTo;
      if (source != PathElements::kNothing) return list;
    }
  }
  return std::nullopt;
}

// All nodes of the path but the first, or all but the last.
std::optional<PathList> PathLists::list_of_slice(Expr* e, Slot element) const {
  const bool is_tail = e->kind != ExprKind::kSlice || (small_integer(e->children[1]) == 1 && e->children[2] == nullptr);
  if (!is_tail &&
      (small_integer(e->children[2]) != -1 || (e->children[1] != nullptr && small_integer(e->children[1]) != 0)))
    return std::nullopt;
  std::optional<PathList> list = list_of(e->children[0], element);
  if (!list || !list->elements.with_origin || list->filter != nullptr) return std::nullopt;
  const bool drops_origin = is_tail != list->reversed;
  list->elements = elements_of(0, pattern_.segments.size(), drops_origin ? PathElements::kTo : PathElements::kFrom);
  return list;
}

std::optional<PathList> PathLists::list_of_comprehension(Expr* e, Slot element) const {
  std::optional<PathList> list = list_of(e->children[0], element);
  if (!list || (list->filter != nullptr && e->children[1] != nullptr)) return std::nullopt;
  if (e->children[1] != nullptr) list->filter = substitute(e->children[1], e->slot, list->item, arena_);
  if (e->children[2] != nullptr) list->item = substitute(e->children[2], e->slot, list->item, arena_);
  return reads_only(list->item, {element}) && reads_only(list->filter, {element}) ? list : std::nullopt;
}

std::optional<PathList> PathLists::list_of(Expr* e, Slot element) const {
  WorkMeter::steps(segment_of_step_.size());
  e = resolve(e);
  if (e->kind == ExprKind::kListComprehension) return list_of_comprehension(e, element);
  if (e->kind == ExprKind::kSlice || sole_argument(e, "tail") != nullptr) return list_of_slice(e, element);
  std::optional<PathList> list;
  if (Expr* forward = sole_argument(e, "reverse")) {
    list = list_of(forward, element);
    if (list) list->reversed = !list->reversed;
    return list;
  }
  const size_t all = pattern_.segments.size();
  if (e->kind == ExprKind::kVariable) {
    list = list_of_variable(e->slot);
  } else if (const std::optional<bool> reversed = is_reversed_path(sole_argument(e, "relationships"))) {
    list = {elements_of(0, all, PathElements::kRelationship), *reversed};
  } else if (const std::optional<bool> backward = is_reversed_path(sole_argument(e, "nodes"))) {
    list = {elements_of(0, all, PathElements::kTo), *backward};
    list->elements.with_origin = true;
  }
  if (list) list->item = variable_of(element, arena_);
  return list;
}

PathCount PathLists::size_of(const PathElements& elements) const {
  PathCount count{std::vector<bool>(segment_of_step_.size()), elements.with_origin ? 1 : 0};
  for (size_t step = 0; step < segment_of_step_.size(); ++step) {
    if (elements.by_step[step] == PathElements::kNothing) continue;
    if (pattern_.segments[segment_of_step_[step]].single) ++count.plus;
    else count.steps[step] = true;
  }
  return count;
}

std::optional<PathCount> PathLists::count_of(Expr* e) const {
  WorkMeter::steps(segment_of_step_.size());
  e = resolve(e);
  if (const std::optional<int64_t> number = small_integer(e))
    return PathCount{std::vector<bool>(segment_of_step_.size()), *number};
  if (e->kind == ExprKind::kVariable) {
    const auto segment = std::ranges::find(pattern_.segments, e->slot, &PathSegment::length);
    if (segment == pattern_.segments.end()) return std::nullopt;
    const auto index = static_cast<size_t>(segment - pattern_.segments.begin());
    return size_of(elements_of(index, index, PathElements::kRelationship));
  }
  if (is_reversed_path(sole_argument(e, "length")).has_value())
    return size_of(elements_of(0, pattern_.segments.size(), PathElements::kRelationship));
  if (Expr* sized = sole_argument(e, "size")) {
    const std::optional<PathList> list = list_of(sized, kNoSlot);
    return list && list->filter == nullptr ? std::optional(size_of(list->elements)) : std::nullopt;
  }
  const bool adds = e->kind == ExprKind::kAdd;
  std::optional<PathCount> sum = adds || e->kind == ExprKind::kSubtract ? count_of(e->children[0]) : std::nullopt;
  const std::optional<PathCount> term = sum ? count_of(e->children[1]) : std::nullopt;
  if (!sum || !term) return std::nullopt;
  sum->plus += adds ? term->plus : -term->plus;
  for (size_t step = 0; step < term->steps.size(); ++step) {
    if (term->steps[step] && (!adds || sum->steps[step])) return std::nullopt;
    if (term->steps[step]) sum->steps[step] = true;
  }
  return sum;
}

}  // namespace graft::cypher
