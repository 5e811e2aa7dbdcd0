// FOREACH and unit subqueries (CALL { } without RETURN): run the right side for its effects.

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/functions/operators.h"

namespace graft::cypher {

using graph::Value;

namespace {

class Foreach final : public Operator {
 public:
  Foreach(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        foreach_(plan.as<PlanForeach>()),
        list_(compile_expression(foreach_.list)),
        inner_(make_batch()),
        row_slots_(plan.left->available) {}

 private:
  void start() override { left().open(argument()); }

  Batch* next() override {
    Batch* batch = left().pull();
    if (batch == nullptr) return nullptr;
    for (uint32_t row : batch->rows()) {
      if (list_ == nullptr) {
        run({batch, row});
      } else {
        run_for_each(*batch, row);
      }
    }
    return batch;
  }

  void run(const Argument& argument) {
    right().open(argument);
    while (right().pull() != nullptr) {
    }
  }

  void run_for_each(const Batch& batch, uint32_t row) {
    Value list = coerce_to_list(context(), list_->eval(frame(batch, row)));
    if (list.is_null()) return;
    inner_.clear_all();
    inner_.append_repeated(batch, row, 1, row_slots_);
    for (size_t i = 0, size = list.list_size(); i < size; ++i) {
      context().tick();
      inner_.column(foreach_.slot).clear();
      inner_.column(foreach_.slot).set(0, list.list_item(i));
      run({&inner_, 0});
    }
  }

  const PlanForeach& foreach_;
  EvaluatorPtr list_;
  Batch inner_;
  std::vector<Slot> row_slots_;
};

}  // namespace

OperatorPtr make_foreach(Executor& executor, const PlanNode& plan) { return std::make_unique<Foreach>(executor, plan); }

}  // namespace graft::cypher
