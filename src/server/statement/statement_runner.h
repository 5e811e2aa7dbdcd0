#pragma once

// Runs a statement without knowing a connection. Every execution of a client, a trigger or a job starts here. A
// client's statement waits between its steps, so StatementStart and Session take those steps one by one. run_whole()
// takes the same steps at once.

#include <absl/functional/function_ref.h>

#include "server/statement/statement.h"

namespace graft::server {

// Used by one thread at a time.
class StatementRunner {
 public:
  using Outcome = replication::ClientWrite::Outcome;
  struct LaneBudget {
    env::Duration time{0};  // 0: the statement runs on a worker, under its own limits only
    bool insists = false;   // tries even a statement that is expected to take longer
    bool applies() const { return time != env::Duration(0); }
  };
  // Takes the next rows. Returns kOverBudget if the rows are too many for the lane.
  using RowSink = absl::FunctionRef<Result<Outcome>(cypher::Execution&, const cypher::RowBatch&, bool is_last)>;

  // `setting` and `statement` must outlive the runner. `prepared` may be null, and is for `catalog_version`.
  StatementRunner(const StatementSetting& setting, const Statement& statement, Prepared prepared,
                  uint64_t catalog_version)
      : setting_(setting), statement_(statement), prepared_(std::move(prepared)), catalog_version_(catalog_version) {}

  // Starts an admitted statement whose rows the caller pulls, and attaches the execution to the canceller.
  static std::shared_ptr<cypher::Execution> start(const StatementSetting& setting, Prepared prepared,
                                                  const graph::GraphView& view, graph::GraphTransaction* transaction,
                                                  cypher::ExecutionOptions options, Canceller& canceller);

  // Runs an admitted statement to its end, with a new plan if the catalog has changed. Call within contained(). Roll
  // the transaction back unless the outcome is kDone.
  Result<Outcome> write(graph::GraphTransaction& transaction, LaneBudget budget, RowSink sink);
  // Turns a bug or a lack of memory in `work` into the statement's error.
  Result<Outcome> contained(absl::FunctionRef<Result<Outcome>()> work) const;

  struct WholeRun {
    Result<Outcome> outcome = Outcome::kDone;
    graph::Value first_value = {};                  // the other values are discarded
    std::optional<ErrorCode> cause = std::nullopt;  // of a failure, even if a procedure has replaced the error's code
  };
  // Plans, admits, contains, executes, measures and audits a statement. The statistics and the slow log attribute the
  // statement to `origin`. The transaction keeps the rights of `setting`.
  static WholeRun run_whole(const StatementSetting& setting, Statement statement, const RunningTransaction& origin,
                            graph::GraphTransaction& transaction, LaneBudget budget);

  const Prepared& prepared() const { return prepared_; }
  std::optional<cypher::PlanDescription> take_profile() { return std::move(profile_); }

 private:
  Result<Outcome> plan(graph::GraphTransaction& transaction, LaneBudget budget);
  Result<Outcome> execute(graph::GraphTransaction& transaction, LaneBudget budget, const env::Clock* clock,
                          RowSink sink);
  Result<Outcome> drain(cypher::Execution& execution, graph::GraphTransaction& transaction, RowSink sink);

  const StatementSetting& setting_;
  const Statement& statement_;
  Prepared prepared_;
  uint64_t catalog_version_;
  std::optional<cypher::PlanDescription> profile_;
  std::optional<ErrorCode> failure_cause_;
};

}  // namespace graft::server
