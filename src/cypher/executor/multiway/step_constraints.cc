#include "cypher/executor/multiway/step_constraints.h"

#include "base/check.h"
#include "cypher/executor/executor.h"
#include "cypher/plan/slots_of.h"

namespace graft::cypher {

StepSets::StepSets(QueryContext& context, const MultiwayStep& step, const std::vector<ListReader>& edges,
                   uint64_t* work)
    : step_(step), last_(edges.at(step.edges.size() - 1)) {
  for (size_t i = 0; i + 1 < edges.size(); ++i) edges_.emplace_back(edges[i], work);
  test_lists_ = read_lists(context, step.tests);
  for (const ListReader& list : test_lists_) tests_.emplace_back(list, work);
}

void StepSets::start() {
  for (ListReader& list : test_lists_) list.resolve();
  for (NeighbourSet& set : edges_) set.forget();
  for (NeighbourSet& set : tests_) set.forget();
}

NeighbourSet* StepSets::smallest() {
  NeighbourSet* out = nullptr;
  const auto consider = [&](NeighbourSet& set) {
    if (out == nullptr || set.size() < out->size()) out = &set;
  };
  for (NeighbourSet& set : edges_) consider(set);
  for (size_t i = 0; i < tests_.size(); ++i) {
    if (!step_.tests[i].negated) consider(tests_[i]);
  }
  return out;
}

StepFilter::StepFilter(Executor& executor, const MultiwayStep& step, const std::vector<Expr*>& predicates)
    : executor_(executor),
      step_(step),
      predicate_(&executor, executor.context(), predicates),
      batch_(executor.slot_count()) {
  SlotSet slots;
  for (const Expr* e : predicates) collect_slots(e, &slots);
  slots.erase(step.node);
  for (const MultiwayEdge& e : step.edges) slots.erase(e.relationship);
  bound_.assign(slots.begin(), slots.end());
}

void StepFilter::extend(const MultiwayBindings& bindings, uint32_t size) {
  GRAFT_CHECK(size >= batch_.size && size <= kBatchRows);
  const uint32_t rows = size - batch_.size;
  if (rows == 0) return;
  for (const Slot slot : bound_) {
    const bool is_node = bindings.node(slot) != graph::kNoId;
    const uint64_t id = is_node ? bindings.node(slot) : bindings.relationships[static_cast<size_t>(slot)];
    if (id == graph::kNoId) {
      batch_.column(slot).append_repeated(bindings.in->column(slot), bindings.row, rows, batch_.size);
      continue;
    }
    *id_.set_words(is_node ? Column::Form::kNodes : Column::Form::kRelationships, 1) = id;
    batch_.column(slot).append_repeated(id_, 0, rows, batch_.size);
  }
  batch_.size = size;
}

std::span<const uint32_t> StepFilter::filter() {
  const auto all = identity_rows(batch_.size);
  rows_.assign(all.begin(), all.end());
  predicate_.filter(Frame{executor_.context(), &batch_, 0, executor_.locals()}, &rows_);
  return rows_;
}

}  // namespace graft::cypher
