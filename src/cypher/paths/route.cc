#include "cypher/paths/route.h"

#include <algorithm>

#include "base/work_meter.h"

namespace graft::cypher {

using graph::Value;

namespace {

Value list_in_order(graph::List list, bool reversed) {
  if (reversed) std::reverse(list.begin(), list.end());
  return Value::list(std::move(list));
}

Value relationships_of(const Route& route, uint32_t begin, uint32_t end, bool reversed) {
  WorkMeter::steps(end - begin);
  graph::List list;
  list.reserve(end - begin);
  for (uint32_t i = begin; i < end; ++i) list.push_back(Value::relationship(route.relationships[i]));
  return list_in_order(std::move(list), reversed);
}

Value subpath_of(const Route& route, uint32_t begin, uint32_t end, bool reversed) {
  WorkMeter::steps(end - begin);
  graph::Path path;
  path.nodes.assign(route.nodes.begin() + begin, route.nodes.begin() + end + 1);
  path.relationships.assign(route.relationships.begin() + begin, route.relationships.begin() + end);
  if (reversed) {
    std::reverse(path.nodes.begin(), path.nodes.end());
    std::reverse(path.relationships.begin(), path.relationships.end());
  }
  return Value::path(std::move(path));
}

void bind_groups(const SearchPattern& pattern, size_t index, const Route& route, const std::vector<bool>& wanted,
                 Value* locals) {
  const PathSegment& segment = pattern.segments[index];
  for (const auto& group : segment.groups) {
    if (!wanted[static_cast<size_t>(group.second)]) continue;
    graph::List list;
    all_rounds(pattern, index, route, locals, [&] {
      list.push_back(locals[group.first]);
      return true;
    });
    locals[group.second] = list_in_order(std::move(list), segment.reversed);
  }
}

}  // namespace

void Route::clear() {
  nodes.clear();
  relationships.clear();
  segment_ends.clear();
  step_ends.clear();
}

Route::Mark bind_round(const PathSegment& segment, const Route& route, Route::Mark begin, Value* locals) {
  WorkMeter::steps(segment.steps.size());
  Route::Mark at = begin;
  for (const PathStep& step : segment.steps) {
    const uint32_t end = segment.nested ? route.step_ends[at.steps++] : at.hops + 1;
    for (Slot slot : step.from) locals[slot] = Value::node(route.nodes[at.hops]);
    for (Slot slot : step.to) locals[slot] = Value::node(route.nodes[end]);
    if (step.list != kNoSlot) {
      locals[step.list] = relationships_of(route, at.hops, end, segment.reversed);
    } else {
      for (Slot slot : step.relationship) locals[slot] = Value::relationship(route.relationships[at.hops]);
    }
    at.hops = end;
  }
  if (segment.round_path != kNoSlot)
    locals[segment.round_path] = subpath_of(route, begin.hops, at.hops, segment.reversed);
  return at;
}

Route::Mark last_round(const PathSegment& segment, const Route& route) {
  const auto steps = static_cast<uint32_t>(segment.steps.size());
  const Route::Mark end = route.end(), begin = route.segment_begin(route.segment_ends.size());
  if (!segment.nested) return {end.hops - steps, end.steps};
  const uint32_t first = end.steps - steps;
  return first == begin.steps ? begin : Route::Mark{route.step_ends[first - 1], first};
}

void bind_results(const SearchPattern& pattern, const Route& route, const std::vector<bool>& wanted, Value* locals) {
  const auto wants = [&](Slot slot) { return slot != kNoSlot && wanted[static_cast<size_t>(slot)]; };
  if (const Slot first = pattern.junctions[0].node; wants(first)) locals[first] = Value::node(route.nodes[0]);
  for (size_t i = 0; i < pattern.segments.size(); ++i) {
    const PathSegment& segment = pattern.segments[i];
    const uint32_t begin = route.segment_begin(i).hops, end = route.segment_ends[i].hops;
    if (const Slot node = pattern.junctions[i + 1].node; wants(node)) locals[node] = Value::node(route.nodes[end]);
    if (wants(segment.length)) locals[segment.length] = Value::integer(end - begin);
    if (wants(segment.relationships)) {
      locals[segment.relationships] = segment.single ? Value::relationship(route.relationships[begin])
                                                     : relationships_of(route, begin, end, segment.reversed);
    }
    bind_groups(pattern, i, route, wanted, locals);
  }
  if (wants(pattern.path)) locals[pattern.path] = subpath_of(route, 0, route.end().hops, pattern.reversed);
}

}  // namespace graft::cypher
