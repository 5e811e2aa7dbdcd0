#pragma once

// The transactions of CALL { } IN TRANSACTIONS, as the operators see them. commit() suspends the statement until its
// batch is committed (see BatchTransactions in runtime/execution.h).
//
// Clauses behind the batches also write in transactions, one from each batch to the next.

#include <functional>
#include <memory>
#include <optional>

#include "cypher/plan/plan.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// Whether a batch's error ends the statement regardless of ON ERROR: later batches would fail too, or the fate of this
// one is unknown.
bool ends_statement(ErrorCode code);

class BatchRunner {
 public:
  BatchRunner(QueryContext& context, const PlanNode& root);
  ~BatchRunner();

  // For operators. Throws QueryError.
  bool available() const { return context_.options().batches != nullptr; }
  std::unique_ptr<BatchTransaction> begin();
  using Work = std::function<void(graph::GraphMutations&)>;
  // again: does the batch's work in another transaction, or null. Error: the batch was rolled back.
  Status commit(std::unique_ptr<BatchTransaction> batch, Work again = nullptr);
  // Commits the writes of the clauses outside the batches.
  void settle();
  // Lets the clauses behind the batches read and write the newest version.
  void go_on_outside();
  const QueryContext::Ground& pinned() const { return pinned_; }
  const std::shared_ptr<const graph::GraphView>& newest() const { return newest_; }
  uint64_t commits() const { return commits_; }

  // For the execution.
  void on_commit(std::function<void()> stop) { stop_ = std::move(stop); }
  bool wants_commit() const { return pending_ != nullptr; }
  std::unique_ptr<BatchTransaction> take() { return std::move(pending_); }
  void repeat(graph::GraphMutations& transaction);  // throws QueryError
  void committed(BatchOutcome outcome) { outcome_ = std::move(outcome); }

 private:
  void check_catalog(const graph::GraphView& view);
  BatchOutcome hand_to_caller(std::unique_ptr<BatchTransaction> batch);

  QueryContext& context_;
  const QueryContext::Ground pinned_;  // read by the statement itself
  const bool writes_outside_;
  std::shared_ptr<const graph::ReadAccess> access_;  // the user's, as of the last batch
  std::function<void()> stop_;
  std::unique_ptr<BatchTransaction> pending_;
  Work again_;  // of the batch that is being committed
  std::optional<BatchOutcome> outcome_;
  std::shared_ptr<const graph::GraphView> newest_;  // null: nothing committed yet
  std::unique_ptr<BatchTransaction> outside_;
  uint64_t commits_ = 0;
  uint64_t checked_catalog_ = 0;
};

}  // namespace graft::cypher
