// count, sum, avg, min and max: an array of states, with loops for each form of column. They ignore nulls.

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <string>

#include "base/error_detail.h"
#include "cypher/executor/aggregate/aggregate_states.h"
#include "cypher/functions/temporal.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

[[noreturn]] void throw_count_overflow() {
  throw_error(
      {ErrorCode::kArithmetic, "integer overflow: a count does not fit in 64 bits", ErrorDetail::kNumberOutOfRange});
}

inline void add_count(int64_t* count, int64_t more) {
  int64_t sum = 0;
  if (__builtin_add_overflow(*count, more, &sum)) throw_count_overflow();
  *count = sum;
}

// Calls add(state, word, weight) for each row of a column of words that is not null.
template <class State, class Add>
void add_words(const AggregatedRows& rows, std::vector<State>* states, const Add& add) {
  const Column& column = rows.arguments[0];
  const uint64_t* const words = column.words();
  if (!column.nulls().empty() || column.has_ids() || rows.weights != nullptr) {
    for (uint32_t i = 0; i < rows.count; ++i) {
      if (!column.is_null(i)) add((*states)[rows.group(i)], words[i], rows.weight(i));
    }
  } else if (rows.groups != nullptr) {
    for (uint32_t i = 0; i < rows.count; ++i) add((*states)[rows.groups[i]], words[i], 1);
  } else {
    State state = (*states)[0];  // in registers
    for (uint32_t i = 0; i < rows.count; ++i) add(state, words[i], 1);
    (*states)[0] = std::move(state);
  }
}

class CountStates final : public AggregateStates {
 public:
  size_t bytes_per_group() const override { return sizeof(int64_t); }
  void grow(uint32_t groups) override { counts_.resize(groups); }
  void add(const AggregatedRows& rows) override {
    const Column* column = rows.arguments.empty() ? nullptr : rows.arguments.data();
    const bool all =
        column == nullptr || (column->form() != Column::Form::kValues && !column->has_ids() && column->nulls().empty());
    if (all && rows.groups == nullptr && rows.weights == nullptr) return add_count(counts_.data(), rows.count);
    if (all && rows.weights == nullptr) {
      int64_t* const counts = counts_.data();
      for (const uint32_t group : std::span(rows.groups, rows.count)) add_count(counts + group, 1);
      return;
    }
    for (uint32_t i = 0; i < rows.count; ++i)
      add_count(&counts_[rows.group(i)], all || !column->is_null(i) ? rows.weight(i) : 0);
  }
  Value finish(uint32_t group) override { return Value::integer(counts_[group]); }
  void merge_into(AggregateStates& total, const uint32_t* groups) override {
    std::vector<int64_t>& totals = static_cast<CountStates&>(total).counts_;
    for (size_t i = 0; i < counts_.size(); ++i) add_count(&totals[groups == nullptr ? 0 : groups[i]], counts_[i]);
  }

 private:
  std::vector<int64_t> counts_;
};

// Sums numbers or durations, not both. The sum is an integer until a float is added.
template <bool kAverage>
class SumStates final : public AggregateStates {
 public:
  size_t bytes_per_group() const override { return sizeof(Sum); }
  void grow(uint32_t groups) override { sums_.resize(groups); }

  void add(const AggregatedRows& rows) override {
    const Column& column = rows.arguments[0];
    if (column.form() == Column::Form::kIntegers && durations_.empty()) {
      add_words(rows, &sums_, [](Sum& sum, uint64_t word, int64_t n) { sum.add_integer(int64_t(word), n); });
    } else if (column.form() == Column::Form::kFloats && durations_.empty()) {
      add_words(rows, &sums_,
                [](Sum& sum, uint64_t word, int64_t n) { sum.add_float(std::bit_cast<double>(word), n); });
    } else {
      for (uint32_t i = 0; i < rows.count; ++i) add_value(rows.group(i), column.get(i), rows.weight(i));
    }
  }

  Value finish(uint32_t group) override {
    const Sum& sum = sums_[group];
    const auto count = static_cast<double>(sum.count);
    if (const auto duration = durations_.find(group); duration != durations_.end())
      return kAverage ? divide_duration(duration->second, count) : duration->second;
    const double number = sum.floats + static_cast<double>(sum.integers);
    if (kAverage && sum.count == 0) return {};
    if (kAverage) return Value::floating(sum.has_floats && std::isfinite(sum.mean) ? sum.mean : number / count);
    if (sum.has_floats) return Value::floating(number);
    if (sum.integers > INT64_MAX || sum.integers < INT64_MIN)
      throw_error(ErrorCode::kArithmetic, "sum() does not fit into 64 bits");
    return Value::integer(static_cast<int64_t>(sum.integers));
  }

  void merge_into(AggregateStates& states, const uint32_t* groups) override {
    auto& total = static_cast<SumStates&>(states);
    for (uint32_t i = 0; i < sums_.size(); ++i) {
      const uint32_t group = groups == nullptr ? 0 : groups[i];
      if (sums_[i].count == 0) continue;
      if (const auto duration = durations_.find(i); duration != durations_.end()) {
        total.add_durations(group, duration->second, sums_[i].count);
      } else {
        total.sum_of_numbers(group).merge(sums_[i]);
      }
    }
  }

 private:
  // The integers cannot overflow: neither a factor nor the sum of all weights has more than 63 bits.
  struct Sum {
    __int128 integers = 0;
    double floats = 0;
    double mean = 0;  // a running mean, once there are floats: their sum may overflow where the mean does not
    int64_t count = 0;
    bool has_floats = false;

    void add_integer(int64_t value, int64_t times) {
      add_count(&count, times);
      integers += static_cast<__int128>(value) * times;
      if (has_floats) move_mean(static_cast<double>(value), times);
    }
    void add_float(double value, int64_t times) {
      expect_floats();
      add_count(&count, times);
      floats += value * static_cast<double>(times);
      move_mean(value, times);
    }
    void merge(Sum later) {
      if (count == 0) return static_cast<void>(*this = later);
      if (has_floats || later.has_floats) {
        expect_floats();
        later.expect_floats();
      }
      add_count(&count, later.count);
      integers += later.integers;
      floats += later.floats;
      if (has_floats) move_mean(later.mean, later.count);
    }
    void expect_floats() {
      if (has_floats) [[likely]]
        return;
      has_floats = true;
      if (count > 0) mean = static_cast<double>(integers) / static_cast<double>(count);
    }
    void move_mean(double value, int64_t times) {
      if (kAverage) mean += (value - mean) * static_cast<double>(times) / static_cast<double>(count);
    }
  };

  [[noreturn]] static void throw_mixed() {
    throw_error(ErrorCode::kType, std::string(kAverage ? "avg" : "sum") + "() cannot mix numbers and durations");
  }
  Sum& sum_of_numbers(uint32_t group) {
    if (!durations_.empty() && durations_.contains(group)) throw_mixed();
    return sums_[group];
  }
  void add_durations(uint32_t group, const Value& sum, int64_t count) {
    const auto [known, is_first] = durations_.try_emplace(group, sum);
    if (is_first && sums_[group].count > 0) throw_mixed();
    if (!is_first) known->second = add_temporal(known->second, sum);
    add_count(&sums_[group].count, count);
  }
  void add_value(uint32_t group, const Value& value, int64_t times) {
    if (value.type() == ValueType::kInteger) return sum_of_numbers(group).add_integer(value.as_integer(), times);
    if (value.type() == ValueType::kFloat) return sum_of_numbers(group).add_float(value.as_float(), times);
    if (value.is_null()) return;
    if (value.type() != ValueType::kDuration) throw_type("Integer, Float or Duration", value);
    for (; times > 0; --times) {
      QueryContext::tick();
      add_durations(group, value, 1);
    }
  }

  std::vector<Sum> sums_;
  absl::flat_hash_map<uint32_t, Value> durations_;  // by group
};

// Keeps the first of several equivalent values. kSign is 1 if the larger value wins.
template <int kSign>
class ExtremeStates final : public AggregateStates {
 public:
  size_t bytes_per_group() const override { return sizeof(Value); }
  void grow(uint32_t groups) override { best_.resize(groups); }

  void add(const AggregatedRows& rows) override {
    const Column& column = rows.arguments[0];
    const Column::Form form = column.form();
    if (form == Column::Form::kValues) {
      for (uint32_t i = 0; i < rows.count; ++i) offer(best_[rows.group(i)], column.values()[i]);
    } else if (form == Column::Form::kStrings) {
      add_words(rows, &best_, [](Value& best, uint64_t word, int64_t) {
        const std::string_view text = graph::word_string(word);
        if (best.type() != ValueType::kString || wins(text, best.as_string())) offer(best, Value::string(text));
      });
    } else {
      add_words(rows, &best_, [form](Value& best, uint64_t word, int64_t) {
        if (Column::form_of(best.type()) != form || !best.fits_word() ||
            wins(order_key(form, word), order_key(form, best.word())))
          offer(best, Value::from_word(static_cast<ValueType>(form), word));
      });
    }
  }
  Value finish(uint32_t group) override { return best_[group]; }
  void merge_into(AggregateStates& total, const uint32_t* groups) override {
    std::vector<Value>& best = static_cast<ExtremeStates&>(total).best_;
    for (size_t i = 0; i < best_.size(); ++i) offer(best[groups == nullptr ? 0 : groups[i]], best_[i]);
  }

 private:
  template <class T>
  static bool wins(const T& a, const T& b) {
    return kSign > 0 ? a > b : a < b;
  }
  static void offer(Value& best, const Value& value) {
    if (!value.is_null() && (best.is_null() || wins(graph::compare_order(value, best), 0))) best = value;
  }

  std::vector<Value> best_;
};

}  // namespace

std::unique_ptr<AggregateStates> make_array_states(const FunctionInfo* function) {
  switch (function == nullptr ? AggregateKind::kCount : function->aggregate) {
    case AggregateKind::kCount: return std::make_unique<CountStates>();
    case AggregateKind::kSum: return std::make_unique<SumStates<false>>();
    case AggregateKind::kAverage: return std::make_unique<SumStates<true>>();
    case AggregateKind::kMin: return std::make_unique<ExtremeStates<-1>>();
    case AggregateKind::kMax: return std::make_unique<ExtremeStates<1>>();
    case AggregateKind::kObject:
    case AggregateKind::kCollect:
    case AggregateKind::kAllValues: break;
  }
  return nullptr;
}

}  // namespace graft::cypher
