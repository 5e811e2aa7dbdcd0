// MERGE: for each left row the matches of the right side, or the created pattern.

#include <algorithm>
#include <numeric>
#include <utility>

#include "cypher/executor/csv_line.h"
#include "cypher/executor/entity_writer.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/row_buffer.h"
#include "cypher/executor/seek/batched_seek.h"
#include "cypher/plan/plan_slots.h"

namespace graft::cypher {

namespace {

class Merge final : public Operator {
 public:
  Merge(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        merge_(plan.as<PlanMerge>()),
        out_(make_batch()),
        matches_(context(), executor.slot_count(), all_slots(plan)),
        creator_(executor, context(), merge_.nodes, merge_.relationships, true),
        on_create_(executor, context(), merge_.on_create),
        on_match_(executor, context(), merge_.on_match) {
    const SlotSet own = created_slots(merge_);
    // The left side provides only the slots that are read above or here.
    for (Slot slot : plan.left->available) {
      if (!own.contains(slot)) keep_.push_back(slot);
    }
    for (Slot slot : keep_) {
      const auto& matched = plan.right->available;
      if (std::find(matched.begin(), matched.end(), slot) == matched.end()) left_only_.push_back(slot);
    }
  }

 private:
  static std::vector<Slot> all_slots(const PlanNode& plan) {
    std::vector<Slot> slots = plan.available;
    slots.insert(slots.end(), plan.left->available.begin(), plan.left->available.end());
    slots.insert(slots.end(), plan.right->available.begin(), plan.right->available.end());
    std::sort(slots.begin(), slots.end());
    slots.erase(std::unique(slots.begin(), slots.end()), slots.end());
    return slots;
  }

  void start() override {
    left().open(argument());
    in_ = nullptr;
    ended_ = false;
    matches_.clear();
    given_ = 0;
  }

  // A batch may have the results of several left rows, unless they have to go on row by row.
  Batch* next() override {
    out_.clear_all();
    sought_from_ = kNotSought;  // the operators above may have begun another transaction
    while (out_.size < kBatchRows && !ended_) {
      if (given_ < matches_.size()) {
        give_matches();
        continue;
      }
      if (in_ == nullptr) {
        if (out_.size > 0 && merge_.left->op == PlanOp::kRowByRow) break;
        in_ = left().pull();
        ended_ = in_ == nullptr;
        position_ = 0;
        sought_from_ = kNotSought;
        continue;
      }
      if (position_ == in_->count()) {
        in_ = nullptr;
        continue;
      }
      context().tick();
      const uint32_t row = in_->rows()[position_];
      const auto found = sought_matches(row);
      write_row(executor_, plan_node_, *in_, row, [&] {
        if (found) merge_sought(row, *found);
        else merge_row(row);
      });
      ++position_;
    }
    return out_.size > 0 ? &out_ : nullptr;
  }

  // Of the row at position_, if its seek was made with those of its batch and still holds.
  std::optional<std::span<const graph::NodeId>> sought_matches(uint32_t row) {
    if (in_->count() == 1) return std::nullopt;
    if (!std::exchange(has_asked_for_seek_, true)) seek_ = BatchedSeek::make(executor_, *merge_.right);
    if (seek_ == nullptr) {
      prefetch_lists();
      return std::nullopt;
    }
    if (sought_from_ == kNotSought) {
      sought_from_ = position_;
      seek_->prepare(*in_, in_->rows().subspan(position_, std::min(in_->count() - position_, kBatchRows - out_.size)));
    }
    return seek_->present_matches(position_ - sought_from_, *in_, row);
  }

  // The lists in which the next rows will look for a relationship: each is in another part of the memory.
  void prefetch_lists() {
    constexpr uint32_t kRows = 32;
    const PlanNode& right = *merge_.right;
    if (position_ % kRows != 0 || right.op != PlanOp::kExpandInto || right.left->op != PlanOp::kArgument) return;
    const auto& expand = right.as<PlanExpand>();
    const Column& from = in_->column(expand.from);
    if (from.form() != Column::Form::kNodes) return;
    const auto rows = in_->rows().subspan(position_, std::min(kRows, in_->count() - position_));
    context().view().prefetch_adjacency(nodes_at(from, rows, &nodes_), expand.direction);
  }

  void merge_sought(uint32_t row, std::span<const graph::NodeId> found) {
    if (found.empty()) return create(row);
    const uint32_t first = out_.size;
    out_.append_repeated(*in_, row, static_cast<uint32_t>(found.size()), keep_);
    for (uint32_t at = first; at < out_.size; ++at) {
      out_.column(seek_->slot()).set(at, graph::Value::node(found[at - first]));
      on_match_.apply(out_, at);
    }
  }

  void merge_row(uint32_t row) {
    matches_.clear();
    given_ = 0;
    right().open({in_, row});
    while (Batch* batch = right().pull()) matches_.add(*batch);
    if (matches_.size() > 0) {
      for (Slot slot : left_only_) {
        Column& column = matches_.rows().column(slot);
        column.clear();
        column.append_repeated(in_->column(slot), row, matches_.size(), 0);
      }
      if (!on_match_.empty()) {
        for (uint32_t i = 0; i < matches_.size(); ++i) on_match_.apply(matches_.rows(), i);
      }
      return;
    }
    create(row);
  }

  void create(uint32_t row) {
    uint32_t at = out_.size;
    out_.append_repeated(*in_, row, 1, keep_);
    creator_.create(&out_, at);
    on_create_.apply(out_, at);
  }

  void give_matches() {
    uint32_t n = std::min(kBatchRows - out_.size, matches_.size() - given_);
    std::vector<uint32_t> rows(n);
    std::iota(rows.begin(), rows.end(), given_);
    out_.append(matches_.rows(), rows, matches_.kept());
    given_ += n;
  }

  const PlanMerge& merge_;
  Batch out_;
  std::vector<Slot> keep_, left_only_;
  RowBuffer matches_;
  PatternCreator creator_;
  SetWriter on_create_, on_match_;
  Batch* in_ = nullptr;
  uint32_t position_ = 0, given_ = 0;
  bool ended_ = false, has_asked_for_seek_ = false;
  static constexpr uint32_t kNotSought = UINT32_MAX;
  std::unique_ptr<BatchedSeek> seek_;
  uint32_t sought_from_ = kNotSought;  // the position of the first row that seek_ has prepared
  std::vector<graph::NodeId> nodes_;
};

}  // namespace

OperatorPtr make_merge(Executor& executor, const PlanNode& plan) { return std::make_unique<Merge>(executor, plan); }

}  // namespace graft::cypher
