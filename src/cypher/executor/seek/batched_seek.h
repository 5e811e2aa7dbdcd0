#pragma once

// Runs the equality seeks of a whole batch of rows in index order, with one cursor. An operator whose right side is an
// equality seek takes the matches from here, and runs its right side only for rows that were not answered.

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
  static constexpr size_t kMaxMatches = 16;  // per row; further matches are read lazily, as a LIMIT may not need them

  // Returns null unless `plan` is an equality seek that can be batched.
  static std::unique_ptr<BatchedSeek> make(Executor& executor, const PlanNode& plan);
  BatchedSeek(Executor& executor, const PlanIndexSeek& seek);

  Slot slot() const { return seek_.entity; }
  void prepare(const Batch& batch, std::span<const uint32_t> rows);
  // The matching nodes of the i-th row given to prepare(), or nullopt if that row was not answered.
  std::optional<std::span<const graph::NodeId>> matches(size_t i);
  // Like matches(), but also returns nullopt if writes since prepare() may have changed the row's keys or their index
  // entries.
  std::optional<std::span<const graph::NodeId>> present_matches(size_t i, const Batch& batch, uint32_t row);

 private:
  bool evaluate(const Batch& batch, uint32_t row, std::vector<graph::Value>* out);

  Executor& executor_;
  const PlanIndexSeek& seek_;
  std::vector<EvaluatorPtr> keys_;
  std::vector<graph::Value> values_, present_values_;  // keys_.size() for each row
  std::vector<graph::NodeId> ids_;
  std::vector<uint32_t> ends_;  // for each row looked up, where its matches end in ids_
  size_t prepared_at_ = 0;      // the transaction's change_position()
  std::string encoded_;
};

}  // namespace graft::cypher
