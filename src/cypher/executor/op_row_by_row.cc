// RowByRow returns batches of one row, so the updates above it all finish a row before any of them begins the next.

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"

namespace graft::cypher {
namespace {

class RowByRow final : public Operator {
 public:
  RowByRow(Executor& executor, const PlanNode& plan) : Operator(executor, plan), out_(make_batch()) {}

 private:
  void start() override {
    left().open(argument());
    rest_ = {};
  }

  Batch* next() override {
    if (rest_.empty()) {
      in_ = left().pull();
      if (in_ == nullptr || in_->count() == 1) return in_;
      rest_ = in_->rows();
    }
    out_.clear_all();
    out_.append(*in_, rest_.first(1), plan_node_.available);
    rest_ = rest_.subspan(1);
    return &out_;
  }

  Batch out_;
  Batch* in_ = nullptr;
  std::span<const uint32_t> rest_;  // the rows of in_ that have not been returned
};

}  // namespace

OperatorPtr make_row_by_row(Executor& executor, const PlanNode& plan) {
  return std::make_unique<RowByRow>(executor, plan);
}

}  // namespace graft::cypher
