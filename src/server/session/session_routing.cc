#include "server/session/session_routing.h"

#include "base/secret.h"
#include "replication/commit/bookmark.h"
#include "replication/members/format.h"
#include "server/session/session.h"
#include "server/statement/database_choice.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

constexpr size_t kSentAtOnce = 64 << 10;
constexpr env::Duration kLateReadAfter = std::chrono::milliseconds(500);  // beyond the measured time of a request
// Until all members have heard that this one is leaving, and requests under their last tables have arrived.
constexpr env::Duration kTimeToSpreadNews = std::chrono::milliseconds(500);

bool begins_something(std::string_view message) {  // RUN, BEGIN
  return message.size() > 1 && (message[1] == '\x10' || message[1] == '\x11');
}

}  // namespace

SessionRouting::SessionRouting(Session& session)
    : session_(session),
      services_(session.services_),
      channel_(session.channel_),
      kept_(channel_, services_.limits.request_pool) {}

void SessionRouting::drop_work() {
  forget_kept_request();
  has_deferred_begin_ = false;
  announced_.reset();
  if (leader_ != nullptr) leader_->reset();
}

void SessionRouting::close() {
  kept_.give_up();
  if (leader_ != nullptr) std::exchange(leader_, nullptr)->release();
}

void SessionRouting::keep_for_leader(std::string_view message) {
  if (!services_.server_side_routing || !begins_something(message)) return;
  if (session_.state_ != Session::State::kReady) return;
  if (session_.forwarded_ && (announced_ || !is_request(message, "BEGIN"))) return;
  arrived_at_leader_ = services_.replica.leader_hint() == services_.replica.self();
  if (arrived_at_leader_ && (message.size() > KeptTransaction::kMaxRequestBytes || services_.replica.leads_alone()))
    return;
  for_leader_ = message;
}

// Frees the buffer too, or an idle session would hold, and wipe again, the size of its largest request.
void SessionRouting::forget_kept_request() {
  wipe(&for_leader_);
  for_leader_.shrink_to_fit();
}

// A client that routes is normally told to ask for a new table instead. But that error would fail an auto-commit
// statement after a handover. And a member that is away may have sent the client here, not knowing who leads, and would
// do so again (replication/members/routes.h).
bool SessionRouting::may_forward_write() const {
  if (for_leader_.empty()) return false;
  if (kept_.is_replaying()) return true;
  // A member that forwards a client looks for the leader itself.
  return !session_.forwarded_ && (!routes_itself_ || arrived_at_leader_ || services_.replica.routes_may_be_stale());
}

bool SessionRouting::can_forward_later() const { return session_.forwarded_ || !for_leader_.empty(); }

// A moving transaction waits for the end of an election too.
bool SessionRouting::should_begin_elsewhere() const {
  const raft::MemberId leader = services_.replica.leader_hint();
  return (leader != 0 || kept_.has_answers()) && leader != services_.replica.self() && may_forward_write();
}

// Both errors promise that the request has had no effect.
bool SessionRouting::should_forward_after(const Error& error) const {
  const bool moved =
      error.code == ErrorCode::kLeadershipLost && services_.replica.leader_hint() != services_.replica.self();
  return (moved || error.code == ErrorCode::kNotLeader) && channel_.resets_waiting() == 0 && may_forward_write();
}

env::Duration SessionRouting::route_lifetime() const {
  if (session_.state_ == Session::State::kClosed) return env::Duration(0);
  const env::Duration news_time = kTimeToSpreadNews + services_.replica.latency().retransmission();
  if (session_.forwarded_) return news_time;
  if (!routes_itself_) return env::Duration(0);
  const std::chrono::seconds table_lifetime(std::max<int64_t>(session_.driver_.routing_table_seconds, 1));
  return table_lifetime + news_time;
}

// Saves a round trip: the client gets its SUCCESS now, and the BEGIN travels with the first statement. Only if this
// member would accept the BEGIN, so that errors keep their place. False: it has to be forwarded at once.
bool SessionRouting::defer_begin(const TransactionExtra& extra) {
  if (routes_itself_ || !kept_.is_kept() || kept_.is_replaying()) return false;
  const replication::ReadVersion applied = services_.replica.applied();
  if (channel_.has_message() || !applied.version || applied.doubtful) return false;
  const Result<raft::LogIndex> bookmark = replication::newest_bookmark(extra.bookmarks, applied.position);
  // The answer names the home database, which may have changed in the commits that this member lacks.
  if (!bookmark.ok() || (extra.database.empty() && *bookmark > applied.position.index)) return false;
  StatementSetting setting = session_.login_.setting_for_work();
  if (!choose_database(graph::GraphView(applied.version), extra.database, &setting).ok()) return false;
  session_.login_.note_rights(setting.rights);
  session_.in_home_database_ = extra.database.empty();
  graph::Map metadata;
  session_.add_home_database(&metadata);
  channel_.succeed(metadata);
  forget_kept_request();
  has_deferred_begin_ = true;
  return true;
}

// The next request has arrived, and stays queued behind the BEGIN.
void SessionRouting::resume_deferred_begin() {
  has_deferred_begin_ = false;
  kept_.start_replay();
}

// ---- moving

void SessionRouting::keep_begin() {
  if (!for_leader_.empty() && !kept_.is_replaying()) kept_.begin(for_leader_, services_.clock.monotonic());
}

std::optional<Continuation> SessionRouting::take_continuation() {
  is_kept_elsewhere_ = announced_.has_value();
  if (announced_) return std::exchange(announced_, std::nullopt);
  if (!kept_.is_kept()) return std::nullopt;
  return kept_.continuation(services_.clock.monotonic());
}

void SessionRouting::tell_keeper(int64_t result) {
  std::optional<TransactionNote> note = session_.transaction_->take_note(result, is_kept_elsewhere_);
  if (!note) return;
  is_kept_elsewhere_ ? channel_.send_unasked(encode_note(*note)) : kept_.take_note(*std::move(note));
}

void SessionRouting::tell_keeper_now(TransactionNote note) {
  if (!is_kept_elsewhere_) return kept_.take_note(std::move(note));
  channel_.send_unasked(encode_note(note));
  channel_.flush();
}

bool SessionRouting::try_move_after(const Error& error) {
  const bool has_lost_leader = error.code == ErrorCode::kNotLeader || error.code == ErrorCode::kLeadershipLost;
  if (!has_lost_leader || error.effect != ErrorEffect::kNone || !kept_.can_replay()) return false;
  move_transaction();
  return true;
}

bool SessionRouting::has_other_leader() const {
  const bool is_forwarded = session_.state_ == Session::State::kOnLeader;
  if (!is_forwarded && (session_.transaction_ == nullptr || !session_.transaction_->has_outlived_leader()))
    return false;
  const raft::MemberId leader = services_.replica.leader_hint();
  return leader != 0 && (!is_forwarded || leader != leader_->leader());
}

void SessionRouting::follow_leader() {
  if (kept_.holds_data() && !kept_.is_replaying() && !kept_.has_failed() && channel_.resets_waiting() == 0 &&
      has_other_leader())
    move_transaction();
}

// The former attempt cannot commit any more, since only this session could send its COMMIT.
void SessionRouting::move_transaction() {
  session_.drop_work();
  session_.state_ = Session::State::kReady;
  kept_.start_replay();
}

// ---- forwarding

// A member whose disk hangs, or that is cut off, would keep a read waiting for as long as the fault lasts.
void SessionRouting::redirect_late_read(env::Duration waited) {
  if (waited < kLateReadAfter + services_.replica.latency().request()) return;
  const replication::ReplicaStatus status = services_.replica.status();
  if (status.leader == status.self) return;
  const replication::MemberSpeed* own = status.speed(status.self);
  // If the commits are merely late on the link, the forwarded request would be several times later still.
  const bool leader_is_sooner =
      status.raft.commit > status.raft.applied || own == nullptr || !own->fit || waited > 5 * kLateReadAfter;
  if (status.leader != 0 && !for_leader_.empty() && !session_.forwarded_) {
    if (!leader_is_sooner) return;
    session_.give_up_wait();
    begin_on_leader();
  } else if (status.is_cut_off() && status.reported_leader == 0 && !status.hears_majority()) {
    session_.give_up_wait();
    session_.fail({ErrorCode::kUnavailable,
                   "The request needs a leader, and there is none: no majority of the voters can be reached from this "
                   "member. Start the missing members, or repair their network."});
  } else if (status.is_cut_off() || (own != nullptr && own->slow)) {
    session_.give_up_wait();
    session_.fail(
        {ErrorCode::kUnavailable,
         "This member lacks commits that the request has to see: it has no contact with a leader, or its disk is too "
         "slow. Try again, on another member if possible."});
  }
}

void SessionRouting::make_leader_client() {
  const auto on_record = [weak = std::weak_ptr(session_.self())](std::string_view record) {
    const std::shared_ptr<Session> session = weak.lock();
    if (session == nullptr || session->state_ != Session::State::kOnLeader) return;
    if (is_note(record)) return session->routing_.kept_.take_note(decode_note(record));
    append_message(record, session->channel_.records());
    if (session->channel_.records()->size() > kSentAtOnce) session->channel_.flush();
    if (session->channel_.is_clogged()) session->routing_.leader_->pause_reading(true);
  };
  // A request that was sent along stays queued until it is the one whose reply is awaited.
  const auto on_reply = [weak = std::weak_ptr(session_.self())](std::string_view reply) {
    const std::shared_ptr<Session> session = weak.lock();
    if (session == nullptr || session->state_ != Session::State::kOnLeader) return;
    session->channel_.relay(reply);
    session->channel_.flush();
    std::string awaited = session->channel_.next_message();
    session->routing_.kept_.take_request(awaited);
    wipe(&awaited);
  };
  leader_ = std::make_shared<LeaderClient>(session_.services_owner_, session_.login_.setting().client,
                                           session_.login_.messages(), on_record, on_reply);
  if (session_.driver_.session_per_request) leader_->use_pool(services_.leader_pool, session_.login_.stamp());
}

void SessionRouting::begin_on_leader() {
  services_.metrics->forwarded();
  std::string request = std::exchange(for_leader_, {});
  session_.drop_work();
  session_.state_ = Session::State::kOnLeader;
  if (leader_ == nullptr) make_leader_client();
  // A deposed leader may be cut off, and a client that routes has other members to try.
  const env::Duration patience = arrived_at_leader_ || routes_itself_ ? kLeaderWait : LeaderClient::kPatience;
  const std::optional<Continuation> continuation = take_continuation();
  leader_->begin(std::move(request), queued(),
                 {patience, reads_only_, continuation ? encode_continuation(*continuation) : ""},
                 when_leader_answers());
}

void SessionRouting::ask_leader(std::string request) {
  if (kept_.bookmark().empty() || !is_request(request, "COMMIT") || !leader_->try_commit_unheard())
    return leader_->ask(std::move(request), queued(), when_leader_answers());
  session_.state_ = Session::State::kReady;
  channel_.succeed({{"bookmark", graph::Value::string(kept_.bookmark())}});
}

LeaderClient::Answered SessionRouting::when_leader_answers() {
  return session_.callback<LeaderClient::Answer>(
      RequestFlow::Wait::kLeader,
      [this](Result<LeaderClient::Answer> answer) { take_leaders_answer(std::move(answer)); });
}

void SessionRouting::take_leaders_answer(Result<LeaderClient::Answer> answer) {
  using Then = LeaderClient::Answer::Then;
  if (!answer.ok()) return session_.fail(answer.error());
  if (answer->then == Then::kLeadsHere) {
    session_.state_ = Session::State::kReady;
    return session_.handle(std::move(answer->message));
  }
  if (answer->then == Then::kFailed && kept_.can_replay()) {
    const Result<BoltReply> reply = BoltReply::decode(answer->message);
    Error error = reply.ok() ? reply->error() : Error();
    // A former leader that stops, or has been removed, ends the transactions that are left on it.
    if (error.code == ErrorCode::kUnavailable && has_other_leader()) error.code = ErrorCode::kNotLeader;
    if (try_move_after(error)) return;
  }
  if (session_.gives_password_ && answer->then != Then::kFailed) session_.login_.gave_password_to_leader();
  channel_.relay(answer->message);
  if (answer->then == Then::kOver) session_.state_ = Session::State::kReady;
  if (answer->then == Then::kFailed) session_.state_ = Session::State::kFailed;
}

}  // namespace graft::server
