#include <utility>
#include <vector>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/row_count.h"

namespace graft::cypher {
namespace {

class LimitWithTies final : public Operator {
 public:
  LimitWithTies(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        limit_(plan.as<PlanLimitWithTies>()),
        count_(compile_expression(limit_.count)),
        skip_(compile_expression(limit_.skip)),
        last_(limit_.keys.size()) {
    for (const Expr* key : limit_.keys) keys_.push_back(compile_expression(key));
  }

 private:
  void start() override {
    rest_ = row_count(*count_, argument_frame(), "LIMIT");
    if (skip_ != nullptr && rest_ > 0) rest_ += row_count(*skip_, argument_frame(), "SKIP");
    done_ = rest_ == 0;
    has_last_ = false;
    left().open(argument());
  }

  Batch* next() override {
    Batch* batch = done_ ? nullptr : left().pull();
    if (batch == nullptr) return nullptr;
    const auto rows = batch->rows();
    if (limit_.counts_groups) return whole_groups(batch);
    if (rows.size() < rest_) {
      rest_ -= rows.size();
    } else {
      if (rest_ > 0) remember(*batch, rows[std::exchange(rest_, 0) - 1]);
      done_ = !ties_with_last(*batch, rows.back());
    }
    return batch;
  }

  Batch* whole_groups(Batch* batch) {
    const auto rows = batch->rows();
    if (has_last_ && ties_with_last(*batch, rows.back())) return batch;
    for (auto row = rows.begin(); row != rows.end(); ++row) {
      if (has_last_ && ties_with_last(*batch, *row)) continue;
      if (rest_ == 0) {
        done_ = true;
        if (row == rows.begin()) return nullptr;
        batch->select(std::vector<uint32_t>(rows.begin(), row));
        break;
      }
      --rest_;
      remember(*batch, *row);
    }
    return batch;
  }

  void remember(const Batch& batch, uint32_t row) {
    for (size_t k = 0; k < keys_.size(); ++k) last_[k] = keys_[k]->eval(frame(batch, row));
    has_last_ = true;
  }

  bool ties_with_last(const Batch& batch, uint32_t row) const {
    for (size_t k = 0; k < keys_.size(); ++k) {
      if (compare_order(keys_[k]->eval(frame(batch, row)), last_[k]) != 0) return false;
    }
    return !keys_.empty();
  }

  const PlanLimitWithTies& limit_;
  EvaluatorPtr count_, skip_;
  std::vector<EvaluatorPtr> keys_;
  std::vector<graph::Value> last_;  // the keys of the last row that was counted
  uint64_t rest_ = 0;
  bool has_last_ = false, done_ = false;
};

}  // namespace

OperatorPtr make_limit_with_ties(Executor& executor, const PlanNode& plan) {
  return std::make_unique<LimitWithTies>(executor, plan);
}

}  // namespace graft::cypher
