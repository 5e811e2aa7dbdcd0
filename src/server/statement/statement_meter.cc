#include "server/statement/statement_meter.h"

#include "base/user_text.h"
#include "base/utf8.h"
#include "env/trace.h"

namespace graft::server {
namespace {

// Excludes statements about the server, such as reading these statistics, and change streams, which wait on purpose.
bool is_measured(const cypher::PreparedQuery& query) {
  const cypher::Effects effects = query.effects();
  return effects.needs_graph() && query.mode() != cypher::QueryMode::kExplain &&
         !effects.has(cypher::Effect::kFollowsChanges) &&
         (!effects.has(cypher::Effect::kAsksMember) || effects.has(cypher::Effect::kWritesGraph));
}

// A statement that is redirected to the leader is counted there.
bool is_sent_elsewhere(std::optional<ErrorCode> error) { return error == ErrorCode::kNotLeader; }

}  // namespace

std::shared_ptr<StatementRun> StatementMeter::begin() {
  begun_ = services_.clock.monotonic();
  if (services_.statistics_shard == nullptr && services_.limits.slow_time == env::Duration(0)) return nullptr;
  if (current_ != nullptr && result_) others_[*result_] = std::move(current_);
  result_.reset();
  working_ = true;
  return current_ = std::make_shared<StatementRun>();
}

void StatementMeter::answered(int64_t result, env::Duration took) {
  if (current_ == nullptr) return;
  current_->time = took;
  result_ = result;
  working_ = false;
}

void StatementMeter::fetches(int64_t result) {
  working_ = true;
  if (current_ != nullptr && result_ == result) return;
  if (current_ != nullptr && result_) others_[*result_] = std::move(current_);
  auto found = others_.extract(result);
  current_ = found ? std::move(found.mapped()) : nullptr;
  result_ = result;
}

void StatementMeter::fetched(env::Duration took, uint64_t all_rows, const RunningTransaction* ended_in) {
  working_ = false;
  if (current_ == nullptr) return;
  current_->time += took;
  current_->rows = all_rows;
  if (ended_in != nullptr) end(std::exchange(current_, nullptr), std::nullopt, *ended_in);
}

void StatementMeter::ended(const Status& status, uint64_t rows, const RunningTransaction& transaction) {
  if (status.ok()) fetched(services_.clock.monotonic() - begun_, rows, &transaction);
  else failed(status.error().code, &transaction, begun_);
}

void StatementMeter::failed(ErrorCode error, const RunningTransaction* transaction, env::Duration asked) {
  if (!std::exchange(working_, false) || current_ == nullptr || transaction == nullptr) return;
  current_->time += services_.clock.monotonic() - asked;
  end(std::exchange(current_, nullptr), error, *transaction);
}

void StatementMeter::discard() {
  if (std::exchange(working_, false)) current_ = nullptr;
}

void StatementMeter::committed(std::optional<ErrorCode> error, const RunningTransaction& transaction,
                               env::Duration asked) {
  if (current_ != nullptr && result_) end(std::exchange(current_, nullptr), std::nullopt, transaction);
  const std::shared_ptr<StatementRun> write = last_write_;
  close_all(&transaction);
  if (write == nullptr) return;
  if (services_.statistics_shard != nullptr)
    services_.statistics_shard->record_commit(*write, transaction.origin().identity, error);
  log_if_slow("commit", *write, services_.clock.monotonic() - asked, error, transaction);
}

void StatementMeter::close_all(const RunningTransaction* transaction) {
  if (transaction != nullptr) {
    if (current_ != nullptr && result_) end(current_, std::nullopt, *transaction);
    for (auto& [result, run] : others_) end(std::move(run), std::nullopt, *transaction);
  }
  others_.clear();
  current_ = last_write_ = nullptr;
  working_ = false;
}

// Graft Browser and the shell mark what they read for themselves, which would crowd out the applications' statements.
static bool is_internal_read(const StatementRun& run, const TransactionOrigin& origin) {
  const auto is_mark = [](const auto& entry) { return entry.first == "graft.internal"; };
  return std::ranges::any_of(origin.metadata, is_mark) && run.prepared->type() == cypher::QueryType::kRead;
}

void StatementMeter::end(std::shared_ptr<StatementRun> run, std::optional<ErrorCode> error,
                         const RunningTransaction& transaction) {
  if (run->prepared == nullptr || !is_measured(*run->prepared) || is_sent_elsewhere(error)) return;
  const TransactionOrigin& origin = transaction.origin();
  if (services_.statistics_shard != nullptr && !is_internal_read(*run, origin))
    services_.statistics_shard->record(*run, origin.identity, error, origin.wall);
  log_if_slow("statement", *run, run->time, error, transaction);
  if (result_ != -1 && run->prepared->type() != cypher::QueryType::kRead) last_write_ = std::move(run);
}

static std::string disk_use_text(const env::DiskUse& use) {
  std::string text;
  if (use.page_faults > 0)
    text =
        fmt::format(", {} page faults, {} ms of disk waits", use.page_faults, use.wait / std::chrono::milliseconds(1));
  if (use.written_bytes > 0) text += fmt::format(", {} KiB written", (use.written_bytes + 1023) / 1024);
  return text;
}

void StatementMeter::log_if_slow(std::string_view what, const StatementRun& run, env::Duration time,
                                 std::optional<ErrorCode> error, const RunningTransaction& transaction) const {
  constexpr size_t kMetadataBytes = 500;
  if (services_.limits.slow_time == env::Duration(0) || time < services_.limits.slow_time) return;
  const TransactionOrigin& origin = transaction.origin();
  const std::string line = fmt::format(
      "{} of {} ms, {} rows, {} KiB{}, {}; database {}, user {} from {}, metadata {}: {}", what,
      time / std::chrono::milliseconds(1), run.rows, run.report.memory_bytes() >> 10,
      disk_use_text(run.report.disk_use()), error ? neo4j_status(*error) : "ok", transaction.database(), origin.user,
      origin.client_address, abbreviated(graph::to_text(graph::Value::map(transaction.metadata())), kMetadataBytes),
      run.prepared->shape().text);
  env::trace(env::TraceLevel::kInfo, "slow", "{}", escape_controls(line));
}

}  // namespace graft::server
