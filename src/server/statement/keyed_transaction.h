#pragma once

// A transaction with an idempotency key takes effect once. Its commit stores a receipt with the answers that its client
// got, and a repetition gets those instead of running (ADR 0027).

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "graph/write/graph_copy.h"
#include "graph/write/transaction.h"
#include "server/statement/result.h"
#include "server/statement/statement.h"

namespace graft::server {

// Refuses a statement that cannot have a key. alone: it is an auto-commit transaction.
Status admit_with_key(const cypher::PreparedQuery& query, bool alone);

// What drivers are told in place of kUnknownOutcome, so that they try again.
Error retryable_with_key(const Error& unknown_outcome);

// Used by one thread at a time, like its transaction.
class KeyedTransaction {
 public:
  static constexpr size_t kKeptBytes = 16 << 10;  // of all answers

  KeyedTransaction(const StatementSetting& setting, std::string_view key);

  // Whether a receipt has an entry for such a statement. Others simply run.
  static bool covers(const cypher::PreparedQuery& query);

  // Call before each run of the next statement. nullopt: it has to run. Errors: kAlreadyCommitted; kConflict if another
  // transaction with the key has committed since this one began; the cluster's format is too old.
  Result<std::optional<FirstAnswer>> first_answer(const graph::GraphTransaction& transaction,
                                                  const Statement& statement);
  // Call once that statement is answered. `told` may go on growing until the commit.
  void answered(std::shared_ptr<const Told> told, const graph::WriteCounters& counters);
  bool wants_rows() const;  // of that statement: there is still room for some

  // At the commit. nullopt: there is nothing to store. kAlreadyCommitted: a repetition has left statements out.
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
    std::vector<Kept> kept;  // of the first ones
    uint64_t read_rules = 0;
  };

  static First decode(std::string_view content);

  const StatementServices& services_;
  const graph::ReceiptId id_;
  const uint8_t value_format_;
  const uint64_t read_rules_;  // a digest of the user's; 0: the user may read everything
  const bool may_write_;
  std::optional<First> first_;  // set: this is a repetition
  uint64_t statements_ = 0;     // that have been answered
  uint64_t digest_ = 0;         // of the next one
  std::vector<Answered> answered_;
};

// For a copy of the state after commit `tx`: leaves out the receipts of the later commits in the history of `present`.
Result<graph::ReceiptFilter> receipts_up_to(const graph::GraphView& present, graph::TxId tx);

}  // namespace graft::server
