#include "server/http/rest_statement.h"

#include <fmt/format.h>

#include <utility>

#include "server/http/http_session.h"
#include "server/statement/keyed_transaction.h"

namespace graft::server {
namespace {

constexpr std::string_view kNotRunAgain =
    "\nFor ten minutes, an identical request with this token does not run again. To run it on purpose, log in again.";

Error lost_result_error() {
  return {ErrorCode::kAlreadyCommitted,
          fmt::format("An identical request has been committed, but its result is lost.{}", kNotRunAgain)};
}

// For a failure outside the session, which may have committed.
Error with_unknown_effect(Error error) {
  error.effect = ErrorEffect::kUnknown;
  error.message += " Any changes may have been committed.";
  return error;
}

}  // namespace

void RestStatement::serve(Request request) {
  GRAFT_CHECK(services_.io.is_current() && !request_);
  if (outcome_) return request.done(*outcome_);
  request_ = std::move(request);
  if (client_ == nullptr) run();  // otherwise the end of the cancelled run decides
}

void RestStatement::abandon() {
  GRAFT_CHECK(services_.io.is_current());
  request_.reset();
  if (client_ == nullptr || cancelled_) return;
  cancelled_ = true;
  if (kind_ == Kind::kKeyed || step_ == Step::kReset)
    return end_run(
        Error{ErrorCode::kCancelled, "", {}, kind_ == Kind::kKeyed ? ErrorEffect::kUnknown : ErrorEffect::kNone});
  client_->ask(LocalBoltClient::request("RESET"));
}

void RestStatement::resume(uint64_t run, const std::function<void()>& work) {
  if (run != runs_) return;
  const Status status = with_memory_errors([&] {
    work();
    return Status();
  });
  if (!status.ok() && run == runs_) end_run(with_unknown_effect(status.error()));
}

void RestStatement::run() {
  client_ = std::move(request_->client);
  client_->set_listener([weak = weak_from_this(), run = runs_] {
    if (const auto self = weak.lock()) self->resume(run, [&] { self->pump(); });
  });
  response_ = std::make_shared<RestResponse>(request_->shape, services_.memory);
  convert_ = [response = response_, fingerprint = request_->messages.fingerprint, user = request_->user,
              peer = request_->peer](std::string answers, QueryResponse::Effort effort) {
    return cypher::run_contained({"(a result that is being converted to JSON)", fingerprint, user, peer},
                                 [&] { return response->read(answers, effort); });
  };
  kind_ = Kind::kKeyed;
  converting_ = cancelled_ = false;
  begun_ = services_.clock.monotonic();
  body_bytes_ = 0;
  send_run(std::move(request_->messages.keyed_run));
}

void RestStatement::send_run(std::string message) {
  step_ = Step::kRun;
  client_->ask(std::move(message));
  client_->ask(LocalBoltClient::request("PULL", {graph::Value::map({{"n", graph::Value::integer(-1)}})}));
}

// The parameters may be large, so a worker encodes them.
void RestStatement::run_without_key() {
  services_.worker.post(
      [&io = services_.io, encode = request_->messages.plain_run, weak = weak_from_this(), run = runs_] {
        io.post([message = with_memory_errors([&]() -> Result<std::string> { return encode(); }), weak, run]() mutable {
          const auto self = weak.lock();
          if (self == nullptr) return;
          self->resume(run, [&] {
            if (message.ok()) self->send_run(std::move(*message));
            else self->end_run(message.error());
          });
        });
      });
}

void RestStatement::pump() {
  for (const uint64_t run = runs_; run == runs_ && !converting_;) {
    const bool left_over = response_->has_more();
    std::string answers = left_over ? std::string() : client_->take_answers();
    if (!left_over && answers.empty()) {
      if (client_->has_ended())
        end_run(with_unknown_effect({ErrorCode::kUnavailable, "The server ended the session."}));
      return;
    }
    if (!left_over && answers.size() <= kShortAnswers) {
      take_converted(convert_(std::move(answers), QueryResponse::Effort::kBrief));
      continue;
    }
    converting_ = true;
    services_.worker.post(
        [&io = services_.io, convert = convert_, answers = std::move(answers), weak = weak_from_this(), run]() mutable {
          io.post([weak, run, converted = convert(std::move(answers), QueryResponse::Effort::kFull)] {
            const auto self = weak.lock();
            if (self == nullptr) return;
            self->resume(run, [&] {
              self->converting_ = false;
              self->take_converted(converted);
              if (run == self->runs_) self->pump();
            });
          });
        });
  }
}

void RestStatement::take_converted(const Status& converted) {
  const uint64_t run = runs_;
  if (!converted.ok()) return end_run(with_unknown_effect(converted.error()));
  for (const BoltReply& answer : response_->take_answers()) {
    take_answer(answer);
    if (run != runs_) return;
  }
  if (const Status taken = take_text(); !taken.ok()) return end_run(with_unknown_effect(taken.error()));
  client_->read_on();
}

// The whole body is buffered, so that a late error still decides the status.
Status RestStatement::take_text() {
  constexpr uint64_t kUnchargedBytes = 1 << 20;
  if (response_->bytes() == 0) return {};
  body_bytes_ += response_->bytes();
  body_.pieces.push_back(response_->take_text());
  if (max_bytes_ != 0 && body_bytes_ > max_bytes_) {
    return Error{ErrorCode::kOutOfMemory,
                 fmt::format("The result takes more than {} MB (query_memory_mb). Return fewer rows, or use the Query "
                             "API or a driver, which stream them.",
                             max_bytes_ >> 20)};
  }
  if (body_bytes_ <= kUnchargedBytes) return {};
  body_.pieces.back().shrink_to_fit();
  if (body_.memory == nullptr) body_.memory = std::make_shared<cypher::MemoryShare>(services_.memory);
  if (!body_.memory->resize(body_bytes_)) return body_.memory->refusal("a result of this size");
  return {};
}

void RestStatement::take_answer(const BoltReply& answer) {
  const bool succeeded = answer.tag == ReplyTag::kSuccess;
  switch (step_) {
    case Step::kReset:  // the PULL that followed the refused RUN is ignored
      if (succeeded) run_without_key();
      return;
    case Step::kRun:
      if (succeeded) {
        step_ = Step::kPull;
        return;
      }
      break;
    case Step::kPull:
      // A command has committed when its RUN succeeds, so a cancelled PULL loses only its rows.
      if (succeeded || (cancelled_ && kind_ == Kind::kCommand && !response_->has_columns())) return succeed();
      if (!cancelled_) break;
      return end_run(
          Error{ErrorCode::kCancelled,
                "The client left while this statement ran. Its changes until then remain, and its result is lost.",
                {},
                ErrorEffect::kPartial});
  }
  if (answer.tag != ReplyTag::kFailure) return end_run(Error{ErrorCode::kCancelled, "The statement was cancelled."});
  Error error = answer.error();
  if (kind_ == Kind::kKeyed && step_ == Step::kRun &&
      (error.message == kCommandRefusesKey || error.message == kBatchesRefuseKey)) {
    kind_ = error.message == kCommandRefusesKey ? Kind::kCommand : Kind::kBatches;
    step_ = Step::kReset;
    return client_->ask(LocalBoltClient::request("RESET"));
  }
  end_run(std::move(error));
}

void RestStatement::succeed() {
  const std::chrono::duration<double> elapsed = services_.clock.monotonic() - begun_;
  response_->end({{"elapsed", graph::Value::floating(elapsed.count())}});
  if (const Status taken = take_text(); !taken.ok()) return end_run(with_unknown_effect(taken.error()));
  end_run(std::move(body_));
}

void RestStatement::end_run(Result<RestBody> outcome) {
  ++runs_;
  client_ = nullptr;
  response_ = nullptr;
  convert_ = nullptr;
  body_ = {};
  const bool has_effect = outcome.ok() || outcome.error().effect != ErrorEffect::kNone;
  may_have_effect_ |= has_effect;
  if (!outcome.ok() && outcome.error().code == ErrorCode::kAlreadyCommitted) outcome = lost_result_error();
  if (kind_ != Kind::kKeyed && has_effect) {
    if (!outcome.ok()) outcome = Error{outcome.error().code, outcome.error().message + std::string(kNotRunAgain)};
    if (!outcome.ok() || body_bytes_ <= KeyedTransaction::kKeptBytes) outcome_ = outcome;
    else outcome_ = lost_result_error();
  }
  if (!request_) return;
  if (cancelled_ && !has_effect) return run();  // for the request that has been resent meanwhile
  const auto done = std::move(request_->done);
  request_.reset();
  done(std::move(outcome));
}

}  // namespace graft::server
