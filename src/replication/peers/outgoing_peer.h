#pragma once

#include <memory>

#include "env/trace.h"
#include "replication/peers/peer_shared.h"

namespace graft::replication {

// A persistent outgoing connection to a member, for entries (kRaft) or for messages that must not wait behind them
// (kUrgent). The handler gets events for kRaft only. Raft role.
//
//   idle ──connect──> connecting ──Hello──> greeting ──Welcome──> open
//     ^                   │ failed              │ refused            │ reset, silent
//     └────── retry ──────┴─────────────────────┴────────────────────┘
class OutgoingPeer : public std::enable_shared_from_this<OutgoingPeer> {
 public:
  OutgoingPeer(std::shared_ptr<PeerShared> shared, Member member, Purpose purpose)
      : shared_(std::move(shared)), member_(std::move(member)), purpose_(purpose) {}

  bool same_target(const Member& m) const {
    return m.ip == member_.ip && m.bolt_raft_port == member_.bolt_raft_port &&
           (member_.incarnation.empty() || m.incarnation == member_.incarnation);
  }
  void update(const Member& m);
  void start();  // does nothing if it has been started
  void stop();
  // The other side is up: connects without waiting for the next attempt.
  void retry_now();
  // Shows that this member is alive, and notices when the other side is not.
  void ping();

 private:
  bool registered() const { return !member_.incarnation.empty(); }
  enum class State { kIdle, kConnecting, kGreeting, kOpen, kStopped };
  void connect();
  void connected(const std::shared_ptr<FrameConnection>& connection);
  void take_frame(Frame frame);
  void welcome(const Frame& frame);
  void measure_pong();
  void refused(const Refusal& refusal);
  void meet_another(const Error& reason);
  void lost(const Error& reason);
  void disconnect();
  void retry_after(env::Duration delay);
  env::TraceLevel level(env::TraceLevel usual = env::TraceLevel::kInfo) const {
    return purpose_ == Purpose::kRaft ? usual : env::TraceLevel::kDebug;
  }
  PeerHandler* handler() const { return purpose_ == Purpose::kRaft ? shared_->handler : nullptr; }

  std::shared_ptr<PeerShared> shared_;
  Member member_;
  const Purpose purpose_;
  State state_ = State::kIdle;
  std::shared_ptr<FrameConnection> connection_;
  env::Duration last_heard_{0};
  env::Duration opened_at_{0};
  // Pongs come in the order of the pings. As in TCP, one ping at a time is timed, so that one stall is one sample.
  uint64_t unanswered_pings_ = 0;
  uint64_t pongs_until_sample_ = 0;  // 0: no ping is being timed
  env::Duration timed_since_{0};     // that ping, or the Hello
  env::Duration retry_{0};
  env::Duration refused_retry_{0};
  std::string refusal_;  // the newest reason, traced once
  env::TimerId retry_timer_ = 0;
};

}  // namespace graft::replication
