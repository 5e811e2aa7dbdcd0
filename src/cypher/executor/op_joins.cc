// CartesianProduct and Union.

#include <numeric>

#include "cypher/executor/executor.h"
#include "cypher/executor/morsels.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/row_buffer.h"
#include "cypher/plan/plan_writes.h"

namespace graft::cypher {

namespace {

// Holds the rows of the right side and keeps the order of the left one. If the left side writes, it finishes before the
// right side reads.
class CartesianProduct final : public Operator {
 public:
  CartesianProduct(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        out_(make_batch()),
        writes_(may_write(*plan.left)),
        left_rows_(context(), executor.slot_count(), plan.left->available),
        right_slots_(slots_only_in(plan.right->available, plan.left->available)) {}

 private:
  void start() override {
    left().open(argument());
    left_rows_.clear();
    buffer_ = nullptr;
    built_ = false;
    in_ = nullptr;
    position_ = count_ = given_ = 0;
  }

  Batch* next() override {
    if (!built_) build();
    if (buffer_->size() == 0 || (position_ == count_ && !next_left())) return nullptr;
    const uint32_t n = std::min(kBatchRows, buffer_->size() - given_);
    rows_.resize(n);
    std::iota(rows_.begin(), rows_.end(), given_);
    out_.clear_all();
    out_.append(buffer_->rows(), rows_, right_slots_);
    out_.size = 0;
    out_.append_repeated(*in_, writes_ ? position_ : in_->rows()[position_], n, plan_node_.left->available);
    given_ += n;
    if (given_ == buffer_->size()) {
      given_ = 0;
      ++position_;
    }
    return &out_;
  }

  void build() {
    built_ = true;
    while (writes_) {
      Batch* batch = left().pull();
      if (batch == nullptr) break;
      left_rows_.add(*batch);
    }
    const Morsel* morsel = argument().morsel;
    buffer_ =
        morsel == nullptr ? read_right() : morsel->shared->get<RowBuffer>(&plan_node_, [this] { return read_right(); });
    if (!writes_) return;
    in_ = &left_rows_.rows();
    count_ = left_rows_.size();
  }

  std::shared_ptr<RowBuffer> read_right() {
    auto rows = std::make_shared<RowBuffer>(context(), executor_.slot_count(), right_slots_);
    right().open({argument().batch, argument().row});
    while (Batch* batch = right().pull()) rows->add(*batch);
    return rows;
  }

  bool next_left() {
    if (writes_) return false;  // all of them are in left_rows_
    in_ = left().pull();
    position_ = 0;
    count_ = in_ == nullptr ? 0 : in_->count();
    return in_ != nullptr;
  }

  Batch out_;
  const bool writes_;
  RowBuffer left_rows_;  // when the left side writes
  const std::vector<Slot> right_slots_;
  std::shared_ptr<const RowBuffer> buffer_;
  const Batch* in_ = nullptr;
  bool built_ = false;
  uint32_t position_ = 0, count_ = 0, given_ = 0;
  std::vector<uint32_t> rows_;
};

class Union final : public Operator {
 public:
  Union(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        union_(static_cast<const PlanUnion&>(plan)),
        out_(make_batch()),
        keep_(slots_but(union_.slots)),
        left_is_mine_(plan.left->op == PlanOp::kUnion && union_.left_slots == union_.slots &&
                      slots_only_in(keep_, plan.left->available).empty()) {}

 private:
  void start() override {
    on_left_ = true;
    left().open(argument());
  }

  Batch* next() override {
    if (on_left_) {
      if (Batch* batch = left().pull()) return left_is_mine_ ? batch : give(*batch, union_.left_slots);
      on_left_ = false;
      right().open(argument());
    }
    Batch* batch = right().pull();
    return batch == nullptr ? nullptr : give(*batch, union_.right_slots);
  }

  Batch* give(const Batch& batch, const std::vector<Slot>& from) {
    out_.clear_all();
    for (size_t i = 0; i < from.size(); ++i)
      out_.column(union_.slots[i]).append(batch.column(from[i]), batch.rows(), 0);
    out_.append_repeated(*argument().batch, argument().row, batch.count(), keep_);
    return &out_;
  }

  const PlanUnion& union_;
  Batch out_;
  std::vector<Slot> keep_;
  const bool left_is_mine_;  // a union whose rows are in the right slots already
  bool on_left_ = true;
};

}  // namespace

OperatorPtr make_cartesian_product(Executor& executor, const PlanNode& plan) {
  return std::make_unique<CartesianProduct>(executor, plan);
}
OperatorPtr make_union(Executor& executor, const PlanNode& plan) { return std::make_unique<Union>(executor, plan); }

}  // namespace graft::cypher
