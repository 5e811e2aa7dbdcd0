#include "server/cluster/leader_client.h"

#include <algorithm>
#include <utility>

#include "base/secret.h"
#include "server/bolt/messages.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

constexpr env::Duration kPatience = std::chrono::seconds(10);  // to find a leader that takes a request
constexpr env::Duration kSearchAgain = std::chrono::milliseconds(50);
// A server sends a waiting client several keep-alives within this time.
constexpr env::Duration kLongestSilence = std::chrono::seconds(3);

bool has_more(std::string_view success) {
  const Result<BoltReply> reply = BoltReply::decode(success);
  const graph::Value* more = reply.ok() ? reply->body.find("has_more") : nullptr;
  return more != nullptr && more->type() == graph::ValueType::kBoolean && more->as_boolean();
}

// A FAILURE of a request that had no effect, because the member is not the leader.
bool is_from_follower(std::string_view answer) {
  if (!is_reply(answer, ReplyTag::kFailure)) return false;
  const Result<BoltReply> reply = BoltReply::decode(answer);
  return reply.ok() && reply->status() == neo4j_status(ErrorCode::kNotLeader);
}

}  // namespace

LeaderClient::LeaderClient(std::shared_ptr<const StatementServices> services, std::string client, ClientLogin login,
                           std::function<void(std::string_view)> on_record)
    : services_(std::move(services)),
      client_(std::move(client)),
      login_(std::move(login)),
      on_record_(std::move(on_record)) {}

LeaderClient::~LeaderClient() {
  if (remote_ != nullptr) remote_->hang_up();
  wipe(&request_);
}

// ---- requests

void LeaderClient::begin(std::string request, Answered done) {
  GRAFT_CHECK(services_->io.is_current());
  begins_ = true;
  in_transaction_ = is_request(request, "BEGIN");
  deadline_ = services_->clock.monotonic() + kPatience;
  request_ = std::move(request);
  done_ = std::move(done);
  find_leader();
}

void LeaderClient::ask(std::string request, Answered done) {
  GRAFT_CHECK(services_->io.is_current());
  begins_ = false;
  request_ = std::move(request);
  done_ = std::move(done);
  send();
}

void LeaderClient::reset() {
  GRAFT_CHECK(services_->io.is_current());
  if (clean_)
    return finish(Error{ErrorCode::kCancelled, "The request was cancelled by RESET."});  // it was not sent yet
  clean_ = true;
  if (!is_connected()) return;
  remote_->ask(bolt_request::reset(), [](const Result<std::string>&) {});
  remote_->flush();
}

void LeaderClient::pause_reading(bool pause) {
  GRAFT_CHECK(services_->io.is_current());
  if (is_connected()) remote_->pause_reading(pause);
}

void LeaderClient::sweep(env::Duration now) {
  GRAFT_CHECK(services_->io.is_current());
  if (remote_ == nullptr || remote_->silence(now) < kLongestSilence) return;
  std::exchange(remote_, nullptr)->hang_up();
  take_answer(Error{ErrorCode::kUnavailable, "it does not answer"});
}

// ---- connecting to the leader

void LeaderClient::find_leader() {
  const raft::MemberId leader = services_->replica.leader_hint();
  if (is_connected() && leader == leader_) return send();
  if (remote_ != nullptr) std::exchange(remote_, nullptr)->hang_up();
  if (leader == services_->replica.self()) return finish(Answer{std::move(request_), Answer::Then::kLeadsHere});
  leader_ = leader;
  remote_ = std::make_shared<RemoteBoltClient>(login_.version, services_->io, services_->clock, on_record_);
  services_->replica.reach_member(
      leader, client_, services_->io, remote_,
      [weak = weak_from_this(), remote = remote_, services = services_](Result<std::shared_ptr<env::Connection>> made) {
        services->io.post([weak, remote, made = std::move(made)] {
          const auto self = weak.lock();
          if (self != nullptr && self->remote_ == remote) return self->connected(made);
          if (made.ok()) (*made)->abort();
        });
      });
}

void LeaderClient::connected(Result<std::shared_ptr<env::Connection>> connection) {
  GRAFT_CHECK(services_->io.is_current());
  if (done_ == nullptr) return;
  if (!connection.ok()) return try_again(connection.error());
  remote_->open(std::move(*connection));
  log_in(login_.hello, [this] {
    if (login_.logon.view().empty()) return send();
    log_in(login_.logon, [this] { send(); });
  });
}

void LeaderClient::log_in(const env::KeptSecret& message, std::function<void()> then) {
  remote_->ask(message.view(), [weak = weak_from_this(), then = std::move(then)](const Result<std::string>& answer) {
    const auto self = weak.lock();
    if (self == nullptr || self->done_ == nullptr) return;
    if (!answer.ok()) return self->try_again(answer.error());
    is_reply(*answer, ReplyTag::kSuccess) ? then() : self->finish(Answer{*answer, Answer::Then::kFailed});
  });
  remote_->flush();
}

void LeaderClient::send() {
  if (!is_connected()) return take_answer(Error{ErrorCode::kUnavailable, "the connection to it has ended"});
  clean_ = false;
  remote_->ask(request_, [weak = weak_from_this()](Result<std::string> answer) {
    if (const auto self = weak.lock()) self->take_answer(std::move(answer));
  });
  remote_->flush();
}

void LeaderClient::take_answer(Result<std::string> message) {
  GRAFT_CHECK(services_->io.is_current());
  if (done_ == nullptr) return;
  if (!message.ok()) {
    if (begins_ && in_transaction_) return try_again(message.error());  // a BEGIN changes nothing
    const bool may_have_committed = !in_transaction_ || is_request(request_, "COMMIT");
    return finish(may_have_committed
                      ? Error{ErrorCode::kUnknownOutcome,
                              "The leader was lost during the commit, and it is not known whether the changes have "
                              "been made: " +
                                  message.error().message}
                      : Error{ErrorCode::kLeadershipLost,
                              "The leader was lost, and the transaction was rolled back. Try again."});
  }
  if (begins_ && is_from_follower(*message)) {
    reset();
    return try_again(not_leader_error(services_->replica));
  }
  Answer answer{std::move(*message), Answer::Then::kOpen};
  if (!is_reply(answer.message, ReplyTag::kSuccess)) {
    answer.then = Answer::Then::kFailed;
  } else if (in_transaction_) {
    if (is_request(request_, "COMMIT") || is_request(request_, "ROLLBACK")) answer.then = Answer::Then::kOver;
  } else if (is_request(request_, "PULL") || is_request(request_, "DISCARD")) {
    if (!has_more(answer.message)) answer.then = Answer::Then::kOver;
  }
  if (answer.then == Answer::Then::kOver) clean_ = true;
  finish(std::move(answer));
}

void LeaderClient::try_again(const Error& why) {
  const env::Duration now = services_->clock.monotonic();
  if (now >= deadline_) {
    const bool known = services_->replica.leader_hint() != 0;
    return finish(known ? Error{ErrorCode::kNotLeader, "The leader cannot be reached: " + why.message + ". Try again."}
                        : not_leader_error(services_->replica));
  }
  services_->io.post_after(kSearchAgain, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self != nullptr && self->done_ != nullptr) self->find_leader();
  });
}

void LeaderClient::finish(Result<Answer> answer) {
  if (done_ == nullptr) return;
  const Answered done = std::exchange(done_, nullptr);
  wipe(&request_);
  done(std::move(answer));
}

}  // namespace graft::server
