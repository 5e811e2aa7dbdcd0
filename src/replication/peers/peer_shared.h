#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>

#include "base/mutex.h"
#include "env/role_handle.h"
#include "replication/peers/frame_connection.h"
#include "replication/peers/peer_transport.h"

namespace graft::replication {

// The state that the parts of a PeerTransport share. Raft role unless noted.
struct PeerShared {
  PeerShared(const PeerOptions& options, PeerHandler& handler, env::Clock& clock, env::MemberTransport& transport,
             env::TaskRunner& raft_role)
      : options(options), handler(&handler), clock(clock), transport(transport), raft_role(raft_role) {}

  PeerOptions options;
  PeerHandler* handler;  // null when the transport has stopped
  env::Clock& clock;
  env::MemberTransport& transport;
  env::TaskRunner& raft_role;
  uint64_t next_serial = 1;
  std::optional<StartHistory> history;
  std::list<std::weak_ptr<FrameConnection>> calls;
  std::function<void(raft::MemberId)> on_incoming;  // a member has opened its connection to us
  std::map<raft::MemberId, LatencyEstimate> round_trips;
  void add_round_trip(raft::MemberId id, env::Duration sample);
  // The time that is added to each timeout for this member: a TCP, TLS and Hello handshake with one retransmission.
  env::Duration allowance(raft::MemberId id) const;
  bool is_far(raft::MemberId id) const;  // so far that bandwidth is likely to cost more than compression

  void end_with_transport(const std::shared_ptr<FrameConnection>& connection);

  std::atomic<raft::LogIndex> applied{0};  // any role

  struct Open {
    std::shared_ptr<FrameConnection> connection;
    bool congested = false;
  };
  Mutex mutex;
  std::map<std::pair<raft::MemberId, Purpose>, Open> open ABSL_GUARDED_BY(mutex);  // kRaft and kUrgent; any role
  std::set<raft::MemberId> too_old ABSL_GUARDED_BY(mutex);  // the members that run a release before the previous one

  bool is_congested(raft::MemberId id);  // any role

  // Connects to a member (id 0: unknown). Callbacks as in env::MemberTransport, but `connected` on the raft role.
  void connect(const env::Address& to, raft::MemberId id, const std::shared_ptr<FrameConnection>& connection,
               std::function<void()> connected);
  // Sends our Hello once the connection is open. Fails if the key at the other end is not the member's, and nothing was
  // sent. Without an incarnation, any key will do.
  Status greet(FrameConnection& connection, Purpose purpose, const Member& to, const std::string& client = {});
  // Checks that the responder is the intended member.
  Status check_welcome(const FrameConnection& connection, const Frame& frame, const Member& to) const;
};

}  // namespace graft::replication
