#include "cypher/executor/aggregate/aggregate_states.h"

#include <algorithm>

#include "cypher/executor/aggregate/group_overflow.h"
#include "cypher/executor/aggregate/pair_set.h"
#include "cypher/executor/aggregate/value_numbers.h"
#include "cypher/executor/group_table.h"
#include "cypher/executor/owned_text.h"
#include "cypher/expression/batch.h"

namespace graft::cypher {

using graph::Value;

namespace {

// An Aggregator for each group.
class ObjectStates final : public AggregateStates {
 public:
  ObjectStates(QueryContext& context, const FunctionInfo& function) : context_(context), function_(function) {}
  size_t bytes_per_group() const override { return 64; }
  void grow(uint32_t groups) override {
    while (aggregators_.size() < groups) aggregators_.push_back(function_.make());
  }
  void add(const AggregatedRows& rows) override {
    values_.resize(rows.arguments.size());
    for (uint32_t i = 0; i < rows.count; ++i) {
      for (size_t a = 0; a < values_.size(); ++a) values_[a] = rows.arguments[a].get(i);
      for (int64_t times = rows.weight(i); times > 0; --times) {
        QueryContext::tick();
        aggregators_[rows.group(i)]->add(context_, values_);
      }
    }
  }
  Value finish(uint32_t group) override { return aggregators_[group]->finish(context_); }
  void merge_into(AggregateStates&, const uint32_t*) override { GRAFT_CHECK(false); }  // morsels have KeptRows

 private:
  QueryContext& context_;
  const FunctionInfo& function_;
  std::vector<std::unique_ptr<Aggregator>> aggregators_;
  std::vector<Value> values_;
};

// The rows of a morsel, for a function that has to see all rows in their order.
class KeptRows final : public AggregateStates {
 public:
  explicit KeptRows(QueryContext& context) : memory_(std::make_unique<MemoryAccount>(context)) {}
  void detach() override { memory_ = nullptr; }
  size_t bytes_per_group() const override { return 0; }
  void grow(uint32_t) override {}
  void add(const AggregatedRows& rows) override { add_numbered(rows, nullptr); }
  // numbers: one for each row, to be kept with it; or null in all calls.
  void add_numbered(const AggregatedRows& rows, const uint32_t* numbers) {
    memory_->charge(rows.count *
                    (sizeof(uint32_t) * (numbers == nullptr ? 1 : 2) + rows.arguments.size() * sizeof(uint64_t)));
    if (parts_.empty() || parts_.back().groups.size() + rows.count > kMaxBatchRows) parts_.emplace_back();
    Part& part = parts_.back();
    const auto before = static_cast<uint32_t>(part.groups.size());
    part.arguments.resize(rows.arguments.size());
    for (size_t a = 0; a < part.arguments.size(); ++a) {
      part.arguments[a].append_range(rows.arguments[a], 0, rows.count, before);
      memory_->charge(owned_text_bytes(part.arguments[a], before));
    }
    if (rows.weights != nullptr) part.weights.insert(part.weights.end(), rows.weights, rows.weights + rows.count);
    if (numbers != nullptr) part.numbers.insert(part.numbers.end(), numbers, numbers + rows.count);
    part.groups.resize(before + rows.count);
    if (rows.groups != nullptr) std::copy_n(rows.groups, rows.count, part.groups.begin() + before);
  }
  Value finish(uint32_t) override { return {}; }
  void merge_into(AggregateStates& total, const uint32_t* groups) override {
    replay(groups, [&](const AggregatedRows& rows, std::span<uint32_t>) { total.add(rows); });
  }
  // Calls add(rows, numbers) for all rows, once. groups: as for merge_into().
  template <class Add>
  void replay(const uint32_t* groups, const Add& add) {
    for (Part& part : parts_) {
      for (uint32_t& group : part.groups) group = groups == nullptr ? 0 : groups[group];
      add({static_cast<uint32_t>(part.groups.size()), groups == nullptr ? nullptr : part.groups.data(),
           part.weights.empty() ? nullptr : part.weights.data(), part.arguments},
          part.numbers);
      part = Part();
    }
  }

 private:
  struct Part {
    std::vector<uint32_t> groups, numbers;
    std::vector<uint64_t> weights;
    std::vector<Column> arguments;
  };
  std::vector<Part> parts_;
  std::unique_ptr<MemoryAccount> memory_;
};

// Finds the first row of each group and value, unless the value is null.
class FirstRows {
 public:
  FirstRows(QueryContext& context, bool of_all_rows) : values_(context, of_all_rows), pairs_(context) {}
  ValueNumbers& values() { return values_; }
  DistinctCounts counts() const { return {values_.size(), pairs_seen_}; }

  // The numbers of these values in values(). Valid until the next call.
  std::span<uint32_t> number(const Column& values, uint32_t count) {
    numbers_.resize(count);
    values_.find_or_add(values, count, numbers_.data());
    return numbers_;
  }

  // Returns the rows whose pair of group and value is new, valid until the next call. Their entries in `numbers` move
  // to the front.
  AggregatedRows choose(const AggregatedRows& rows, std::span<uint32_t> numbers) {
    mark_new(rows, numbers);
    const Column& values = rows.arguments[0];
    const bool has_nulls = values.form() == Column::Form::kValues || values.has_ids() || !values.nulls().empty();
    rows_.resize(rows.count);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < rows.count; ++i) {
      pairs_seen_ += is_new_[i];
      rows_[kept] = i;
      kept += has_nulls && values.is_null(i) ? 0 : is_new_[i];
    }
    if (kept == rows.count) return {rows.count, rows.groups, nullptr, rows.arguments};
    rows_.resize(kept);
    groups_.resize(kept);
    for (uint32_t i = 0; i < kept; ++i) {
      groups_[i] = rows.group(rows_[i]);
      numbers[i] = numbers[rows_[i]];
    }
    columns_.resize(rows.arguments.size());
    for (size_t a = 0; a < columns_.size(); ++a) {
      columns_[a].clear();
      columns_[a].append(rows.arguments[a], rows_, 0);
    }
    return {kept, rows.groups == nullptr ? nullptr : groups_.data(), nullptr, columns_};
  }

  // Returns the rows whose pair of group and value has not been seen, including repeats within `rows`. Records nothing.
  // The result is valid until the next call.
  std::span<const uint32_t> unseen(const AggregatedRows& rows) {
    numbers_.resize(rows.count);
    values_.table().find(rows.arguments.first(1), rows.count, numbers_.data());
    rows_.clear();
    for (uint32_t i = 0; i < rows.count; ++i) {
      const bool seen =
          numbers_[i] != GroupTable::kNone && (rows.groups == nullptr || pairs_.contains(rows.groups[i], numbers_[i]));
      if (!seen && !rows.arguments[0].is_null(i)) rows_.push_back(i);
    }
    return rows_;
  }

 private:
  void mark_new(const AggregatedRows& rows, std::span<const uint32_t> numbers) {
    is_new_.resize(rows.count);
    if (rows.groups != nullptr)
      return pairs_.add(rows.groups, numbers.data(), rows.count, values_.size(), is_new_.data());
    // In the only group a value is new if it has a higher number than all before.
    uint32_t unseen = unseen_;
    for (uint32_t i = 0; i < rows.count; ++i) {
      is_new_[i] = numbers[i] >= unseen ? 1 : 0;
      unseen = std::max(unseen, numbers[i] + 1);
    }
    unseen_ = unseen;
  }

  ValueNumbers values_;
  PairSet pairs_;
  uint32_t unseen_ = 0;
  uint64_t pairs_seen_ = 0;
  std::vector<uint32_t> numbers_, rows_, groups_;
  std::vector<uint8_t> is_new_;
  std::vector<Column> columns_;
};

// Passes on the first row of each group and value. Once memory is short, new pairs wait on disk until the end.
class DistinctStates final : public AggregateStates {
 public:
  DistinctStates(QueryContext& context, std::unique_ptr<AggregateStates> states)
      : context_(context), first_(std::make_unique<FirstRows>(context, true)), states_(std::move(states)) {}
  size_t bytes_per_group() const override { return states_->bytes_per_group(); }
  void grow(uint32_t groups) override { states_->grow(groups); }
  void add(const AggregatedRows& rows) override {
    if (!is_full_) return add_numbered(rows, first_->number(rows.arguments[0], rows.count));
    group_columns_ = rows.groups == nullptr ? 0 : 1;
    if (overflow_ == nullptr) overflow_ = std::make_unique<GroupOverflow>(context_, group_columns_ + 1);
    SpillRows waiting{std::vector<Column>(group_columns_), rows.count};
    if (rows.groups != nullptr)
      std::copy_n(rows.groups, rows.count, waiting.columns[0].set_words(Column::Form::kIntegers, rows.count));
    waiting.columns.insert(waiting.columns.end(), rows.arguments.begin(), rows.arguments.end());
    overflow_->add(&waiting, first_->unseen(rows));
  }
  Value finish(uint32_t group) override {
    if (overflow_ != nullptr) add_overflow();
    return states_->finish(group);
  }
  void spill() override {
    is_full_ = true;
    states_->spill();
  }
  DistinctCounts distinct_counts() const override { return first_->counts(); }
  void reserve_distinct(size_t values) override { first_->values().reserve(values); }
  void merge_into(AggregateStates&, const uint32_t*) override { GRAFT_CHECK(false); }  // morsels keep their rows

  // values: by the numbers that are kept with the rows.
  void add_morsel(KeptRows& kept, const Column& values, const uint32_t* groups) {
    const std::span<const uint32_t> own_numbers = first_->number(values, values.size());
    kept.replay(groups, [&](const AggregatedRows& rows, std::span<uint32_t> numbers) {
      for (uint32_t& number : numbers) number = own_numbers[number];
      add_numbered(rows, numbers);
    });
  }

 private:
  void add_numbered(const AggregatedRows& rows, std::span<uint32_t> numbers) {
    if (const AggregatedRows first = first_->choose(rows, numbers); first.count > 0) states_->add(first);
  }

  void add_overflow() {
    const std::unique_ptr<GroupOverflow> overflow = std::move(overflow_);
    first_ = nullptr;
    overflow->reduce(nullptr);
    SpillGauge gauge(context_);
    std::vector<uint32_t> groups;
    while (const SpillRows* rows = overflow->next()) {
      groups.resize(group_columns_ * rows->size);
      for (size_t i = 0; i < groups.size(); ++i) groups[i] = static_cast<uint32_t>(rows->columns[0].words()[i]);
      states_->add({rows->size, groups.empty() ? nullptr : groups.data(), nullptr,
                    std::span(rows->columns).first(rows->columns.size() - 1).subspan(group_columns_)});
      if (!gauge.is_full(rows->size)) continue;
      states_->spill();
      gauge.reset(context_.memory().used());
    }
  }

  QueryContext& context_;
  std::unique_ptr<FirstRows> first_;
  bool is_full_ = false;
  std::unique_ptr<GroupOverflow> overflow_;  // rows of the group, if there are several, and the arguments
  size_t group_columns_ = 0;
  std::unique_ptr<AggregateStates> states_;
};

// The rows of a morsel for DistinctStates, with a number for each distinct value. The rows keep their values too:
// 1 and 1.0 share a number, and each group must get whichever of the two values it sees first.
class NumberedRows final : public AggregateStates {
 public:
  NumberedRows(QueryContext& context, bool drops_repeats)
      : first_(std::make_unique<FirstRows>(context, false)), kept_(context), drops_repeats_(drops_repeats) {}
  size_t bytes_per_group() const override { return 0; }
  void grow(uint32_t) override {}
  void add(const AggregatedRows& rows) override {
    const std::span<uint32_t> numbers = first_->number(rows.arguments[0], rows.count);
    const AggregatedRows kept = drops_repeats_ ? first_->choose(rows, numbers)
                                               : AggregatedRows{rows.count, rows.groups, nullptr, rows.arguments};
    if (kept.count > 0) kept_.add_numbered(kept, numbers.data());
  }
  Value finish(uint32_t) override { return {}; }
  void detach() override {
    values_ = first_->values().table().take_keys();
    first_ = nullptr;
    kept_.detach();
  }
  void merge_into(AggregateStates& total, const uint32_t* groups) override {
    if (!values_.empty()) static_cast<DistinctStates&>(total).add_morsel(kept_, values_[0], groups);
  }

 private:
  std::unique_ptr<FirstRows> first_;
  KeptRows kept_;
  std::vector<Column> values_;  // after detach(): one column, or none if there were no rows
  const bool drops_repeats_;
};

}  // namespace

bool AggregateCall::works_in_parts() const {
  return distinct || function == nullptr || function->aggregate != AggregateKind::kObject;
}

std::unique_ptr<AggregateStates> AggregateCall::make_states(QueryContext& context) const {
  std::unique_ptr<AggregateStates> states = make_array_states(function);
  if (states == nullptr && function->aggregate == AggregateKind::kCollect) states = make_list_states(context);
  if (states == nullptr) states = std::make_unique<ObjectStates>(context, *function);
  return distinct ? std::make_unique<DistinctStates>(context, std::move(states)) : std::move(states);
}

std::unique_ptr<AggregateStates> AggregateCall::make_partial_states(QueryContext& context, DistinctWork work) const {
  if (distinct && work != DistinctWork::kNone)
    return std::make_unique<NumberedRows>(context, work == DistinctWork::kDropRepeats);
  std::unique_ptr<AggregateStates> states = distinct ? nullptr : make_array_states(function);
  return states != nullptr ? std::move(states) : std::make_unique<KeptRows>(context);
}

}  // namespace graft::cypher
