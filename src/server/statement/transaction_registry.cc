#include "server/statement/transaction_registry.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "server/statement/database_choice.h"

namespace graft::server {
namespace {

constexpr std::string_view kInfix = "-transaction-";

}  // namespace

RunningTransaction::RunningTransaction(std::shared_ptr<TransactionRegistry> registry, uint64_t number,
                                       TransactionOrigin origin, OnEnd on_end)
    : registry_(std::move(registry)), number_(number), origin_(std::move(origin)), on_end_(std::move(on_end)) {}

RunningTransaction::~RunningTransaction() {
  leave_tenant();
  registry_->leave(number_);
}

bool RunningTransaction::join_tenant(Tenant& tenant, uint64_t most) {
  if (tenant_.load() == &tenant) return true;
  if (!tenant.add_transaction(most)) return false;
  if (Tenant* former = tenant_.exchange(&tenant)) former->remove_transaction();
  return true;
}

void RunningTransaction::leave_tenant() {
  if (Tenant* former = tenant_.exchange(nullptr)) former->remove_transaction();
}

std::string RunningTransaction::name() const { return TransactionRegistry::name(database(), number_); }

void RunningTransaction::note_database(const graph::DatabaseRecord& database, bool uses_graph) {
  MutexLock lock(mutex_);
  database_ = database.name;
  if (uses_graph) used_graph_ = database.number;
}

std::string RunningTransaction::database() const {
  MutexLock lock(mutex_);
  return database_;
}

std::optional<graph::DatabaseNo> RunningTransaction::used_graph() const {
  MutexLock lock(mutex_);
  return used_graph_;
}

graph::Map RunningTransaction::metadata() const {
  MutexLock lock(mutex_);
  return metadata_.value_or(origin_.metadata);
}

graph::CommitAuthor RunningTransaction::author() const {
  constexpr size_t kMaxMetadataBytes = 16 << 10;  // it goes into the log entry of each commit
  graph::CommitAuthor author{origin_.user,
                             {},
                             origin_.client_address,
                             origin_.request_address,
                             static_cast<uint64_t>(origin_.wall / std::chrono::microseconds(1)),
                             origin_.impersonator};
  if (!origin_.identity.empty()) author.identity_hash = checksum64(origin_.identity);
  if (!origin_.impersonator_identity.empty()) author.impersonator_hash = checksum64(origin_.impersonator_identity);
  if (graph::Map entries = metadata(); !entries.empty())
    graph::encode_value(graph::Value::map(std::move(entries)), &author.metadata);
  if (author.metadata.size() > kMaxMetadataBytes) {
    const auto bytes = static_cast<int64_t>(std::exchange(author.metadata, {}).size());
    graph::encode_value(graph::Value::map({{"omittedBytes", graph::Value::integer(bytes)}}), &author.metadata);
  }
  return author;
}

void RunningTransaction::set_metadata(graph::Map metadata) {
  MutexLock lock(mutex_);
  metadata_ = std::move(metadata);
}

void RunningTransaction::query_begins(std::string text, env::Duration wall, env::Duration monotonic,
                                      std::shared_ptr<Canceller> canceller) {
  MutexLock lock(mutex_);
  query_ = {registry_->next_query(), std::move(text), wall, monotonic, true};
  canceller_ = std::move(canceller);
  if (terminated_) canceller_->cancel(ErrorCode::kTransactionTerminated);
}

void RunningTransaction::query_ended() {
  MutexLock lock(mutex_);
  query_.running = false;
  canceller_ = nullptr;
}

void RunningTransaction::warn(cypher::Notification warning) {
  constexpr size_t kMaxWarnings = 20;
  MutexLock lock(mutex_);
  if (warnings_.size() < kMaxWarnings &&
      std::ranges::count(warnings_, warning.description, &cypher::Notification::description) == 0)
    warnings_.push_back(std::move(warning));
}

std::vector<cypher::Notification> RunningTransaction::take_warnings() {
  MutexLock lock(mutex_);
  return std::exchange(warnings_, {});
}

bool RunningTransaction::terminate() {
  {
    MutexLock lock(mutex_);
    if (terminated_) return false;
    terminated_ = true;
    if (canceller_ != nullptr) canceller_->cancel(ErrorCode::kTransactionTerminated);
  }
  on_end_({ErrorCode::kTransactionTerminated, Canceller::kTerminatedMessage});
  return true;
}

void RunningTransaction::check_database(const graph::GraphView& newest, env::Duration now) const {
  const std::optional<graph::DatabaseNo> used = used_graph();
  if (!used || *used > graph::database_counts(newest).last_number) return;
  const std::optional<graph::DatabaseRecord> record = graph::database_by_number(newest, *used);
  if (const auto limit_ms = record ? record->options.limits.timeout_ms : std::nullopt;
      limit_ms && now - origin_.monotonic > std::chrono::milliseconds(*limit_ms)) {
    return on_end_({ErrorCode::kTimeout,
                    "The transaction has been open for longer than the database's option "
                    "transactionTimeout allows. Split it, or raise the limit.",
                    ErrorDetail::kInterrupted});
  }
  const Status online = record ? graph::check_online(*record) : Status(lost_database_error(newest, database()));
  if (online.ok() || newest.pin_cancelled()) return;  // damaged pages read as absent
  const Error& why = online.error();
  on_end_(is_retryable(why.code) ? why : Error{ErrorCode::kTransactionTerminated, why.message});
}

bool RunningTransaction::terminated() const {
  MutexLock lock(mutex_);
  return terminated_;
}

RunningTransaction::Query RunningTransaction::query() const {
  MutexLock lock(mutex_);
  Query query = query_;
  if (canceller_ != nullptr) query.bytes = canceller_->memory_bytes();
  return query;
}

std::shared_ptr<RunningTransaction> TransactionRegistry::enter(TransactionOrigin origin,
                                                               RunningTransaction::OnEnd on_end) {
  const uint64_t number = ++transactions_;
  auto transaction =
      std::make_shared<RunningTransaction>(shared_from_this(), number, std::move(origin), std::move(on_end));
  Stripe& stripe = stripes_[number % kStripes];
  MutexLock lock(stripe.mutex);
  stripe.running.emplace(number, transaction);
  return transaction;
}

void TransactionRegistry::leave(uint64_t number) {
  Stripe& stripe = stripes_[number % kStripes];
  MutexLock lock(stripe.mutex);
  stripe.running.erase(number);
}

std::vector<std::shared_ptr<RunningTransaction>> TransactionRegistry::all() const {
  std::vector<std::shared_ptr<RunningTransaction>> alive;  // released outside the locks: destruction unregisters
  for (const Stripe& stripe : stripes_) {
    MutexLock lock(stripe.mutex);
    for (const auto& [number, weak] : stripe.running) {
      if (auto transaction = weak.lock()) alive.push_back(std::move(transaction));
    }
  }
  std::ranges::sort(alive, {}, &RunningTransaction::number);
  return alive;
}

std::shared_ptr<RunningTransaction> TransactionRegistry::find(uint64_t number) const {
  const Stripe& stripe = stripes_[number % kStripes];
  MutexLock lock(stripe.mutex);
  const auto found = stripe.running.find(number);
  return found == stripe.running.end() ? nullptr : found->second.lock();
}

std::string TransactionRegistry::next_name(std::string_view database) { return name(database, ++transactions_); }

uint64_t TransactionRegistry::next_query() { return ++queries_; }

std::string TransactionRegistry::name(std::string_view database, uint64_t number) {
  return fmt::format("{}{}{}", database, kInfix, number);
}

uint64_t TransactionRegistry::number(std::string_view name) {
  const size_t at = name.rfind(kInfix);
  if (at == std::string_view::npos || at == 0) return 0;
  const std::string_view digits = name.substr(at + kInfix.size());
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return error == std::errc() && end == digits.data() + digits.size() ? number : 0;
}

}  // namespace graft::server
