#include "tools/client/client.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "env/posix/shared/open_directory.h"
#include "env/posix/terminal.h"
#include "server/bolt/messages.h"
#include "tables/answer_parts.h"

namespace graft::tools {

namespace bolt_request = server::bolt_request;

namespace {

// may_run_twice: also after an unknown outcome.
Status retry_for_a_while(bool may_run_twice, const std::function<Status()>& attempt) {
  for (env::Duration delay = std::chrono::milliseconds(50);; delay *= 2) {
    Status done = attempt();
    if (done.ok() || delay > std::chrono::seconds(15)) return done;
    if (!is_retryable(done.error().code) && !(may_run_twice && done.error().code == ErrorCode::kUnknownOutcome))
      return done;
    env::pause_for(delay);
  }
}

RecordHandler decoding_rows(const RowHandler& on_row) {
  return [&on_row](std::string_view message) -> Status {
    if (!on_row) return {};
    GRAFT_TRY_ASSIGN(const server::BoltReply record, server::BoltReply::decode(message));
    return on_row(record.body.as_list());
  };
}

}  // namespace

Result<Client> Client::connect(const Target& given, Mode mode) {
  Target target = given;
  if (!given.directory.empty()) {
    // A token or a certificate in the environment is meant for another server.
    target = {.user = given.user, .database = given.database, .allow_stale = given.allow_stale};
    GRAFT_TRY_ASSIGN(target.uri, env::open_directory(given.directory, /*needs_data=*/mode == Mode::kRead));
  }
  GRAFT_TRY_ASSIGN(Uri uri, parse_uri(target.uri));
  if (target.certificate.chain.empty() && !target.certificate.key.empty())
    return Error{ErrorCode::kInvalidArgument, "--client-key needs its certificate: give --client-cert"};
  if (!target.certificate.chain.empty() && uri.tls == env::ClientTls::kOff)
    return Error{ErrorCode::kInvalidArgument, "--client-cert needs TLS: add +s or +ssc to the scheme of --uri"};
  const char* known = std::getenv(target.password_variable);
  if (known == nullptr && !given.directory.empty() && target.user == Target().user) known = "";
  const std::string prompt = target.user.empty() ? "Password at " + target.uri : "Password of " + target.user;
  GRAFT_TRY_ASSIGN(const std::string token, target.token());
  std::string password = !token.empty() ? "" : known != nullptr ? known : env::ask_password(prompt + ": ").value_or("");
  Client client(target, std::move(uri), std::move(password), mode);
  GRAFT_TRY(client.reconnect());
  if (mode == Mode::kRead && client.is_graft_) GRAFT_TRY(client.confirm_with_leader());
  return client;
}

// A read in the access mode WRITE is linearizable on any member. Its bookmark makes all later reads at least as new.
Status Client::confirm_with_leader() {
  const Status confirmed = on_any_member([this]() -> Status {
    GRAFT_TRY(ask(bolt_request::run("SHOW CURRENT USER", {}, {.database = "system"})));
    return ask(bolt_request::pull());
  });
  if (confirmed.ok() || !is_retryable(confirmed.error().code)) return confirmed;
  if (!target_.allow_stale) {
    return Error{confirmed.error().code,
                 "no leader confirms that this member has the latest writes, so nothing was copied. Try again, or "
                 "rescue what the member has with --allow-stale. The cause: " +
                     confirmed.error().message};
  }
  is_stale_ = true;
  move_to_furthest_member();
  fmt::print(stderr, "Warning: no leader confirms this member, so the copy may lack the latest writes.\n");
  return {};
}

Client Client::session_in(std::string_view database) const {
  Client other(target_, uri_, password_, mode_);
  other.target_.database = database;
  other.is_graft_ = is_graft_;
  return other;
}

Status Client::reconnect() {
  std::string reasons;
  bool all_refused = true;  // each reason has its own remedy
  for (const env::Address& address : uri_.addresses) {
    const Status in = log_in(address);
    if (in.ok() && (!uri_.routing || is_tugraph_)) return {};  // a single TuGraph hangs up on ROUTE
    if (in.ok()) return is_graft_ ? learn_members(address) : move_to_neo4j_writer(address);
    if (in.error().code == ErrorCode::kInvalidArgument) return in;
    if (in.error().code == ErrorCode::kUnauthorized && in.error().message.starts_with("The public password")) return in;
    if (in.error().code == ErrorCode::kUnauthorized)
      return Error{in.error().code,
                   "the login of " + target_.user + " was refused: check --user and " + target_.password_variable};
    all_refused = all_refused && in.error().code == ErrorCode::kForbidden;
    reasons += (reasons.empty() ? "" : ", ") + address.to_string() + " (" + in.error().message + ")";
  }
  if (all_refused) return Error{ErrorCode::kForbidden, "cannot connect to " + reasons};
  return Error{ErrorCode::kUnavailable, "cannot connect to " + reasons + ": check --uri, and that the server runs"};
}

Status Client::log_in(const env::Address& address) {
  GRAFT_TRY_ASSIGN(auto connection, BoltConnection::open(address, uri_.tls, target_.certificate));
  GRAFT_TRY_ASSIGN(const std::string token, target_.token());
  const Status in = connection->log_in(target_.user, password_, token);
  if (!token.empty() && !in.ok() &&
      (in.error().code == ErrorCode::kUnauthorized || in.error().code == ErrorCode::kTokenExpired))
    return Error{ErrorCode::kInvalidArgument, in.error().message};  // no other member would take it
  if (in.ok() || in.error().code == ErrorCode::kUnauthorized) target_.user = connection->user();
  GRAFT_TRY(in);
  if (mode_ == Mode::kWrite && !connection->is_graft())
    return Error{ErrorCode::kInvalidArgument, address.to_string() + " is not a Graft server: check --uri"};
  is_graft_ = connection->is_graft();
  is_tugraph_ = connection->is_tugraph();
  if (is_tugraph_ && target_.database.empty()) target_.database = "default";  // TuGraph has no home database
  sends_instants_ = connection->sends_instants();
  address_ = address;
  connection_ = std::move(connection);
  return {};
}

// A member of Neo4j's cluster need not hold the database, and only the writer is sure to have its last commit.
Status Client::move_to_neo4j_writer(const env::Address& current) {
  const auto reply = connection_->ask(bolt_request::route(current.to_string(), {.database = target_.database}));
  if (!reply.ok()) {
    connection_ = nullptr;
    return reply.error();
  }
  std::string writer;
  std::set<std::string_view> members;
  for (const graph::Value& servers : items_of(part_of(part_of(reply->body, "rt"), "servers"))) {
    for (const graph::Value& address : items_of(part_of(servers, "addresses"))) {
      members.insert(text_of(address));
      if (text_of(part_of(servers, "role")) == "WRITE") writer = text_of(address);
    }
  }
  // A sole member's address may mean another server here.
  const Result<Uri> uri = parse_uri(writer);
  if (members.size() <= 1 || (uri.ok() && (uri->addresses.front() == current || log_in(uri->addresses.front()).ok())))
    return {};
  if (target_.allow_stale) return {};
  connection_ = nullptr;
  return Error{ErrorCode::kUnavailable,
               "the cluster's writer cannot be reached, and another member may lack the latest writes. Give the "
               "writer's address with bolt://, or accept that with --allow-stale"};
}

// From the routing table, which has the addresses that are meant for clients. Unlike ROUTE, the procedure does not wait
// for a leader.
Status Client::learn_members(env::Address current) {
  GRAFT_TRY_ASSIGN(const auto answer, system_rows("CALL dbms.routing.getRoutingTable({}) YIELD servers"));
  std::vector<graph::List> table;  // an address, and whether it takes writes
  for (const graph::Value& servers : answer.at(0)[0].as_list()) {
    const bool writes = servers.find("role")->as_string() == "WRITE";
    for (const graph::Value& address : servers.find("addresses")->as_list())
      table.push_back({address, graph::Value::boolean(writes)});
  }
  const auto is_first = [&table](const graph::List& row) { return row[0].as_string() == table[0][0].as_string(); };
  if (std::ranges::all_of(table, is_first)) return {};  // a sole member's address may mean another server here
  bool searching = mode_ == Mode::kWrite;
  for (const graph::List& row : table) {
    const Result<Uri> member = parse_uri(row[0].as_string());
    if (!member.ok()) continue;
    const env::Address& address = member->addresses.front();
    if (std::ranges::count(uri_.addresses, address) == 0) uri_.addresses.push_back(address);
    // If the leader cannot be reached, the current member forwards writes to it. A member that is cut off names all
    // others as writers: any that knows a leader will do.
    if (searching && row[1].as_boolean() && address != current && log_in(address).ok()) {
      GRAFT_TRY_ASSIGN(const auto members, system_rows("CALL db.bolt.listRaftNodes() YIELD is_leader"));
      searching = std::ranges::none_of(members, [](const graph::List& other) { return other[0].as_boolean(); });
    }
  }
  return {};
}

// For questions about the cluster, which must not depend on the state of the target's database.
Result<std::vector<graph::List>> Client::system_rows(std::string_view statement) {
  std::string database = std::exchange(target_.database, "system");
  Result<std::vector<graph::List>> answer = rows(statement);
  target_.database = std::move(database);
  return answer;
}

Status Client::ask(std::string_view request, const RecordHandler& on_record) {
  if (connection_ == nullptr) {
    if (in_transaction_) return Error{ErrorCode::kTransactionTerminated, "an earlier error has ended the transaction"};
    GRAFT_TRY(reconnect());
  }
  Result<server::BoltReply> answer = connection_->ask(request, on_record);
  if (!answer.ok() &&
      answer.error().code == ErrorCode::kTokenExpired) {  // nothing has begun; the file may have a new one
    connection_ = nullptr;
    GRAFT_TRY(reconnect());
    answer = connection_->ask(request, on_record);
  }
  if (!answer.ok()) {
    const bool in_doubt = request == bolt_request::commit() && mode_ == Mode::kWrite && connection_->is_lost();
    connection_ = nullptr;
    if (!in_doubt) return answer.error();
    return Error{ErrorCode::kUnknownOutcome, "the outcome of a commit is unknown: " + answer.error().message};
  }
  if (const std::string_view bookmark = answer->text("bookmark"); !bookmark.empty()) bookmark_ = bookmark;
  if (const graph::Value* columns = answer->body.find("fields")) columns_ = *columns;
  return {};
}

bolt_request::Options Client::transaction_options(std::string_view idempotency_key) const {
  if (in_transaction_) return {};
  bolt_request::Options options{.database = target_.database, .bookmark = bookmark_, .read_only = mode_ == Mode::kRead};
  // One statement reads all nodes, which outlasts any usual db.transaction.timeout. Zero overrides it with no limit.
  if (!is_graft_) options.more.emplace_back("tx_timeout", graph::Value::integer(0));
  graph::Map metadata = metadata_;
  if (!idempotency_key.empty()) metadata.emplace_back(server::kIdempotencyKey, graph::Value::string(idempotency_key));
  if (!metadata.empty()) options.more.emplace_back("tx_metadata", graph::Value::map(std::move(metadata)));
  return options;
}

Status Client::run(std::string_view statement, graph::Map parameters, const RowHandler& on_row) {
  GRAFT_TRY(ask(bolt_request::run(statement, std::move(parameters), transaction_options())));
  return ask(bolt_request::pull(), decoding_rows(on_row));
}

Status Client::send(std::string_view statement, graph::Map parameters) {
  GRAFT_CHECK(in_transaction_ && connection_ != nullptr);
  GRAFT_TRY(connection_->send(bolt_request::run(statement, std::move(parameters), transaction_options())));
  return connection_->send(bolt_request::pull());
}

Status Client::receive(const RowHandler& on_row) {
  GRAFT_CHECK(in_transaction_ && connection_ != nullptr);
  GRAFT_TRY(connection_->read_reply());
  GRAFT_TRY(connection_->read_reply(decoding_rows(on_row)));
  return {};
}

Status Client::records(std::string_view statement, const RecordHandler& on_record) {
  GRAFT_TRY(ask(bolt_request::run(statement, {}, transaction_options())));
  return ask(bolt_request::pull(), on_record);
}

Result<graph::List> Client::named_rows(std::string_view statement) {
  graph::List all;
  GRAFT_TRY(run(statement, {}, [&](const graph::List& row) {
    const auto names = items_of(columns_);
    graph::Map named;
    for (size_t i = 0; i < std::min(names.size(), row.size()); ++i) named.emplace_back(text_of(names[i]), row[i]);
    all.push_back(graph::Value::map(std::move(named)));
    return Status();
  }));
  return all;
}

Result<std::vector<graph::List>> Client::rows(std::string_view statement, graph::Map parameters) {
  std::vector<graph::List> all;
  GRAFT_TRY(run(statement, std::move(parameters), [&all](const graph::List& row) {
    all.push_back(row);
    return Status();
  }));
  return all;
}

Result<std::vector<graph::List>> Client::rows_with_retries(std::string_view statement, const graph::Map& parameters) {
  std::vector<graph::List> all;
  GRAFT_TRY(retry_for_a_while(true, [&]() -> Status {
    GRAFT_TRY_ASSIGN(all, rows(statement, parameters));
    return {};
  }));
  return all;
}

Status Client::transaction(const std::function<Status()>& work, std::string_view idempotency_key) {
  GRAFT_CHECK(!in_transaction_);
  GRAFT_TRY(ask(bolt_request::begin(transaction_options(idempotency_key))));
  in_transaction_ = true;
  Status done = work();
  if (done.ok()) done = ask(bolt_request::commit());
  else connection_ = nullptr;  // which rolls back
  in_transaction_ = false;
  return done;
}

void Client::move_to_furthest_member() {
  int64_t highest = -1;
  for (const env::Address& address : std::vector(uri_.addresses)) {
    if (!log_in(address).ok()) continue;
    bookmark_.clear();  // another member's bookmark would make this one wait
    const auto applied =
        system_rows("CALL db.bolt.getRaftStatus() YIELD status RETURN apoc.convert.fromJsonMap(status).applied");
    if (!applied.ok() || applied->at(0).at(0).as_integer() <= highest) continue;
    highest = applied->at(0).at(0).as_integer();
    std::erase(uri_.addresses, address);
    uri_.addresses.insert(uri_.addresses.begin(), address);
  }
  bookmark_.clear();
  connection_ = nullptr;  // the next call connects to the first address
}

Status Client::on_any_member(const std::function<Status()>& attempt) {
  Status first = attempt();
  if (first.ok() || !is_retryable(first.error().code)) return first;
  std::vector<env::Address> others = uri_.addresses;
  std::erase(others, address_);
  for (const env::Address& address : others) {
    if (!log_in(address).ok() || !attempt().ok()) continue;
    std::erase(uri_.addresses, address);
    uri_.addresses.insert(uri_.addresses.begin(), address);  // for reconnect()
    return {};
  }
  connection_ = nullptr;
  return first;
}

Status Client::repeat_until_done(const std::function<Status()>& attempt) { return retry_for_a_while(true, attempt); }

Status Client::transaction_with_retries(const std::function<Status()>& work) {
  return retry_for_a_while(false, [&] { return transaction(work); });
}

}  // namespace graft::tools
