#include "sim/client/driver.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::sim {
namespace {

namespace request = server::bolt_request;
using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr int kAttempts = 3;  // apart from those that end in a conflict

std::string address_of(const std::string& host) { return env::Address{host, kBoltPort}.to_string(); }

bool drivers_retry(std::string_view status) {
  return status.starts_with("Neo.TransientError.") || status == neo4j_status(ErrorCode::kNotLeader);
}

// No injected fault explains these errors: the workload's statement is wrong, or the server has misread it.
bool is_never_right(std::string_view status) {
  constexpr ErrorCode kCodes[] = {ErrorCode::kSyntax, ErrorCode::kSemantic, ErrorCode::kParameterMissing,
                                  ErrorCode::kAccessMode, ErrorCode::kRequestInvalid};
  return std::ranges::any_of(kCodes, [&](ErrorCode code) { return status == neo4j_status(code); });
}

const graph::Value& field_of(const graph::Value& map, std::string_view key) {
  const graph::Value* field = map.find(key);
  GRAFT_CHECK(field != nullptr);
  return *field;
}

}  // namespace

void Driver::execute(Transaction transaction, std::function<void(const Completion&)> done) {
  GRAFT_CHECK(done_ == nullptr && (transaction.is_explicit || transaction.queries.size() == 1));
  transaction_ = std::move(transaction);
  done_ = std::move(done);
  first_term_ = cluster_.leader_term();
  attempts_ = 0;
  attempt();
}

std::string Driver::describe() const {
  if (done_ == nullptr) return {};
  return fmt::format("[{} on {}, {} of {} statements sent{}]", transaction_.queries[0].text, completion_.server,
                     completion_.results.size(), transaction_.queries.size(), commit_sent_ ? ", and the commit" : "");
}

// ---- finding a server

void Driver::attempt() {
  ++attempts_;
  attempt_began_ = cluster_.scheduler().now();
  completion_ = {.received = std::move(completion_.received), .conflicts = std::move(completion_.conflicts)};
  commit_sent_ = false;
  fetch_size_ = random_.chance(0.15) ? static_cast<int64_t>(random_.between(1, 3)) : -1;
  if (!transaction_.host.empty()) return connect(transaction_.host, [this] { begin(); });
  if (scheme_ == Scheme::kDirect) {
    if (direct_host_.empty() || random_.chance(0.3)) direct_host_ = any_member();
    return connect(direct_host_, [this] { begin(); });
  }
  const RoutingTable& table = routing_table();
  if (table.expires > cluster_.scheduler().now() && !candidates().empty())
    return connect(any_of(candidates()), [this] { begin(); });
  connect(table.routers.empty() ? any_member() : any_of(table.routers), [this] { fetch_routing_table(); });
}

// Picks a random member, like a DNS name that resolves to all members.
std::string Driver::any_member() {
  std::vector<std::string> hosts;
  for (int i = 0; i < cluster_.size(); i++) {
    if (cluster_.machine(i).member) hosts.push_back(cluster_.machine(i).host);
  }
  return any_of(hosts);
}

std::string Driver::any_of(const std::vector<std::string>& hosts) { return hosts.at(random_.below(hosts.size())); }

Driver::RoutingTable& Driver::routing_table() {
  return tables_[fmt::format("{} {} {}", transaction_.user, transaction_.impersonated, transaction_.database)];
}

std::vector<std::string>& Driver::candidates() {
  RoutingTable& table = routing_table();
  return transaction_.read_only ? table.readers : table.writers;
}

void Driver::connect(const std::string& host, std::function<void()> then) {
  completion_.server = host;
  std::shared_ptr<ClientConnection>& pooled = connections_[transaction_.user + " " + host];
  logged_in_ = pooled != nullptr && !pooled->is_lost();
  if (!logged_in_) pooled = std::make_shared<ClientConnection>(cluster_.scheduler());
  connection_ = pooled;
  if (logged_in_) return then();
  connection_->connect(cluster_.client_transport(), {host, kBoltPort});
  ask({request::hello("graft_sim", scheme_ == Scheme::kRouting ? address_of(host) : ""),
       request::logon(transaction_.user, kPassword)},
      [this, then = std::move(then)](const Responses&) {
        logged_in_ = true;
        then();
      });
}

void Driver::fetch_routing_table() {
  ask({request::route(address_of(completion_.server), options())}, [this](const Responses& responses) {
    cluster_.report().count("routing tables");
    const graph::Value& answer = field_of(responses[0].summary.body, "rt");
    RoutingTable table;
    table.expires = cluster_.scheduler().now() + std::chrono::seconds(field_of(answer, "ttl").as_integer());
    for (const graph::Value& servers : field_of(answer, "servers").as_list()) {
      const std::string_view role = field_of(servers, "role").as_string();
      std::vector<std::string>& hosts = role == "WRITE"  ? table.writers
                                        : role == "READ" ? table.readers
                                                         : table.routers;
      for (const graph::Value& address : field_of(servers, "addresses").as_list())
        hosts.emplace_back(address.as_string().substr(0, address.as_string().rfind(':')));
    }
    routing_table() = std::move(table);
    if (candidates().empty()) return attempt_failed(true);
    connect(any_of(candidates()), [this] { begin(); });
  });
}

void Driver::forget_host() {
  direct_host_.clear();
  for (auto& [database, table] : tables_) {
    for (std::vector<std::string>* hosts : {&table.writers, &table.readers, &table.routers})
      std::erase(*hosts, completion_.server);
  }
}

// ---- the transaction

request::Options Driver::options() const {
  request::Options options;
  options.database = transaction_.database;
  options.read_only = transaction_.read_only;
  if (transaction_.sends_bookmark) options.bookmark = bookmark_;
  if (transaction_.timeout > Duration::zero())
    options.more.emplace_back("tx_timeout", graph::Value::integer(transaction_.timeout / milliseconds(1)));
  if (!transaction_.impersonated.empty())
    options.more.emplace_back("imp_user", graph::Value::string(transaction_.impersonated));
  if (!transaction_.metadata.empty())
    options.more.emplace_back("tx_metadata", graph::Value::map(transaction_.metadata));
  return options;
}

void Driver::begin() {
  if (!transaction_.is_explicit) return run_next({});
  if (random_.chance(0.5)) return run_next({request::begin(options())});  // as execute_query does
  ask({request::begin(options())}, [this](const Responses&) { run_next({}); });
}

// requests: sent along, ahead of the query.
void Driver::run_next(std::vector<std::string> requests) {
  const Query& query = transaction_.queries[completion_.results.size()];
  graph::Map parameters = query.parameters;
  if (query.derived_parameters != nullptr)
    std::ranges::move(query.derived_parameters(completion_.results), std::back_inserter(parameters));
  requests.push_back(
      request::run(query.text, std::move(parameters), transaction_.is_explicit ? request::Options() : options()));
  requests.push_back(request::pull(fetch_size_));
  commit_sent_ = !transaction_.is_explicit;
  completion_.results.emplace_back();
  ask(requests, [this](Responses responses) { pulled(std::move(responses.back())); });
}

void Driver::pulled(Response response) {
  std::ranges::move(response.rows, std::back_inserter(completion_.results.back()));
  if (const graph::Value* more = response.summary.body.find("has_more"); more != nullptr && more->as_boolean())
    return ask({request::pull(fetch_size_)}, [this](Responses responses) { pulled(std::move(responses.back())); });
  if (!transaction_.is_explicit) return committed(response.summary);
  // The application's own work. Now and then it outlasts many commits, a checkpoint or an election.
  const auto usual_us = static_cast<uint64_t>(transaction_.longest_pause / microseconds(1));
  const Duration pause = microseconds(random_.below(random_.chance(0.05) ? 400'000 : usual_us));
  cluster_.scheduler().after(
      pause, [this] { completion_.results.size() < transaction_.queries.size() ? run_next({}) : end_explicit(); });
}

void Driver::end_explicit() {
  if (transaction_.dies_after) {
    cluster_.report().count("clients that died in a transaction");
    cluster_.scheduler().after(*transaction_.dies_after, [this] {
      connection_->abort();
      finish(Outcome::kFailed);
    });
    return;
  }
  if (transaction_.rolls_back)
    return ask({request::rollback()}, [this](const Responses&) { finish(Outcome::kFailed); });
  commit_sent_ = !connection_->is_lost();
  ask({request::commit()}, [this](const Responses& responses) { committed(responses[0].summary); });
}

void Driver::committed(const server::BoltReply& summary) {
  const Result<replication::Position> position = replication::parse_bookmark(summary.text("bookmark"));
  if (!position.ok()) {
    cluster_.report().violation(
        fmt::format("{} gave no valid bookmark: {}", completion_.server, position.error().message));
    return finish(Outcome::kUnknown);
  }
  completion_.index = position->index;
  if (transaction_.sends_bookmark && position->index < bookmark_index_) {
    cluster_.report().violation(fmt::format("a transaction on {} with the bookmark of log index {} was served at {}",
                                            completion_.server, bookmark_index_, position->index));
  }
  if (position->index > bookmark_index_) {
    bookmark_ = summary.text("bookmark");
    bookmark_index_ = position->index;
  }
  finish(Outcome::kCommitted);
}

// ---- errors

void Driver::ask(const std::vector<std::string>& requests, std::function<void(Responses)> then) {
  connection_->exchange(requests, [this, then = std::move(then)](Result<Responses> responses) {
    completion_.received += connection_->take_received();
    if (!responses.ok()) {
      if (responses.error().code == ErrorCode::kRequestInvalid)
        cluster_.report().violation(
            fmt::format("{} broke the protocol: {}", completion_.server, responses.error().message));
      cluster_.report().count("connections lost or refused");
      forget_host();
      return commit_sent_ ? finish(Outcome::kUnknown) : attempt_failed(true);
    }
    for (const Response& response : *responses) {
      if (response.summary.tag != server::ReplyTag::kSuccess) return refused(response.summary);
    }
    then(std::move(responses).value());
  });
}

void Driver::refused(const server::BoltReply& failure) {
  completion_.status = failure.status();
  completion_.message = failure.text("message");
  const std::string& status = completion_.status;
  cluster_.report().count("answer: " + status);
  env::trace(env::TraceLevel::kDebug, "client", "{} answered '{}' in '{}' with {}: {}", completion_.server,
             transaction_.queries[0].text, transaction_.database, status, failure.text("message"));
  if (status.empty() || (is_never_right(status) && !transaction_.may_be_malformed))
    cluster_.report().violation(
        fmt::format("{} answered '{}': {}", completion_.server, status, failure.text("message")));
  if (status == neo4j_status(ErrorCode::kConflict))
    completion_.conflicts.push_back(cluster_.scheduler().latest_seen() - attempt_began_);
  if (status == neo4j_status(ErrorCode::kUnavailable)) forget_host();
  if (status == neo4j_status(ErrorCode::kNotLeader)) std::erase(routing_table().writers, completion_.server);
  const auto end_attempt = [this](const Result<Responses>&) {
    const bool unknown = transaction_.in_batches || completion_.status == neo4j_status(ErrorCode::kUnknownOutcome);
    commit_sent_&& unknown ? finish(Outcome::kUnknown) : attempt_failed(drivers_retry(completion_.status));
  };
  if (!logged_in_) connection_->abort();
  connection_->exchange({request::reset()}, end_attempt);
}

// The attempt had no effect. Drivers do not repeat an auto-commit statement that they have sent.
void Driver::attempt_failed(bool retriable) {
  const bool gives_up =
      attempts_ >= kAttempts + std::ssize(completion_.conflicts) || completion_.conflicts.size() >= kMaxConflicts;
  if (!retriable || gives_up || (commit_sent_ && !transaction_.is_explicit)) return finish(Outcome::kFailed);
  cluster_.report().count("retries");
  cluster_.scheduler().after(milliseconds(random_.between(1, 60)) * attempts_, [this] { attempt(); });
}

void Driver::finish(Outcome outcome) {
  completion_.outcome = outcome;
  completion_.attempts = attempts_;
  completion_.leader_changed = first_term_ == 0 || first_term_ != cluster_.leader_term();
  connection_ = nullptr;
  cluster_.scheduler().after(Duration::zero(), [this] {
    const Completion completion = std::exchange(completion_, {});
    std::exchange(done_, nullptr)(completion);
  });
}

}  // namespace graft::sim
