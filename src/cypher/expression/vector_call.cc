#include "cypher/expression/vector_call.h"

#include <algorithm>
#include <atomic>

#include "env/processors.h"

namespace graft::cypher {
namespace {

// The work between two checks of the statement's limits, and the unit in which threads share the work.
constexpr size_t kVectorBytesPerPiece = size_t{512} << 10;
// A smaller scan takes a few milliseconds, and waking other threads would mainly add to its CPU time.
constexpr uint64_t kVectorBytesAlone = uint64_t{64} << 20;

}  // namespace

VectorCall::VectorCall(const FunctionInfo& function, std::span<const EvaluatorPtr> arguments)
    : function_(function), arguments_(arguments) {
  while (vector_count_ < arguments.size() && (function.argument_types[vector_count_] & kVectorMask) != 0)
    ++vector_count_;
  GRAFT_CHECK(vector_count_ >= 1 && vector_count_ <= vectors_.size());
}

bool VectorCall::run(const Frame& frame, std::span<const uint32_t> rows, std::span<Column> columns, Column* out) {
  for (size_t i = 0; i < arguments_.size(); ++i) {
    if (i < vector_count_) {
      Argument& vector = vectors_[i];
      vector.is_in_place = vector.is_in_place && may_read_in_place(frame.context, i) &&
                           arguments_[i]->eval_numbers(frame, rows, &vector.numbers);
      if (vector.is_in_place) continue;
    }
    if (arguments_[i]->constant() == nullptr) arguments_[i]->eval_rows(frame, rows, &columns[i]);
  }
  const bool is_done = run_kernel_on(frame.context, columns, rows.size(), out);
  for (size_t i = 0; i < vector_count_; ++i) {
    vectors_[i].converted = {};
    if (is_done) columns[i].clear();
    else if (vectors_[i].is_in_place) arguments_[i]->eval_rows(frame, rows, &columns[i]);
  }
  return is_done;
}

// A transaction's pages may move when a later argument reads the graph, since a read completes pending writes.
bool VectorCall::may_read_in_place(const QueryContext& context, size_t index) const {
  return context.reads_one_version() || std::ranges::all_of(arguments_.subspan(index + 1), [](const EvaluatorPtr& a) {
           return a->constant() != nullptr || a->plain_slot() != kNoSlot;
         });
}

bool VectorCall::collect_numbers(size_t index, const Column& column, size_t rows) {
  const graph::Value* const constant = arguments_[index]->constant();
  if (constant == nullptr && (column.form() != Column::Form::kValues || column.size() < rows)) return false;
  Argument& vector = vectors_[index];
  vector.numbers.assign(rows, {});
  const void* last = nullptr;
  for (size_t row = 0; row < rows; ++row) {
    const graph::Value& value = constant != nullptr ? *constant : column.values()[row];
    const void* const before = std::exchange(last, value.address());
    if (value.is_null()) continue;
    if (before != nullptr && before == last) {
      vector.numbers[row] = vector.numbers[row - 1];
      continue;
    }
    // Building a range may fail, which it must not do beside a null.
    if (value.type() == graph::ValueType::kList && value.as_range() != nullptr) return false;
    graph::Value converted;
    vector.numbers[row] = numbers_in(value, &converted);
    if (vector.numbers[row].empty()) return false;
    if (converted.is_null()) continue;
    if (!vector.converted.is_null()) return false;  // a copy for each row of a batch would take too much memory
    WorkMeter::steps(converted.list_size());
    vector.converted = std::move(converted);
  }
  return true;
}

bool VectorCall::has_accepted_types(size_t index) const {
  return (function_.argument_types[index] & kListMask) != 0 ||
         std::ranges::all_of(vectors_[index].numbers, [](const auto& n) { return n.empty() || n.is_vector; });
}

bool VectorCall::run_kernel_on(QueryContext& context, std::span<const Column> columns, size_t rows, Column* out) {
  if (vector_count_ == 1 && !vectors_[0].is_in_place) return false;  // neither a copy nor a conversion would be saved
  std::string_view metric;
  if (arguments_.size() > vector_count_) {
    const graph::Value* const constant = arguments_.back()->constant();
    if (constant == nullptr || constant->type() != graph::ValueType::kString) return false;
    metric = constant->as_string();
  }
  for (size_t i = 0; i < vector_count_; ++i) {
    if ((!vectors_[i].is_in_place && !collect_numbers(i, columns[i], rows)) || !has_accepted_types(i)) return false;
  }
  const bool counts = function_.result_type == kIntegerMask;
  uint64_t* const results = out->set_words(counts ? Column::Form::kIntegers : Column::Form::kFloats, rows);
  if (!compute(context, {vectors_[0].numbers, vectors_[1].numbers, metric, {results, rows}})) return false;
  for (const Argument& vector : std::span(vectors_).first(vector_count_)) {
    for (size_t row = 0; row < rows; ++row) {
      if (!vector.numbers[row].empty()) continue;
      out->nulls().resize(rows);
      out->nulls()[row] = 1;
      results[row] = 0;
    }
  }
  return true;
}

bool VectorCall::compute(QueryContext& context, const VectorRows& all) {
  size_t longest = 1;
  for (const graph::NumberArray& numbers : all.a) longest = std::max(longest, numbers.bytes());
  context.room_for(2 * longest);  // for the prepared vector
  const size_t rows = all.results.size(), step = std::max<size_t>(1, kVectorBytesPerPiece / longest);
  std::atomic<bool> has_declined = false;
  env::ParallelLoop loop{.items = (rows + step - 1) / step};
  loop.produce = [&](size_t, size_t piece) {
    const size_t first = piece * step, count = std::min(step, rows - first);
    const VectorRows part{all.a.subspan(first, count), all.b.empty() ? all.b : all.b.subspan(first, count), all.metric,
                          all.results.subspan(first, count)};
    if (!function_.vector_kernel(part)) has_declined = true;
  };
  loop.consume = [&](size_t) {
    WorkMeter::steps(std::min(step, rows) * longest / 64);
    return !has_declined;
  };
  if (!all.b.empty()) bytes_compared_ += rows * longest;
  const bool wants_help = bytes_compared_ > kVectorBytesAlone && !context.options().brief;
  env::Processors::run(wants_help ? context.options().processors : nullptr, loop);
  return !has_declined;
}

}  // namespace graft::cypher
