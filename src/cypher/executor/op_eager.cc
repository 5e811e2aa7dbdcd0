#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/spill/row_spool.h"

namespace graft::cypher {

namespace {

class Eager final : public Operator {
 public:
  Eager(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), out_(make_batch()), rows_(context(), executor.slot_count(), plan.available) {}

 private:
  void start() override {
    left().open(argument());
    rows_.clear();
    filled_ = false;
    given_ = 0;
  }

  Batch* next() override {
    if (!filled_) {
      filled_ = true;
      while (Batch* batch = left().pull()) rows_.add(*batch);
      rows_.finish();
    }
    if (given_ == rows_.batches()) return nullptr;
    rows_.read(given_++, &out_);
    return &out_;
  }

  Batch out_;
  RowSpool rows_;
  bool filled_ = false;
  size_t given_ = 0;  // batches
};

}  // namespace

OperatorPtr make_eager(Executor& executor, const PlanNode& plan) { return std::make_unique<Eager>(executor, plan); }

}  // namespace graft::cypher
