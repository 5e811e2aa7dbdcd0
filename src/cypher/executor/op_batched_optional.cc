
#include "base/dcheck.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"

namespace graft::cypher {

namespace {

// OPTIONAL MATCH for a whole batch of argument rows. The matches arrive in the order of those rows, so the rows without
// a match show as gaps between the matches' row numbers.
class BatchedOptional final : public Operator {
 public:
  BatchedOptional(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        optional_(plan.as<PlanOptional>()),
        out_(make_batch()),
        passed_slots_(slots_but(optional_.nulls)),
        matched_slots_(slots_but(passed_slots_)) {}

 private:
  static constexpr uint32_t kNullRow = UINT32_MAX;  // rows beyond a column's size read as null

  void start() override {
    GRAFT_CHECK(argument().all_rows);
    left().open(argument());
    unanswered_ = argument().batch->rows();
    matches_ = {};
    ended_ = false;
  }

  Batch* next() override {
    if (matches_.empty() && !ended_) {
      in_ = left().pull();
      ended_ = in_ == nullptr;
      if (!ended_) matches_ = in_->rows();
    }
    out_.clear_all();
    if (ended_) {
      out_.append(*argument().batch, std::exchange(unanswered_, {}), passed_slots_);
      return out_.size == 0 ? nullptr : &out_;
    }
    merge();
    for (const Slot slot : matched_slots_) out_.column(slot).append(in_->column(slot), match_rows_, 0);
    out_.append(*argument().batch, argument_rows_, passed_slots_);
    return &out_;
  }

  void merge() {
    argument_rows_.clear();
    match_rows_.clear();
    const Column& numbers = in_->column(optional_.argument_row);
    while (!matches_.empty() && match_rows_.size() < kMaxBatchRows) {
      const auto row = static_cast<uint32_t>(numbers.get(matches_[0]).as_integer());
      const bool gap = !unanswered_.empty() && unanswered_[0] < row;
      argument_rows_.push_back(gap ? unanswered_[0] : row);
      match_rows_.push_back(gap ? kNullRow : matches_[0]);
      if (!unanswered_.empty() && unanswered_[0] <= row) unanswered_ = unanswered_.subspan(1);
      if (!gap) matches_ = matches_.subspan(1);
    }
    GRAFT_DCHECK(std::ranges::is_sorted(argument_rows_));
  }

  const PlanOptional& optional_;
  Batch out_;
  const std::vector<Slot> passed_slots_, matched_slots_;
  const Batch* in_ = nullptr;
  std::span<const uint32_t> unanswered_, matches_;    // the remaining rows of the argument and of in_
  std::vector<uint32_t> argument_rows_, match_rows_;  // the two sources of each output row
  bool ended_ = false;
};

}  // namespace

OperatorPtr make_batched_optional(Executor& executor, const PlanNode& plan) {
  return std::make_unique<BatchedOptional>(executor, plan);
}

}  // namespace graft::cypher
