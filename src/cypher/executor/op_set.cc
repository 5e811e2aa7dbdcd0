// SET and REMOVE.

#include "cypher/executor/csv_line.h"
#include "cypher/executor/entity_writer.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"

namespace graft::cypher {

namespace {

class Set final : public Operator {
 public:
  Set(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), writer_(executor, context(), plan.as<PlanSet>().items, plan.op == PlanOp::kRemove) {}

 private:
  void start() override {
    writer_.forget_unfinished();
    left().open(argument());
  }

  Batch* next() override {
    Batch* batch = left().pull();
    if (batch == nullptr) return nullptr;
    writer_.prefetch(*batch);
    const std::span<const uint32_t> rows = batch->rows();
    for (size_t i = 0; i < rows.size(); ++i) {
      context().tick();
      write_row(executor_, plan_node_, *batch, rows[i], [&] {
        if (i + 1 < rows.size()) writer_.apply_before(*batch, rows[i], rows[i + 1]);
        else writer_.apply(*batch, rows[i]);
      });
    }
    return batch;
  }

  SetWriter writer_;
};

}  // namespace

OperatorPtr make_set(Executor& executor, const PlanNode& plan) { return std::make_unique<Set>(executor, plan); }

}  // namespace graft::cypher
