#include "server/session/lane_statement.h"

namespace graft::server {
namespace {

// How long a statement may run on the lane before it is moved off it.
constexpr env::Duration kLaneTime = std::chrono::milliseconds(2);
constexpr size_t kLaneRows = 10000;
constexpr size_t kRowsPerStep = 1024;

}  // namespace

LaneStatement::LaneStatement(std::shared_ptr<const StatementSetting> setting,
                             std::shared_ptr<const Statement> statement, Prepared prepared, uint64_t catalog_version)
    : setting_(std::move(setting)),
      statement_(std::move(statement)),
      prepared_(std::move(prepared)),
      catalog_version_(catalog_version),
      rows_(setting_->services->limits.memory_pool) {}

Result<replication::ClientWrite::Outcome> LaneStatement::run(graph::GraphTransaction& transaction, bool with_budget) {
  transaction.limit_indexed_text(with_budget);
  Result<Outcome> outcome = with_memory_errors([&] { return run_now(transaction, with_budget); });
  transaction.limit_indexed_text(false);
  return outcome;
}

Result<replication::ClientWrite::Outcome> LaneStatement::run_now(graph::GraphTransaction& transaction,
                                                                 bool with_budget) {
  rows_.clear();
  profile_.reset();
  if (auto cancelled = statement_->canceller->error()) return std::move(*cancelled);
  const graph::ActingFor acting(transaction, setting_->limits());
  const graph::GraphView& view = transaction.view();
  // Names and indexes may have been added since the statement was planned.
  if (const uint64_t now = view.catalog().version(); now != catalog_version_) {
    if (with_budget && prepared_->running_time().is_slow_to_plan()) return Outcome::kOverBudget;
    GRAFT_TRY_ASSIGN(prepared_, prepare(*setting_, *statement_, view));
    catalog_version_ = now;
  }
  if (with_budget && (prepared_->expects_large_write() || prepared_->running_time().writes_too_long()))
    return Outcome::kOverBudget;
  const env::Duration begun = setting_->services->clock.monotonic();
  cypher::ExecutionOptions options = execution_options(*setting_, *statement_, view, &transaction);
  const bool shortened = with_budget && (options.timeout == env::Duration(0) || options.timeout > kLaneTime);
  if (shortened) {
    options.timeout = kLaneTime;
    options.timeout_code = ErrorCode::kTimeout;
  }
  options.brief = with_budget;
  const std::shared_ptr<cypher::Execution> execution =
      setting_->services->engine.start(prepared_, view, &transaction, std::move(options));
  statement_->canceller->attach(execution);
  Result<Outcome> outcome = execute(*execution, transaction, with_budget);
  statement_->canceller->detach();
  if (shortened && !outcome.ok() && outcome.error().code == ErrorCode::kTimeout) outcome = Outcome::kOverBudget;
  if (outcome.ok())
    prepared_->running_time().note_write(*outcome == Outcome::kOverBudget ||
                                         setting_->services->clock.monotonic() - begun > kLaneTime);
  return outcome;
}

Result<replication::ClientWrite::Outcome> LaneStatement::execute(cypher::Execution& execution,
                                                                 graph::GraphTransaction& transaction,
                                                                 bool with_budget) {
  bool done = false;
  while (!done) {
    GRAFT_TRY_ASSIGN(const cypher::RowBatch batch, execution.next(kRowsPerStep, &done));
    GRAFT_TRY(execution.run_within([&] { return rows_.append(batch, setting_->format, transaction.view()); }));
    if (with_budget && rows_.rows() > kLaneRows) return Outcome::kOverBudget;
    if (rows_.bytes() > kMaxKeptBytes) return too_many_rows();
  }
  if (prepared_->mode() == cypher::QueryMode::kProfile) profile_ = execution.profile();
  GRAFT_TRY(transaction.check_constraints());
  return Outcome::kDone;
}

}  // namespace graft::server
