#pragma once

// Connections between members, mutually authenticated by key. There are two per pair and direction, carrying the
// opener's messages. Urgent messages use the second, so that they do not wait behind entries. Other messages arrive in
// order; those from an older connection are dropped once a newer one is open. Nothing is resent: Raft retries as
// needed. A connection is pinged five times a second, and reopened when no bytes have advanced for 2 s. All timeouts
// grow with the round trip that the pings measure.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "env/member_transport.h"
#include "env/task_runner.h"
#include "raft/raft_node.h"
#include "replication/members/latency.h"
#include "replication/members/member.h"
#include "replication/members/presence.h"
#include "replication/peers/wire.h"

namespace graft::replication {

enum class CallKind : uint8_t {
  kProbe = 1,
  kRegister = 2,
  kRemove = 3,
  kHeal = 4,
  kRoom = 5,
  kReinstate = 6,
  kHistory = 7,
  kOutcome = 12,
  kQuarantine = 13,
  kFence = 14,  // comes instead of a Hello: see ask_for_fence
  kPrefetch = 15,
  kLeave = 20,  // see consensus/departures.h
};
using Respond =
    std::function<void(std::string answer)>;  // any role, at most once; without an answer the connection closes

// Receives connection events, on the raft role.
class PeerHandler {
 public:
  virtual ~PeerHandler() = default;
  // Decides whether to accept a connection. Called for every Hello that is meant for this member and names no other
  // cluster.
  virtual std::optional<Refusal> judge(const Hello& hello) = 0;
  virtual void on_message(raft::MemberId from, std::string message) = 0;
  virtual void on_peer_applied(raft::MemberId from, raft::LogIndex index) = 0;
  virtual void on_peer_connected(raft::MemberId id) = 0;  // our connection to it is open
  // Refused, reset, silent, or the wrong member. Called immediately, and on each failed attempt.
  virtual void on_peer_unreachable(raft::MemberId id, Direction direction, const Error& reason) = 0;
  // After on_peer_unreachable, if a new connection could not even be opened.
  virtual void on_connect_failed(raft::MemberId /*id*/) {}
  virtual void on_round_trip(raft::MemberId /*id*/, const LatencyEstimate& /*estimate*/) {}
  virtual void on_peer_refused(raft::MemberId id,
                               const Refusal& refusal) = 0;  // the peer rejected us; retried after 1 s or more
  // The member's send queue has become congested (see RaftNode::set_window), or has recovered.
  virtual void on_peer_congested(raft::MemberId id, bool congested) = 0;
  // The status sent in each pong: this member's, and a peer's.
  virtual std::string self_report() const { return {}; }
  virtual void on_peer_report(raft::MemberId /*from*/, std::string_view /*report*/) {}
  // The certificate that this cluster shows to the cluster that it has replaced, and one received from a stranger.
  virtual std::string offered_fence() const { return {}; }
  virtual void on_fence(std::string_view /*certificate*/) {}
  // Any node may call, so the handler must check the sender.
  virtual void on_call(CallKind kind, const Hello& hello, std::string request, Respond respond) = 0;
  // A member fetches a snapshot: see SnapshotSender::serve.
  virtual void on_snapshot_connection(const Hello& hello, std::shared_ptr<class FrameChannel> channel) = 0;
};

// A connection after its Hello. Callbacks on the raft role, none after close().
class FrameChannel {
 public:
  virtual ~FrameChannel() = default;
  virtual void send(FrameType type, std::string_view body) = 0;  // any thread
  virtual size_t unsent_bytes() const = 0;
  virtual void set_handler(std::function<void(Frame)> on_frame, std::function<void(const Error&)> on_closed) = 0;
  virtual void close() = 0;  // what is queued is sent first
};

struct PeerOptions {
  Member self;                                  // with its incarnation, the fingerprint of `key`
  std::optional<env::KeyPair> key;              // required
  std::string cluster_secret;                   // empty: none
  std::string cluster_id;                       // empty: not known yet
  FormatVersion newest_format = kNewestFormat;  // advertised to peers
  std::string advertised;                       // see Hello
  env::Address listen;
  env::TaskRunner* io = nullptr;            // the role of clients' connections
  env::Transport::Accept accept_client;     // accepts a client connection forwarded by another member; io role
  uint64_t start = 0;                       // from env::Random
  size_t congested_bytes = 16 << 20;        // unsent bytes at which a peer counts as congested
  size_t max_queued_bytes = 64 << 20;       // beyond it messages for the peer are dropped
  size_t max_undelivered_bytes = 64 << 20;  // reading pauses above this many unhandled bytes
  // Appends the parts of a Raft message that may be compressed (frame_compression.h). Null: there are none.
  std::function<void(std::string_view message, std::vector<std::string_view>* parts)> compressible_parts;
  env::Duration connect_timeout = std::chrono::milliseconds(1000);
  env::Duration first_retry = std::chrono::milliseconds(50);
  env::Duration last_retry = std::chrono::milliseconds(500);
  env::Duration ping_interval = std::chrono::milliseconds(200);
  env::Duration silence_limit = std::chrono::milliseconds(2000);
  env::Duration call_timeout = std::chrono::milliseconds(2000);
};

// All calls on the raft role, except send and set_applied (any thread). Destroy it on the raft role too, or when the
// roles have stopped.
class PeerTransport {
 public:
  // Listens. Fails if the address cannot be bound.
  static Result<std::unique_ptr<PeerTransport>> start(const PeerOptions& options, PeerHandler& handler,
                                                      env::Clock& clock, env::MemberTransport& transport,
                                                      env::TaskRunner& raft_role);
  virtual ~PeerTransport() = default;
  // Ends all connections and frees the port. The handler is not called any more, and later calls do nothing.
  virtual void stop() = 0;

  virtual env::Address address() const = 0;  // as bound
  virtual void set_cluster_id(std::string cluster_id) = 0;
  virtual void set_history(StartHistory history) = 0;  // advertised to peers
  // The members to keep connections to; self is skipped. A new address or incarnation means a new connection. Without
  // an incarnation a member counts as unreachable.
  virtual void set_peers(const std::vector<Member>& peers) = 0;
  // Ends the connection that a member has opened to this one. Its next one is checked again.
  virtual void disconnect(raft::MemberId id) = 0;
  // A human-readable description of any process with a different start that is connected to us as this member.
  virtual std::optional<std::string> other_process(raft::MemberId id, uint64_t start) const = 0;
  // In order per member. Messages for members without an open connection are dropped.
  virtual void send(const std::vector<raft::OutgoingMessage>& messages) = 0;
  virtual void set_applied(raft::LogIndex index) = 0;
  virtual bool connected(raft::MemberId id) const = 0;

  // The newest format that a member's program reads. Nothing while it has no connection to us: it may come back with
  // another program. Raft role.
  virtual std::optional<FormatVersion> format_of(raft::MemberId id) const = 0;
  // Likewise the libraries with which it analyses text. Empty: unknown.
  virtual std::string text_libraries_of(raft::MemberId) const { return {}; }

  // Sends one request to a node. Without an incarnation, any node that answers at the address under that id is trusted.
  // done: once, on the raft role. kUnavailable: no connection, or no answer in time; kInvalidArgument: refused, with
  // the reason.
  virtual void call(const Member& to, CallKind kind, std::string request,
                    std::function<void(Result<std::string>)> done) = 0;
  // Fetches the authenticated key of the node at an address. Completes like call().
  virtual void find_key(const env::Address& address, std::function<void(Result<std::string>)> done) = 0;
  // Opens a channel for a snapshot. Completes like call().
  virtual void open_snapshot_channel(const Member& to,
                                     std::function<void(Result<std::shared_ptr<FrameChannel>>)> done) = 0;
  // Forwards a client connection to a member's `accept_client`. Completes like call().
  virtual void open_client_stream(const Member& to, std::shared_ptr<class ClientStream> stream,
                                  std::function<void(Status)> done) = 0;
};

}  // namespace graft::replication
