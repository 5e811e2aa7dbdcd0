// CartesianProduct and Union.

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/morsels.h"
#include "cypher/executor/spill/row_spool.h"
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
        kept_left_(make_batch()),
        writes_(has_side_effects(*plan.left)),
        left_rows_(context(), executor.slot_count(), plan.left->available),
        right_slots_(slots_only_in(plan.right->available, plan.left->available)) {}

 private:
  void start() override {
    left().open(argument());
    left_rows_.clear();
    right_rows_ = nullptr;
    in_ = nullptr;
    position_ = count_ = 0;
    left_given_ = right_given_ = 0;
  }

  Batch* next() override {
    if (right_rows_ == nullptr) build();
    if (right_rows_->batches() == 0 || (position_ == count_ && !next_left())) return nullptr;
    right_rows_->read(right_given_, &out_);
    const uint32_t n = std::exchange(out_.size, 0);
    out_.append_repeated(*in_, in_->rows()[position_], n, plan_node_.left->available);
    if (++right_given_ == right_rows_->batches()) {
      right_given_ = 0;
      ++position_;
    }
    return &out_;
  }

  void build() {
    while (Batch* batch = writes_ ? left().pull() : nullptr) left_rows_.add(*batch);
    left_rows_.finish();
    const Morsel* morsel = argument().morsel;
    right_rows_ =
        morsel == nullptr ? read_right() : morsel->shared->get<RowSpool>(&plan_node_, [this] { return read_right(); });
  }

  std::shared_ptr<RowSpool> read_right() {
    auto rows = std::make_shared<RowSpool>(context(), executor_.slot_count(), right_slots_);
    right().open({argument().batch, argument().row});
    while (Batch* batch = right().pull()) rows->add(*batch);
    rows->finish();
    return rows;
  }

  bool next_left() {
    if (writes_ && left_given_ == left_rows_.batches()) return false;
    if (writes_) left_rows_.read(left_given_++, &kept_left_);
    in_ = writes_ ? &kept_left_ : left().pull();
    position_ = 0;
    count_ = in_ == nullptr ? 0 : in_->count();
    return in_ != nullptr;
  }

  Batch out_, kept_left_;
  const bool writes_;
  RowSpool left_rows_;  // when the left side writes
  const std::vector<Slot> right_slots_;
  std::shared_ptr<const RowSpool> right_rows_;
  const Batch* in_ = nullptr;
  uint32_t position_ = 0, count_ = 0;
  size_t left_given_ = 0, right_given_ = 0;  // batches
};

class Union final : public Operator {
 public:
  Union(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        union_(plan.as<PlanUnion>()),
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
