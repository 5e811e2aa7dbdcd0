#pragma once

// The equality seeks of a whole batch of rows, made in the order of their index with one cursor. For operators whose
// right side is such a seek: they take its answers from here, and run the right side for the rows that have none.

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "cypher/expression/evaluator.h"
#include "cypher/plan/plan.h"

namespace graft::cypher {

class Executor;

class BatchedSeek {
 public:
  static constexpr size_t kMaxMatches = 16;  // of one row; more are read in parts, as a LIMIT may not need them

  // Null: `right` is no such seek.
  static std::unique_ptr<BatchedSeek> make(Executor& executor, const PlanNode& right);
  BatchedSeek(Executor& executor, const PlanIndexSeek& seek);

  Slot slot() const { return seek_.entity; }
  void prepare(const Batch& batch, std::span<const uint32_t> rows);
  // The nodes of the i-th of these rows. Null: it has no answer.
  std::optional<std::span<const graph::NodeId>> matches(size_t i);
  // The same after the transaction has written: no answer if that may have changed the row's keys or their entries.
  std::optional<std::span<const graph::NodeId>> present_matches(size_t i, const Batch& batch, uint32_t row);

 private:
  bool evaluate(const Batch& batch, uint32_t row, std::vector<graph::Value>* out);

  Executor& executor_;
  const PlanIndexSeek& seek_;
  std::vector<EvaluatorPtr> keys_;
  std::vector<graph::Value> values_, present_values_;  // keys_.size() for each row
  std::vector<graph::NodeId> ids_;
  std::vector<uint32_t> ends_;  // in ids_, of the first rows
  size_t prepared_at_ = 0;      // the transaction's change_position()
  std::string encoded_;
};

}  // namespace graft::cypher
