#include "server/stored/batched_job.h"

#include "server/statement/statement_meter.h"
#include "server/transaction/autocommit_statement.h"

namespace graft::server {
namespace {

// Takes the place of the client. Runs on the io role, where each pending wait keeps the object alive.
class BatchedJobRun final : public RequestFlow {
 public:
  BatchedJobRun(BackgroundTask task, StatementSetting setting, BackgroundTask::Done done)
      : RequestFlow(setting.services->io, setting.services->worker),
        task_(std::move(task)),
        setting_(std::move(setting)),
        done_(std::move(done)) {}

  void begin() {
    auto mark = [this, self = shared_from_this()](graph::GraphTransaction& transaction,
                                                  graph::StoredProgress* progress) {
      return mark_beginning(transaction.view(), progress);
    };
    task_.update(std::move(mark), callback<void>(Wait::kCommit, [this](const Status& marked) {
                   marked.ok() && is_due_ ? run() : done_(marked);
                 }));
  }

 private:
  void process() override {}
  void out_of_memory() override {
    task_.canceller->cancel(ErrorCode::kOutOfMemory);
    give_up_wait();
    done_(Error{ErrorCode::kOutOfMemory, "The server does not have enough memory for this job."});
  }

  // Runs on the lane or on a worker, while the io role waits.
  Status mark_beginning(const graph::GraphView& view, graph::StoredProgress* progress) {
    const graph::StoredStatement& job = *task_.stored;
    GRAFT_TRY_ASSIGN(const uint64_t now_ms, task_.cluster_time_ms());
    is_due_ = graph::is_scheduled(view, job, *progress) && graph::time_until_due_ms(job, *progress, now_ms) == 0;
    if (!is_due_ || !std::exchange(progress->in_batches, true)) return {};
    GRAFT_TRY(task_.check_own_crash(view));
    return Error{ErrorCode::kProcedureCallFailed,
                 std::string("The run was interrupted, ") +
                     (task_.was_closed ? "because the database was made read-only or was stopped"
                                       : "for example by a change of the leader") +
                     ". The batches that it has committed remain. apoc.periodic.resume runs the statement again from "
                     "its beginning."};
  }

  void run() {
    entry_ = task_.enter_registry(setting_);
    Statement statement = task_.sessions->statement_of(*task_.stored, task_.stored->parameters, task_.canceller);
    statement.entry = entry_;
    // The scheduler cancels a run only at its next poll, when batches would have changed a restored graph already.
    statement.check_batch = [task = task_](graph::GraphTransaction& batch) -> Status {
      if (task.may_proceed(batch.view(), graph::read_progress(batch, *task.stored))) return {};
      return Error{ErrorCode::kCancelled, "The job was paused, removed or replaced during the run."};
    };
    statement_ = std::make_shared<AutocommitStatement>(*this, setting_, std::move(statement), TransactionExtra());
    statement_->run(meter_, [this](const Status& status) { discard_rows(status); });
  }

  void discard_rows(const Status& produced) {
    constexpr size_t kRowsAtOnce = 4096, kBytesAtOnce = 256 << 10;
    if (!produced.ok()) return fail(produced.error());
    StatementResult& result = *statement_->result();
    while (result.rows().rows() > 0) result.tell_rows(kRowsAtOnce, kBytesAtOnce, nullptr);
    if (!result.exhausted())
      return statement_->produce(kRowsAtOnce, kBytesAtOnce, [this](const Status& status) { discard_rows(status); });
    meter_.ended({}, result.rows_told(), *entry_);
    task_.update(
        [task = task_, value = result.first_value()](graph::GraphTransaction&, graph::StoredProgress* progress) {
          return task.end_job_run(value, progress);
        },
        done_);
  }

  // Only a run without any effect may be postponed, and so be repeated.
  void fail(const Error& error) {
    meter_.ended(error, 0, *entry_);
    if (statement_->has_had_effect() || error.code == ErrorCode::kUnknownOutcome)
      return done_(Error{ErrorCode::kProcedureCallFailed, error.message});
    const auto unmark = [](graph::GraphTransaction&, graph::StoredProgress* progress) {
      progress->in_batches = false;
      return Status();
    };
    task_.update(unmark, [done = done_, error](const Status&) { done(error); });
  }

  const BackgroundTask task_;
  const StatementSetting setting_;
  const StatementServices& services_ = *setting_.services;
  const BackgroundTask::Done done_;
  bool is_due_ = false;
  StatementMeter meter_{services_};
  std::shared_ptr<RunningTransaction> entry_;
  std::shared_ptr<AutocommitStatement> statement_;
};

}  // namespace

void run_job_in_batches(BackgroundTask task, StatementSetting setting, BackgroundTask::Done done) {
  env::TaskRunner& io = setting.services->io;
  io.post(
      [run = std::make_shared<BatchedJobRun>(std::move(task), std::move(setting), std::move(done))] { run->begin(); });
}

}  // namespace graft::server
