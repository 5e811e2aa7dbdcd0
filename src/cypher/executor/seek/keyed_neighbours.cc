#include "cypher/executor/seek/keyed_neighbours.h"

#include <algorithm>

namespace graft::cypher {

using graph::Direction;

std::unique_ptr<KeyedNeighbours> KeyedNeighbours::make(QueryContext& context, SubqueryFactory* subqueries,
                                                       const PlanExpand& expand) {
  return expand.lookup == nullptr ? nullptr : std::make_unique<KeyedNeighbours>(context, subqueries, expand);
}

KeyedNeighbours::KeyedNeighbours(QueryContext& context, SubqueryFactory* subqueries, const PlanExpand& expand)
    : context_(context),
      direction_(expand.direction),
      few_(expand.lookup->few),
      node_finder_(EntityFinder::make(context, subqueries, expand.lookup, graph::EntityKind::kNode)),
      relationship_finder_(EntityFinder::make(context, subqueries, expand.lookup, graph::EntityKind::kRelationship)) {}

void KeyedNeighbours::clear() {
  nodes_.clear();
  relationships_.clear();
  given_ = 0;
}

bool KeyedNeighbours::open(const Frame& frame, graph::NodeId from, std::span<const graph::TypeId> types) {
  // A restricted view would have to count.
  const uint64_t degree = context_.view().everything().degree(from, direction_, types);
  least_node_ = least_relationship_ = 0;
  if (degree <= few_) return false;
  clear();
  if (const auto* found = relationship_finder_ ? relationship_finder_->find(frame, degree) : nullptr) {
    add_by_relationships(*found, from, types);
    return true;
  }
  if (const auto* found = node_finder_ ? node_finder_->find(frame, degree) : nullptr) {
    add_by_nodes(*found, from, types);
    return true;
  }
  if (node_finder_) least_node_ = node_finder_->least_id();
  if (relationship_finder_) least_relationship_ = relationship_finder_->least_id();
  if (!types.empty() || !relationship_finder_ || relationship_finder_->rarest_name() == graph::kNoToken) return false;
  add_by_type(relationship_finder_->rarest_name(), from);
  return true;
}

uint32_t KeyedNeighbours::take(uint32_t most, uint64_t* nodes, uint64_t* relationships) {
  const size_t n = std::min<size_t>(most, nodes_.size() - given_);
  std::copy_n(nodes_.data() + given_, n, nodes);
  if (relationships != nullptr) std::copy_n(relationships_.data() + given_, n, relationships);
  given_ += n;
  return static_cast<uint32_t>(n);
}

uint32_t KeyedNeighbours::drop_earlier(uint32_t count, uint64_t* nodes, uint64_t* relationships) const {
  if (least_node_ == 0 && least_relationship_ == 0) return count;
  context_.tick();
  uint32_t kept = 0;
  for (uint32_t i = 0; i < count; ++i) {
    if (nodes[i] < least_node_ || (relationships != nullptr && relationships[i] < least_relationship_)) continue;
    if (relationships != nullptr) relationships[kept] = relationships[i];
    nodes[kept++] = nodes[i];
  }
  return kept;
}

void KeyedNeighbours::between(const Frame& frame, graph::NodeId from, graph::NodeId to,
                              std::span<const graph::TypeId> types, std::vector<graph::RelationshipId>* out) {
  const auto* found = last_parallel_ > few_ ? relationship_finder_->find(frame, last_parallel_) : nullptr;
  if (found == nullptr) {
    context_.view().relationships_between(from, to, direction_, types, out);
    last_parallel_ = out->size();
    return;
  }
  clear();
  add_by_relationships(*found, from, types);
  out->clear();
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i] == to) out->push_back(relationships_[i]);
  }
}

void KeyedNeighbours::add_by_nodes(std::span<const uint64_t> candidates, graph::NodeId from,
                                   std::span<const graph::TypeId> types) {
  std::vector<graph::RelationshipId> between;
  for (const graph::NodeId to : candidates) {
    context_.tick();
    const bool loop = to == from && direction_ == Direction::kBoth;  // would be found in both directions
    context_.view().relationships_between(from, to, loop ? Direction::kOutgoing : direction_, types, &between);
    relationships_.insert(relationships_.end(), between.begin(), between.end());
    nodes_.resize(relationships_.size(), to);
  }
}

void KeyedNeighbours::add_by_relationships(std::span<const uint64_t> candidates, graph::NodeId from,
                                           std::span<const graph::TypeId> types) {
  for (const graph::RelationshipId id : candidates) {
    context_.tick();
    const graph::RelationshipRecord record = context_.view().relationship(id);
    const bool leaves = record.start == from && direction_ != Direction::kIncoming;
    const bool arrives = record.end == from && direction_ != Direction::kOutgoing;
    if ((!leaves && !arrives) || (!types.empty() && std::ranges::count(types, record.type) == 0)) continue;
    nodes_.push_back(leaves ? record.end : record.start);
    relationships_.push_back(id);
  }
}

void KeyedNeighbours::add_by_type(graph::TypeId type, graph::NodeId from) {
  graph::NeighbourCursor cursor;
  context_.view().expand(from, direction_, {&type, 1}, &cursor);
  for (graph::NeighbourRun run; cursor.next(&run);) {
    const bool loops_seen = direction_ == Direction::kBoth && run.direction == Direction::kIncoming;
    for (uint32_t i = 0; i < run.count; ++i) {
      context_.tick();
      if (loops_seen && run.neighbour(i) == from) continue;
      nodes_.push_back(run.neighbour(i));
      relationships_.push_back(run.relationship(i));
    }
  }
}

}  // namespace graft::cypher
