#pragma once

// Plans, admits, contains, executes, measures and audits one statement, without knowing a connection. Each statement of
// a client, a trigger or a job has one runner. StatementStart takes a client's statement through the steps, and waits
// or changes roles between them. run_whole() takes the same steps at once.

#include "server/audit/transaction_entries.h"
#include "server/statement/containment.h"
#include "server/statement/result.h"
#include "server/statement/row_sink.h"
#include "server/statement/statement_meter.h"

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

  // `setting` and `statement` must outlive the runner.
  StatementRunner(const StatementSetting& setting, Statement& statement, Prepared prepared = nullptr)
      : setting_(setting), statement_(statement), prepared_(std::move(prepared)) {}
  const StatementSetting& setting() const { return setting_; }
  const Statement& statement() const { return statement_; }

  // Starts the measurement, and shows the statement in its transaction's entry. The meter outlives the runner, because
  // rows are fetched later, and a commit counts for the transaction's last write.
  void begin(StatementMeter& meter);
  // Keeps the present plan if that plan fits the view. Returns false if planning needs a worker. `time`: see prepare().
  Result<bool> plan(const graph::GraphView& view, RunOn role = RunOn::kWorker, env::Duration time = env::Duration(0));
  Status admit(AccessMode mode);
  // Call on the meter's thread after admit(), since only admitted statements appear in the statistics.
  void report_admission() const;

  // Runs an admitted statement of a client far enough for the first reply, which for a write in `transaction` is its
  // end. The result shares ownership of the view. The io role runs only statements that have always been short. That
  // role and the control role run a statement to its end, or return null: then the statement has had no effect, and a
  // worker must run it. Call within contained().
  Result<std::shared_ptr<StatementResult>> run(PastVersions::View view, graph::GraphTransaction* transaction,
                                               RunOn role);
  // Only starts the statement. `batches` begins the transactions of CALL { } IN TRANSACTIONS.
  std::shared_ptr<StatementResult> open(PastVersions::View view, graph::GraphTransaction* transaction,
                                        RunOn role = RunOn::kWorker,
                                        std::unique_ptr<cypher::BatchTransactions> batches = nullptr);

  // Runs an admitted statement to its end, with a new plan if the catalog has changed. Call within contained(). Roll
  // the transaction back unless the outcome is kDone. On the lane, a sink's kQueryMemory sends the statement to a
  // worker.
  Result<Outcome> write(graph::GraphTransaction& transaction, LaneBudget budget, RowSink sink);
  // Turns a bug or a lack of memory in `work` into the statement's error.
  template <class Work>
  auto contained(const Work& work) const {
    return with_memory_errors([&] { return run_contained(setting_, statement_.text, *prepared_, work); });
  }

  // Whether the statement's audit entry has to be durable before the client gets the outcome.
  bool is_audited_change() const;
  void audit_with_commit(TransactionEntries& entries) const;  // only for such a change
  // Writes the audit entry, if the statement gets one. `recorded` is optional, and is called on any thread.
  void audit(const Status& outcome, const std::function<void()>& recorded = nullptr) const;

  struct WholeRun {
    Result<Outcome> outcome = Outcome::kDone;
    graph::Value first_value = {};                  // the other values are discarded
    std::optional<ErrorCode> cause = std::nullopt;  // of a failure, even if a procedure has replaced the error's code
  };
  // The statistics and the slow log attribute the statement to `origin`. The transaction keeps the rights of `setting`.
  static WholeRun run_whole(const StatementSetting& setting, Statement statement, const RunningTransaction& origin,
                            graph::GraphTransaction& transaction, LaneBudget budget);

  const Prepared& prepared() const { return prepared_; }  // null: not planned yet
  std::optional<cypher::PlanDescription> take_profile() { return std::move(profile_); }

 private:
  Result<Outcome> plan_write(graph::GraphTransaction& transaction, LaneBudget budget);
  Result<Outcome> execute(graph::GraphTransaction& transaction, LaneBudget budget, const env::Clock* clock,
                          RowSink sink);
  std::shared_ptr<cypher::Execution> start(const graph::GraphView& view, graph::GraphTransaction* transaction,
                                           cypher::ExecutionOptions options);
  bool may_run_on_io(bool writes, env::Duration now) const;
  bool serves_backup() const;

  const StatementSetting& setting_;
  Statement& statement_;
  Prepared prepared_;
  uint64_t catalog_version_ = 0;  // for which prepared_ was planned
  graph::DatabaseNo planned_in_ = 0;
  std::optional<cypher::PlanDescription> profile_;
  std::optional<ErrorCode> failure_cause_;
};

}  // namespace graft::server
