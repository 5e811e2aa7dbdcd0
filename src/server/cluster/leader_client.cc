#include "server/cluster/leader_client.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "base/secret.h"
#include "env/key_pair.h"
#include "server/bolt/messages.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

constexpr env::Duration kSearchAgain = std::chrono::milliseconds(10), kConnectAgain = std::chrono::milliseconds(50);
constexpr size_t kMaxSentAlongBytes = 1 << 20, kMaxSentAlong = 64;
// A server sends a waiting client several keep-alives within this time.
constexpr env::Duration kLongestSilence = std::chrono::seconds(3);

bool has_more(std::string_view success) {
  const Result<BoltReply> reply = BoltReply::decode(success);
  const graph::Value* more = reply.ok() ? reply->body.find("has_more") : nullptr;
  return more != nullptr && more->type() == graph::ValueType::kBoolean && more->as_boolean();
}

// The request had no effect, because the member is not the leader or an unheard COMMIT before it has failed.
bool is_turned_away(std::string_view answer) {
  if (!is_reply(answer, ReplyTag::kFailure)) return is_reply(answer, ReplyTag::kIgnored);
  const Result<BoltReply> reply = BoltReply::decode(answer);
  return reply.ok() && reply->status() == neo4j_status(ErrorCode::kNotLeader);
}

}  // namespace

LeaderClient::LeaderClient(std::shared_ptr<const StatementServices> services, std::string client, ClientLogin login,
                           Listener on_record, Listener on_reply)
    : services_(std::move(services)),
      client_(std::move(client)),
      login_(std::move(login)),
      on_record_(std::move(on_record)),
      on_reply_(std::move(on_reply)) {}

LeaderClient::~LeaderClient() {
  if (remote_ != nullptr) remote_->hang_up();
  for (std::string& request : requests_) wipe(&request);
}

void LeaderClient::use_pool(std::shared_ptr<LeaderPool> pool, uint64_t password_stamp) {
  pool_ = std::move(pool);
  const std::string_view host = std::string_view(client_).substr(0, client_.rfind(':'));
  pool_key_ = env::keyed_hash(login_.logon.view(), fmt::format("{} {} {}", host, password_stamp, login_.hello.view()));
}

void LeaderClient::release() {
  if (pool_ == nullptr || remote_ == nullptr || !logged_in_ || !clean_ || !remote_->is_idle()) return;
  pool_->put(leader_, pool_key_, std::exchange(remote_, nullptr), services_->clock.monotonic());
}

// ---- requests

// A fetch may end an auto-commit statement, so nothing goes along behind it. A COMMIT always travels alone: if the
// connection is lost, the client has to hear whether the leader can have received one.
void LeaderClient::take_requests(std::string first, Queued queued) {
  GRAFT_CHECK(requests_.empty());
  requests_.push_back(std::move(first));
  size_t bytes = 0;
  for (const std::string& next : queued.requests) {
    const std::string& last = requests_.back();
    const bool stays_open =
        is_request(last, "RUN") || (in_transaction_ && (is_fetch(last) || is_request(last, "BEGIN")));
    const bool belongs = is_fetch(next) || (in_transaction_ && is_request(next, "RUN"));
    bytes += next.size();
    if (!stays_open || !belongs || bytes > kMaxSentAlongBytes ||
        requests_.size() > std::min(queued.most, kMaxSentAlong))
      return;
    requests_.push_back(next);
  }
}

void LeaderClient::begin(std::string request, Queued queued, Start start, Answered done) {
  GRAFT_CHECK(services_->io.is_current());
  begins_ = true;
  in_transaction_ = is_request(request, "BEGIN");
  deadline_ = services_->clock.monotonic() + start.patience + services_->replica.latency().failover();
  start_ = std::move(start);
  take_requests(std::move(request), queued);
  done_ = std::move(done);
  find_leader();
}

void LeaderClient::ask(std::string request, Queued queued, Answered done) {
  GRAFT_CHECK(services_->io.is_current());
  begins_ = false;
  take_requests(std::move(request), queued);
  done_ = std::move(done);
  send();
}

bool LeaderClient::try_commit_unheard() {
  GRAFT_CHECK(services_->io.is_current() && in_transaction_ && done_ == nullptr);
  if (pool_ != nullptr && is_connected()) return false;
  clean_ = true;
  if (!is_connected()) return true;
  remote_->ask(bolt_request::commit(), [](const Result<std::string>&) {});
  remote_->flush();
  return true;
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
  if (remote_ == nullptr || remote_->silence(now) < kLongestSilence + services_->replica.latency().retransmission())
    return;
  std::exchange(remote_, nullptr)->hang_up();
  const Error silent{ErrorCode::kUnavailable, "it does not answer"};
  logged_in_ ? take_answer(silent) : try_again(silent);
}

// ---- connecting to the leader

void LeaderClient::find_leader() {
  const raft::MemberId leader = services_->replica.leader_hint();
  if (is_connected() && logged_in_ && leader == leader_) return send();
  if (remote_ != nullptr) std::exchange(remote_, nullptr)->hang_up();
  if (leader == services_->replica.self())
    return finish(Answer{std::move(requests_.front()), Answer::Then::kLeadsHere});
  leader_ = leader;
  if (pool_ != nullptr) remote_ = pool_->acquire(leader, pool_key_);
  logged_in_ = remote_ != nullptr;
  if (logged_in_) {
    remote_->set_on_record(on_record_);
    return send();
  }
  remote_ = std::make_shared<RemoteBoltClient>(login_.version, services_->io, services_->clock, on_record_);
  services_->replica.reach_member(
      leader, client_, true, services_->io, remote_,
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
  const bool has_logon = !login_.logon.view().empty();
  log_in(login_.hello, !has_logon);
  if (has_logon) log_in(login_.logon, true);
  remote_->flush();
}

void LeaderClient::log_in(const env::KeptSecret& message, bool is_last) {
  remote_->ask(message.view(),
               [weak = weak_from_this(), is_last, attempt = attempt_](const Result<std::string>& answer) {
                 const auto self = weak.lock();
                 if (self == nullptr || self->attempt_ != attempt) return;
                 if (!answer.ok()) return self->try_again(answer.error());
                 if (is_turned_away(*answer)) return self->try_again(not_leader_error(self->services_->replica));
                 if (!is_reply(*answer, ReplyTag::kSuccess))
                   return self->finish(Answer{*answer, Answer::Then::kFailed});
                 self->logged_in_ = is_last;
                 if (is_last) self->send();
               });
}

void LeaderClient::send() {
  if (!is_connected()) return lose_connection({ErrorCode::kUnavailable, "the connection to it has ended"}, false);
  clean_ = false;
  sent_at_ = services_->clock.monotonic();
  if (begins_ && !start_.continuation.empty()) remote_->tell(start_.continuation);
  for (const std::string& request : requests_) {
    remote_->ask(request, [weak = weak_from_this(), attempt = attempt_](Result<std::string> answer) {
      const auto self = weak.lock();
      if (self != nullptr && self->attempt_ == attempt) self->take_answer(std::move(answer));
    });
  }
  remote_->flush();
}

void LeaderClient::lose_connection(const Error& why, bool was_sent) {
  clean_ = true;
  const bool commits = in_transaction_ ? is_request(requests_.front(), "COMMIT") : begins_;
  const bool has_committed = !in_transaction_ && !begins_;  // an auto-commit write, before its first row
  if (!start_.reads_only && (has_committed || (commits && was_sent))) {
    return finish(
        Error{ErrorCode::kUnknownOutcome,
              "The leader was lost during the commit, and it is not known whether the changes have been made: " +
                  why.message});
  }
  if (begins_) return try_again(why);
  finish(Error{ErrorCode::kLeadershipLost, "The leader was lost.", ErrorDetail::kInterrupted});
}

void LeaderClient::take_answer(Result<std::string> message) {
  GRAFT_CHECK(services_->io.is_current());
  if (done_ == nullptr) return;
  if (!message.ok()) return lose_connection(message.error(), true);
  std::string& request = requests_.front();
  if (begins_ && !clean_ && is_turned_away(*message)) {
    deadline_ += services_->clock.monotonic() - sent_at_;  // a long statement may have run until the leader changed
    reset();
    return try_again(not_leader_error(services_->replica));
  }
  begins_ = false;
  if (requests_.size() > 1 && is_reply(*message, ReplyTag::kSuccess)) {
    wipe(&request);
    requests_.pop_front();
    return on_reply_(*message);
  }
  Answer answer{std::move(*message), Answer::Then::kOpen};
  has_more_ = is_fetch(request) && has_more(answer.message);
  if (!is_reply(answer.message, ReplyTag::kSuccess)) {
    answer.then = Answer::Then::kFailed;
  } else if (in_transaction_) {
    if (is_request(request, "COMMIT") || is_request(request, "ROLLBACK")) answer.then = Answer::Then::kOver;
  } else if (is_fetch(request)) {
    if (!has_more_) answer.then = Answer::Then::kOver;
  }
  if (answer.then == Answer::Then::kOver) clean_ = true;
  finish(std::move(answer));
}

void LeaderClient::try_again(const Error& why) {
  const env::Duration now = services_->clock.monotonic();
  const bool known = services_->replica.leader_hint() != 0;
  if (now >= deadline_) {
    return finish(known ? Error{ErrorCode::kNotLeader, "The leader cannot be reached: " + why.message + ". Try again."}
                        : not_leader_error(services_->replica));
  }
  services_->io.post_after(known ? kConnectAgain : kSearchAgain, [weak = weak_from_this(), attempt = ++attempt_] {
    const auto self = weak.lock();
    if (self != nullptr && self->done_ != nullptr && self->attempt_ == attempt) self->find_leader();
  });
}

void LeaderClient::finish(Result<Answer> answer) {
  if (done_ == nullptr) return;
  const Answered done = std::exchange(done_, nullptr);
  ++attempt_;
  for (std::string& request : requests_) wipe(&request);
  requests_.clear();
  done(std::move(answer));
}

}  // namespace graft::server
