#include "server/session/session.h"

#include <fmt/format.h>

#include "base/error_detail.h"
#include "cypher/runtime/spill_space.h"
#include "env/trace_limited.h"
#include "graph/read/hidden_values.h"
#include "server/auth/token_claims.h"
#include "server/statement/failure_cause.h"
#include "server/statement/keyed_transaction.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

constexpr std::string_view kLargeMessage = "a message of this size, whose data can be sent in smaller batches";
// Longer messages are decoded on a worker, to keep the io role responsive.
constexpr size_t kLongMessageBytes = size_t{256} << 10;
constexpr size_t kUnchargedMessageBytes = size_t{4} << 10;
constexpr env::Duration kLoginTime = std::chrono::seconds(30);
constexpr env::Duration kInterruptGrace = std::chrono::milliseconds(50);
constexpr env::Duration kStartPollInterval = std::chrono::milliseconds(10);

Error cancelled() { return {ErrorCode::kCancelled, "The request was cancelled by RESET."}; }

bool is_goodbye(std::string_view message) { return message == std::string_view("\xB0\x02"); }

// Wipes a message that has, or may have, a password in it.
Result<Request> decode_and_wipe(std::string* message, BoltVersion version) {
  Result<Request> request = decode_request(*message, version);
  if (!request.ok() || has_secret(*request)) wipe(message);
  return request;
}

Error refuse_message(std::string* message, const cypher::MemoryShare& memory) {
  wipe(message);
  return memory.refusal(kLargeMessage);
}

// Decoded values can take fifty times the size of their message. A statement keeps the charge while it has them.
Result<Request> charge_and_decode(std::string* message, BoltVersion version,
                                  std::shared_ptr<cypher::MemoryShare> memory) {
  if (!memory->resize(decoded_bytes(*message))) return refuse_message(message, *memory);
  GRAFT_TRY_ASSIGN(Request request, decode_and_wipe(message, version));
  if (auto* run = std::get_if<RunRequest>(&request)) run->memory = std::move(memory);
  return request;
}

template <class... R>
bool is_one_of(const Request& request) {
  return (std::holds_alternative<R>(request) || ...);
}

// has_results: of the transaction.
bool is_allowed(const Request& request, Session::State state, bool has_results) {
  using State = Session::State;
  if (is_one_of<GoodbyeRequest>(request)) return true;
  switch (state) {
    case State::kConnected: return is_one_of<HelloRequest>(request);
    case State::kAuthentication: return is_one_of<LogonRequest>(request);
    case State::kReady:
      return is_one_of<RunRequest, BeginRequest, RouteRequest, ResetRequest, LogoffRequest, TelemetryRequest>(request);
    case State::kStreaming: return is_one_of<FetchRequest, ResetRequest>(request);
    case State::kTransaction:
      return is_one_of<RunRequest, CommitRequest, RollbackRequest, ResetRequest>(request) ||
             (has_results && is_one_of<FetchRequest>(request));
    case State::kOnLeader:
    case State::kFailed: return is_one_of<ResetRequest>(request);
    default: return false;
  }
}

}  // namespace

Session::Session(std::shared_ptr<SessionServices> services, std::shared_ptr<env::Connection> connection,
                 uint64_t number, bool forwarded)
    : RequestFlow(services->io, services->worker),
      services_owner_(std::move(services)),
      services_(*services_owner_),
      number_(number),
      forwarded_(forwarded),
      channel_(std::move(connection), services_.io, services_.clock, services_.limits.request_pool),
      stranger_since_(services_.clock.monotonic()) {}

// ---- messages ----

void Session::on_data(std::string_view bytes) {
  GRAFT_CHECK(services_.io.is_current());
  if (state_ == State::kClosed) return;
  go_on([&] {
    const size_t resets = channel_.resets_waiting();
    const BoltChannel::Input input = channel_.feed(bytes);
    if (state_ == State::kHandshake && channel_.has_version()) {
      const BoltVersion version = channel_.version();
      format_ = {version.has_element_ids(), version.major >= 5, version.has_vectors(), version.has_uuids()};
      state_ = State::kConnected;
      channel_.set_filter(&routing_.kept());
    }
    if (channel_.resets_waiting() > resets) interrupt();
    switch (input) {
      case BoltChannel::Input::kTaken: return;
      case BoltChannel::Input::kRefused: return close();
      case BoltChannel::Input::kTooLong: return end(true);  // a graceful close would keep reading for a while
      case BoltChannel::Input::kNoMemory: return fail_and_close(channel_.refusal(kLargeMessage));
    }
  });
}

// A statement that is cancelled here ends with the loss of the leader, after which its transaction moves.
void Session::follow_leader() {
  if (waits_for() == Wait::kWorker && transaction_ != nullptr && transaction_->is_awaited_elsewhere()) cancel_running();
  go_on([] {});
}

void Session::process() {
  if (processing_) return;
  processing_ = true;
  while (state_ != State::kClosed && waits_for() == Wait::kNothing) {
    if (routing_.kept().take_divergence()) {
      drop_work();
      state_ = State::kFailed;
    }
    routing_.follow_leader();
    if (!channel_.has_message()) break;
    if (channel_.is_clogged()) {
      begin_wait(Wait::kClient);
      break;
    }
    if (state_ == State::kConnected && wait_for_start()) break;
    routing_.has_deferred_begin() ? routing_.resume_deferred_begin() : handle(channel_.next_message());
  }
  processing_ = false;
  if (state_ != State::kClosed) channel_.settle();
}

// The port opens before the member has replayed its log. A client that comes in between waits with its first message,
// so that it is neither refused nor shown an older state. False: there is nothing to wait for.
bool Session::wait_for_start() {
  if (!services_.replica.status().starting) return false;
  services_.io.post_after(kStartPollInterval,
                          [resume = callback<void>(Wait::kLogin, [](const Status&) {})] { resume({}); });
  return true;
}

void Session::out_of_memory() {
  processing_ = false;
  end(true);
}

void Session::handle(std::string message) {
  last_request_ = services_.clock.monotonic();
  const bool logged_in = state_ >= State::kReady;
  // A member never passes a client's message on between two transactions without having decoded it.
  if (forwarded_ && is_continuation(message) && (state_ == State::kReady || state_ == State::kFailed))
    return routing_.take_announcement(message);
  // A client that gives its transaction up need not hear that the transaction has failed to move.
  if (routing_.kept().has_failed() && !routing_.kept().is_replaying() && is_request(message, "ROLLBACK"))
    return handle_reset();
  if (logged_in && !is_reset(message) && !is_goodbye(message) &&
      (state_ == State::kFailed || channel_.resets_waiting() > 0))
    return channel_.ignore();
  routing_.kept().take_request(message);
  if (transaction_ != nullptr) transaction_->count_request(message.size());
  if (state_ == State::kOnLeader && !is_reset(message) && !is_goodbye(message))
    return routing_.ask_leader(std::move(message));
  if (!logged_in) {
    if (const Status allowed = check_before_login(message, channel_.version()); !allowed.ok()) {
      wipe(&message);
      return fail_and_close(allowed.error());
    }
    login_.keep_message(message);
  }
  if (logged_in) routing_.keep_for_leader(message);
  if (!logged_in || message.size() <= kUnchargedMessageBytes)
    return handle_decoded(decode_and_wipe(&message, channel_.version()), logged_in);
  if (transaction_ != nullptr) transaction_->note_long_request();
  auto memory = std::make_shared<cypher::MemoryShare>(services_.limits.request_pool);
  if (message.size() <= kLongMessageBytes)
    return handle_decoded(charge_and_decode(&message, channel_.version(), std::move(memory)), logged_in);
  if (!memory->resize(message.size())) return fail(refuse_message(&message, *memory));
  auto decode = [message = std::move(message), version = channel_.version(), memory = std::move(memory)]() mutable {
    return charge_and_decode(&message, version, std::move(memory));
  };
  on_worker(nullptr, std::move(decode),
            [this, logged_in](Result<Request> request) { handle_decoded(std::move(request), logged_in); });
}

void Session::handle_decoded(Result<Request> request, bool logged_in) {
  if (logged_in && channel_.resets_waiting() > 0 && request.ok() &&
      !is_one_of<ResetRequest, GoodbyeRequest>(*request)) {
    return channel_.ignore();  // the RESET came while a worker decoded this one
  }
  if (!request.ok()) return logged_in ? fail(request.error()) : fail_and_close(request.error());
  if (!is_allowed(*request, state_, transaction_ != nullptr && transaction_->has_results())) {
    return fail_and_close({ErrorCode::kRequestInvalid,
                           fmt::format("{} is not expected in the connection's state.", request_name(*request))});
  }
  if (login_.has_expired() && !is_one_of<ResetRequest, RollbackRequest, LogoffRequest, GoodbyeRequest>(*request))
    return login_.renew(std::move(*request));
  if (login_.has_expired_token() && is_one_of<RunRequest, BeginRequest, RouteRequest>(*request))
    return fail(token_expired_error());
  dispatch(*request);
}

void Session::dispatch(Request& request) {
  struct Visitor {
    Session& s;
    void operator()(HelloRequest& r) { s.handle_hello(r); }
    void operator()(LogonRequest& r) { s.login_.log_on(r.auth); }
    void operator()(LogoffRequest&) { s.handle_logoff(); }
    void operator()(GoodbyeRequest&) { s.close(); }
    void operator()(ResetRequest&) { s.handle_reset(); }
    void operator()(RunRequest& r) { s.handle_run(r); }
    void operator()(FetchRequest& r) { s.handle_fetch(r); }
    void operator()(BeginRequest& r) { s.handle_begin(r); }
    void operator()(CommitRequest&) { s.handle_commit(); }
    void operator()(RollbackRequest&) { s.handle_reset(); }
    void operator()(RouteRequest& r) { s.handle_route(r); }
    void operator()(TelemetryRequest&) { s.channel_.succeed(); }
  };
  std::visit(Visitor{*this}, request);
}

// The client has read all that it was sent.
void Session::on_sent() {
  GRAFT_CHECK(services_.io.is_current());
  if (routing_.leader() != nullptr) routing_.leader()->pause_reading(false);
  if (waits_for() != Wait::kClient) return;
  give_up_wait();
  go_on([this] {
    if (fetch_) fetch_more();
  });
}

// ---- cancellation ----

// A RESET has arrived. Waits are abandoned immediately; running work is cancelled.
void Session::interrupt() {
  switch (waits_for()) {
    case Wait::kNothing:
    case Wait::kLogin: return;
    case Wait::kWorker:
      // A worker that is slow to notice runs on; its result is discarded.
      services_.io.post_after(kInterruptGrace, [weak = std::weak_ptr(self()), number = wait_number()] {
        const std::shared_ptr<Session> session = weak.lock();
        if (session != nullptr && session->end_wait(number)) session->go_on([&] { session->fail(cancelled()); });
      });
      return cancel_running();
    case Wait::kCommit: return cancel_running();  // once proposed, its outcome comes soon and must be reported
    case Wait::kLeader: return routing_.leader()->reset();
    case Wait::kVersion: give_up_wait(); return fail(cancelled());
    case Wait::kClient:
      give_up_wait();
      if (fetch_) fail(cancelled());
      return;
  }
}

// ROLLBACK does the same.
void Session::handle_reset() {
  drop_work();
  state_ = State::kReady;
  channel_.succeed();
}

// Frees on a worker: there may be a lot of memory, and a client is waiting for the reply.
void Session::drop_work() {
  meter_.close_all(entry_.get());
  fetch_.reset();
  routing_.drop_work();
  begins_transaction_ = false;
  entry_ = nullptr;
  if (timer_ != 0) services_.io.cancel(std::exchange(timer_, 0));
  if (statement_ != nullptr)
    services_.worker.post([work = std::exchange(statement_, nullptr)]() mutable { work.reset(); });
  if (transaction_ == nullptr) return;
  transaction_->drop();
  services_.worker.post([work = std::exchange(transaction_, nullptr)]() mutable { work.reset(); });
}

Error Session::client_error(const Error& symptom) const {
  if (login_.has_expired() && symptom.code == ErrorCode::kAuthorizationExpired) return login_expired_error();
  if (keyed_ && symptom.code == ErrorCode::kUnknownOutcome) return retryable_with_key(symptom);
  Error cause = failure_cause(symptom, services_.replica, entry_.get());
  if (statement_ != nullptr && is_retryable(cause.code)) cause = statement_->abort_error(std::move(cause));
  // Much data is checked in the background, without anybody's rights.
  return login_.setting().read_access() != nullptr ? graph::without_stored_values(cause) : cause;
}

void Session::fail(const Error& symptom) {
  if (routing_.try_move_after(symptom)) return;
  const Error error = client_error(symptom);
  // The shell finds out by this refusal that a statement needs auto-commit mode, and then sends it again.
  if (error.detail == ErrorDetail::kNeedsAutocommit && user_agent_.starts_with("lgraph_cli/")) meter_.discard();
  else meter_.failed(error.code, entry_.get(), last_request_);
  if (error.code == ErrorCode::kOverloaded)
    env::trace_limited(env::TraceLevel::kWarning, "server", "a queue is full, {} is refused: {}", channel_.peer(),
                       error.message);
  if (error.code == ErrorCode::kOutOfMemory)
    env::trace_limited(env::TraceLevel::kWarning, "server", "out of memory for {}: {}", channel_.peer(), error.message);
  services_.metrics->failed(error.code);
  channel_.fail(with_advice(error));
  drop_work();
  if (state_ >= State::kReady && state_ != State::kClosed) state_ = State::kFailed;
}

// Rejects a statement that did not run. Also closes the connection if the user has been dropped, replaced or suspended.
void Session::refuse(const Error& error) {
  const bool gone = error.code == ErrorCode::kAuthorizationExpired ||
                    (login_.setting().rights != nullptr && !login_.setting().rights->is_active());
  gone ? fail_and_close(error) : fail(error);
}

void Session::fail_and_close(const Error& symptom) {
  const Error error = failure_cause(symptom, services_.replica, nullptr);
  env::trace(env::TraceLevel::kDebug, "bolt", "{}: closing: {}", channel_.peer(), error.message);
  services_.metrics->failed(error.code);
  routing_.kept().give_up();
  channel_.fail(with_advice(error));
  close();
}

// ---- the end ----

void Session::end(bool at_once) {
  if (state_ == State::kClosed) return;
  state_ = State::kClosed;
  if (waits_for() != Wait::kNothing) meter_.failed(ErrorCode::kCancelled, entry_.get(), last_request_);
  cancel_running();
  give_up_wait();
  drop_work();
  routing_.close();
  login_.close();
  channel_.close(at_once);
}

void Session::close_as_member() {
  const bool is_between_requests = waits_for() == Wait::kNothing && !channel_.has_message();
  if (forwarded_ && is_between_requests && state_ > State::kHandshake && state_ != State::kStreaming &&
      state_ != State::kOnLeader && state_ != State::kClosed)
    channel_.fail(not_leader_error(services_.replica));
  close();
}

void Session::on_closed(const Error&) {
  GRAFT_CHECK(services_.io.is_current());
  close();
  if (services_.on_closed) services_.on_closed(number_);
}

bool Session::is_silent_for(env::Duration time) const {
  if (waits_for() != Wait::kNothing && waits_for() != Wait::kClient) return false;
  const bool has_unread_rows = (state_ == State::kStreaming && !statement_->over()) ||
                               (transaction_ != nullptr && transaction_->has_unread_rows()) ||
                               (state_ == State::kOnLeader && routing_.leader()->has_unread_rows());
  const env::Duration last_active = std::max(last_request_, last_at_work_);
  return !has_unread_rows && services_.clock.monotonic() - last_active > time;
}

void Session::sweep(env::Duration now) {
  GRAFT_CHECK(services_.io.is_current());
  if (state_ == State::kClosed) return;
  if (state_ < State::kReady && waits_for() != Wait::kLogin && now - stranger_since_ > kLoginTime) {
    env::trace(env::TraceLevel::kDebug, "bolt", "{}: did not log in in time", channel_.peer());
    return close();
  }
  if (const env::Duration limit = services_.limits.idle_timeout; limit > env::Duration(0) && is_idle(now, limit)) {
    end_work({ErrorCode::kTimeout,
              fmt::format("Nothing was done in the transaction for {} s (idle_transaction_timeout_ms).",
                          std::chrono::duration_cast<std::chrono::seconds>(limit).count()),
              ErrorDetail::kInterrupted});
  }
  if (waits_for() != Wait::kNothing && waits_for() != Wait::kClient) last_at_work_ = now;
  if (transaction_ != nullptr && is_silent_for(replication::kLongestSilenceAtStop) &&
      !transaction_->give_way_to_handover()) {
    end_work({ErrorCode::kLeadershipLost, "The transaction was idle while the leader was handing over.",
              ErrorDetail::kInterrupted});
  }
  if (entry_ != nullptr && services_.spill != nullptr && services_.spill->must_give_way(entry_->number())) {
    end_work(
        {ErrorCode::kOutOfMemory,
         "The disk that holds the transaction's temporary files (temp_directory) is nearly full: make room on that "
         "disk.",
         ErrorDetail::kInterrupted});
  }
  if (is_idle(now, env::Duration(0))) release_lost_pin();
  if (routing_.leader() != nullptr) go_on([&] { routing_.leader()->sweep(now); });
  if (waits_for() == Wait::kVersion && (begins_transaction_ || (statement_ != nullptr && statement_->awaits_version())))
    go_on([&] { routing_.redirect_late_read(now - last_request_); });
  // A client that has sent all of a long message waits, though the message may still be on its way.
  const bool client_waits = waits_for() == Wait::kNothing ? channel_.in_message() : waits_for() != Wait::kClient;
  // A member that forwards a client needs them whatever that client's version, and does not pass them on.
  if (client_waits && (forwarded_ || channel_.version().has_keep_alives())) channel_.keep_alive(now);
}

}  // namespace graft::server
