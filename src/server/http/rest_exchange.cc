#include "server/http/rest_exchange.h"

#include <absl/strings/match.h>
#include <absl/strings/str_join.h>
#include <fmt/format.h>

#include <utility>

#include "graph/value/json_text.h"
#include "server/auth/users.h"
#include "server/bolt/driver_traits.h"
#include "server/bolt/replies.h"
#include "server/http/http_session.h"
#include "server/statement/resend_key.h"
#include "server/statement/statement.h"

namespace graft::server {
namespace {

using graph::Value;

constexpr size_t kMaxLoginBytes = 8 << 10;  // strangers may send this body

HttpAnswer rest_answer(int status, std::string json) {
  return {status, "application/json", std::move(json), "Cache-Control: no-store\r\n"};
}

Secret bearer_token(std::string_view authorization) {
  constexpr std::string_view kScheme = "bearer ";
  const bool is_bearer =
      absl::EqualsIgnoreCase(std::string(authorization.substr(0, kScheme.size())), std::string(kScheme));
  return is_bearer ? authorization.substr(kScheme.size()) : "";
}

// Goes on for as long as there is something to expire.
void keep_sweeping(const std::shared_ptr<RestServices>& services) {
  if (std::exchange(services->is_sweeping, true)) return;
  services->http.io.post_after(std::chrono::seconds(1), [weak = std::weak_ptr(services)] {
    const std::shared_ptr<RestServices> alive = weak.lock();
    if (alive == nullptr) return;
    alive->is_sweeping = false;
    alive->tokens.sweep();
    alive->unanswered.sweep(alive->http.clock.monotonic(), [](const auto&) { return false; });
    if (!alive->tokens.empty() || !alive->unanswered.empty()) keep_sweeping(alive);
  });
}

RestMessages rest_messages(RestQuery query, std::string_view key) {
  graph::List fields{Value::string(query.text), Value::map(std::move(query.parameters)), Value::map(query.extra)};
  query.extra.emplace_back("tx_metadata", Value::map({{std::string(kIdempotencyKey), Value::string(key)}}));
  std::string keyed = LocalBoltClient::request("RUN", {fields[0], fields[1], Value::map(std::move(query.extra))});
  return {std::move(keyed), [fields = std::move(fields)] { return LocalBoltClient::request("RUN", fields); },
          cypher::statement_fingerprint(query.text)};
}

}  // namespace

HttpAnswer rest_failure(const Error& error) {
  std::string json = R"({"error_message":)";
  graph::append_json_string(failure_text(error.message), &json);
  return rest_answer(neo4j_status(error.code).starts_with("Neo.ClientError.") ? 400 : 500, json + '}');
}

RestExchange::RestExchange(std::shared_ptr<RestServices> services, RestRoute route, const env::HttpReader& request,
                           HttpReply& reply)
    : services_(std::move(services)),
      route_(std::move(route)),
      reply_(reply),
      target_(fmt::format("{} {}", request.method(), request.path())),
      user_agent_(request.header("User-Agent")),
      web_(request.web_headers()),
      token_(bearer_token(request.header("Authorization"))) {}

// If the statement is still here, the client has left or has got an error, and may resend the request.
RestExchange::~RestExchange() {
  if (counted_in_ != nullptr) counted_in_->remove(login_.user);
  // At a stop, the connections are destroyed after the io role has ended.
  if (statement_ == nullptr || !services_->http.io.is_current()) return;
  statement_->abandon();
  if (!statement_->may_have_effect()) return;
  const env::Duration renewed = services_->http.clock.monotonic() + RestServices::kResendWindow;
  const env::Duration expiry = over_ && !is_sending_ ? resend_expiry_.value_or(renewed) : renewed;
  services_->unanswered.add(login_.user, digest_, {statement_, expiry}, expiry);
  keep_sweeping(services_);
}

// The entry point for tasks on the io role. Does nothing if the exchange has ended.
template <class Work>
void RestExchange::resume(const std::weak_ptr<RestExchange>& weak, const Work& work) {
  const auto self = weak.lock();
  if (self != nullptr && !self->over_ && !run_or_abort(self->reply_, [&] { work(*self); })) self->over_ = true;
}

// ---- the login

void RestExchange::start() {
  if (route_.kind == Kind::kLogin) return reply_.read_body();
  Result<RestLogin> login = services_->tokens.find(token_.view());
  if (!login.ok()) return fail(login.error());
  login_ = std::move(*login);
  log_in(login_.password.view());
}

void RestExchange::log_in(std::string_view password) {
  client_ = std::make_unique<LocalBoltClient>(services_->http.io, services_->http.accept, reply_.peer(), web_);
  client_->set_listener(
      [weak = weak_from_this()] { resume(weak, [](RestExchange& self) { self.read_login_replies(); }); });
  client_->ask(http_hello(user_agent_, kTuGraphApiProduct));
  client_->ask(LocalBoltClient::request("LOGON", {Value::map({{"scheme", Value::string("basic")},
                                                              {"principal", Value::string(login_.user)},
                                                              {"credentials", Value::string(password)}})}));
}

void RestExchange::read_login_replies() {
  if (awaited_replies_ == 0) return;  // the statement reads all that follows
  std::vector<std::string> messages;
  if (const Status fed = login_replies_.feed(client_->take_answers(), &messages); !fed.ok()) return fail(fed.error());
  client_->read_on();
  for (const std::string& message : messages) {
    const Result<BoltReply> reply = BoltReply::decode(message);
    if (!reply.ok()) return fail(reply.error());
    if (reply->tag != ReplyTag::kSuccess) {
      // Otherwise each further request would count as a wrong password.
      if (route_.kind != Kind::kLogin && reply->status() == neo4j_status(ErrorCode::kUnauthorized))
        services_->tokens.revoke(token_.view());
      return fail(reply->error());
    }
    if (--awaited_replies_ == 0) return logged_in();
  }
  if (client_->has_ended()) fail({ErrorCode::kUnavailable, "The server ended the session: it is stopping."});
}

void RestExchange::logged_in() {
  if (route_.kind == Kind::kLogin) return answer_login();
  if (const Status added = services_->http.requests->add(login_.user); !added.ok()) return fail(added.error());
  counted_in_ = services_->http.requests;
  reply_.read_body();
}

void RestExchange::answer_login() {
  const std::string token = services_->tokens.issue(login_.user, password_.view());
  keep_sweeping(services_);
  send(fmt::format(R"({{"jwt":"{}","is_admin":{},"default_password":{}}})", token,
                   services_->tokens.is_admin(login_.user), password_.view() == kDefaultPassword));
}

// ---- the request

void RestExchange::on_partial_body(std::string_view so_far) {
  if (route_.kind == Kind::kLogin && so_far.size() > kMaxLoginBytes)
    fail({ErrorCode::kRequestInvalid, fmt::format("The body of a login may have {} kB.", kMaxLoginBytes >> 10)});
}

// Calls then(*this, value) with the value of work(), which runs on a worker if the body is long.
template <class Work, class Then>
void RestExchange::compute(Work work, Then then) {
  const auto proceed = [weak = weak_from_this(), then](auto result) {
    resume(weak, [&](RestExchange& self) {
      if (result.ok()) std::invoke(then, self, std::move(*result));
      else self.fail(result.error());
    });
  };
  if (!has_long_body_) return proceed(with_memory_errors(work));
  services_->http.worker.post([&io = services_->http.io, work = std::move(work), proceed]() mutable {
    io.post([result = with_memory_errors(work), proceed]() mutable { proceed(std::move(result)); });
  });
}

void RestExchange::on_body(Result<std::string> body) {
  GRAFT_CHECK(services_->http.io.is_current());
  if (!body.ok()) return fail(body.error());
  on_partial_body(*body);
  if (over_) return;
  RestTokens& tokens = services_->tokens;
  switch (route_.kind) {
    case Kind::kLogin: {
      Result<RestCredentials> given = read_rest_login(*body);
      wipe(&*body);
      if (!given.ok()) return fail(given.error());
      login_.user = std::move(given->user);
      password_ = std::move(given->password);
      return log_in(password_.view());
    }
    case Kind::kRefresh: {
      const Result<std::string> token = tokens.refresh(token_.view());
      if (!token.ok()) return fail(token.error());
      return send(fmt::format(R"({{"jwt":"{}","is_admin":{}}})", *token, tokens.is_admin(login_.user)));
    }
    case Kind::kLogout:
      tokens.revoke(token_.view());
      return send(fmt::format(R"({{"is_admin":{}}})", tokens.is_admin(login_.user)));
    case Kind::kHaState: return send(R"("NO_HA")");  // so that clients stay with this member, which forwards writes
    default: break;
  }
  has_long_body_ = body->size() > kShortBody;
  compute(
      [text = std::move(*body), route = route_, origin = login_.id + target_,
       pool = services_->http.memory]() -> Result<Translated> {
        cypher::MemoryShare memory(pool);
        GRAFT_TRY_ASSIGN(RestQuery query, read_rest_query(route, text, reserve_json_values(text, &memory)));
        return Translated{std::move(query), sha256_digest(origin + sha256_digest(text))};
      },
      &RestExchange::find_statement);
}

void RestExchange::find_statement(Translated request) {
  digest_ = std::move(request.digest);
  if (const RestServices::Unanswered* earlier = services_->unanswered.find(digest_)) {
    statement_ = earlier->statement;
    resend_expiry_ = earlier->expiry;
    services_->unanswered.erase(digest_);
  } else {
    statement_ = std::make_shared<RestStatement>(
        services_->http, fmt::format("{}{}-{}", kResendKeyPrefix, login_.id, ++services_->statements),
        services_->max_result_bytes);
  }
  compute([query = std::move(request.query),
           key = statement_->key()]() mutable -> Result<RestMessages> { return rest_messages(std::move(query), key); },
          &RestExchange::run);
}

void RestExchange::run(RestMessages messages) {
  auto done = [weak = weak_from_this()](Result<RestBody> outcome) {
    resume(weak, [&](RestExchange& self) { self.answer(std::move(outcome)); });
  };
  statement_->serve({std::move(client_), std::move(messages), route_.shape, login_.user, reply_.peer(), done});
}

// ---- the response

void RestExchange::answer(Result<RestBody> outcome) {
  constexpr size_t kSentWhole = 64 << 10;
  if (!outcome.ok()) return fail(outcome.error());
  size_t bytes = 0;
  for (const std::string& piece : outcome->pieces) bytes += piece.size();
  if (bytes <= kSentWhole) {
    send(absl::StrJoin(outcome->pieces, ""));
    statement_ = nullptr;
    return;
  }
  over_ = true;
  unsent_ = std::move(outcome->memory);
  reply_.begin(rest_answer(200, ""));
  for (std::string& piece : outcome->pieces) reply_.write(std::move(piece));
  is_sending_ = true;
  on_sent();
}

// A client that leaves in the middle of a long response has not been answered.
void RestExchange::on_sent() {
  if (!is_sending_ || reply_.unsent_bytes() > 0) return;
  is_sending_ = false;
  statement_ = nullptr;
  reply_.end();
}

void RestExchange::send(std::string json) {
  over_ = true;
  reply_.send(rest_answer(200, std::move(json)));
}

void RestExchange::fail(const Error& error) {
  if (!std::exchange(over_, true)) reply_.send(rest_failure(error));
}

}  // namespace graft::server
