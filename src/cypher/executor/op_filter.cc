#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/expression/data_error.h"
#include "cypher/plan/failure.h"

namespace graft::cypher {

namespace {

// For PlanFilter::fails_late: holds the error of a row back until the rows before it have been passed on.
class LateError {
 public:
  explicit LateError(const PlanFilter& plan) : fails_late_(plan.fails_late) {}
  void reset() { error_ = {}; }
  void throw_if_any() const { error_.throw_if_any(); }

  // test(rows, passed) sets *passed to the rows that pass. Here those end before the first row that fails.
  template <class Test>
  void filter(std::span<const uint32_t> rows, const Test& test, std::vector<uint32_t>* passed) {
    if (!fails_late_) return test(rows, passed);
    if (HeldError().attempt([&] { test(rows, passed); })) return;
    passed->clear();
    std::vector<uint32_t> one;
    for (size_t i = 0; i < rows.size() && error_.attempt([&] { test(rows.subspan(i, 1), &one); }); ++i)
      passed->append_range(one);
  }

 private:
  const bool fails_late_;
  HeldError error_;
};

class Filter final : public Operator {
 public:
  Filter(Executor& executor, const PlanFilter& plan)
      : Operator(executor, plan),
        predicate_(&executor, context(), plan.predicates),
        portions_(context()),
        error_(plan) {}

 private:
  void start() override {
    left().open(argument());
    error_.reset();
  }

  Batch* next() override {
    for (;;) {
      error_.throw_if_any();
      Batch* batch = left().pull();
      if (batch == nullptr) return nullptr;
      error_.filter(batch->rows(), std::bind_front(&Filter::test, this, batch), &rows_);
      if (rows_.empty()) continue;
      if (rows_.size() < batch->count()) batch->select(rows_);
      return batch;
    }
  }

  void test(const Batch* batch, std::span<const uint32_t> rows, std::vector<uint32_t>* passed) {
    portions_.run(
        rows.size(),
        [&](size_t first, size_t count) {
          portion_.assign_range(rows.subspan(first, count));
          predicate_.filter(frame(*batch), &portion_);
          if (first == 0) passed->swap(portion_);
          else passed->append_range(portion_);
        },
        batch);
  }

  Predicate predicate_;
  Portions portions_;
  LateError error_;
  std::vector<uint32_t> rows_, portion_;
};

// Raises the errors that predicates below have deferred (planner/rewrite/deferred_errors.h). It costs nothing per row
// as long as there are none.
class RecheckFilter final : public Operator {
 public:
  RecheckFilter(Executor& executor, const PlanFilter& plan, const Expr& recheck)
      : Operator(executor, plan), recheck_(recheck), error_(plan) {}

 private:
  void start() override {
    left().open(argument());
    if (argument().morsel == nullptr) listed_ = false;
    error_.reset();
  }

  Batch* next() override {
    error_.throw_if_any();
    Batch* batch = left().pull();
    if (batch == nullptr || !context().has_deferred_error()) return batch;
    if (recheck_.plan != nullptr) {
      if (!std::exchange(listed_, true)) list_matches();
      return batch;
    }
    if (check_ == nullptr) check_ = compile_expression(&recheck_);
    const auto check = [&](std::span<const uint32_t> rows, std::vector<uint32_t>* passed) {
      check_->eval_rows(frame(*batch), rows, &values_);
      passed->assign_range(rows);
    };
    error_.filter(batch->rows(), check, &rows_);
    if (rows_.empty()) error_.throw_if_any();
    if (rows_.size() < batch->count()) batch->select(rows_);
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
  LateError error_;
  std::vector<uint32_t> rows_;
  bool listed_ = false;
};

}  // namespace

OperatorPtr make_filter(Executor& executor, const PlanNode& plan) {
  const auto& filter = plan.as<PlanFilter>();
  if (const Expr* recheck = recheck_of(plan)) return std::make_unique<RecheckFilter>(executor, filter, *recheck);
  return std::make_unique<Filter>(executor, filter);
}

}  // namespace graft::cypher
