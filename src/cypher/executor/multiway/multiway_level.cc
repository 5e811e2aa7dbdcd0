#include "cypher/executor/multiway/multiway_level.h"

#include <algorithm>

#include "base/check.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/walked.h"
#include "cypher/plan/slots_of.h"

namespace graft::cypher {

using graph::NodeId;

MultiwayLevel::MultiwayLevel(Executor& executor, const MultiwayStep& step)
    : executor_(executor),
      context_(executor.context()),
      step_(step),
      marks_(step.edges.size()),
      test_marks_(step.tests.size()),
      labels_(step),
      predicate_(&executor, executor.context(), step.predicates),
      scratch_(executor.slot_count()),
      chosen_(step.edges.size()) {
  GRAFT_CHECK(!step.edges.empty());
  for (const MultiwayEdge& e : step.edges) edges_.emplace_back(context_, e);
  for (const MultiwayEdge& e : step.tests) tests_.emplace_back(context_, e);
  SlotSet needed;
  free_ = step.differs.empty() && step.tests.empty();
  for (const Expr* e : step.predicates) collect_slots(e, &needed);
  needed_.assign(needed.begin(), needed.end());
}

void MultiwayLevel::start() {
  for (ListReader& e : edges_) e.resolve();
  for (ListReader& e : tests_) e.resolve();
  labels_.resolve(context_, edges_);
  forget_marks();
}

void MultiwayLevel::forget_marks() {
  for (NodeMarks& m : marks_) m.forget();
  for (NodeMarks& m : test_marks_) m.forget();
}

// Goes through the list of the node bound last. The other lists were marked when their nodes were bound.
void MultiwayLevel::open(const MultiwayBindings& bindings) {
  context_.tick();
  at_ = 0;
  candidates_.clear();
  walked_.clear();
  for (size_t i = 0; i < tests_.size(); ++i) tests_[i].mark(&test_marks_[i], bindings.node(tests_[i].edge.from));
  const size_t last = edges_.size() - 1;
  for (size_t i = 0; i < last; ++i) {
    edges_[i].mark(&marks_[i], bindings.node(edges_[i].edge.from));
    if (marks_[i].nodes().empty()) return;
  }
  const NodeId from = bindings.node(edges_[last].edge.from);
  const uint64_t few = last > 0 ? kListSearchCost * marks_[0].nodes().size() : 0;
  if (last > 0 && from != graph::kNoId && edges_[last].most(from) > few && edges_[last].degree(from, few + 1) > few) {
    search(from, bindings);
  } else {
    walk(from, bindings);
  }
  if (!predicate_.empty()) filter(bindings);
}

// Searches a hub's long list for the few marked nodes.
void MultiwayLevel::search(NodeId from, const MultiwayBindings& bindings) {
  std::vector<graph::RelationshipId> between;
  for (NodeId node : marks_[0].nodes()) {
    context_.tick();
    if (!marked_by_all(node) || !labels_.have(context_.view(), node) || refused(node, bindings)) continue;
    edges_.back().between(from, node, &between);
    for (graph::RelationshipId id : between) {
      const graph::RelationshipRecord record = context_.view().relationship(id);
      add(node, {id, record.type, record.start, record.end}, bindings);
    }
  }
}

bool MultiwayLevel::marked_by_all(NodeId node) const {
  for (size_t i = 0; i + 1 < edges_.size(); ++i) {
    if (marks_[i].count(node) == 0) return false;
  }
  return true;
}

void MultiwayLevel::walk(NodeId from, const MultiwayBindings& bindings) {
  edges_.back().each(from, [&](const graph::NeighbourRun& run, NodeId node, uint32_t i) {
    if (!marked_by_all(node)) return;
    if ((labels_.empty() || labels_.have(context_.view(), node)) && (free_ || !refused(node, bindings)))
      add(node, walked_of(run, from, node, i), bindings);
  });
}

bool MultiwayLevel::refused(NodeId node, const MultiwayBindings& bindings) const {
  for (Slot slot : step_.differs) {
    if (bindings.node(slot) == node) return true;
  }
  for (size_t i = 0; i < tests_.size(); ++i) {
    if ((test_marks_[i].count(node) > 0) == tests_[i].edge.negated) return true;
  }
  return false;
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
  if (!reader.edge.tracked) return join(edge + 1, node, checked_product(times, marks_[edge].count(node)), bindings);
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

void MultiwayLevel::put_row(const Candidate& candidate, const Walked* over, const MultiwayBindings& bindings) {
  const uint32_t row = scratch_.size++;
  for (Slot slot : needed_) {
    Column& column = scratch_.column(slot);
    if (slot == step_.node) {
      column.set(row, graph::Value::node(candidate.node));
    } else if (bindings.node(slot) != graph::kNoId) {
      column.set(row, graph::Value::node(bindings.node(slot)));
    } else if (bindings.relationships[static_cast<size_t>(slot)] != graph::kNoId) {
      column.set(row, graph::Value::relationship(bindings.relationships[static_cast<size_t>(slot)]));
    } else {
      column.set(row, bindings.in->column(slot).get(bindings.row));
    }
  }
  for (size_t i = 0; i < edges_.size(); ++i) {
    const Slot slot = edges_[i].edge.relationship;
    if (slot != kNoSlot) scratch_.column(slot).set(row, graph::Value::relationship(over[i].id));
  }
}

void MultiwayLevel::filter(const MultiwayBindings& bindings) {
  const size_t width = walked_.size() / std::max<size_t>(1, candidates_.size());
  size_t kept = 0;
  for (size_t begin = 0; begin < candidates_.size(); begin += kBatchRows) {
    const size_t n = std::min<size_t>(kBatchRows, candidates_.size() - begin);
    scratch_.clear(needed_);
    for (size_t i = begin; i < begin + n; ++i) put_row(candidates_[i], walked_.data() + i * width, bindings);
    const auto all = identity_rows(scratch_.size);
    rows_.assign(all.begin(), all.end());
    predicate_.filter(Frame{context_, &scratch_, 0, executor_.locals()}, &rows_);
    for (const uint32_t row : rows_) {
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
