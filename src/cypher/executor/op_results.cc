// ProduceResults and EmptyResult: the root.

#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/pipeline_reader.h"

namespace graft::cypher {

namespace {

class ProduceResults final : public Operator {
 public:
  ProduceResults(Executor& executor, const PlanNode& plan) : Operator(executor, plan), input_(executor, *plan.left) {}

 private:
  void start() override { input_.open(left(), argument()); }
  Batch* next() override { return input_.pull(); }

  PipelineReader input_;
};

class EmptyResult final : public Operator {
 public:
  using Operator::Operator;

 private:
  void start() override { left().open(argument()); }
  Batch* next() override {
    while (left().pull() != nullptr) {
    }
    return nullptr;
  }
};

}  // namespace

OperatorPtr make_results(Executor& executor, const PlanNode& plan) {
  if (plan.op == PlanOp::kProduceResults) return std::make_unique<ProduceResults>(executor, plan);
  return std::make_unique<EmptyResult>(executor, plan);
}

}  // namespace graft::cypher
