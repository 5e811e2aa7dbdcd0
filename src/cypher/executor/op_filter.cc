#include <utility>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/plan/failure.h"

namespace graft::cypher {

namespace {

class Filter final : public Operator {
 public:
  Filter(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        predicate_(&executor, context(), static_cast<const PlanFilter&>(plan).predicates),
        portions_(context()) {}

 private:
  void start() override { left().open(argument()); }

  Batch* next() override {
    while (Batch* batch = left().pull()) {
      const auto rows = batch->rows();
      portions_.run(
          rows.size(),
          [&](size_t first, size_t count) {
            portion_.assign(rows.begin() + static_cast<ptrdiff_t>(first),
                            rows.begin() + static_cast<ptrdiff_t>(first + count));
            predicate_.filter(frame(*batch), &portion_);
            if (first == 0) rows_.swap(portion_);
            else rows_.insert(rows_.end(), portion_.begin(), portion_.end());
          },
          batch);
      if (rows_.empty()) continue;
      if (rows_.size() < batch->count()) batch->select(rows_);
      return batch;
    }
    return nullptr;
  }

  Predicate predicate_;
  Portions portions_;
  std::vector<uint32_t> rows_, portion_;
};

// Raises the errors that predicates below have deferred (planner/rewrite/deferred_errors.h). It costs nothing per row
// as long as there are none.
class RecheckFilter final : public Operator {
 public:
  RecheckFilter(Executor& executor, const PlanNode& plan, const Expr& recheck)
      : Operator(executor, plan), recheck_(recheck) {}

 private:
  void start() override {
    left().open(argument());
    if (argument().morsel == nullptr) listed_ = false;
  }

  Batch* next() override {
    Batch* batch = left().pull();
    if (batch == nullptr || !context().has_deferred_error()) return batch;
    if (recheck_.plan != nullptr) {
      if (!std::exchange(listed_, true)) list_matches();
      return batch;
    }
    if (check_ == nullptr) check_ = compile_expression(&recheck_);
    check_->eval_rows(frame(*batch), batch->rows(), &values_);
    return batch;
  }

  void list_matches() {
    if (listing_ == nullptr) listing_ = make_operator(executor_, *recheck_.plan);
    listing_->open({argument().batch, argument().row});
    while (listing_->pull() != nullptr) {
    }
  }

  const Expr& recheck_;
  EvaluatorPtr check_;
  Column values_;
  OperatorPtr listing_;
  bool listed_ = false;
};

}  // namespace

OperatorPtr make_filter(Executor& executor, const PlanNode& plan) {
  if (const Expr* recheck = recheck_of(plan)) return std::make_unique<RecheckFilter>(executor, plan, *recheck);
  return std::make_unique<Filter>(executor, plan);
}

}  // namespace graft::cypher
