#include <algorithm>

#include "cypher/executor/aggregate/group_overflow.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/group_table.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/morsels.h"
#include "cypher/plan/operator_traits.h"

namespace graft::cypher {

namespace {

// Returns a row as soon as its keys are new. Once memory is short, rows with new keys wait on disk until the end.
class Distinct final : public Operator {
 public:
  Distinct(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan), seen_(context()), portions_(context()), gauge_(context()) {
    for (const SlotExpr& item : plan.as<PlanDistinct>().grouping) {
      items_.emplace_back(item.slot, compile_expression(item.expression));
    }
    values_.resize(items_.size());
  }

 private:
  void start() override {
    left().open(argument());
    seen_.clear();
    gauge_.reset();
    overflow_ = nullptr;
    any_ = input_ended_ = false;
  }

  Batch* next() override {
    while (Batch* batch = input_ended_ ? nullptr : left().pull()) {
      kept_.clear();
      const auto add = [&](std::span<const uint32_t> rows) {
        portions_.run(
            rows.size(), [&](size_t first, size_t count) { keep_new(batch, rows.subspan(first, count)); },
            overflow_ == nullptr ? batch : nullptr);
      };
      gauge_.fill(batch->rows(), add, [this] { begin_overflow(); });
      if (kept_.empty()) continue;
      if (kept_.size() < batch->count()) batch->select(kept_);
      return batch;
    }
    return overflow_ == nullptr ? nullptr : next_of_overflow();
  }

  void begin_overflow() {
    if (overflow_ != nullptr || items_.empty()) return;
    overflow_ = std::make_unique<GroupOverflow>(context(), items_.size());
    out_ = std::make_unique<Batch>(make_batch());
    waiting_slots_.clear();
    for (const auto& item : items_) waiting_slots_.push_back(item.first);
    for (const Slot slot : slots_but(waiting_slots_)) waiting_slots_.push_back(slot);
  }

  void divert(const Batch& batch, std::span<const uint32_t> rows) {
    SpillRows waiting{std::vector<Column>(waiting_slots_.size()), static_cast<uint32_t>(rows.size())};
    for (size_t i = 0; i < waiting_slots_.size(); ++i) {
      if (i < items_.size()) items_[i].second->eval_rows(frame(batch), rows, &waiting.columns[i]);
      else waiting.columns[i].append(batch.column(waiting_slots_[i]), rows, 0);
    }
    overflow_->divert(seen_, &waiting, &groups_);
  }

  Batch* next_of_overflow() {
    if (!std::exchange(input_ended_, true)) {
      seen_.release();
      overflow_->reduce(nullptr);
    }
    SpillRows* const rows = overflow_->next();
    if (rows == nullptr) {
      overflow_ = nullptr;
      return nullptr;
    }
    rows->move_to(waiting_slots_, out_.get());
    return out_.get();
  }

  void keep_new(Batch* batch, std::span<const uint32_t> rows) {
    if (items_.empty()) {  // all rows are equal
      if (!std::exchange(any_, true)) kept_.push_back(rows[0]);
      return;
    }
    if (overflow_ != nullptr) return divert(*batch, rows);
    for (size_t i = 0; i < items_.size(); ++i) items_[i].second->eval_rows(frame(*batch), rows, &values_[i]);
    const size_t before = kept_.size();
    uint32_t next_new = seen_.size();
    const uint32_t first_new = next_new;
    groups_.resize(rows.size());
    seen_.find_or_add(values_, static_cast<uint32_t>(rows.size()), groups_.data());
    for (size_t r = 0; r < rows.size(); ++r) {
      if (groups_[r] != next_new) continue;
      ++next_new;
      kept_.push_back(rows[r]);
    }
    for (size_t i = 0; i < items_.size() && next_new > first_new; ++i) {
      if (items_[i].second->plain_slot() == items_[i].first) continue;
      values_[i].clear();
      values_[i].append_range(seen_.keys()[i], first_new, next_new - first_new, 0);
      batch->column(items_[i].first).scatter(values_[i], std::span(kept_).subspan(before));
    }
  }

  std::vector<std::pair<Slot, EvaluatorPtr>> items_;
  std::vector<Column> values_;
  std::vector<uint32_t> kept_, groups_;
  GroupTable seen_;
  Portions portions_;
  SpillGauge gauge_;
  std::unique_ptr<GroupOverflow> overflow_;  // null: the table takes all keys
  std::vector<Slot> waiting_slots_;          // of its rows: the keys first
  std::unique_ptr<Batch> out_;               // for its rows
  bool any_ = false, input_ended_ = false;
};

// Whether the statement runs the operator once and asks for all its rows.
bool is_read_to_end(const Plan& plan, const PlanNode& wanted) {
  bool limited = false;
  for (const PlanNode* node = plan.root; node != nullptr; node = node->left) {
    if (node == &wanted) return !limited;
    if (node->op == PlanOp::kLimit) limited = true;
    if (has_trait(*node, OperatorTraits::kDrains)) limited = false;
  }
  return false;
}

bool returns_only_its_keys(const PlanDistinct& distinct) {
  return !distinct.grouping.empty() && std::ranges::all_of(distinct.available, [&](Slot slot) {
    return std::ranges::count(distinct.grouping, slot, &SlotExpr::slot) > 0;
  });
}

}  // namespace

// Only an aggregation can use several threads, but it returns no row before it has read all.
OperatorPtr make_distinct(Executor& executor, const PlanNode& plan) {
  if (Morsels::worth(executor, *plan.left) > 1 && is_read_to_end(executor.plan(), plan) &&
      returns_only_its_keys(plan.as<PlanDistinct>()))
    return make_aggregation(executor, plan);
  return std::make_unique<Distinct>(executor, plan);
}

}  // namespace graft::cypher
