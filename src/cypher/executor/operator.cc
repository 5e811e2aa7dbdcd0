#include "cypher/executor/operator.h"

#include <algorithm>

#include "base/check.h"
#include "base/work_meter.h"
#include "cypher/executor/executor.h"

namespace graft::cypher {

Operator::Operator(Executor& executor, const PlanNode& plan) : executor_(executor), plan_node_(plan) {
  GRAFT_CHECK(plan.id >= 0 && plan.id < executor.plan().node_count);
}

void Operator::open(const Argument& argument) {
  GRAFT_CHECK(argument.batch != nullptr);
  argument_ = argument;
  open_ = true;
  start();
}

Batch* Operator::pull() {
  GRAFT_CHECK(open_);
  context().check();
  executor_.check_work();
  const OperatorTimer timer(executor_, plan_node_);
  Batch* batch = next();
  open_ = batch != nullptr;
  GRAFT_CHECK(batch == nullptr || (batch->count() > 0 && batch->size <= kMaxBatchRows));
  if (batch == nullptr) return nullptr;
  if (executor_.profiling()) executor_.counters(plan_node_).rows += batch->count();
  executor_.tally(plan_node_, batch->count(), batch->count());
  return batch;
}

QueryContext& Operator::context() const { return executor_.context(); }

Operator& Operator::left() {
  if (left_ == nullptr) {
    GRAFT_CHECK(plan_node_.left != nullptr);
    left_ = make_operator(executor_, *plan_node_.left);
  }
  return *left_;
}

Operator& Operator::right() {
  if (right_ == nullptr) {
    GRAFT_CHECK(plan_node_.right != nullptr);
    right_ = make_operator(executor_, *plan_node_.right);
  }
  return *right_;
}

EvaluatorPtr Operator::compile_expression(const Expr* expression, std::vector<Slot> locals) const {
  return expression == nullptr ? nullptr : compile(&executor_, context(), *expression, std::move(locals));
}

Frame Operator::frame(const Batch& batch, uint32_t row) const {
  return Frame{context(), &batch, row, executor_.locals()};
}

Batch Operator::make_batch() const { return Batch(executor_.slot_count()); }

std::vector<Slot> Operator::slots_but(std::initializer_list<Slot> own) const {
  return slots_but(std::vector<Slot>(own));
}

std::vector<Slot> Operator::slots_but(const std::vector<Slot>& own) const {
  std::vector<Slot> slots;
  for (Slot slot : plan_node_.available) {
    WorkMeter::steps(own.size());
    if (std::find(own.begin(), own.end(), slot) == own.end()) slots.push_back(slot);
  }
  return slots;
}

std::vector<Slot> slots_only_in(const std::vector<Slot>& wanted, const std::vector<Slot>& others) {
  std::vector<Slot> slots;
  for (Slot slot : wanted) {
    if (std::find(others.begin(), others.end(), slot) == others.end()) slots.push_back(slot);
  }
  return slots;
}

void Operator::hit(uint64_t n) {
  executor_.add_work(n);
  if (executor_.profiling()) executor_.counters(plan_node_).hits += n;
}

}  // namespace graft::cypher
