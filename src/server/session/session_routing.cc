// Server-side routing: forwards leader-only work for clients that do no routing themselves.

#include "base/secret.h"
#include "server/session/session.h"

namespace graft::server {
namespace {

constexpr size_t kSentAtOnce = 64 << 10;
// A member that applies a client's new password later than this closes its connection.
constexpr env::Duration kTimeToApplyPassword = std::chrono::seconds(5);

bool is_hello(std::string_view message) { return message.size() > 1 && message[1] == '\x01'; }
bool begins_something(std::string_view message) {  // RUN, BEGIN
  return message.size() > 1 && (message[1] == '\x10' || message[1] == '\x11');
}

}  // namespace

void Session::note_login(std::string_view message) {
  login_.version = channel_.version();
  (is_hello(message) ? login_.hello : login_.logon) = env::KeptSecret(message);
}

// A client that routes is told to ask for a new table instead. But a member that is away may have sent it here, not
// knowing who leads, and would do so again (replication/members/routes.h).
void Session::keep_for_leader(std::string_view message) {
  if (state_ != State::kReady || !begins_something(message)) return;
  if (routes_itself_ && !services_.replica.misses_member()) return;
  if (services_.replica.leader_hint() != services_.replica.self()) for_leader_ = message;
}

bool Session::knows_leader_elsewhere() const {
  const raft::MemberId leader = services_.replica.leader_hint();
  return !for_leader_.empty() && leader != 0 && leader != services_.replica.self();
}

void Session::begin_on_leader() {
  services_.metrics->forwarded();
  std::string request = std::exchange(for_leader_, {});
  drop_work();
  state_ = State::kOnLeader;
  if (leader_ == nullptr) {
    leader_ = std::make_shared<LeaderClient>(services_owner_, channel_.peer(), login_,
                                             [weak = std::weak_ptr(self())](std::string_view record) {
                                               const std::shared_ptr<Session> session = weak.lock();
                                               if (session == nullptr || session->state_ != State::kOnLeader) return;
                                               append_message(record, session->channel_.records());
                                               if (session->channel_.records()->size() > kSentAtOnce)
                                                 session->channel_.flush();
                                               if (session->channel_.is_clogged())
                                                 session->leader_->pause_reading(true);
                                             });
  }
  leader_->begin(std::move(request), when_leader_answers());
}

void Session::ask_leader(std::string request) { leader_->ask(std::move(request), when_leader_answers()); }

LeaderClient::Answered Session::when_leader_answers() {
  return callback<LeaderClient::Answer>(
      Wait::kLeader, [this](Result<LeaderClient::Answer> answer) { take_leaders_answer(std::move(answer)); });
}

void Session::take_leaders_answer(Result<LeaderClient::Answer> answer) {
  using Then = LeaderClient::Answer::Then;
  if (!answer.ok()) return fail(answer.error());
  if (answer->then == Then::kLeadsHere) {
    state_ = State::kReady;
    return handle(std::move(answer->message));
  }
  if (gives_password_ && answer->then != Then::kFailed)
    new_password_until_ = services_.clock.monotonic() + kTimeToApplyPassword;
  append_message(answer->message, channel_.records());
  if (answer->then == Then::kOver) state_ = State::kReady;
  if (answer->then == Then::kFailed) state_ = State::kFailed;
}

}  // namespace graft::server
