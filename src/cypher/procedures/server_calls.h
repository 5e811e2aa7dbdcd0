#pragma once

// Connects a plan with the procedures that the server runs, because they wait for the cluster. No thread, version or
// fork may be held during such a wait. A run that reaches a new call is therefore interrupted and rolled back. The
// server makes the call, records the answer here, and runs the plan again, which now passes that call.
//
// A call with an effect is never made twice. Later runs must reach these calls in the same order and with the same
// arguments. To that end they also get the recorded answers of procedures that describe the member's state.
//
// Used by one thread at a time.

#include <optional>
#include <utility>
#include <vector>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

struct ServerCall {
  const ProcedureInfo* procedure = nullptr;
  std::vector<graph::Value> arguments;            // checked, with the defaults filled in
  std::shared_ptr<const BulkChange> bulk_change;  // null: not a bulk change
};

class ServerCalls {
 public:
  using Rows = std::vector<std::vector<graph::Value>>;  // each row has one value for each output
  static constexpr size_t kMaxCalls = 1000;             // each call costs one more run

  // makes_bulk_changes: the server divides a bulk change into many transactions.
  explicit ServerCalls(bool makes_bulk_changes) : makes_bulk_changes_(makes_bulk_changes) {}

  // ---- for the engine
  void begin_run();
  // Returns null if the caller has to run ProcedureInfo::call. Throws QueryError, also to interrupt the run.
  std::unique_ptr<ProcedureRows> rows_of(const ProcedureInfo& procedure, const ProcedureCall& call);

  // ---- for the server
  // The call at which the last run was interrupted, or null.
  const ServerCall* pending() const { return pending_ ? &*pending_ : nullptr; }
  void answer(Rows rows, bool has_had_effect);
  // The statement has committed changes or sent rows, so it cannot start again.
  void forbid_interruptions() { may_interrupt_ = false; }

 private:
  struct Answer {
    ServerCall call;
    Rows rows;
    size_t effects_before = 0;
  };
  const Rows* find(const ProcedureInfo& procedure, const std::vector<graph::Value>& arguments);
  void record(ServerCall call, Rows rows, std::vector<Answer>* answers);
  [[noreturn]] void interrupt(const ProcedureInfo& procedure, const ProcedureCall& call);

  const bool makes_bulk_changes_;
  bool may_interrupt_ = true;
  std::vector<Answer> effects_;       // in the order of the calls
  std::vector<Answer> observations_;  // each serves all equal calls up to the next effect
  size_t effects_passed_ = 0;         // by this run
  size_t calls_ = 0, bytes_ = 0;
  std::optional<ServerCall> pending_;
};

}  // namespace graft::cypher
