#pragma once

// One statement's result: the rows buffered for PULL, and the rest of the execution that StatementRunner has started.

#include <memory>
#include <optional>
#include <string>

#include "cypher/query.h"
#include "replication/replica.h"
#include "server/statement/record_buffer.h"
#include "server/statement/statement.h"

namespace graft::server {

// The part of a result already sent to the client of an explicit transaction.
struct Told {
  uint64_t rows = 0;
  bool ended = false;  // the end of the result was reported
  // How far the statement has run, which may be further.
  RowDigest produced;
  bool all_produced = false;
  std::optional<std::string> kept;  // the rows, for a receipt; nullopt: they are not wanted, or too long
};

// What a receipt has of a statement's result (keyed_transaction.h).
struct FirstAnswer {
  std::string rows;    // RECORD messages, ready to send
  bool whole = false;  // false: there may have been more
  graph::WriteCounters counters;
};
Error answer_not_kept();

// Used by one thread at a time: a worker while it runs, otherwise the io role.
class StatementResult {
 public:
  // A statement that has been started. The execution points into the other two.
  struct Run {
    std::shared_ptr<const graph::GraphView> view;
    std::unique_ptr<cypher::BatchTransactions> batches;  // null without CALL { } IN TRANSACTIONS
    std::shared_ptr<cypher::Execution> execution = nullptr;
  };
  // A result that produces the rows of that run, into the empty buffer `rows`.
  StatementResult(StatementSetting setting, Prepared prepared, const Statement& statement, Run run, RecordBuffer rows);
  // A result without a run of its own: call explain(), adopt() or repeat() next.
  StatementResult(StatementSetting setting, Prepared prepared, std::shared_ptr<Canceller> canceller)
      : setting_(std::move(setting)),
        prepared_(std::move(prepared)),
        canceller_(std::move(canceller)),
        rows_(setting_.new_share()) {}
  // The canceller outlives a result that was ended for its client, and must not keep the memory and temporary files.
  ~StatementResult() {
    if (execution_ != nullptr) canceller_->detach_if(execution_.get());
  }

  // The whole result of EXPLAIN. Not on the io role.
  void explain() { plan_ = prepared_->plan(); }
  // Takes ownership of rows produced on the lane.
  void adopt(RecordBuffer rows, std::optional<cypher::PlanDescription> profile, graph::WriteCounters counters);
  // Gives that answer again. A client that asks for more than was kept gets answer_not_kept().
  Status repeat(const FirstAnswer& answer);
  // From now on told() has the rows too, unless they are longer than this.
  void keep_told_rows(size_t max_bytes) {
    told_->kept.emplace();
    max_told_bytes_ = max_bytes;
  }
  // Takes over Statement::memory: an open result keeps the parameters alive.
  void keep_charge(std::shared_ptr<const cypher::MemoryShare> memory) { statement_memory_ = std::move(memory); }

  // Runs until about max_rows rows or max_bytes bytes are buffered, or the result ends. A run that fails is freed
  // at once, so that its memory is not in the way of whatever the client does about the error.
  Status produce(size_t max_rows, size_t max_bytes);
  // Runs to completion; the rows may spill. also: an additional canceller.
  Status produce_all(Canceller* also = nullptr);
  // After produce(): null, or the batch whose commit it waits for. Then batch_committed(), then produce() again.
  std::unique_ptr<cypher::BatchTransaction> take_batch() { return std::move(batch_); }
  // Shares the suspended execution with whoever runs that batch again: it stays usable even if the result is abandoned.
  static std::shared_ptr<cypher::Execution> share_execution(const std::shared_ptr<const StatementResult>& result);
  void batch_committed(cypher::BatchOutcome outcome, const graph::WriteCounters& written,
                       const replication::Position& position);
  void batch_reserved(const Status& status);  // instead, if the batch asks for a reservation
  void set_counters(const graph::WriteCounters& counters) { counters_ = counters; }
  void set_committed(const replication::Position& position) { committed_ = position; }
  // The position of the last batch; nullopt if nothing was committed.
  const std::optional<replication::Position>& committed() const { return committed_; }
  // Discards the rest of a read.
  void abandon();

  // Takes buffered rows for the client; see RecordBuffer::take.
  size_t tell_rows(size_t max_rows, size_t max_bytes, std::string* out);
  uint64_t rows_told() const { return told_->rows; }
  void tell_end() { told_->ended = true; }
  std::shared_ptr<const Told> told() const { return told_; }

  const Prepared& prepared() const { return prepared_; }
  RecordBuffer& rows() { return rows_; }
  bool runs_batches() const { return batches_ != nullptr; }
  bool done() const { return execution_ == nullptr && !lacks_rest_ && !rows_.has_spilled_rows(); }
  bool exhausted() const { return done() && rows_.rows() == 0; }
  const graph::Value& first_value() const { return first_value_; }  // kept only for a stored statement
  bool had_rows() const { return had_rows_; }
  uint64_t memory_bytes() const;
  const graph::GraphView* view() const { return view_.get(); }  // null: it has ended
  const graph::WriteCounters& counters() const { return counters_; }
  const std::optional<cypher::PlanDescription>& plan() const { return plan_; }  // of EXPLAIN or PROFILE
  StatementSources* sources() const { return sources_.get(); }                  // may be null
  const std::shared_ptr<Canceller>& canceller() const { return canceller_; }

 private:
  Status produce_batch(size_t max_rows);
  Status abandon_on_error(Status status);

  StatementSetting setting_;
  Prepared prepared_;
  std::shared_ptr<const graph::GraphView> view_;
  std::unique_ptr<cypher::BatchTransactions> batches_;
  std::unique_ptr<cypher::BatchTransaction> batch_;
  std::optional<replication::Position> committed_;
  std::shared_ptr<cypher::Execution> execution_;  // null: ended
  // The size of an entity shows only when it is encoded, so a read may leave the rest of a batch for the next turn.
  struct UnencodedRows {
    cypher::RowBatch batch;
    size_t next = 0;
    bool is_last = false;
  };
  std::optional<UnencodedRows> unencoded_;
  std::shared_ptr<Canceller> canceller_;
  std::shared_ptr<StatementSources> sources_;  // of the statement
  std::shared_ptr<const cypher::MemoryShare> statement_memory_;
  std::shared_ptr<Told> told_ = std::make_shared<Told>();
  RecordBuffer rows_;
  graph::Value first_value_;
  bool had_rows_ = false;
  bool lacks_rest_ = false;  // of a repeated answer
  size_t max_told_bytes_ = 0;
  uint64_t transaction_number_ = 0;
  graph::WriteCounters counters_;
  std::optional<cypher::PlanDescription> plan_;
};

}  // namespace graft::server
