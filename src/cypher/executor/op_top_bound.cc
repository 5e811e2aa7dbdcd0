
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/row_order.h"

namespace graft::cypher {

namespace {

class TopBound final : public Operator {
 public:
  TopBound(Executor& executor, const PlanTopBound& plan)
      : Operator(executor, plan),
        bound_(executor.bound_of(*plan.top)),
        descending_(plan.top->keys[0].descending),
        key_(compile_expression(plan.key)),
        portions_(context()) {}

 private:
  void start() override { left().open(argument()); }

  Batch* next() override {
    while (Batch* batch = left().pull()) {
      if (bound_.form == Column::Form::kUnset) return batch;
      kept_.clear();
      portions_.run(
          batch->count(), [&](size_t first, size_t count) { filter(*batch, batch->rows().subspan(first, count)); },
          batch);
      if (kept_.empty()) continue;
      if (kept_.size() < batch->count()) batch->select(kept_);
      return batch;
    }
    return nullptr;
  }

  void filter(const Batch& batch, std::span<const uint32_t> rows) {
    key_->eval_rows(frame(batch), rows, &keys_);
    if (keys_.form() != bound_.form) return static_cast<void>(kept_.insert(kept_.end(), rows.begin(), rows.end()));
    places_.resize(rows.size());
    const size_t count = rows_up_to(bound_.key, keys_, descending_, identity_rows(keys_.size()), places_.data());
    for (const uint32_t place : std::span(places_).first(count)) kept_.push_back(rows[place]);
  }

  const SortBound& bound_;
  const bool descending_;
  EvaluatorPtr key_;
  Portions portions_;
  Column keys_;
  std::vector<uint32_t> places_, kept_;
};

}  // namespace

OperatorPtr make_top_bound(Executor& executor, const PlanNode& plan) {
  return std::make_unique<TopBound>(executor, plan.as<PlanTopBound>());
}

}  // namespace graft::cypher
