#include "cypher/executor/path_levels.h"

#include <algorithm>
#include <numeric>

#include "cypher/executor/walked.h"

namespace graft::cypher {

PathLevels::PathLevels(QueryContext& context, const PlanPathSearch& plan)
    : context_(context), plan_(plan), segment_(plan.pattern.segments[0]), types_(segment_.steps[0].types) {}

bool PathLevels::search(const Batch& batch, std::span<const uint32_t> rows) {
  constexpr size_t kMaxPathsPerRow = 32, kMaxLevels = 64;
  // A pruning search is cheaper than a listing as soon as a row has many paths.
  const size_t max_hops = (plan_.selection.kind == PathSelection::kAll ? kMaxRows : rows.size()) * kMaxPathsPerRow;
  hops_.clear();
  for (const uint32_t row : rows) {
    const graph::NodeId start = batch.column(plan_.from).node(row);
    if (start == graph::kNoId) continue;
    if (start > graph::kMaxEntityId) return false;
    hops_.push_back({.node = start, .row = static_cast<uint16_t>(row)});
  }
  const uint64_t levels = types_.resolve(context_) ? segment_.rounds.max.value_or(kUnbounded) : 0;
  for (size_t level = 0, begin = 0; level < levels && begin < hops_.size(); ++level) {
    if (level == kMaxLevels || !expand_level(batch, std::exchange(begin, hops_.size()), max_hops)) return false;
  }
  context_.check();
  sort_by_row(batch.size);
  return true;
}

bool PathLevels::expand_level(const Batch& batch, size_t begin, size_t max_hops) {
  const graph::Direction direction = segment_.steps[0].direction;
  frontier_.resize(hops_.size() - begin);
  std::ranges::transform(std::span(hops_).subspan(begin), frontier_.begin(), &Hop::node);
  lists_.start(context_.view(), frontier_, direction, types_.ids());
  graph::NeighbourCursor cursor;
  graph::NeighbourRun run;
  for (size_t at = 0; at < frontier_.size(); ++at) {
    const auto parent = static_cast<uint32_t>(begin + at);
    const Hop from = hops_[parent];
    const auto follow = [&](const auto& list, bool skips_loops) {
      if (hops_.size() + list.count > max_hops) return false;
      for (uint32_t i = 0; i < list.count; ++i) {
        const Hop hop{list.neighbour(i), list.relationship(i), parent, from.row,
                      static_cast<uint16_t>(from.length + 1)};
        if ((skips_loops && hop.node == from.node) || is_on_path(parent, hop.relationship)) continue;
        if (plan_.unique_with.empty() || !is_walked(batch, from.row, plan_.unique_with, hop.relationship))
          hops_.push_back(hop);
      }
      return true;
    };
    if (graph::EntryArrays list; lists_.in_one_piece(at, &list)) {
      if (!follow(list, false)) return false;
      continue;
    }
    for (lists_.open(at, &cursor); cursor.next(&run);) {
      if (!follow(run, direction == graph::Direction::kBoth && run.direction == graph::Direction::kIncoming))
        return false;
    }
  }
  return true;
}

bool PathLevels::is_on_path(uint32_t hop, graph::RelationshipId relationship) const {
  for (; hops_[hop].length > 0; hop = hops_[hop].parent) {
    if (hops_[hop].relationship == relationship) return true;
  }
  return false;
}

// A counting sort of the paths that are long enough.
void PathLevels::sort_by_row(uint32_t rows) {
  const auto first = static_cast<uint32_t>(
      std::ranges::partition_point(hops_, [&](const Hop& hop) { return hop.length < segment_.rounds.min; }) -
      hops_.begin());
  offsets_.assign(rows + 1, 0);
  for (const Hop& hop : std::span(hops_).subspan(first)) ++offsets_[hop.row + 1];
  std::partial_sum(offsets_.begin(), offsets_.end(), offsets_.begin());
  order_.resize(hops_.size() - first);
  for (uint32_t hop = first; hop < hops_.size(); ++hop) order_[offsets_[hops_[hop].row]++] = hop;
  next_ = 0;
}

void PathLevels::next(Batch* out, std::vector<uint32_t>* rows) {
  rows->resize(std::min<size_t>(kBatchRows, order_.size() - next_));
  uint64_t* const ends = out->column(plan_.to).set_words(Column::Form::kNodes, rows->size());
  uint64_t* const lengths = out->column(segment_.length).set_words(Column::Form::kIntegers, rows->size());
  for (size_t i = 0; i < rows->size(); ++i) {
    const Hop& hop = hops_[order_[next_++]];
    (*rows)[i] = hop.row;
    ends[i] = hop.node;
    lengths[i] = hop.length;
  }
}

}  // namespace graft::cypher
