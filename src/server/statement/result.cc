#include "server/statement/result.h"

#include <algorithm>

#include "env/heap.h"
#include "graph/read/lost_pin.h"
#include "replication/commit/write_limits.h"
#include "server/statement/containment.h"
#include "server/statement/orphan_watch.h"
#include "server/statement/statement_runner.h"

namespace graft::server {
namespace {

constexpr size_t kRowsPerBatch = 1024;
constexpr size_t kFirstRows = 128;
constexpr size_t kFirstBytes = 64 * 1024;
constexpr size_t kBytesOnControl = size_t{16} << 20;
constexpr uint64_t kBytesForBackup = uint64_t{1} << 30;
constexpr env::Duration kTimeOnIo = std::chrono::microseconds(500);
constexpr env::Duration kTooLong = std::chrono::seconds(1);

}  // namespace

uint64_t StatementResult::memory_bytes() const {
  return rows_.bytes() + prepared_->memory_bytes() + (execution_ == nullptr ? 0 : execution_->memory_bytes()) +
         (statement_memory_ == nullptr ? 0 : statement_memory_->bytes());
}

void StatementResult::use_sources(const Statement& statement) {
  sources_ = statement.sources;
  if (sources_ != nullptr) sources_->rewind();
}

void StatementResult::execute(std::shared_ptr<const graph::GraphView> view, graph::GraphTransaction* transaction,
                              cypher::ExecutionOptions options) {
  view_ = std::move(view);
  transaction_number_ = options.transaction_number;
  execution_ = StatementRunner::start(setting_, prepared_, *view_, transaction, std::move(options), *canceller_);
}

Result<std::shared_ptr<StatementResult>> StatementResult::read(const StatementSetting& setting,
                                                               const Statement& statement, Prepared prepared,
                                                               std::shared_ptr<const graph::GraphView> view,
                                                               RunOn role) {
  auto result = std::make_shared<StatementResult>(setting, std::move(prepared), statement.canceller);
  GRAFT_TRY_ASSIGN(const bool begun, result->read_first(statement, std::move(view), role));
  return begun ? std::move(result) : nullptr;
}

// Returns false if the read needs a worker.
Result<bool> StatementResult::read_first(const Statement& statement, std::shared_ptr<const graph::GraphView> view,
                                         RunOn role) {
  const StatementServices& services = *setting_.services;
  const bool on_io = role == RunOn::kIo;
  const env::Duration begun = services.clock.monotonic();
  if (on_io && (!prepared_->running_time().is_short() || !services.io_backoff->may_run(begun))) return false;
  use_sources(statement);
  const env::Duration time = on_io ? kTimeOnIo : role == RunOn::kControl ? kTimeOnControl : env::Duration(0);
  cypher::ExecutionOptions options = execution_options(setting_, statement, *view, nullptr, time);
  options.brief = on_io;
  // A backup reads whole pages and log entries, and has to work however little memory queries may use.
  const bool for_backup = prepared_->is_server_call() && prepared_->effects().has(cypher::Effect::kTransfersPages);
  if (for_backup) {
    options.memory_budget_bytes = std::max(options.memory_budget_bytes, kBytesForBackup);
    options.memory_pool = nullptr;
    rows_ = RecordBuffer();
  }
  const IoStatement::Running running(on_io ? services.io_statement : nullptr, canceller_);
  execute(std::move(view), nullptr, std::move(options));
  // A server call starts the statement again, so no row may leave before the last call.
  const Status status = role == RunOn::kControl     ? produce(SIZE_MAX, kBytesOnControl)
                        : for_backup                ? produce(SIZE_MAX, SIZE_MAX)
                        : prepared_->calls_server() ? produce_all()
                                                    : produce(kFirstRows, kFirstBytes);
  const bool whole = status.ok() && done();
  const env::Duration ended = services.clock.monotonic();
  prepared_->running_time().note(whole ? ended - begun : kTooLong);
  if (on_io) services.io_backoff->ran(begun, ended);
  if (!status.ok() && status.error().code == ErrorCode::kInternal) return status.error();  // a worker would fail alike
  if (!on_io && !status.ok() && (role == RunOn::kWorker || status.error().code != ErrorCode::kTimeout))
    return status.error();
  if (whole || role == RunOn::kWorker) return true;
  abandon();
  return false;
}

void StatementResult::start(const Statement& statement, std::shared_ptr<const graph::GraphView> view) {
  use_sources(statement);
  cypher::ExecutionOptions options = execution_options(setting_, statement, *view, nullptr);
  execute(std::move(view), nullptr, std::move(options));
}

void StatementResult::start_batches(const Statement& statement, std::shared_ptr<const graph::GraphView> view,
                                    std::unique_ptr<cypher::BatchTransactions> batches) {
  use_sources(statement);
  batches_ = std::move(batches);
  cypher::ExecutionOptions options = execution_options(setting_, statement, *view, nullptr);
  options.batches = batches_.get();
  execute(std::move(view), nullptr, std::move(options));
}

std::shared_ptr<cypher::Execution> StatementResult::share_execution(
    const std::shared_ptr<const StatementResult>& result) {
  struct Owner {
    std::shared_ptr<const StatementResult> result;
    std::shared_ptr<const graph::GraphView> view;
    std::shared_ptr<cypher::Execution> execution;  // last: it points into the others
  };
  const auto owner = std::make_shared<Owner>(Owner{result, result->view_, result->execution_});
  return {owner, owner->execution.get()};
}

void StatementResult::batch_committed(cypher::BatchOutcome outcome, const graph::WriteCounters& written,
                                      const replication::Position& position) {
  if (outcome.ok()) {
    counters_ += written;
    committed_ = position;
  }
  if (execution_ != nullptr) execution_->batch_committed(std::move(outcome));
}

void StatementResult::batch_reserved(const Status& status) {
  if (execution_ != nullptr) execution_->batch_committed(status.ok() ? cypher::BatchOutcome(view_) : status.error());
}

Result<bool> StatementResult::try_write_briefly(const Statement& statement, graph::GraphTransaction& transaction) {
  const StatementServices& services = *setting_.services;
  const env::Duration begun = services.clock.monotonic();
  if (!prepared_->running_time().is_short() || !services.io_backoff->may_run(begun) || statement.memory != nullptr ||
      !prepared_->effects().only({cypher::Effect::kReadsGraph, cypher::Effect::kWritesGraph}))
    return false;
  const IoStatement::Running running(services.io_statement, canceller_);
  Status status;
  const bool is_final = transaction.try_or_roll_back([&] {
    transaction.limit_cost(replication::kSmallWriteCost);
    status = write(statement, transaction, true);
    transaction.limit_cost(std::nullopt);
    const bool has_ended = done();
    abandon();
    return status.ok() ? has_ended : status.error().code == ErrorCode::kInternal;  // a worker would fail alike
  });
  services.io_backoff->ran(begun, services.clock.monotonic());
  if (is_final) GRAFT_TRY(std::move(status));
  return is_final;
}

Status StatementResult::run_write(const Statement& statement, graph::GraphTransaction& transaction) {
  return write(statement, transaction, false);
}

Status StatementResult::write(const Statement& statement, graph::GraphTransaction& transaction, bool brief) {
  const env::Duration begun = setting_.services->clock.monotonic();
  use_sources(statement);
  transaction.act_for(setting_.limits());
  view_ = std::shared_ptr<const graph::GraphView>(std::shared_ptr<void>(), &transaction.view());
  const graph::WriteCounters before = transaction.counters();
  GRAFT_TRY(run_contained(setting_, statement.text, *prepared_, [&] {
    cypher::ExecutionOptions options =
        execution_options(setting_, statement, *view_, &transaction, brief ? kTimeOnIo : env::Duration(0));
    options.brief = brief;
    execute(view_, &transaction, std::move(options));
    Status status = brief ? produce(kFirstRows, kFirstBytes) : produce_all();
    prepared_->running_time().note(status.ok() && done() ? setting_.services->clock.monotonic() - begun : kTooLong);
    return status;
  }));
  counters_ = transaction.counters() - before;
  warn_of_orphans(setting_, statement, *prepared_, transaction.view());
  return transaction.memory_status();
}

void StatementResult::adopt(RecordBuffer rows, std::optional<cypher::PlanDescription> profile,
                            graph::WriteCounters counters) {
  rows_ = std::move(rows);
  had_rows_ = rows_.rows() > 0 || rows_.has_spilled_rows();
  plan_ = std::move(profile);
  counters_ = counters;
}

Error answer_not_kept() {
  return {ErrorCode::kAlreadyCommitted,
          "The transaction with this idempotency key has been committed: do not run it again. Its answer cannot be "
          "given, since it was longer than 16 KiB or was not read the first time."};
}

Status StatementResult::repeat(const FirstAnswer& answer) {
  GRAFT_TRY(rows_.append_messages(answer.rows));
  had_rows_ = rows_.rows() > 0;
  counters_ = answer.counters;
  lacks_rest_ = !answer.whole;
  return {};
}

size_t StatementResult::tell_rows(size_t max_rows, size_t max_bytes, std::string* out) {
  if (!told_->kept) return rows_.take(max_rows, max_bytes, out, &told_->rows);
  const size_t before = told_->kept->size();
  const size_t taken = rows_.take(max_rows, max_bytes, &*told_->kept, &told_->rows);
  if (out != nullptr) out->append(*told_->kept, before);
  if (told_->kept->size() > max_told_bytes_) told_->kept.reset();
  return taken;
}

Status StatementResult::produce_batch(size_t max_rows) {
  if (view_->pin_cancelled()) return graph::lost_pin(*view_);
  bool ended = false;
  Result<cypher::RowBatch> next = execution_->next(max_rows, &ended);
  if (view_->pin_cancelled())
    return graph::lost_pin(*view_);  // damaged pages read as absent, which may cause any error
  GRAFT_TRY_ASSIGN(cypher::RowBatch batch, std::move(next));
  batch_ = execution_->batch_to_commit();
  const graph::GraphView& view = execution_->view() != nullptr ? *execution_->view() : *view_;
  GRAFT_TRY(execution_->run_within([&] {
    rows_.append(batch, setting_.format, view);
    return Status();
  }));
  if (view_->pin_cancelled()) return graph::lost_pin(*view_);  // the entities in the rows are read only now
  if (setting_.is_stored && !had_rows_ && !batch.values.empty()) first_value_ = batch.values.front();
  had_rows_ |= batch.rows() > 0;
  told_->rows_produced += batch.rows();
  told_->all_produced = ended;
  if (ended) {
    if (prepared_->mode() == cypher::QueryMode::kProfile) {
      GRAFT_TRY(execution_->run_within([&] {
        plan_ = execution_->profile();
        return Status();
      }));
    }
    abandon();
    return {};
  }
  // The rows count as the statement's memory until they are freed within it.
  return execution_->run_within([&] {
    batch = {};
    return Status();
  });
}

Status StatementResult::produce(size_t max_rows, size_t max_bytes) {
  if (lacks_rest_) return answer_not_kept();
  while (!done() && batch_ == nullptr && rows_.rows() < max_rows && rows_.bytes() < max_bytes) {
    if (rows_.has_spilled_rows()) {
      GRAFT_TRY(rows_.load_spilled_rows());
      continue;
    }
    GRAFT_TRY(abandon_on_error(produce_batch(std::min(kRowsPerBatch, max_rows - rows_.rows()))));
    GRAFT_TRY(abandon_on_error(rows_.charge()));
  }
  return {};
}

Status StatementResult::produce_all(Canceller* also) {
  if (also != nullptr) also->attach(execution_);
  Status status;
  while (status.ok() && execution_ != nullptr) {
    status = produce_batch(kRowsPerBatch);
    if (status.ok()) status = rows_.charge_or_spill(setting_, transaction_number_, execution_ == nullptr);
  }
  if (also != nullptr) also->detach();
  return abandon_on_error(std::move(status));
}

Status StatementResult::abandon_on_error(Status status) {
  if (status.ok()) return status;
  rows_.clear();
  abandon();
  return status;
}

void StatementResult::abandon() {
  lacks_rest_ = false;
  canceller_->detach();
  execution_ = nullptr;
  view_ = nullptr;
}

}  // namespace graft::server
