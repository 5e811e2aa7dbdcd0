// PULL and DISCARD: rows as the client reads them.

#include <algorithm>

#include <fmt/format.h>

#include "server/bolt/summary.h"
#include "server/session/session.h"

namespace graft::server {
namespace {

// A worker produces this much before the client gets it; the connection holds about as much again.
constexpr size_t kBatchRows = 4096;
constexpr size_t kBatchBytes = 256 * 1024;

const char* type_text(cypher::QueryType type) {
  switch (type) {
    case cypher::QueryType::kRead: return "r";
    case cypher::QueryType::kReadWrite: return "rw";
    case cypher::QueryType::kWrite: return "w";
    default: return "s";
  }
}

graph::Value graph_of_result(const cypher::PreparedQuery& prepared, const DatabaseChoice& database,
                             const DriverTraits& driver) {
  if (!driver.reads_graph_of_result) return graph::Value::string(database.name());
  const bool reads_several =
      prepared.type() == cypher::QueryType::kRead && prepared.effects().has(cypher::Effect::kHasParts);
  return reads_several ? graph::Value() : graph::Value::string(database.full_name());
}

// The metadata of a result's last SUCCESS. took: since RUN.
graph::Map summary(const StatementResult& result, graph::Value database, env::Duration took,
                   const NotificationFilter& notifications, BoltVersion version, RunningTransaction& entry) {
  using graph::Value;
  const cypher::PreparedQuery& prepared = *result.prepared();
  graph::Map metadata;
  metadata.reserve(6);
  metadata.emplace_back("type", Value::string(type_text(prepared.type())));
  metadata.emplace_back("db", std::move(database));
  metadata.emplace_back("t_last", Value::integer(std::chrono::duration_cast<std::chrono::milliseconds>(took).count()));
  if (result.counters().contains_updates() || result.counters().contains_system_updates())
    metadata.emplace_back("stats", stats_value(result.counters()));
  const bool profiled = prepared.mode() == cypher::QueryMode::kProfile;
  if (result.plan()) metadata.emplace_back(profiled ? "profile" : "plan", plan_value(*result.plan(), profiled));
  std::vector<cypher::Notification> all = prepared.notifications();
  for (cypher::Notification& warning : entry.take_warnings()) all.push_back(std::move(warning));
  const bool has_result = !prepared.columns().empty() && prepared.mode() != cypher::QueryMode::kExplain;
  add_notifications(notifications.filter(all), version, has_result, result.had_rows(), &metadata);
  return metadata;
}

}  // namespace

void Session::handle_fetch(const FetchRequest& request) {
  if (const auto over = transaction_ != nullptr ? transaction_->over() : statement_->over()) return fail(*over);
  Fetch fetch;
  fetch.request = request;
  fetch.left = request.n;
  if (transaction_ == nullptr) {
    fetch.result = statement_->result();
  } else {
    fetch.qid = request.qid == -1 ? transaction_->last_result() : request.qid;
    fetch.result = transaction_->result(fetch.qid);
    if (fetch.result == nullptr)
      return fail({ErrorCode::kRequestInvalid, fmt::format("There is no open result with qid {}.", fetch.qid)});
  }
  // A write has already run to completion. A read need not, unless its client waits for the profile.
  const bool is_profiled = fetch.result->prepared()->mode() == cypher::QueryMode::kProfile;
  if (request.discard && request.n == -1 && !fetch.result->runs_batches() && !is_profiled) {
    fetch.result->rows().clear();
    fetch.result->abandon();
  }
  fetch_ = std::move(fetch);
  meter_.fetches(fetch_->qid);
  fetch_more();
}

void Session::fetch_more() {
  if (transaction_ != nullptr) transaction_->note_fetch();
  while (true) {
    StatementResult& result = *fetch_->result;
    const size_t wanted = fetch_->left == -1 ? SIZE_MAX : static_cast<size_t>(fetch_->left);
    const size_t taken = result.tell_rows(wanted, kBatchBytes, fetch_->request.discard ? nullptr : channel_.records());
    if (fetch_->left != -1) fetch_->left -= static_cast<int64_t>(taken);
    if (result.exhausted() || fetch_->left == 0) return end_fetch();
    if (channel_.is_clogged()) {
      channel_.flush();
      begin_wait(Wait::kClient);
      return;
    }
    if (result.rows().rows() > 0) continue;
    channel_.flush();
    const size_t rows = std::min(kBatchRows, wanted - taken);
    auto then = [this](const Status& status) { status.ok() ? fetch_more() : fail(status.error()); };
    return transaction_ != nullptr ? transaction_->produce(fetch_->result, rows, kBatchBytes, std::move(then))
                                   : statement_->produce(rows, kBatchBytes, std::move(then));
  }
}

void Session::end_fetch() {
  const Fetch fetch = *std::exchange(fetch_, std::nullopt);
  StatementResult& result = *fetch.result;
  const env::Duration now = services_.clock.monotonic();
  meter_.fetched(now - last_request_, result.rows_told(), result.exhausted() ? entry_.get() : nullptr);
  if (transaction_ != nullptr) routing_.tell_keeper(fetch.qid);
  if (!result.exhausted()) return channel_.succeed({{"has_more", graph::Value::boolean(true)}});
  const DatabaseChoice& database = transaction_ != nullptr ? transaction_->database() : statement_->database();
  graph::Map metadata = summary(result, graph_of_result(*result.prepared(), database, driver_), now - meter_.begun(),
                                notifications_, channel_.version(), *entry_);
  if (transaction_ == nullptr) {
    metadata.emplace_back("bookmark", graph::Value::string(statement_->bookmark()));
    statement_ = nullptr;
    entry_ = nullptr;
    state_ = State::kReady;
  } else {
    if (!fetch.request.discard) result.tell_end();
    transaction_->close_result(fetch.qid);
    entry_->query_ended();
  }
  channel_.succeed(metadata);
}

}  // namespace graft::server
