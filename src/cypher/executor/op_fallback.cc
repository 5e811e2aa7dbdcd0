// See PlanFallback.

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <vector>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/pipeline_reader.h"
#include "cypher/executor/row_buffer.h"
#include "cypher/executor/scheduler.h"
#include "cypher/plan/label_cover.h"
#include "cypher/plan/operator_traits.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {
namespace {

bool has_given_up(const PlanSeek* seek, Executor& executor) {
  if (seek == nullptr) return false;
  const graph::Value& gave_up = executor.locals()[seek->gave_up];
  return !gave_up.is_null() && gave_up.as_boolean();
}

// The left side either finds all rows, or none.
class SeekFallback final : public Operator {
 public:
  SeekFallback(Executor& executor, const PlanFallback& plan)
      : Operator(executor, plan), plan_(plan), cover_(context(), plan.cover), other_(executor, *plan.right) {}

 private:
  void start() override {
    seeks_ = plan_.reason != PlanFallback::kLabels || (!is_scan_cheaper() && cover_.holds());
    // Seeks that find nothing have no hits, and a run with many of them has to be corrected like any other.
    if (seeks_ && plan_.cover.covering.size() > 1) hit(plan_.cover.covering.size());
    if (seeks_) left().open(argument());
    else other_.open(right(), argument());
  }

  // A scan with a key reads the nodes once for all runs. That pays once the seeks in several indexes have cost as much.
  bool is_scan_cheaper() {
    constexpr uint64_t kNodesPerSeek = 16, kFewSeeks = 1024;  // few seeks cost little, and conflict with fewer writes
    if (plan_.cover.covering.size() <= 1) return false;
    seek_count_ += plan_.cover.covering.size();
    const PlanNode* scan = plan_.right;
    while (scan->left != nullptr) scan = scan->left;
    return scan->lookup != nullptr && seek_count_ > kFewSeeks &&
           seek_count_ * kNodesPerSeek > context().view().meta().node_count;
  }

  Batch* next() override {
    if (seeks_) {
      if (Batch* batch = left().pull()) return batch;
      if (!has_given_up(plan_.seek, executor_)) return nullptr;
      seeks_ = false;
      other_.open(right(), argument());
    }
    return other_.pull();
  }

  const PlanFallback& plan_;
  LabelCoverCheck cover_;
  PipelineReader other_;
  bool seeks_ = true;
  uint64_t seek_count_ = 0;
};

// Remembers the rows that one side has returned, and takes them out of the other side's. If the rows show the entity
// whose order they have, its id stands for all of its rows once the next entity has begun.
class ReturnedRows {
 public:
  ReturnedRows(Executor& executor, const std::vector<Slot>& slots, Slot entity)
      : entity_(std::ranges::contains(slots, entity) ? entity : kNoSlot),
        rows_(executor.context(), executor.slot_count(), slots),
        memory_(executor.context()) {}

  void clear() {
    finished_.clear();
    present_.reset();
    rows_.clear();
    unmet_.clear();
    memory_.reset();
  }

  void add(const Batch& batch) {
    const std::span<const uint32_t> rows = batch.rows();
    const size_t finished_before = finished_.size();
    size_t first_of_present = 0;
    for (size_t i = 0; entity_ != kNoSlot && i < rows.size(); ++i) {
      const uint64_t id = id_of(batch, rows[i]);
      if (id == present_) continue;
      if (present_) finished_.push_back(*present_);
      present_ = id;
      first_of_present = i;
    }
    memory_.charge((finished_.size() - finished_before) * sizeof(uint64_t));
    if (finished_.size() > finished_before) rows_.clear();
    rows_.add(batch, rows.subspan(first_of_present));
  }

  // Returns whether any row is left. No row may be added afterwards.
  bool remove_from(Batch* batch) {
    if (rows_.size() > 0) count_rows();
    if (unmet_.empty() && finished_.empty()) return true;
    kept_.clear();
    for (const uint32_t row : batch->rows()) {
      if (!finished_.empty() && std::ranges::binary_search(finished_, id_of(*batch, row))) continue;
      const auto found = unmet_.empty() ? unmet_.end() : unmet_.find(values_of(*batch, row));
      if (found == unmet_.end()) kept_.push_back(row);
      else if (--found->second == 0) unmet_.erase(found);
    }
    if (!kept_.empty()) batch->select(kept_);
    return !kept_.empty();
  }

 private:
  struct Hash {
    size_t operator()(const graph::Value& row) const { return hash_equivalent(row); }
  };
  struct Equal {
    bool operator()(const graph::Value& a, const graph::Value& b) const { return compare_order(a, b) == 0; }
  };

  uint64_t id_of(const Batch& batch, uint32_t row) const { return graph::entity_id(batch.column(entity_).get(row)); }

  graph::Value values_of(const Batch& batch, uint32_t row) const {
    QueryContext::tick();
    graph::List values;
    for (const Slot slot : rows_.kept()) values.push_back(batch.column(slot).get(row));
    return graph::Value::list(std::move(values));
  }

  void count_rows() {
    constexpr size_t kBytesPerEntry = 96;
    memory_.charge(rows_.size() * (kBytesPerEntry + rows_.kept().size() * sizeof(graph::Value)));
    std::ranges::sort(finished_);
    const Batch rows = rows_.take_rows();
    for (uint32_t row = 0; row < rows.size; ++row) ++unmet_[values_of(rows, row)];
  }

  const Slot entity_;
  std::vector<uint64_t> finished_;
  std::optional<uint64_t> present_;
  RowBuffer rows_;                                                  // those that finished_ does not stand for
  absl::flat_hash_map<graph::Value, uint64_t, Hash, Equal> unmet_;  // how often each row is yet to come
  MemoryAccount memory_;
  std::vector<uint32_t> kept_;
};

class OrderedFallback final : public Operator {
 public:
  OrderedFallback(Executor& executor, const PlanFallback& plan)
      : Operator(executor, plan),
        plan_(plan),
        returned_(executor, slots_but(slots_but(plan.slots)), plan.seek != nullptr ? plan.seek->entity : kNoSlot),
        scheduler_(executor, {[this] { step(kLeft); }, [this] { drop_left(); }},
                   {[this] { step(kRight); }, [this] { drop_right(); }}) {}

 private:
  static constexpr size_t kLeft = 0, kRight = 1;

  void start() override {
    if (plan_.turns) scheduler_.start(*plan_.turns);
    returned_.clear();
    is_open_ = {};
    left_gave_up_ = false;
    winner_.reset();
    effort_above_ = 0;
  }

  // A step may be suspended, so it stores its results only at its end.
  void step(size_t side) {
    if (side == kLeft) {
      executor_.add_effort(std::exchange(effort_above_, 0));
      executor_.check_turn();
    }
    Operator& input = side == kLeft ? left() : right();
    if (!std::exchange(is_open_[side], true)) input.open(argument());
    Batch* const batch = input.pull();
    batch_ = batch;
    left_gave_up_ = side == kLeft && batch == nullptr && has_given_up(plan_.seek, executor_);
  }

  size_t next_step() {
    if (plan_.turns) return scheduler_.run();
    const size_t side = winner_.value_or(kLeft);
    step(side);
    return side;
  }

  Batch* next() override {
    if (!winner_ && is_open_[kLeft]) effort_above_ += executor_.effort() - effort_at_return_;
    for (;;) {
      const size_t side = next_step();
      // A side that sorts has done nearly all of its work by its first row.
      const bool has_won = side == kRight || batch_ == nullptr || has_trait(*plan_.left, OperatorTraits::kDrains);
      if (!winner_ && has_won) declare_winner(left_gave_up_ ? kRight : side);
      if (left_gave_up_) continue;
      if (batch_ == nullptr) return nullptr;
      if (side == kRight && !returned_.remove_from(batch_)) continue;
      if (!winner_) returned_.add(*batch_);
      if (!winner_ && plan_.turns) scheduler_.rely_on(kLeft);
      effort_at_return_ = executor_.effort();
      return batch_;
    }
  }

  void declare_winner(size_t side) {
    winner_ = side;
    if (plan_.turns) scheduler_.declare_winner(side);
  }

  const PlanFallback& plan_;
  ReturnedRows returned_;
  std::array<bool, 2> is_open_{};
  Batch* batch_ = nullptr;  // of the last step
  bool left_gave_up_ = false;
  std::optional<size_t> winner_;
  // What later operators do with the left side's rows, such as a further filter, counts as the work of that side.
  uint64_t effort_above_ = 0, effort_at_return_ = 0;
  Scheduler scheduler_;
};

}  // namespace

OperatorPtr make_fallback(Executor& executor, const PlanNode& plan) {
  if (is_ordered_fallback(plan)) return std::make_unique<OrderedFallback>(executor, plan.as<PlanFallback>());
  return std::make_unique<SeekFallback>(executor, plan.as<PlanFallback>());
}

}  // namespace graft::cypher
