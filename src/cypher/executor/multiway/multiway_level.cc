#include "cypher/executor/multiway/multiway_level.h"

#include <algorithm>

#include "cypher/executor/executor.h"
#include "cypher/executor/walked.h"

namespace graft::cypher {

using graph::NodeId;

MultiwayLevel::MultiwayLevel(Executor& executor, const MultiwayStep& step, uint64_t* work)
    : context_(executor.context()),
      step_(step),
      edges_(read_lists(context_, step.edges)),
      sets_(context_, step, edges_, work),
      labels_(step),
      filter_(executor, step, step.predicates),
      chosen_(step.edges.size()) {}

void MultiwayLevel::start() {
  for (ListReader& e : edges_) e.resolve();
  sets_.start();
  labels_.resolve(context_, edges_);
}

void MultiwayLevel::open(const MultiwayBindings& bindings) {
  context_.tick();
  at_ = 0;
  candidates_.clear();
  walked_.clear();
  sets_.open(bindings);
  const bool free = edges_.size() == 1 && sets_.refuses_none();
  sets_.each_neighbour(bindings, [&](NodeId node, const Walked& over) {
    if (!free && (sets_.ways(node) == 0 || sets_.refuses(node, bindings))) return;
    if (labels_.empty() || labels_.have(context_.view(), node)) add(node, over, bindings);
  });
  if (!filter_.empty()) filter(bindings);
}

bool MultiwayLevel::walked_before(const ListReader& edge, graph::RelationshipId id,
                                  const MultiwayBindings& bindings) const {
  for (int other : edge.edge.unique_with) {
    if (bindings.walked[static_cast<size_t>(other)].id == id) return true;
    for (size_t i = 0; i < edges_.size(); ++i) {
      if (edges_[i].edge.id == other && chosen_[i].id == id) return true;
    }
  }
  return !edge.edge.unique_slots.empty() && is_walked(*bindings.in, bindings.row, edge.edge.unique_slots, id);
}

void MultiwayLevel::add(NodeId node, const Walked& first, const MultiwayBindings& bindings) {
  context_.tick();
  if (edges_.size() == 1) {
    const MultiwayEdge& edge = edges_[0].edge;
    for (int other : edge.unique_with) {
      if (bindings.walked[static_cast<size_t>(other)].id == first.id) return;
    }
    if (!edge.unique_slots.empty() && is_walked(*bindings.in, bindings.row, edge.unique_slots, first.id)) return;
    candidates_.push_back({node, 1});
    if (edge.tracked) walked_.push_back(first);
    return;
  }
  std::fill(chosen_.begin(), chosen_.end(), Walked());
  const size_t last = edges_.size() - 1;
  if (walked_before(edges_[last], first.id, bindings)) return;
  chosen_[last] = first;
  join(0, node, 1, bindings);
}

// The edges other than the last: takes each relationship separately if it matters which one it is, else only their
// number.
void MultiwayLevel::join(size_t edge, NodeId node, uint64_t times, const MultiwayBindings& bindings) {
  if (edge + 1 == edges_.size()) {
    candidates_.push_back({node, times});
    walked_.insert(walked_.end(), chosen_.begin(), chosen_.end());
    return;
  }
  const ListReader& reader = edges_[edge];
  if (!reader.edge.tracked && reader.edge.unique_slots.empty())
    return join(edge + 1, node, checked_product(times, sets_.of_edge(edge).count(node)), bindings);
  std::vector<graph::RelationshipId> between;
  reader.between(bindings.node(reader.edge.from), node, &between);
  for (graph::RelationshipId id : between) {
    if (walked_before(reader, id, bindings)) continue;
    const graph::RelationshipRecord record = context_.view().relationship(id);
    chosen_[edge] = {id, record.type, record.start, record.end};
    join(edge + 1, node, times, bindings);
    chosen_[edge] = Walked();
  }
}

void MultiwayLevel::filter(const MultiwayBindings& bindings) {
  const size_t width = walked_.size() / std::max<size_t>(1, candidates_.size());
  size_t kept = 0;
  for (size_t begin = 0; begin < candidates_.size(); begin += kBatchRows) {
    const auto n = static_cast<uint32_t>(std::min<size_t>(kBatchRows, candidates_.size() - begin));
    filter_.clear();
    filter_.extend(bindings, n);
    std::ranges::transform(std::span(candidates_).subspan(begin, n), filter_.nodes(), &Candidate::node);
    for (size_t e = 0; e < edges_.size(); ++e) {
      if (edges_[e].edge.relationship == kNoSlot) continue;
      uint64_t* const ids = filter_.relationships(edges_[e].edge);
      for (size_t i = 0; i < n; ++i) ids[i] = walked_[(begin + i) * width + e].id;
    }
    for (const uint32_t row : filter_.filter()) {
      for (size_t e = 0; e < width; ++e) walked_[kept * width + e] = walked_[(begin + row) * width + e];
      candidates_[kept++] = candidates_[begin + row];
    }
  }
  candidates_.resize(kept);
  walked_.resize(kept * width);
}

void MultiwayLevel::bind(size_t candidate, MultiwayBindings* bindings) const {
  bindings->nodes[static_cast<size_t>(step_.node)] = candidates_[candidate].node;
  for (size_t i = 0; i < edges_.size(); ++i) {
    const MultiwayEdge& edge = edges_[i].edge;
    if (!edge.tracked) continue;
    const Walked& over = walked_[candidate * edges_.size() + i];
    bindings->walked[static_cast<size_t>(edge.id)] = over;
    if (edge.relationship != kNoSlot) bindings->relationships[static_cast<size_t>(edge.relationship)] = over.id;
  }
}

// The next candidates of an earlier step may use the relationships that this step used last.
void MultiwayLevel::unbind(MultiwayBindings* bindings) const {
  for (const ListReader& e : edges_) bindings->walked[static_cast<size_t>(e.edge.id)] = {};
}

uint64_t MultiwayLevel::advance(MultiwayBindings* bindings) {
  if (at_ == candidates_.size()) {
    unbind(bindings);
    return 0;
  }
  bind(at_, bindings);
  return candidates_[at_++].times;
}

}  // namespace graft::cypher
