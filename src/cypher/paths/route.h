#pragma once

// A path together with the way in which it matches a pattern, and the values of the pattern's variables on it.

#include <cstdint>
#include <vector>

#include "cypher/paths/search_pattern.h"

namespace graft::cypher {

struct Route {
  // A place on the route: how many relationships and how many entries of step_ends lie before it.
  struct Mark {
    uint32_t hops = 0, steps = 0;
  };
  std::vector<graph::NodeId> nodes;
  std::vector<graph::RelationshipId> relationships;
  std::vector<Mark> segment_ends;
  std::vector<uint32_t> step_ends;  // only for nested segments, whose steps vary in length

  Mark segment_begin(size_t segment) const { return segment == 0 ? Mark() : segment_ends[segment - 1]; }
  Mark end() const { return {static_cast<uint32_t>(relationships.size()), static_cast<uint32_t>(step_ends.size())}; }
  void clear();
};

// Each of these sets variables in `locals`, by slot.

// The variables of the round that begins at `begin`. Returns where it ends.
Route::Mark bind_round(const PathSegment& segment, const Route& route, Route::Mark begin, graph::Value* locals);
// Where the last round of `segment` begins. The route must end with that round.
Route::Mark last_round(const PathSegment& segment, const Route& route);
// Binds the variables of each round of a finished segment and calls `each`. Stops and returns false if `each` does.
template <class F>
bool all_rounds(const SearchPattern& pattern, size_t segment, const Route& route, graph::Value* locals, F&& each) {
  const Route::Mark end = route.segment_ends[segment];
  for (Route::Mark at = route.segment_begin(segment); at.hops < end.hops || at.steps < end.steps;) {
    at = bind_round(pattern.segments[segment], route, at, locals);
    if (!each()) return false;
  }
  return true;
}
// Binds the results of a complete route that are `wanted` (by slot). Only lists cost time linear in the route's length.
void bind_results(const SearchPattern& pattern, const Route& route, const std::vector<bool>& wanted,
                  graph::Value* locals);

}  // namespace graft::cypher
