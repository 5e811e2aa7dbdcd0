#include "cypher/paths/cycle_index.h"

#include "cypher/expression/data_error.h"

namespace graft::cypher {

namespace {

constexpr size_t kBytesPerIndexedNode = 64 + StrongComponents::kBytesPerVertex;

}  // namespace

bool CycleIndex::covers(const SearchPattern& pattern) {
  const PathSegment& segment = pattern.segments[0];
  return pattern.segments.size() == 1 && segment.steps.size() == 1 && !segment.nested && !pattern.reads_row &&
         segment.rounds.min > 0 && segment.steps[0].direction != graph::Direction::kBoth;
}

bool CycleIndex::decides(const SearchPattern& pattern) {
  const PathSegment& segment = pattern.segments[0];
  return segment.rounds.min == 1 && !segment.rounds.max && segment.limits.empty() && !pattern.acyclic &&
         pattern.conditions().size() == segment.steps[0].conditions.size();
}

uint32_t CycleIndex::vertex_of(graph::NodeId node) {
  const auto [entry, is_new] = vertices_.try_emplace(node, static_cast<uint32_t>(nodes_.size()));
  if (is_new) {
    nodes_.push_back(node);
    components_.set_vertex_count(nodes_.size());
    memory_.charge(kBytesPerIndexedNode);
  }
  return entry->second;
}

std::optional<bool> CycleIndex::is_on_cycle(graph::NodeId node, uint64_t until) {
  constexpr size_t kNodesPerMemoryCheck = 256;
  if (has_failed_) return std::nullopt;
  size_t checked_at = 0;
  const auto successors = [&](uint32_t vertex, std::vector<uint32_t>* out) {
    neighbours_.clear();
    relationships_.clear();
    automaton_.expand_allowed({nodes_[vertex], {}}, &neighbours_, &relationships_);
    if (const size_t most = nodes_.size() + neighbours_.size(); most >= checked_at + kNodesPerMemoryCheck) {
      checked_at = most;
      has_failed_ |= !automaton_.context().memory().can_grow(2 * most * kBytesPerIndexedNode);
    }
    for (size_t i = 0; i < neighbours_.size() && !has_failed_; ++i) out->push_back(vertex_of(neighbours_[i]));
  };
  const auto pause = [&] { return has_failed_ || automaton_.search().work >= until; };
  if (pause() && !vertices_.contains(node)) return std::nullopt;
  const uint32_t root = vertex_of(node);
  // A condition may fail on a relationship that no row's search would have reached.
  if (components_.component_of(root) == StrongComponents::kUnknown &&
      !HeldError().attempt([&] { components_.search(root, successors, pause); }))
    has_failed_ = true;
  if (has_failed_) {
    vertices_ = {};
    nodes_ = std::vector<graph::NodeId>();
    components_ = {};
    memory_.reset();
    return std::nullopt;
  }
  if (components_.component_of(root) == StrongComponents::kUnknown) return std::nullopt;
  return components_.is_on_cycle(root);
}

}  // namespace graft::cypher
