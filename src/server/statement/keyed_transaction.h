#pragma once

// A transaction with an idempotency key takes effect at most once. Its commit stores a receipt with the results that
// the client received. A retry with the same key gets the stored results instead of running (ADR 0027).

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "graph/write/databases/graph_copy.h"
#include "graph/write/transaction.h"
#include "server/statement/result.h"
#include "server/statement/statement.h"

namespace graft::server {

// The messages of admit_with_key(). A statement that is refused with one of them has not begun to run.
inline constexpr std::string_view kCommandRefusesKey =
    "A change of the schema, of users or of databases cannot have an idempotency key: leave the key out, "
    "and use IF NOT EXISTS or IF EXISTS.";
inline constexpr std::string_view kBatchesRefuseKey =
    "A statement that commits in batches cannot have an idempotency key: send each batch as a transaction "
    "with a key of its own.";

// Rejects statements that do not support an idempotency key. `alone` is true in an auto-commit transaction.
Status admit_with_key(const cypher::PreparedQuery& query, bool alone);

// Converts kUnknownOutcome to an error that drivers retry, since the key makes a retry safe.
Error retryable_with_key(const Error& unknown_outcome);

// Used by one thread at a time, like its transaction.
class KeyedTransaction {
 public:
  static constexpr size_t kKeptBytes = 16 << 10;  // the limit on the stored results of one transaction

  KeyedTransaction(const StatementSetting& setting, std::string_view key);

  // Whether the statement's result belongs in the receipt. Statements that are not covered run again on a retry.
  static bool covers(const cypher::PreparedQuery& query);

  // Call before each run of a statement. Returns the stored result if this transaction is a retry, or nullopt if the
  // statement has to run. Fails with kAlreadyCommitted if the stored result cannot be given, with kConflict if another
  // transaction with the key committed after this one began, or because the cluster's format is too old.
  Result<std::optional<FirstAnswer>> first_answer(const graph::GraphTransaction& transaction,
                                                  const Statement& statement);
  // Call after answering the statement. `told` holds the rows sent to the client, and may grow until the commit.
  void answered(std::shared_ptr<const Told> told, const graph::WriteCounters& counters);
  bool wants_rows() const;  // whether the receipt has room for rows of the current statement

  // Returns the receipt to commit, or nullopt if none is needed. Fails with kAlreadyCommitted if this is a retry with
  // fewer statements than the original.
  Result<std::optional<graph::Receipt>> receipt() const;

 private:
  struct Answered {
    uint64_t digest = 0;
    std::shared_ptr<const Told> told;
    graph::WriteCounters counters;
  };
  struct Kept {
    uint64_t digest = 0;
    FirstAnswer answer;
  };
  struct First {
    uint8_t value_format = 0;
    uint64_t statements = 0;
    std::vector<Kept> kept;  // the results of the first statements, as many as fitted
    uint64_t read_rules = 0;
  };

  static First decode(std::string_view content);

  const StatementServices& services_;
  const graph::ReceiptId id_;
  const uint8_t value_format_;
  const uint64_t read_rules_;  // a digest of the user's read restrictions; 0 if there are none
  const bool may_write_;
  std::optional<First> first_;  // the original transaction's receipt, if this is a retry
  uint64_t statements_ = 0;     // the number of statements answered so far
  uint64_t digest_ = 0;         // the hash of the current statement's text and parameters
  std::vector<Answered> answered_;
};

// For a copy of the database as of commit `tx`: returns a filter that drops the receipts of the later commits in the
// history of `present`.
Result<graph::ReceiptFilter> receipts_up_to(const graph::GraphView& present, graph::TxId tx);

}  // namespace graft::server
