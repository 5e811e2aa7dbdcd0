#include "cypher/planner/join_order/statistics.h"

#include <algorithm>

namespace graft::cypher {

uint64_t CountUsed::now(const graph::GraphView& view) const {
  const graph::UnrecordedCounts counts(view);
  switch (kind) {
    case Kind::kNodes: return counts.nodes();
    case Kind::kLabel: return counts.nodes(first);
    case Kind::kRelationships: return counts.relationships();
    case Kind::kType: return counts.relationships(first);
    case Kind::kLabelAndType: return counts.relationships(first, second, direction);
    case Kind::kIndexEntries: return counts.index_entries(first);
    case Kind::kIndexDistinct: return counts.index_distinct(first);
  }
  return 0;
}

bool changed_much(uint64_t then, uint64_t now) {
  const uint64_t low = std::min(then, now), high = std::max(then, now);
  return high > 1'000 && high > low * 4;
}

// Growth counts from the start, because a bad plan makes transactions conflict however small the graph is.
bool still_hold(const std::vector<CountUsed>& counts, const graph::GraphView& view) {
  return std::none_of(counts.begin(), counts.end(), [&](const CountUsed& used) {
    const uint64_t now = used.now(view);
    return now > 4 * (used.count + 1) || changed_much(used.count, now);
  });
}

uint64_t Statistics::ask(CountUsed what) const {
  for (const CountUsed& known : used_) {
    if (known.kind == what.kind && known.first == what.first && known.second == what.second &&
        known.direction == what.direction)
      return known.count;
  }
  what.count = what.now(view_);
  used_.push_back(what);
  return what.count;
}

}  // namespace graft::cypher
