#include "graph/write/rules/cycle_search.h"

#include <algorithm>

#include "base/check.h"

namespace graft::graph {

void CycleSearch::add_start(NodeId node) {
  GRAFT_CHECK(!has_more_neighbours_ && cycle_.empty());
  if (!finished_.contains(node)) stack_.push_back(node);
}

void CycleSearch::step() {
  GRAFT_CHECK(!is_over());
  ++work_;
  if (has_more_neighbours_) return push_neighbours();
  const NodeId node = stack_.back() & ~kOnPath;
  if ((stack_.back() & kOnPath) != 0) finished_.insert(node);
  if (finished_.contains(node)) return stack_.pop_back();
  if (entered_.contains(node)) return close_cycle(node);
  entered_.insert(node);
  stack_.back() |= kOnPath;
  if (reads_ != nullptr)
    for (const TypeId type : types_) reads_->read_adjacency(node, direction_, type);
  view_.expand(node, direction_, types_, &cursor_);
  push_neighbours();
}

// A node with many neighbours takes several steps, so that the search in the other direction can finish meanwhile.
void CycleSearch::push_neighbours() {
  constexpr uint64_t kNeighboursPerStep = 64;
  const uint64_t enough = work_ + kNeighboursPerStep;
  NeighbourRun run;
  do {
    has_more_neighbours_ = cursor_.next(&run);
    if (!has_more_neighbours_) return;
    for (uint32_t i = 0; i < run.count; ++i) stack_.push_back(run.neighbour(i));
    work_ += run.count;
  } while (work_ < enough);
}

void CycleSearch::close_cycle(NodeId node) {
  for (auto at = std::ranges::find(stack_, node | kOnPath); at != stack_.end(); ++at)
    if ((*at & kOnPath) != 0) cycle_.push_back(*at & ~kOnPath);
  cycle_.push_back(node);
  if (direction_ == Direction::kIncoming) std::ranges::reverse(cycle_);
  stack_.clear();
}

}  // namespace graft::graph
