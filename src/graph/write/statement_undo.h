#pragma once

// Plans the undo of all batches of a statement, newest first, with one commit for each batch (ADR 0022).
//
// Each of those commits records the batch that it has reversed (BatchOrigin::undone_tx). The progress is therefore a
// function of the committed history, and any later call continues where an earlier call has ended.

#include <memory>
#include <optional>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "graph/write/undo.h"

namespace graft::graph {

class StatementUndo {
 public:
  // In a preview no batch is really undone, so each plan assumes that the later batches have been.
  enum class Purpose : uint8_t { kUndo, kPreview };

  // `tx` is a batch of the statement, or the statement's id. `start` must be unrestricted. Fails with kArgument if the
  // window has no such batch. The batches are read in groups that fit into `memory_bytes`.
  static Result<std::unique_ptr<StatementUndo>> make(const GraphView& start, TxId tx, uint64_t now_us, Purpose purpose,
                                                     uint64_t memory_bytes);

  TxId statement_id() const { return statement_id_; }
  uint64_t token() const { return token_; }
  size_t batches() const { return batches_; }                 // in the window, including those that have been undone
  size_t pending_batches() const { return pending_.size(); }  // when the plan was made
  std::optional<std::string> lost_batches() const;            // a message, if the window has lost the first batches

  // Moves to the next batch that has not been undone, and returns its txId, or 0 after the last.
  TxId next_batch();
  // Returns the plan for that batch in `present`, or nullopt if a concurrent call has undone the batch. `present` is
  // the start or a later state, and must outlive the plan. A plan is valid until the next call of any method.
  Result<std::optional<UndoPlan>> plan(const GraphView& present);

 private:
  struct Batch {
    TxId tx = 0;
    uint64_t events = 0;
  };

  StatementUndo(const GraphView& start, Purpose purpose, uint64_t memory_bytes);
  Status find_batches(TxId tx, const HistoryState& window);
  Status follow(const GraphView& present);
  Status begin_group();
  Status find_overlapping_commits();
  Status add_event(const EncodedEvent& event, TxId tx, LaterEvents::End end);
  bool is_pending(TxId tx) const;

  const std::shared_ptr<RetainedHistory> history_;
  const Purpose purpose_;
  const uint64_t group_events_;
  TxId statement_id_ = 0;
  uint64_t token_ = 0;
  size_t batches_ = 0;
  bool has_first_batch_ = false;
  std::vector<Batch> pending_;                          // newest first
  size_t taken_ = 0;                                    // by next_batch()
  absl::flat_hash_set<TxId> new_undos_, newly_undone_;  // since the start

  // The commits up to examined_tx_ that touch an entity of an earlier pending batch, in ascending order.
  std::vector<TxId> overlapping_;
  TxId examined_tx_ = 0;
  WatchedEntities of_batches_;

  // Serves the batches before pending_[group_end_], and has the commits after earliest_tx_.
  std::shared_ptr<UndoScope> scope_;
  size_t group_end_ = 0;
  TxId earliest_tx_ = 0;
};

}  // namespace graft::graph
