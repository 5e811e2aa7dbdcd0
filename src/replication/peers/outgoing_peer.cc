#include "replication/peers/outgoing_peer.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "env/trace.h"
#include "replication/members/member_records.h"
#include "replication/peers/peer_call.h"

namespace graft::replication {
namespace {

constexpr env::Duration kRefusedRetry = std::chrono::seconds(1);  // doubled each time
constexpr env::Duration kLastRefusedRetry = std::chrono::minutes(1);

}  // namespace

void OutgoingPeer::start() {
  GRAFT_CHECK(shared_->raft_role.is_current());
  if (state_ != State::kIdle || retry_timer_ != 0) return;
  retry_ = shared_->options.first_retry;
  registered() ? connect() : retry_after(retry_);
}

void OutgoingPeer::update(const Member& m) {
  const bool registers = !registered() && !m.incarnation.empty();
  member_ = m;
  if (registers) retry_now();
}

void OutgoingPeer::stop() {
  state_ = State::kStopped;
  disconnect();
  if (retry_timer_ != 0) shared_->raft_role.cancel(retry_timer_);
}

void OutgoingPeer::disconnect() {
  {
    MutexLock lock(shared_->mutex);
    auto open = shared_->open.find({member_.id, purpose_});
    if (open != shared_->open.end() && open->second.connection == connection_) shared_->open.erase(open);
  }
  if (connection_) connection_->abort();
  connection_ = nullptr;
}

void OutgoingPeer::connect() {
  GRAFT_CHECK(shared_->raft_role.is_current());
  // Any node could answer at that address, and would receive the log.
  if (!registered()) return lost({ErrorCode::kUnavailable, "it has not registered yet"});
  state_ = State::kConnecting;
  last_heard_ = shared_->clock.monotonic();
  auto connection = std::make_shared<FrameConnection>(shared_->raft_role, shared_->options.max_undelivered_bytes);
  connection_ = connection;
  std::weak_ptr<OutgoingPeer> self = weak_from_this();
  connection->set_handler(
      [self](Frame frame) {
        if (auto peer = self.lock()) peer->take_frame(std::move(frame));
      },
      [self](const Error& reason) {
        if (auto peer = self.lock()) peer->lost(reason);
      });
  shared_->connect({member_.ip, member_.bolt_raft_port}, member_.id, connection, [self, connection] {
    if (auto peer = self.lock()) return peer->connected(connection);
    connection->abort();
  });
}

void OutgoingPeer::connected(const std::shared_ptr<FrameConnection>& connection) {
  if (connection != connection_) return connection->abort();
  state_ = State::kGreeting;
  last_heard_ = timed_since_ = shared_->clock.monotonic();
  const Status greeted = shared_->greet(*connection_, purpose_, member_);
  if (greeted.ok()) return;
  if (purpose_ == Purpose::kRaft) ask_for_fence(shared_, member_.id, std::exchange(connection_, nullptr));
  meet_another(greeted.error());
}

// A different node listens at that address. This is not a local fault, so continue without the member.
void OutgoingPeer::meet_another(const Error& reason) {
  if (reason.message != refusal_)
    env::trace(level(env::TraceLevel::kWarning), "peers", "{} is not the member that it should be: {}",
               describe(member_), reason.message);
  refusal_ = reason.message;
  retry_ = kRefusedRetry;
  lost({ErrorCode::kUnavailable, reason.message});
}

void OutgoingPeer::take_frame(Frame frame) {
  GRAFT_CHECK(shared_->raft_role.is_current());
  last_heard_ = shared_->clock.monotonic();
  if (state_ == State::kGreeting && frame.type == FrameType::kWelcome) return welcome(frame);
  if (state_ == State::kGreeting && frame.type == FrameType::kRefusal) {
    auto refusal = decode_refusal(frame.body);
    if (!refusal.ok()) return lost(refusal.error());
    const bool soon = refusal->code == RefusalCode::kNotReady || refusal->code == RefusalCode::kSecondProcess;
    if (!soon && refusal->code != RefusalCode::kNotYet) return refused(*refusal);
    // A starting member may be the one whose vote is needed: try again soon.
    retry_ = soon ? shared_->options.first_retry : kRefusedRetry;
    lost({ErrorCode::kUnavailable, refusal->text});
    if (refusal->code == RefusalCode::kSecondProcess && handler() != nullptr)
      handler()->on_peer_refused(member_.id, *refusal);
    return;
  }
  if (state_ == State::kOpen && frame.type == FrameType::kPong) {
    if (purpose_ == Purpose::kUrgent) measure_pong();  // on the other connection, pings queue behind entries
    if (handler() != nullptr) handler()->on_peer_report(member_.id, frame.body);
    return;
  }
  lost({ErrorCode::kInvalidArgument, "a frame out of order"});
}

void OutgoingPeer::measure_pong() {
  if (unanswered_pings_ != 0) --unanswered_pings_;
  if (pongs_until_sample_ != 0 && --pongs_until_sample_ == 0)
    shared_->add_round_trip(member_.id, last_heard_ - timed_since_);
}

void OutgoingPeer::welcome(const Frame& frame) {
  const Status right = shared_->check_welcome(*connection_, frame, member_);
  if (!right.ok()) return meet_another(right.error());
  state_ = State::kOpen;
  connection_->keep_buffers();
  opened_at_ = last_heard_;
  unanswered_pings_ = pongs_until_sample_ = 0;
  shared_->add_round_trip(member_.id, last_heard_ - timed_since_);  // so an estimate exists before the first election
  retry_ = shared_->options.first_retry;
  refused_retry_ = env::Duration(0);
  refusal_.clear();
  {
    MutexLock lock(shared_->mutex);
    shared_->open[{member_.id, purpose_}] = {connection_, false};
  }
  connection_->set_drained([self = weak_from_this()] {
    auto peer = self.lock();
    if (!peer) return;
    bool was = false;
    {
      MutexLock lock(peer->shared_->mutex);
      auto open = peer->shared_->open.find({peer->member_.id, peer->purpose_});
      // The queue may have filled again while this notice waited.
      if (open != peer->shared_->open.end() &&
          open->second.connection->unsent_bytes() <= peer->shared_->options.congested_bytes) {
        was = std::exchange(open->second.congested, false);
        open->second.connection->watch_queue(false);
      }
    }
    if (was && peer->handler() != nullptr) peer->handler()->on_peer_congested(peer->member_.id, false);
  });
  env::trace(level(), "peers", "connected to {}", describe(member_));
  if (purpose_ == Purpose::kRaft) ping();  // each side counts the other as away until it has heard it here
  if (handler() != nullptr) handler()->on_peer_connected(member_.id);
}

void OutgoingPeer::refused(const Refusal& refusal) {
  if (refusal.text != refusal_)
    env::trace(level(env::TraceLevel::kWarning), "peers", "{} refuses this node: {}", describe(member_), refusal.text);
  refusal_ = refusal.text;
  const bool for_good = refusal.code == RefusalCode::kRemoved || refusal.code == RefusalCode::kForeignCluster;
  refused_retry_ = for_good ? std::clamp(refused_retry_ * 2, kRefusedRetry, kLastRefusedRetry) : kRefusedRetry;
  disconnect();
  retry_after(refused_retry_);
  if (handler() != nullptr) handler()->on_peer_refused(member_.id, refusal);
}

void OutgoingPeer::lost(const Error& reason) {
  GRAFT_CHECK(shared_->raft_role.is_current());
  if (state_ == State::kStopped) return;
  if (state_ == State::kOpen)
    env::trace(level(), "peers", "connection to {} lost: {}", describe(member_), reason.message);
  bool congested = false;
  {
    MutexLock lock(shared_->mutex);
    auto open = shared_->open.find({member_.id, purpose_});
    if (open != shared_->open.end()) congested = open->second.congested;
  }
  const bool connect_failed = state_ == State::kConnecting;
  // An immediate attempt tells a reset connection from a dead process.
  const bool at_once = state_ == State::kOpen && shared_->clock.monotonic() - opened_at_ > retry_;
  disconnect();
  retry_after(at_once ? env::Duration(0) : retry_);
  if (!at_once) retry_ = std::min(retry_ * 2, shared_->options.last_retry);
  if (congested && handler() != nullptr) handler()->on_peer_congested(member_.id, false);
  if (handler() != nullptr) handler()->on_peer_unreachable(member_.id, Direction::kOutgoing, reason);
  if (connect_failed && handler() != nullptr) handler()->on_connect_failed(member_.id);
}

void OutgoingPeer::retry_after(env::Duration delay) {
  state_ = State::kIdle;
  retry_timer_ = shared_->raft_role.post_after(delay, [self = weak_from_this()] {
    auto peer = self.lock();
    if (!peer || peer->state_ != State::kIdle) return;
    peer->retry_timer_ = 0;
    peer->connect();
  });
}

void OutgoingPeer::retry_now() {
  if (state_ != State::kIdle || !registered() || retry_timer_ == 0 || !shared_->raft_role.cancel(retry_timer_)) return;
  retry_timer_ = 0;
  connect();
}

void OutgoingPeer::ping() {
  GRAFT_CHECK(shared_->raft_role.is_current());
  if (state_ == State::kIdle || state_ == State::kStopped) return;
  env::Duration silence = shared_->clock.monotonic() - last_heard_;
  if (silence > shared_->options.silence_limit + shared_->allowance(member_.id)) {
    return lost(
        {ErrorCode::kUnavailable, "silent for " + std::to_string(silence / std::chrono::milliseconds(1)) + " ms"});
  }
  if (state_ != State::kOpen) return;
  connection_->set_compression(shared_->is_far(member_.id));
  ++unanswered_pings_;
  if (pongs_until_sample_ == 0) {
    pongs_until_sample_ = unanswered_pings_;
    timed_since_ = shared_->clock.monotonic();
  }
  std::string body;
  ByteWriter(&body).u64(shared_->applied);
  connection_->send(FrameType::kPing, body);
}

}  // namespace graft::replication
