#include "server/http/query_exchange.h"

#include <absl/strings/match.h>
#include <absl/time/time.h>

#include <utility>

#include "base/secret.h"
#include "server/audit/iso_time.h"
#include "server/auth/users.h"
#include "server/bolt/driver_traits.h"
#include "server/http/http_session.h"
#include "server/http/transactional_response.h"
#include "server/statement/statement.h"

namespace graft::server {
namespace {

using graph::Value;

constexpr size_t kHeldBack = 64 << 10;  // a shorter response is sent whole, with the status that fits
constexpr size_t kMaxUnsentJson = 256 << 10;

std::string http_date(env::Duration wall) {
  return absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", absl::UnixEpoch() + absl::FromChrono(wall), absl::UTCTimeZone());
}

int status_of(std::string_view code) {
  if (code == neo4j_status(ErrorCode::kUnauthorized) || code == neo4j_status(ErrorCode::kAuthorizationExpired) ||
      code == neo4j_status(ErrorCode::kTokenExpired))
    return 401;
  if (code == neo4j_status(ErrorCode::kAuthRateLimit)) return 429;
  if (code == neo4j_status(ErrorCode::kDatabaseNotFound) || code == neo4j_status(ErrorCode::kTransactionNotFound))
    return 404;
  return code.starts_with("Neo.DatabaseError.") ? 500 : 400;
}

std::string_view text_in(const graph::Map& map, std::string_view key) {
  for (const auto& [name, value] : map) {
    if (name == key) return value.as_string();
  }
  return {};
}

}  // namespace

QueryExchange::QueryExchange(const QueryApiServices& services, QueryHead head, HttpReply& reply)
    : services_(services),
      head_(std::move(head)),
      login_(sha256_digest(head_.authorization) + (head_.is_transactional() ? 't' : 'q')),
      reply_(reply),
      response_(head_.is_transactional() ? std::make_shared<TransactionalResponse>(head_.database_url, services.memory)
                                         : std::make_shared<QueryResponse>(head_.response, services.memory)) {}

// A client that disconnects mid-request cannot know the request's effects, so its transaction is rolled back.
QueryExchange::~QueryExchange() {
  if (counted_in_ != nullptr) counted_in_->remove(user_);
  if (transaction_ != nullptr) services_.transactions->remove(transaction_->id);
}

void QueryExchange::start() {
  GRAFT_CHECK(services_.io.is_current());
  head_.route.kind == Kind::kQuery || head_.route.kind == Kind::kBegin ? log_in() : take_transaction();
}

void QueryExchange::log_in() {
  const Result<graph::Map> login = read_authorization(head_.authorization);
  wipe(&head_.authorization);
  if (!login.ok()) return fail(login.error());
  user_ = text_in(*login, "principal");
  by_token_ = text_in(*login, "scheme") == "bearer";
  client_ = std::make_unique<LocalBoltClient>(services_.io, services_.accept, reply_.peer(), head_.web);
  listen();
  ask_encoded(Step::kHello,
              http_hello(head_.user_agent, head_.is_transactional() ? kTransactionalApiProduct : kQueryApiProduct));
  ask(Step::kLogon, "LOGON", {Value::map(*login)});
}

void QueryExchange::take_transaction() {
  const QueryRoute& route = head_.route;
  if (const Result<graph::Map> login = read_authorization(head_.authorization);
      services_.check_public_password && login.ok() && text_in(*login, "credentials") == kDefaultPassword) {
    if (const Status allowed = services_.check_public_password(reply_.peer(), head_.web); !allowed.ok())
      return fail(allowed.error());
  }
  auto taken = services_.transactions->take(route.transaction, login_, route.database);
  if (!taken.ok()) {
    const bool may_be_renewed = taken.error().code == ErrorCode::kTransactionNotFound && client_ == nullptr &&
                                absl::StartsWithIgnoreCase(head_.authorization, "bearer ");
    return may_be_renewed ? log_in() : fail(taken.error());
  }
  transaction_ = std::move(*taken);
  user_ = transaction_->user;
  listen();
  if (route.kind == Kind::kRollback) return ask(Step::kEnd, "ROLLBACK");
  admit();
}

// Asks for the body, or fails the request and returns false. After the login, so that nobody takes another's places.
bool QueryExchange::admit() {
  if (const Status added = services_.requests->add(user_); !added.ok()) {
    fail(added.error());
    return false;
  }
  counted_in_ = services_.requests;
  reply_.read_body();
  return true;
}

void QueryExchange::listen() {
  client().set_listener([weak = weak_from_this()] { resume(weak, [](QueryExchange& self) { self.pump(); }); });
}

void QueryExchange::ask(Step step, std::string_view name, const graph::List& fields) {
  ask_encoded(step, LocalBoltClient::request(name, fields));
}

void QueryExchange::ask_encoded(Step step, std::string request) {
  asked_.push_back(step);
  client().ask(std::move(request));
}

// ---- the request

void QueryExchange::on_body(Result<std::string> body) {
  GRAFT_CHECK(services_.io.is_current());
  if (!body.ok()) return fail(body.error());
  const bool is_short = body->size() <= kShortBody;
  wipe(&head_.authorization);
  auto read = [text = std::move(*body), head = head_, memory = services_.memory] {
    return with_memory_errors([&] { return translate(text, head, memory); });
  };
  if (is_short) return run(read());
  services_.worker.post([&io = services_.io, read = std::move(read), weak = weak_from_this()] {
    if (weak.expired()) return;
    io.post([messages = read(), weak]() mutable {
      resume(weak, [&](QueryExchange& self) { self.run(std::move(messages)); });
    });
  });
}

Result<QueryExchange::Messages> QueryExchange::translate(std::string_view body, const QueryHead& head,
                                                         cypher::MemoryPool* pool) {
  cypher::MemoryShare memory(pool);
  GRAFT_TRY_ASSIGN(QueryRequest request,
                   read_query_request(body, head.body, head.route.database, reserve_json_values(body, &memory)));
  if (!head.idempotency_key.empty()) GRAFT_TRY(add_idempotency_key(head.idempotency_key, &request));
  GRAFT_TRY(add_transaction_headers(head.access_mode, head.bookmarks, head.time_limit_ms, &request));
  // A single statement is an auto-commit one, so it may have CALL { } IN TRANSACTIONS.
  const bool whole = head.route.kind == Kind::kQuery, alone = whole && request.statements.size() == 1;
  if (whole && !alone && !head.is_transactional()) {
    return Error{ErrorCode::kRequestInvalid,
                 "The body must be a JSON object with the query as its 'statement', for example {\"statement\": "
                 "\"RETURN 1\"}."};
  }
  Messages messages;
  if (head.route.kind == Kind::kBegin || (whole && !alone))
    messages.begin = LocalBoltClient::request("BEGIN", {Value::map(request.extra)});
  for (QueryStatement& statement : request.statements) {
    messages.fingerprint = cypher::statement_fingerprint(statement.text);
    messages.contents.push_back(statement.contents);
    messages.runs.push_back(
        LocalBoltClient::request("RUN", {Value::string(statement.text), Value::map(std::move(statement.parameters)),
                                         Value::map(alone ? request.extra : graph::Map{})}));
  }
  return messages;
}

void QueryExchange::run(Result<Messages> messages) {
  GRAFT_CHECK(services_.io.is_current());
  if (over_) return;
  if (!messages.ok() && head_.is_transactional() && messages.error().code == ErrorCode::kRequestInvalid)
    return fail("Neo.ClientError.Request.InvalidFormat", messages.error().message);
  if (!messages.ok()) return fail(messages.error());
  fingerprint_ = messages->fingerprint;
  response_->expect(std::move(messages->contents));
  const Kind kind = head_.route.kind;
  const bool commits = kind == Kind::kCommit || (kind == Kind::kQuery && !messages->begin.empty());
  if (!messages->begin.empty()) ask_encoded(Step::kBegin, std::move(messages->begin));
  for (std::string& message : messages->runs) {
    ask_encoded(Step::kRun, std::move(message));
    ask(Step::kPull, "PULL", {Value::map({{"n", Value::integer(-1)}})});
  }
  if (commits) ask(Step::kEnd, "COMMIT");
  if (asked_.empty()) finish();  // it only keeps the transaction open
}

// ---- the answers

void QueryExchange::on_sent() {
  GRAFT_CHECK(services_.io.is_current());
  if (over_ || (client_ == nullptr && transaction_ == nullptr)) return;
  client().read_on();
  pump();
}

// Only the session knows which database an alias or a USE clause has chosen, so a crash counts for all databases.
std::function<Status()> QueryExchange::conversion(std::string answers, QueryResponse::Effort effort) const {
  return [response = response_, answers = std::move(answers), effort, fingerprint = fingerprint_, user = user_,
          client = reply_.peer()] {
    return cypher::run_contained({"(a result that is being converted to JSON)", fingerprint, user, client},
                                 [&] { return response->read(answers, effort); });
  };
}

void QueryExchange::pump() {
  GRAFT_CHECK(services_.io.is_current());
  while (!converting_ && !over_ && reply_.unsent_bytes() <= kMaxUnsentJson) {
    const bool left_over = response_->has_more();
    std::string answers = left_over ? std::string() : client().take_answers();
    if (!left_over && answers.empty()) {
      if (client().has_ended()) fail({ErrorCode::kUnavailable, "The server ended the session: it is stopping."});
      return;
    }
    if (!left_over && answers.size() <= kShortAnswers) {
      pass_on(conversion(std::move(answers), QueryResponse::Effort::kBrief)());
      continue;
    }
    converting_ = true;
    services_.worker.post([&io = services_.io, convert = conversion(std::move(answers), QueryResponse::Effort::kFull),
                           weak = weak_from_this()] {
      io.post([weak, converted = convert()] {
        resume(weak, [&](QueryExchange& self) {
          self.converting_ = false;
          self.pass_on(converted);
          self.pump();
        });
      });
    });
  }
}

// The session knows nothing of this failure and may have committed, so the error must not invite a retry.
void QueryExchange::fail_conversion(Error error) {
  error.message = "The result cannot be sent as JSON. " + error.message;
  if (head_.route.kind == Kind::kQuery || head_.route.kind == Kind::kCommit) {
    error.message += " Any changes may have been committed.";
    error.effect = ErrorEffect::kUnknown;
    if (error.code == ErrorCode::kOutOfMemory) error.code = ErrorCode::kUnknownOutcome;
  }
  fail(error);
}

void QueryExchange::pass_on(const Status& converted) {
  if (!converted.ok()) return fail_conversion(converted.error());
  for (const BoltReply& answer : response_->take_answers()) {
    if (over_ || !take_answer(answer)) return;
  }
  if (over_) return;
  if (response_->bytes() > kHeldBack || (head_.response.events && response_->bytes() > 0)) {
    if (!std::exchange(streaming_, true)) reply_.begin({usual_status(), head_.response.type, "", headers()});
    reply_.write(response_->take_text());
  }
  if (reply_.unsent_bytes() <= kMaxUnsentJson) client().read_on();
}

// Returns false after the last reply.
bool QueryExchange::take_answer(const BoltReply& answer) {
  if (answer.tag != ReplyTag::kSuccess) {
    fail(answer.status(), std::string(answer.text("message")));
    return false;
  }
  const Step step = asked_.front();
  asked_.pop_front();
  switch (step) {
    case Step::kHello:
    case Step::kRun: return true;
    case Step::kLogon:
      if (by_token_) user_ = answer.text(kLoggedInUser);
      if (head_.route.kind == Kind::kQuery || head_.route.kind == Kind::kBegin) return admit();
      services_.transactions->renew_token(head_.route.transaction, user_, login_);
      take_transaction();
      return false;
    case Step::kBegin: {
      if (head_.route.kind == Kind::kQuery) break;  // it ends within this request
      auto made = services_.transactions->add(user_, login_, head_.route.database, std::move(client_),
                                              head_.is_transactional());
      if (!made.ok()) {
        fail(made.error());
        return false;
      }
      transaction_ = std::move(*made);
      transaction_->by_token = by_token_;
      head_.route.transaction = transaction_->id;
      break;
    }
    case Step::kPull:
    case Step::kEnd: break;
  }
  if (!asked_.empty()) return true;
  finish();
  return false;
}

// ---- the end of the response

void QueryExchange::finish() {
  const Kind kind = head_.route.kind;
  graph::Map more;
  if (head_.is_transactional() && kind != Kind::kQuery && kind != Kind::kRollback)
    more.emplace_back("commit", Value::string(transaction_url() + "/commit"));
  if (kind == Kind::kBegin || kind == Kind::kContinue) {
    const env::Duration expires = services_.clock.wall() + HttpTransactions::kLongestIdle;
    more.emplace_back("transaction", head_.is_transactional()
                                         ? Value::map({{"expires", Value::string(http_date(expires))}})
                                         : Value::map({{"id", Value::string(transaction_->id)},
                                                       {"expires", Value::string(iso_time(expires))}}));
    services_.transactions->put_back(std::exchange(transaction_, nullptr));
  }
  response_->end(more);
  close_with(usual_status(), "");
}

int QueryExchange::usual_status() const {
  if (!head_.is_transactional()) return head_.route.kind == Kind::kRollback ? 200 : 202;
  return head_.route.kind == Kind::kBegin && !head_.route.transaction.empty() ? 201 : 200;
}

void QueryExchange::fail(std::string_view code, const std::string& message) {
  if (over_) return;
  response_->fail(code, message);
  int status = status_of(code);
  // Clients of the transactional API look for a statement's errors in the body.
  if (head_.is_transactional() && (status == 400 || status == 500)) status = usual_status();
  const char* const challenge =
      by_token_ ? R"(Bearer realm="graft", error="invalid_token")" : R"(Basic realm="graft", charset="UTF-8")";
  close_with(status, status == 401 ? fmt::format("WWW-Authenticate: {}\r\n", challenge) : "");
}

void QueryExchange::close_with(int status, const std::string& more_headers) {
  over_ = true;
  if (!streaming_) return reply_.send({status, head_.response.type, response_->take_text(), headers() + more_headers});
  reply_.write(response_->take_text());
  reply_.end();
}

std::string QueryExchange::headers() const {
  std::string text = "Cache-Control: no-store\r\n" + std::string(kCorsHeaders);
  if (head_.route.kind != Kind::kQuery) text += "neo4j-cluster-affinity: " + services_.affinity + "\r\n";
  if (usual_status() == 201) text += "Location: " + transaction_url() + "\r\n";
  return text;
}

}  // namespace graft::server
