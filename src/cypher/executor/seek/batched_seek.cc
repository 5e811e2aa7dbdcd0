#include "cypher/executor/seek/batched_seek.h"

#include <algorithm>

#include "cypher/executor/executor.h"
#include "cypher/executor/seek/index_reader.h"
#include "cypher/expression/data_error.h"
#include "cypher/plan/repeatable.h"
#include "graph/read/equal_seek.h"
#include "graph/read/read_set.h"

namespace graft::cypher {

std::unique_ptr<BatchedSeek> BatchedSeek::make(Executor& executor, const PlanNode& plan) {
  const PlanNode& right = without_fallback(plan);
  if (right.op != PlanOp::kNodeIndexSeek || executor.context().options().row_by_row) return nullptr;
  const auto& seek = right.as<PlanIndexSeek>();
  const auto is_equality = [](const SeekKey& key) { return key.kind == SeekKind::kEqual && is_repeatable(key.lower); };
  if (seek.index_kind != graph::IndexKind::kRange || seek.descending || seek.keys.empty() ||
      !std::ranges::all_of(seek.keys, is_equality))
    return nullptr;
  return std::make_unique<BatchedSeek>(executor, seek);
}

BatchedSeek::BatchedSeek(Executor& executor, const PlanIndexSeek& seek) : executor_(executor), seek_(seek) {
  for (const SeekKey& key : seek.keys) keys_.push_back(compile(&executor, executor.context(), *key.lower));
}

// Returns false if the operator's right side must handle the row. Any error is raised there, if the row is reached.
bool BatchedSeek::evaluate(const Batch& batch, uint32_t row, std::vector<graph::Value>* out) {
  constexpr size_t kMaxKeyBytes = 1024;  // a batch of longer keys would take much memory
  const Frame frame{executor_.context(), &batch, row, executor_.locals()};
  const size_t before = out->size();
  bool fits = true;
  const bool evaluated = HeldError().attempt([&] {
    for (const EvaluatorPtr& key : keys_) {
      out->push_back(storable_equal(key->eval(frame)));
      fits = fits && out->back().heap_bytes() <= kMaxKeyBytes && graph::other_stored_form(out->back()).is_null();
    }
  });
  if (!evaluated || !fits) out->resize(before);
  return evaluated && fits;
}

void BatchedSeek::prepare(const Batch& batch, std::span<const uint32_t> rows) {
  const OperatorTimer timer(executor_, seek_);
  QueryContext& context = executor_.context();
  values_.clear();
  ids_.clear();
  ends_.clear();
  for (const uint32_t row : rows) {
    context.tick();
    if (!evaluate(batch, row, &values_)) break;
  }
  context.note_index_read(seek_.index);
  context.view().index_seeks(seek_.index, values_, keys_.size(), kMaxMatches, &ids_, &ends_);
  prepared_at_ = context.transaction() == nullptr ? 0 : context.transaction()->change_position();
}

std::optional<std::span<const graph::NodeId>> BatchedSeek::matches(size_t i) {
  if (i >= ends_.size()) return std::nullopt;
  const std::span<const graph::NodeId> found(ids_.begin() + (i == 0 ? 0 : ends_[i - 1]), ids_.begin() + ends_[i]);
  if (!found.empty() && found.front() == graph::kNoId) return std::nullopt;
  executor_.add_work(found.size());
  if (executor_.profiling()) {
    executor_.counters(seek_).rows += found.size();
    executor_.counters(seek_).hits += found.size();
  }
  return found;
}

std::optional<std::span<const graph::NodeId>> BatchedSeek::present_matches(size_t i, const Batch& batch, uint32_t row) {
  const graph::GraphMutations& transaction = executor_.context().writer();
  if (i >= ends_.size() || transaction.change_position() == prepared_at_) return matches(i);
  present_values_.clear();
  if (!evaluate(batch, row, &present_values_)) return std::nullopt;
  encoded_.clear();
  for (size_t key = 0; key < keys_.size(); ++key) {
    const graph::Value& value = present_values_[key];
    if (value.is_null() || !identical(value, values_[i * keys_.size() + key])) return std::nullopt;
    encode_index_key(value, &encoded_);
  }
  if (transaction.write_set().may_have_written(seek_.index, encoded_)) return std::nullopt;
  return matches(i);
}

}  // namespace graft::cypher
