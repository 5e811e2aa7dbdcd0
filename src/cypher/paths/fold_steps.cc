#include "cypher/paths/fold_steps.h"

#include <algorithm>
#include <utility>

#include "cypher/expression/data_error.h"
#include "cypher/expression/mentions.h"

namespace graft::cypher {

using graph::Value;

Value element_of(PathElements::Source source, graph::NodeId from, graph::RelationshipId relationship,
                 graph::NodeId to) {
  if (source == PathElements::kRelationship) return Value::relationship(relationship);
  return Value::node(source == PathElements::kFrom ? from : to);
}

FoldSteps::FoldSteps(SearchContext* search, const PathFold& fold) : search_(search), fold_(&fold) {
  std::vector<Slot> locals = {fold.accumulator};
  for (const FoldInput& input : fold.inputs) locals.push_back(input.slot);
  const auto compiled = [&](const Expr* e) {
    return e == nullptr ? nullptr : compile(search->subqueries, search->frame.context, *e, locals);
  };
  initial_ = compiled(fold.initial);
  step_ = compiled(fold.step);
  opening_ = compiled(fold.opening);
  guard_ = compiled(fold.guard);
  for (const Expr* test : fold.step_tests) step_tests_.push_back(compiled(test));
  for (const Expr* test : fold.signed_tests) signed_tests_.push_back(compiled(test));
  for (const Expr* test : fold.final_tests) final_tests_.push_back(compiled(test));
}

inline void FoldSteps::bind(Value accumulator, const Value* inputs) const {
  Value* locals = search_->frame.locals;
  locals[fold_->accumulator] = std::move(accumulator);
  for (const FoldInput& input : fold_->inputs) locals[input.slot] = Value(*inputs++);
}

inline bool FoldSteps::all_hold(const std::vector<EvaluatorPtr>& tests) const {
  return std::ranges::all_of(tests, [&](const EvaluatorPtr& test) { return truth(test->eval(search_->frame)) == 1; });
}

Value FoldSteps::step(Value accumulator, const Value* inputs) const {
  bind(std::move(accumulator), inputs);
  return step_->eval(search_->frame);
}

bool FoldSteps::advance(Value* accumulator, const Value* inputs) const {
  const Frame& frame = search_->frame;
  const bool opens = opening_ != nullptr && is_unopened(*accumulator);
  bind(std::move(*accumulator), inputs);
  if (!opens && guard_ != nullptr && truth(guard_->eval(frame)) != 1) return false;
  *accumulator = (opens ? opening_ : step_)->eval(frame);
  if (step_tests_.empty() && signed_tests_.empty()) return true;
  frame.locals[fold_->accumulator] = Value(*accumulator);
  return all_hold(step_tests_) && (!search_->signs_hold || all_hold(signed_tests_));
}

bool FoldSteps::accepts(const Value& accumulator) const {
  if (final_tests_.empty()) return true;
  search_->frame.locals[fold_->accumulator] = result(accumulator);
  return all_hold(final_tests_);
}

InputReader::InputReader(SearchContext* search, const PathFold& fold)
    : search_(search), element_(fold.element), batch_(search->slots), columns_(fold.inputs.size()) {
  SlotSet reads;
  for (const FoldInput& input : fold.inputs) {
    inputs_.push_back(compile(search->subqueries, search->frame.context, *input.value));
    collect_slots(input.value, &reads);
  }
  reads.erase(element_);
  reads.erase(kNoSlot);
  row_slots_.assign(reads.begin(), reads.end());
}

const std::vector<Column>& InputReader::read(PathElements::Source source, std::span<const uint64_t> ids) {
  const Frame& row = search_->frame;
  const auto count = static_cast<uint32_t>(ids.size());
  batch_.clear(row_slots_);
  batch_.append_repeated(*row.batch, row.row, count, row_slots_);
  const Column::Form form = source == PathElements::kRelationship ? Column::Form::kRelationships : Column::Form::kNodes;
  batch_.column(element_).set_ids(form).assign(ids.begin(), ids.end());
  for (size_t i = 0; i < inputs_.size(); ++i)
    inputs_[i]->eval_rows({row.context, &batch_, 0, row.locals}, identity_rows(count), &columns_[i]);
  return columns_;
}

void FoldStack::compile_folds() {
  SearchContext& search = automaton_.search();
  for (const PathFold& fold : automaton_.pattern().folds) {
    Fold& compiled = folds_.emplace_back(FoldSteps(&search, fold));
    for (const FoldInput& input : fold.inputs)
      compiled.inputs.push_back(compile(search.subqueries, automaton_.context(), *input.value, {fold.element}));
  }
}

bool FoldStack::advance(size_t level, const Route& route, std::optional<uint32_t> step) {
  if (folds_.empty()) compile_folds();
  const size_t count = folds_.size();
  if (values_.size() < (level + 1) * count) values_.resize((level + 1) * count);
  for (size_t i = 0; i < count; ++i) {
    const Fold& fold = folds_[i];
    const PathElements& elements = fold.steps.fold().elements;
    std::optional<Value>& value = values_[level * count + i];
    try {
      if (level == 0) {
        value = fold.steps.start();
        if (elements.with_origin && !add(fold, Value::node(route.nodes[0]), &*value)) return false;
        continue;
      }
      value = values_[(level - 1) * count + i];
      if (!value || !step || elements.by_step[*step] == PathElements::kNothing) continue;
      const size_t hop = route.relationships.size() - 1;
      Value element =
          element_of(elements.by_step[*step], route.nodes[hop], route.relationships[hop], route.nodes[hop + 1]);
      if (!add(fold, std::move(element), &*value)) return false;
    } catch (const QueryError& error) {
      // The error counts only if the route leads to a match, and the predicate then raises it on the complete path.
      if (!is_data_error(error.code)) throw;
      value.reset();
    }
  }
  return true;
}

bool FoldStack::add(const Fold& fold, Value element, Value* accumulator) {
  const Frame& frame = automaton_.search().frame;
  frame.locals[fold.steps.fold().element] = std::move(element);
  inputs_.clear();
  for (const EvaluatorPtr& input : fold.inputs) inputs_.push_back(input->eval(frame));
  return fold.steps.advance(accumulator, inputs_.data());
}

}  // namespace graft::cypher
