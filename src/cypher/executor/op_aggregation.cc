// EagerAggregation, and Distinct as an aggregation without functions: groups in a hash table, states in arrays by
// group. When memory is short, the table takes no more keys: its groups came first, and are returned before those of
// the overflow.

#include <algorithm>
#include <numeric>

#include "cypher/executor/aggregate/aggregate_states.h"
#include "cypher/executor/aggregate/entity_groups.h"
#include "cypher/executor/aggregate/group_overflow.h"
#include "cypher/executor/executor.h"
#include "cypher/executor/group_table.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/pipeline_breaker.h"

namespace graft::cypher {

namespace {

class AggregationOperator final : public PipelineBreaker, private GroupOverflow::Reducer {
 public:
  AggregationOperator(Executor& executor, const PlanNode& plan, std::span<const SlotExpr> grouping,
                      std::span<const SlotExpr> aggregations, Slot weight, Slot entity)
      : PipelineBreaker(executor, plan),
        out_(make_batch()),
        keys_(grouping.size()),
        memory_(context()),
        table_(context()),
        entity_groups_(context()),
        portions_(context()),
        weight_(weight),
        entity_(entity) {
    for (const SlotExpr& item : grouping) {
      grouping_.emplace_back(item.slot, compile_expression(item.expression));
      own_.push_back(item.slot);
    }
    for (const SlotExpr& item : aggregations) {
      aggregations_.push_back(compile_aggregation(item));
      own_.push_back(item.slot);
    }
    keep_ = slots_but(own_);
  }

 private:
  struct Aggregation {
    Slot slot = kNoSlot;
    AggregateCall call;
    std::vector<EvaluatorPtr> arguments;
    std::vector<Column> values;  // by argument, for the current rows
    std::unique_ptr<AggregateStates> states;
    DistinctWork work = DistinctWork::kNone;  // of parts
  };
  struct Groups final : Partial {
    std::vector<Column> keys;
    std::vector<std::unique_ptr<AggregateStates>> states;
  };

  Aggregation compile_aggregation(const SlotExpr& item) {
    Aggregation a;
    a.slot = item.slot;
    const Expr& call = *item.expression;
    if (call.kind == ExprKind::kCountStar) return a;
    a.call = {call.function != nullptr ? call.function : builtin_function(call.name), call.distinct};
    for (const Expr* argument : call.children) a.arguments.push_back(compile_expression(argument));
    a.values.resize(a.arguments.size());
    return a;
  }

  void start() override {
    left().open(argument());
    built_ = false;
    given_ = count_ = 0;
    table_.clear();
    entity_groups_.clear();
    overflow_ = nullptr;
    reduced_ = false;
    memory_.reset();
    rows_added_ = 0;
    if (reads_morsel()) return;
    for (Aggregation& a : aggregations_) a.states = a.call.make_states(context());
    if (grouping_.empty()) grow(1);
  }

  Batch* next() override {
    if (!std::exchange(built_, true)) read_input();
    if (has_spilled()) return next_after_spilling();
    const uint32_t n = std::min(kBatchRows, count_ - given_);
    if (n == 0) return nullptr;
    out_.clear_all();
    for (size_t k = 0; k < grouping_.size(); ++k)
      out_.column(grouping_[k].first).append_range(table_.keys()[k], given_, n, 0);
    for (Aggregation& a : aggregations_) {
      Column& column = out_.column(a.slot);
      std::vector<graph::Value>& values = column.set_values();
      values.resize(n);
      for (uint32_t i = 0; i < n; ++i) values[i] = a.states->finish(given_ + i);
      column.unbox();
    }
    out_.append_repeated(*argument().batch, argument().row, n, keep_);
    given_ += n;
    return &out_;
  }

  void add(const Batch& batch, std::span<const uint32_t> rows) override {
    portions_.run(rows.size(), [&](size_t first, size_t count) {
      if (overflow_ == nullptr) add_rows(batch, rows.subspan(first, count));
      else add_to_full_table(batch, rows.subspan(first, count));
    });
  }

  void add_rows(const Batch& batch, std::span<const uint32_t> rows) {
    const Frame at = frame(batch);
    rows_added_ += rows.size();
    AggregatedRows added{.count = static_cast<uint32_t>(rows.size())};
    if (!grouping_.empty()) added.groups = groups_of(at, rows);
    if (weight_ != kNoSlot) {
      weights_.clear();
      weights_.append(batch.column(weight_), rows, 0);
      weights_.unbox();
      GRAFT_CHECK(weights_.form() == Column::Form::kIntegers);
      added.weights = weights_.words();
    }
    for (Aggregation& a : aggregations_) {
      for (size_t i = 0; i < a.arguments.size(); ++i) a.arguments[i]->eval_rows(at, rows, &a.values[i]);
      added.arguments = a.values;
      a.states->add(added);
    }
  }

  const uint32_t* groups_of(const Frame& at, std::span<const uint32_t> rows) {
    const bool keeps_keys = reads_morsel() && !reduces_groups_;
    const auto by_keys = [&](std::span<const uint32_t> some) {
      for (size_t k = 0; k < keys_.size(); ++k) grouping_[k].second->eval_rows(at, some, &keys_[k]);
      const auto count = static_cast<uint32_t>(some.size());
      return keeps_keys ? keep_keys(count) : find_groups(keys_, count);
    };
    if (keeps_keys || entity_ == kNoSlot || !at.batch->column(entity_).has_ids()) return by_keys(rows);
    const std::span<const uint64_t> ids = at.batch->column(entity_).ids_at(rows, &ids_);
    groups_by_entity_.resize(rows.size());
    unknown_rows_.clear();
    for (const uint32_t i : entity_groups_.find(ids, groups_by_entity_.data())) unknown_rows_.push_back(rows[i]);
    entity_groups_.add(ids, unknown_rows_.empty() ? nullptr : by_keys(unknown_rows_), groups_by_entity_.data());
    return groups_by_entity_.data();
  }

  const uint32_t* find_groups(GroupTable::Keys keys, uint32_t count) {
    groups_.resize(count);
    table_.find_or_add(keys, count, groups_.data());
    grow(table_.size());
    return groups_.data();
  }

  // Each row becomes a group.
  const uint32_t* keep_keys(uint32_t count) {
    memory_.charge(count * keys_.size() * sizeof(graph::Value));
    kept_keys_.resize(keys_.size());
    for (size_t k = 0; k < keys_.size(); ++k) kept_keys_[k].append_range(keys_[k], 0, count, count_);
    groups_.resize(count);
    std::iota(groups_.begin(), groups_.end(), count_);
    grow(count_ + count);
    return groups_.data();
  }

  void grow(uint32_t count) {
    for (Aggregation& a : aggregations_) {
      memory_.charge((count - count_) * a.states->bytes_per_group());
      a.states->grow(count);
    }
    count_ = count;
  }

  bool works_in_parts() const override {
    return std::ranges::all_of(aggregations_, [](const Aggregation& a) { return a.call.works_in_parts(); });
  }

  // The first morsel shows how often keys repeat. If hardly ever, grouping a part is wasted; if seldom, it takes larger
  // parts for the merging, which one thread does, to be the smaller share.
  size_t plan_parts(size_t morsels) override {
    constexpr size_t kRowsPerGroup = 16, kMinParts = 8;
    const auto repeats = [this](uint64_t different) { return different * 10 <= rows_added_ * 9; };
    uint64_t most = std::max<uint64_t>(count_, entity_groups_.entities());
    reduces_groups_ = repeats(count_);
    if (!reduces_groups_ && !grouping_.empty()) table_.reserve(expected_keys(count_, morsels));
    for (Aggregation& a : aggregations_) {
      const auto [values, pairs] = a.states->distinct_counts();
      a.work = reduces_groups_ && repeats(pairs) ? DistinctWork::kDropRepeats
               : repeats(values)                 ? DistinctWork::kNumberValues
                                                 : DistinctWork::kNone;
      if (a.work != DistinctWork::kNone) most = std::max(most, a.work == DistinctWork::kDropRepeats ? pairs : values);
      else a.states->reserve_distinct(expected_keys(values, morsels));
    }
    if (!reduces_groups_ || rows_added_ == 0) return 1;
    return std::max<size_t>(1, std::min(most * kRowsPerGroup / rows_added_, morsels / kMinParts));
  }

  // Among n rows with one of k keys each, about n * n / 2k repeat an earlier one.
  size_t expected_keys(uint64_t different, size_t morsels) const {
    constexpr uint64_t kBytesPerKey = 32, kShareOfMemory = 16;
    const uint64_t keys = rows_added_ / (2 * (rows_added_ - different) + 1) * rows_added_;
    return std::min({keys, rows_added_ * (morsels + 1), context().memory().budget() / kShareOfMemory / kBytesPerKey});
  }

  void begin_part(const PipelineBreaker& statements) override {
    const auto& planned = static_cast<const AggregationOperator&>(statements);
    reduces_groups_ = planned.reduces_groups_;
    for (size_t a = 0; a < aggregations_.size(); ++a)
      aggregations_[a].states = aggregations_[a].call.make_partial_states(context(), planned.aggregations_[a].work);
    if (grouping_.empty()) grow(1);
  }

  std::unique_ptr<Partial> take_partial() override {
    auto partial = std::make_unique<Groups>();
    partial->count = count_;
    partial->keys = reduces_groups_ ? table_.take_keys() : std::exchange(kept_keys_, {});
    for (Aggregation& a : aggregations_) {
      a.states->detach();
      partial->states.push_back(std::move(a.states));
    }
    return partial;
  }

  void merge(Partial& partial) override {
    auto& later = static_cast<Groups&>(partial);
    if (later.count == 0) return;
    const uint32_t* groups = grouping_.empty() ? nullptr : find_groups(later.keys, later.count);
    for (size_t a = 0; a < aggregations_.size(); ++a) later.states[a]->merge_into(*aggregations_[a].states, groups);
    context().check();
  }

  void spill() override {
    if (overflow_ == nullptr && !grouping_.empty())
      overflow_ = std::make_unique<GroupOverflow>(context(), keys_.size());
    spill_states();
  }

  void spill_states() override {
    for (Aggregation& a : aggregations_) a.states->spill();
  }

  // Rows wait with their expressions' values, so that none is evaluated twice: keys, the weight, and all arguments.
  void add_to_full_table(const Batch& batch, std::span<const uint32_t> rows) {
    const Frame at = frame(batch);
    size_t columns = keys_.size() + 1;
    for (const Aggregation& a : aggregations_) columns += a.arguments.size();
    evaluated_.clear(columns);
    evaluated_.size = static_cast<uint32_t>(rows.size());
    Column* column = evaluated_.columns.data();
    for (const auto& [slot, key] : grouping_) key->eval_rows(at, rows, column++);
    if (weight_ != kNoSlot) column->append(batch.column(weight_), rows, 0);
    (column++)->unbox();
    for (const Aggregation& a : aggregations_) {
      for (const EvaluatorPtr& argument : a.arguments) argument->eval_rows(at, rows, column++);
    }
    overflow_->divert(table_, &evaluated_, &groups_);
    if (evaluated_.size > 0) reduce(evaluated_, groups_.data(), count_);
  }

  void reduce(const SpillRows& rows, const uint32_t* groups, uint32_t group_count) override {
    grow(group_count);
    const Column& weights = rows.columns[keys_.size()];
    GRAFT_CHECK(weight_ == kNoSlot || weights.form() == Column::Form::kIntegers);
    std::span<const Column> arguments = std::span(rows.columns).subspan(keys_.size() + 1);
    for (Aggregation& a : aggregations_) {
      a.states->add(
          {rows.size, groups, weight_ == kNoSlot ? nullptr : weights.words(), arguments.first(a.arguments.size())});
      arguments = arguments.subspan(a.arguments.size());
    }
  }

  void begin_partition() override {
    given_ = count_ = 0;
    table_.release();
    memory_.reset();
    for (Aggregation& a : aggregations_) a.states = a.call.make_states(context());
  }

  // Group by group, since lists that come from disk may be too long for a whole batch of them.
  bool next_groups(const GroupTable& table, SpillRows* out) override {
    if (given_ == count_) return false;
    out->clear(own_.size());
    const std::span<Column> results = std::span(out->columns).subspan(keys_.size());
    const size_t most_bytes = context().memory().budget() / 128;
    for (size_t bytes = 0; out->size < std::min(kBatchRows, count_ - given_) && bytes <= most_bytes; ++out->size) {
      for (size_t a = 0; a < results.size(); ++a) {
        graph::Value value = aggregations_[a].states->finish(given_ + out->size);
        if (!value.fits_word()) bytes += value.heap_bytes();
        results[a].set(out->size, std::move(value));
      }
    }
    for (size_t k = 0; k < keys_.size(); ++k) out->columns[k].append_range(table.keys()[k], given_, out->size, 0);
    given_ += out->size;
    return true;
  }

  Batch* next_after_spilling() {
    SpillRows* rows = &evaluated_;
    if (reduced_ || !next_groups(table_, rows)) {
      if (overflow_ != nullptr && !std::exchange(reduced_, true)) {
        overflow_->reduce(this);
        begin_partition();  // frees the last states
      }
      rows = overflow_ == nullptr ? nullptr : overflow_->next();
    }
    if (rows == nullptr) {
      overflow_ = nullptr;
      return nullptr;
    }
    rows->move_to(own_, &out_);
    out_.size = 0;
    out_.append_repeated(*argument().batch, argument().row, rows->size, keep_);
    return &out_;
  }

  Batch out_;
  std::vector<Slot> own_, keep_;
  std::vector<std::pair<Slot, EvaluatorPtr>> grouping_;
  std::vector<Aggregation> aggregations_;
  std::vector<Column> keys_, kept_keys_;
  Column weights_;
  std::vector<uint32_t> groups_, groups_by_entity_, unknown_rows_;
  std::vector<uint64_t> ids_;
  MemoryAccount memory_;
  GroupTable table_;
  EntityGroups entity_groups_;
  std::unique_ptr<GroupOverflow> overflow_;  // null: the table takes all keys
  SpillRows evaluated_;
  Portions portions_;
  const Slot weight_, entity_;
  bool built_ = false, reduced_ = false, reduces_groups_ = true;
  uint64_t rows_added_ = 0;
  uint32_t count_ = 0, given_ = 0;  // groups
};

}  // namespace

OperatorPtr make_aggregation(Executor& executor, const PlanNode& plan) {
  if (plan.op == PlanOp::kDistinct) {
    return std::make_unique<AggregationOperator>(executor, plan, plan.as<PlanDistinct>().grouping,
                                                 std::span<const SlotExpr>(), kNoSlot, kNoSlot);
  }
  const auto& aggregation = plan.as<PlanAggregation>();
  return std::make_unique<AggregationOperator>(executor, plan, aggregation.grouping, aggregation.aggregations,
                                               aggregation.weight, aggregation.entity);
}

}  // namespace graft::cypher
