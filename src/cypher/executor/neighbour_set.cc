#include "cypher/executor/neighbour_set.h"

#include <algorithm>
#include <tuple>

namespace graft::cypher {

using graph::NodeId;

uint64_t NeighbourSet::length() {
  if (length_ == kUnknown) length_ = list_.length(owner_, direction());
  return length_;
}

bool NeighbourSet::pay(uint64_t questions) {
  paid_ += questions * kSearchCost;
  if (paid_ >= length()) mark();
  return marked_;
}

void NeighbourSet::mark() {
  marks_.clear();
  if (length() > 0) {
    visit_neighbours(list_.view(), owner_, direction(), list_.ids(),
                     [this](const graph::NeighbourRun&, NodeId node, uint32_t) { marks_.add(node); });
  }
  work_ += length();
  marked_ = true;
}

// The first lookup does not read the list's length, so that a transaction depends only on the two nodes.
uint64_t NeighbourSet::count_unmarked(NodeId node) {
  if (paid_ == 0) paid_ = kSearchCost;
  else if (pay(1)) return marks_.count(node);
  return search(node);
}

uint64_t NeighbourSet::search(NodeId node) {
  QueryContext::tick();
  ++work_;
  list_.between(reversed_ ? node : owner_, reversed_ ? owner_ : node, &between_);
  return between_.size();
}

// Sorted like the list, so that the order of rows does not depend on which side was read.
const std::vector<Walked>& NeighbourSet::search_in(const ListReader& other, NodeId from) {
  if (!marked_) mark();
  found_.clear();
  for (const NodeId node : marks_.nodes()) {
    QueryContext::tick();
    ++work_;
    other.between(from, node, &between_);
    for (const graph::RelationshipId id : between_) {
      const graph::RelationshipRecord record = other.view().relationship(id);
      found_.push_back({id, record.type, record.start, record.end});
    }
  }
  const bool both = other.edge.direction == graph::Direction::kBoth;
  std::ranges::sort(found_, {}, [from, both](const Walked& r) {
    return std::tuple(both && r.start != from, r.type, r.start == from ? r.end : r.start, r.id);
  });
  return found_;
}

}  // namespace graft::cypher
