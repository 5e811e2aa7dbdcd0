#include "cypher/executor/aggregate_states.h"

#include <algorithm>

#include "cypher/executor/group_table.h"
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
  void add(const AggregatedRows& rows) override {
    memory_->charge(rows.count * (sizeof(uint32_t) + rows.arguments.size() * sizeof(uint64_t)));
    if (parts_.empty() || parts_.back().groups.size() + rows.count > kMaxBatchRows) parts_.emplace_back();
    Part& part = parts_.back();
    const auto before = static_cast<uint32_t>(part.groups.size());
    part.arguments.resize(rows.arguments.size());
    for (size_t a = 0; a < part.arguments.size(); ++a)
      part.arguments[a].append_range(rows.arguments[a], 0, rows.count, before);
    if (rows.weights != nullptr) part.weights.insert(part.weights.end(), rows.weights, rows.weights + rows.count);
    part.groups.resize(before + rows.count);
    if (rows.groups != nullptr) std::copy_n(rows.groups, rows.count, part.groups.begin() + before);
  }
  Value finish(uint32_t) override { return {}; }
  void merge_into(AggregateStates& total, const uint32_t* groups) override {
    for (Part& part : parts_) {
      for (uint32_t& group : part.groups) group = groups == nullptr ? 0 : groups[group];
      total.add({static_cast<uint32_t>(part.groups.size()), groups == nullptr ? nullptr : part.groups.data(),
                 part.weights.empty() ? nullptr : part.weights.data(), part.arguments});
    }
  }

 private:
  struct Part {
    std::vector<uint32_t> groups;
    std::vector<uint64_t> weights;
    std::vector<Column> arguments;
  };
  std::vector<Part> parts_;
  std::unique_ptr<MemoryAccount> memory_;
};

// Passes on the first row of each group and value.
class DistinctStates final : public AggregateStates {
 public:
  DistinctStates(QueryContext& context, std::unique_ptr<AggregateStates> states)
      : seen_(std::make_unique<GroupTable>(context)), states_(std::move(states)) {}
  size_t bytes_per_group() const override { return states_->bytes_per_group(); }
  void grow(uint32_t groups) override { states_->grow(groups); }

  void add(const AggregatedRows& rows) override {
    uint32_t next_new = seen_->size();
    number_pairs(rows);
    const Column& values = rows.arguments[0];
    const bool has_nulls = values.form() == Column::Form::kValues || values.has_ids() || !values.nulls().empty();
    if (!has_nulls && seen_->size() - next_new == rows.count)
      return states_->add({rows.count, rows.groups, nullptr, rows.arguments});
    rows_.resize(rows.count);
    size_t kept = 0;
    for (uint32_t i = 0; i < rows.count; ++i) {
      const uint32_t is_new = numbers_[i] == next_new ? 1 : 0;
      next_new += is_new;
      rows_[kept] = i;
      kept += has_nulls && values.is_null(i) ? 0 : is_new;
    }
    if (kept == 0) return;
    rows_.resize(kept);
    groups_.resize(kept);
    for (size_t i = 0; i < kept; ++i) groups_[i] = rows.group(rows_[i]);
    columns_.resize(rows.arguments.size());
    for (size_t a = 0; a < columns_.size(); ++a) {
      columns_[a].clear();
      columns_[a].append(rows.arguments[a], rows_, 0);
    }
    states_->add(
        {static_cast<uint32_t>(rows_.size()), rows.groups == nullptr ? nullptr : groups_.data(), nullptr, columns_});
  }

  Value finish(uint32_t group) override { return states_->finish(group); }
  uint32_t distinct_values() const override { return seen_->size(); }
  void reserve_distinct(size_t values) override { seen_->reserve(values); }
  void detach() override {
    seen_ = nullptr;
    states_->detach();
  }
  void merge_into(AggregateStates& total, const uint32_t* groups) override { states_->merge_into(total, groups); }

 private:
  void number_pairs(const AggregatedRows& rows) {
    numbers_.resize(rows.count);
    if (rows.groups == nullptr) return seen_->find_or_add(rows.arguments.first(1), rows.count, numbers_.data());
    columns_.resize(2);
    std::copy_n(rows.groups, rows.count, columns_[0].set_words(Column::Form::kIntegers, rows.count));
    columns_[1] = rows.arguments[0];
    seen_->find_or_add(columns_, rows.count, numbers_.data());
  }

  std::unique_ptr<GroupTable> seen_;
  std::unique_ptr<AggregateStates> states_;
  std::vector<uint32_t> numbers_, rows_, groups_;
  std::vector<Column> columns_;
};

}  // namespace

bool AggregateCall::works_in_parts() const {
  return distinct || function == nullptr || function->aggregate != AggregateKind::kObject;
}

std::unique_ptr<AggregateStates> AggregateCall::make_states(QueryContext& context) const {
  std::unique_ptr<AggregateStates> states = make_array_states(function);
  if (states == nullptr) states = std::make_unique<ObjectStates>(context, *function);
  return distinct ? std::make_unique<DistinctStates>(context, std::move(states)) : std::move(states);
}

std::unique_ptr<AggregateStates> AggregateCall::make_partial_states(QueryContext& context, bool reduce) const {
  std::unique_ptr<AggregateStates> states = distinct ? nullptr : make_array_states(function);
  if (states == nullptr) states = std::make_unique<KeptRows>(context);
  return distinct && reduce ? std::make_unique<DistinctStates>(context, std::move(states)) : std::move(states);
}

}  // namespace graft::cypher
