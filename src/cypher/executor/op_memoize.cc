#include <absl/container/flat_hash_map.h>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/row_buffer.h"
#include "cypher/expression/data_error.h"
#include "cypher/expression/row_key.h"
#include "cypher/runtime/spill_space.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

namespace {

// See PlanMemoize. The cache never spills: when memory is short, the cache is emptied and the subquery runs for each
// row.
class Memoize final : public Operator {
 public:
  Memoize(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        memoize_(plan.as<PlanMemoize>()),
        out_(make_batch()),
        passed_slots_(slots_but(memoize_.results)),
        rows_(context(), executor.slot_count(), slots_but(passed_slots_)),
        memory_(context()) {}

 private:
  static constexpr uint64_t kTrialMisses = 4096, kMissesPerHit = 16;
  static constexpr uint32_t kTrialRows = 1 << 17;

  struct Entry {
    uint32_t begin = 0, end = 0;  // a range of rows_, or in a join of by_node_
    uint32_t runs = 0;
    bool complete = false;
  };
  using JoinedRow = std::pair<graph::NodeId, uint32_t>;

  bool joins() const { return plan_node_.right != nullptr; }

  void start() override {
    recording_ = nullptr;
    if (!disabled_ && (is_full() || misses_ > kTrialMisses + kMissesPerHit * hits_)) disable();
    from_cache_ = !disabled_ && (joins() ? probe(find_entry()) : look_up(find_entry()));
    if (!from_cache_) left().open({argument().batch, argument().row});
  }

  Batch* next() override {
    if (from_cache_) return next_cached();
    Batch* const batch = left().pull();
    if (recording_ != nullptr) record(batch);
    return batch;
  }

  Entry* find_entry() {
    RowKey key(*argument().batch, argument().row, memoize_.keys);
    if (last_ != nullptr && last_->first == key) return &last_->second;
    if (const auto found = entries_.find(key); found != entries_.end()) {
      keys_recur_ = true;
      last_ = &*found;
      return &last_->second;
    }
    // If the argument rows are grouped by key, the rows of earlier keys would only cost memory.
    if (!keys_recur_ && entries_.size() > kMissesPerHit &&
        (rows_.size() > kTrialRows || 2 * lookup_bytes_ > reserved_bytes()))
      clear();
    size_t bytes = 2 * sizeof(*last_);
    for (const graph::Value& value : key.values) bytes += held_.add(value);
    charge(bytes);
    last_ = &*entries_.try_emplace(std::move(key)).first;
    return &last_->second;
  }

  // This function and probe() return whether the cache answers the present run.
  bool look_up(Entry* entry) {
    ++(entry->complete ? hits_ : misses_);
    next_ = entry->begin;
    end_ = entry->end;
    if (entry->complete) return true;
    entry->begin = rows_.size();
    recording_ = entry;
    return false;
  }

  void record(const Batch* batch) {
    if (is_full()) return disable();
    if (batch != nullptr) rows_.add(*batch, batch->rows().first(memoize_.first_row_only ? 1 : batch->count()));
    if (batch != nullptr && !memoize_.first_row_only) return;
    recording_->end = rows_.size();
    std::exchange(recording_, nullptr)->complete = true;
  }

  bool probe(Entry* entry) {
    const graph::Value node = argument().batch->column(memoize_.join_node).get(argument().row);
    if (node.type() != graph::ValueType::kNode || graph::entity_id(node) > graph::kMaxEntityId) return false;
    if (!entry->complete) {
      if (entry->runs++ < memoize_.runs_before_join) return false;
      // The right side meets entities that the statement does not ask about, so its errors do not count.
      HeldError().attempt([&] { build(entry); });
    }
    if (!entry->complete) {
      disable();
      drop_right();
      return false;
    }
    const auto found = std::ranges::equal_range(by_node_.begin() + entry->begin, by_node_.begin() + entry->end,
                                                graph::entity_id(node), {}, &JoinedRow::first);
    next_ = static_cast<uint32_t>(found.begin() - by_node_.begin());
    end_ = static_cast<uint32_t>(found.end() - by_node_.begin());
    return true;
  }

  void build(Entry* entry) {
    entry->begin = rows_.size();
    right().open({argument().batch, argument().row});
    while (const Batch* batch = right().pull()) {
      if (is_full()) return;
      rows_.add(*batch);
      charge(batch->count() * sizeof(JoinedRow));
      const Column& nodes = batch->column(memoize_.join_node);
      for (const uint32_t row : batch->rows()) by_node_.emplace_back(nodes.node(row), by_node_.size());
    }
    std::sort(by_node_.begin() + entry->begin, by_node_.end());
    entry->end = rows_.size();
    entry->complete = true;
  }

  Batch* next_cached() {
    if (next_ == end_) return nullptr;
    chosen_.clear();
    for (; next_ < end_ && chosen_.size() < kBatchRows; ++next_)
      chosen_.push_back(joins() ? by_node_[next_].second : next_);
    out_.clear_all();
    for (const Slot slot : rows_.kept()) out_.column(slot).append(rows_.rows().column(slot), chosen_, 0);
    out_.append_repeated(*argument().batch, argument().row, static_cast<uint32_t>(chosen_.size()), passed_slots_);
    return &out_;
  }

  void charge(size_t bytes) {
    memory_.charge(bytes);
    lookup_bytes_ += bytes;
  }

  // A join may use this much even if other operators fill the memory: without the join, the work grows quadratically.
  size_t reserved_bytes() const { return context().memory().budget() / 128; }

  bool is_full() const {
    constexpr size_t kMaxRows = size_t{1} << 22;
    const SpillSpace* const space = context().options().spill;
    const size_t most = space != nullptr && space->test_rows() > 0 ? space->test_rows() : kMaxRows;
    const bool is_reserved = joins() && lookup_bytes_ <= reserved_bytes();
    return rows_.size() > most || (!is_reserved && context().memory().used() > context().memory().budget() / 4);
  }

  void clear() {
    entries_ = decltype(entries_)();
    by_node_ = std::vector<JoinedRow>();
    rows_.take_rows();
    held_.clear();
    memory_.reset();
    lookup_bytes_ = 0;
    recording_ = nullptr;
    last_ = nullptr;
  }

  void disable() {
    clear();
    disabled_ = true;
  }

  const PlanMemoize& memoize_;
  Batch out_;
  const std::vector<Slot> passed_slots_;
  absl::flat_hash_map<RowKey, Entry> entries_;
  std::pair<const RowKey, Entry>* last_ = nullptr;
  RowBuffer rows_;
  std::vector<JoinedRow> by_node_;  // each entry's rows, sorted by their join node
  HeldValues held_;
  MemoryAccount memory_;
  size_t lookup_bytes_ = 0;  // of entries_ and by_node_
  uint64_t hits_ = 0, misses_ = 0;
  Entry* recording_ = nullptr;  // receives the rows of the present run
  bool keys_recur_ = false;     // a key has come back after another key
  bool disabled_ = false, from_cache_ = false;
  uint32_t next_ = 0, end_ = 0;
  std::vector<uint32_t> chosen_;
};

}  // namespace

OperatorPtr make_memoize(Executor& executor, const PlanNode& plan) { return std::make_unique<Memoize>(executor, plan); }

}  // namespace graft::cypher
