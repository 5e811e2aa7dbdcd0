#include "replication/peers/peer_transport.h"

#include <map>

#include <absl/container/inlined_vector.h>

#include "env/role_handle.h"
#include "replication/peers/frame_compression.h"
#include "replication/peers/frame_connection.h"
#include "replication/peers/incoming_peers.h"
#include "replication/peers/outgoing_peer.h"
#include "replication/peers/peer_call.h"

namespace graft::replication {
namespace {

class PeerTransportImpl final : public PeerTransport {
 public:
  PeerTransportImpl(const PeerOptions& options, PeerHandler& handler, env::Clock& clock,
                    env::MemberTransport& transport, env::TaskRunner& raft_role)
      : life_(std::make_shared<int>(0)),
        shared_(std::make_shared<PeerShared>(options, handler, clock, transport, raft_role)),
        role_(raft_role, std::weak_ptr<void>(life_)),
        incoming_(std::make_shared<IncomingPeers>(shared_)) {}
  ~PeerTransportImpl() override { stop(); }

  Status listen();
  void stop() override;

  env::Address address() const override { return listener_->address(); }
  void set_cluster_id(std::string cluster_id) override { shared_->options.cluster_id = std::move(cluster_id); }
  void set_history(StartHistory history) override { shared_->history = std::move(history); }
  void set_peers(const std::vector<Member>& peers) override;
  void disconnect(raft::MemberId id) override { incoming_->disconnect(id); }
  std::optional<std::string> other_process(raft::MemberId id, uint64_t start) const override {
    return incoming_->other_process(id, start);
  }
  void send(const std::vector<raft::OutgoingMessage>& messages) override;
  void set_applied(raft::LogIndex index) override { shared_->applied = index; }
  bool connected(raft::MemberId id) const override {
    MutexLock lock(shared_->mutex);
    return shared_->open.count({id, Purpose::kRaft}) != 0;
  }
  std::optional<FormatVersion> format_of(raft::MemberId id) const override { return incoming_->format_of(id); }
  std::string text_libraries_of(raft::MemberId id) const override { return incoming_->text_libraries_of(id); }
  void call(const Member& to, CallKind kind, std::string request,
            std::function<void(Result<std::string>)> done) override {
    if (!stopped()) start_call(shared_, to, kind, std::move(request), std::move(done));
  }
  void find_key(const env::Address& address, std::function<void(Result<std::string>)> done) override {
    if (!stopped()) find_key_at(shared_, address, std::move(done));
  }
  void open_snapshot_channel(const Member& to,
                             std::function<void(Result<std::shared_ptr<FrameChannel>>)> done) override {
    if (!stopped()) start_channel(shared_, to, std::move(done));
  }
  void open_client_stream(const Member& to, std::shared_ptr<ClientStream> stream,
                          std::function<void(Status)> done) override {
    if (stopped()) return done(Error{ErrorCode::kUnavailable, "this member has stopped serving"});
    start_client_stream(shared_, to, std::move(stream), std::move(done));
  }

 private:
  bool stopped() const { return shared_->handler == nullptr; }
  void schedule_pings();
  void ping_all();
  void send_frame(FrameConnection& connection, absl::Span<const std::string_view> messages) const;

  std::shared_ptr<void> life_;
  std::shared_ptr<PeerShared> shared_;
  env::RoleHandle role_;
  std::shared_ptr<IncomingPeers> incoming_;
  std::unique_ptr<env::Listener> listener_;
  using Peers = std::map<std::pair<raft::MemberId, Purpose>, std::shared_ptr<OutgoingPeer>>;
  Peers peers_;
  env::TimerId ping_timer_ = 0;
};

void PeerTransportImpl::stop() {
  if (stopped()) return;
  role_.cancel(ping_timer_);
  shared_->handler = nullptr;
  shared_->on_incoming = nullptr;
  listener_.reset();
  for (auto& [id, peer] : peers_) peer->stop();
  peers_.clear();
  incoming_->stop();
  for (auto& weak : shared_->calls) {
    if (auto connection = weak.lock()) connection->abort();
  }
}

Status PeerTransportImpl::listen() {
  std::weak_ptr<IncomingPeers> incoming = incoming_;
  auto& shared = *shared_;
  auto accept = [incoming, role = &shared.raft_role, limit = shared.options.max_undelivered_bytes](
                    std::shared_ptr<env::MemberConnection> connection) -> std::shared_ptr<env::ConnectionHandler> {
    auto frames = std::make_shared<FrameConnection>(*role, limit);
    frames->attach(std::move(connection));
    role->post([incoming, frames] {
      if (auto peers = incoming.lock()) return peers->add(frames);
      frames->abort();
    });
    return frames;
  };
  shared.on_incoming = [this](raft::MemberId id) {
    for (Purpose purpose : {Purpose::kRaft, Purpose::kUrgent}) {
      if (auto peer = peers_.find({id, purpose}); peer != peers_.end()) peer->second->retry_now();
    }
  };
  GRAFT_TRY_ASSIGN(listener_, shared.transport.listen(shared.options.listen, *shared.options.key, std::move(accept)));
  role_.post([this] { schedule_pings(); });  // the timer belongs to the raft role; this may be another thread
  return {};
}

void PeerTransportImpl::set_peers(const std::vector<Member>& members) {
  GRAFT_CHECK(role_.is_current());
  if (stopped()) return;
  Peers next;
  for (const Member& m : members) {
    if (m.id == shared_->options.self.id) continue;
    for (Purpose purpose : {Purpose::kRaft, Purpose::kUrgent}) {
      auto known = peers_.find({m.id, purpose});
      std::shared_ptr<OutgoingPeer>& peer = next[{m.id, purpose}];
      if (known != peers_.end() && known->second->same_target(m)) {
        peer = known->second;
        peers_.erase(known);
        peer->update(m);
      } else {
        peer = std::make_shared<OutgoingPeer>(shared_, m, purpose);
      }
    }
  }
  for (auto& [id, gone] : peers_) gone->stop();
  peers_.swap(next);
  for (auto& [id, peer] : peers_) peer->start();
}

void PeerTransportImpl::send(const std::vector<raft::OutgoingMessage>& messages) {
  MutexLock lock(shared_->mutex);
  absl::InlinedVector<std::string_view, 4> bytes;
  for (auto& [key, open] : shared_->open) {
    const bool has_urgent = shared_->open.contains({key.first, Purpose::kUrgent});
    bytes.clear();
    for (const raft::OutgoingMessage& m : messages) {
      if (key == std::pair(m.to, m.urgent && has_urgent ? Purpose::kUrgent : Purpose::kRaft)) bytes.push_back(m.bytes);
    }
    if (bytes.empty() || shared_->too_old.contains(key.first)) continue;
    FrameConnection& connection = *open.connection;
    size_t unsent = connection.unsent_bytes();
    if (unsent <= shared_->options.max_queued_bytes) send_frame(connection, bytes);
    if (key.second == Purpose::kRaft && unsent > shared_->options.congested_bytes && !open.congested) {
      open.congested = true;
      connection.watch_queue(true);
      // The queue may have become empty by then, and the handler knows.
      role_.post([shared = shared_, to = key.first] {
        if (shared->handler != nullptr && shared->is_congested(to)) shared->handler->on_peer_congested(to, true);
      });
    }
  }
}

void PeerTransportImpl::send_frame(FrameConnection& connection, absl::Span<const std::string_view> messages) const {
  const std::string body = encode_raft_frame(shared_->applied, messages);
  const auto& find_parts = shared_->options.compressible_parts;
  if (body.size() < kMinCompressedBytes || !connection.compresses() || !find_parts)
    return connection.send(FrameType::kRaft, body);
  std::vector<std::string_view> parts;
  for (const std::string_view message : messages_in_raft_frame(body)) find_parts(message, &parts);
  connection.send_compressed(FrameType::kRaft, body, parts);
}

void PeerTransportImpl::schedule_pings() {
  ping_timer_ = role_.post_after(shared_->options.ping_interval, [this] { ping_all(); });
}

void PeerTransportImpl::ping_all() {
  GRAFT_CHECK(role_.is_current());
  if (stopped()) return;
  for (auto& [id, peer] : std::map(peers_)) peer->ping();
  incoming_->drop_silent_strangers();
  incoming_->acknowledge_progress();
  schedule_pings();
}

}  // namespace

Result<std::unique_ptr<PeerTransport>> PeerTransport::start(const PeerOptions& options, PeerHandler& handler,
                                                            env::Clock& clock, env::MemberTransport& transport,
                                                            env::TaskRunner& raft_role) {
  auto made = std::make_unique<PeerTransportImpl>(options, handler, clock, transport, raft_role);
  GRAFT_TRY(made->listen());
  return std::unique_ptr<PeerTransport>(std::move(made));
}

}  // namespace graft::replication
