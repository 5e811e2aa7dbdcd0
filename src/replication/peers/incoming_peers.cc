#include "replication/peers/incoming_peers.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/codec.h"
#include "env/printable.h"
#include "env/trace.h"
#include "replication/members/member_records.h"

namespace graft::replication {

namespace {

constexpr size_t kMaxRefusalsTraced = 100;
constexpr env::Duration kRefusalsTracedAgain = std::chrono::hours(1);

std::string host_of(const std::string& peer) { return peer.substr(0, peer.rfind(':')); }

}  // namespace

void IncomingPeers::add(const std::shared_ptr<FrameConnection>& connection) {
  GRAFT_CHECK(shared_->raft_role.is_current());
  if (shared_->handler == nullptr) return connection->abort();
  if (strangers_.size() >= kMaxStrangers) make_room();
  strangers_.push_back({connection, host_of(connection->peer()), shared_->clock.monotonic()});
  std::weak_ptr<IncomingPeers> self = weak_from_this();
  std::weak_ptr<FrameConnection> weak = connection;
  connection->set_handler(
      [self, weak](Frame frame) {
        auto peers = self.lock();
        auto connection = weak.lock();
        if (peers && connection) peers->greet(connection, frame);
      },
      [self, raw = connection.get()](const Error& reason) {
        env::trace(env::TraceLevel::kDebug, "peers", "a connection ended before its Hello: {}", reason.message);
        if (auto peers = self.lock()) peers->forget(raw);
      });
}

// Evicts the oldest stranger of the host that has the most, so that one host cannot lock out the others.
void IncomingPeers::make_room() {
  std::map<std::string, size_t> counts;
  for (const Stranger& stranger : strangers_) ++counts[stranger.host];
  const auto busiest = std::ranges::max_element(counts, {}, [](const auto& entry) { return entry.second; });
  const auto oldest = std::ranges::find(strangers_, busiest->first, &Stranger::host);
  oldest->connection->abort();
  strangers_.erase(oldest);
}

void IncomingPeers::forget(FrameConnection* connection) {
  std::erase_if(strangers_, [&](const Stranger& s) { return s.connection.get() == connection; });
}

void IncomingPeers::drop_silent_strangers() {
  env::Duration now = shared_->clock.monotonic();
  for (size_t i = strangers_.size(); i-- > 0;) {
    if (now - strangers_[i].since < kStrangerTime) continue;
    strangers_[i].connection->abort();
    strangers_.erase(strangers_.begin() + static_cast<ptrdiff_t>(i));
  }
}

void IncomingPeers::acknowledge_progress() {
  for (auto& [key, current] : current_) {
    const bool ponged = std::exchange(current.ponged, false);
    if (key.second == Purpose::kRaft && current.connection->has_received_bytes() && !ponged)
      current.connection->send(FrameType::kPong, shared_->handler->self_report());
  }
}

void IncomingPeers::disconnect(raft::MemberId id) {
  GRAFT_CHECK(shared_->raft_role.is_current());
  for (Purpose purpose : {Purpose::kRaft, Purpose::kUrgent}) disconnect(Key{id, purpose});
}

void IncomingPeers::disconnect(const Key& key) {
  auto current = current_.find(key);
  if (current == current_.end()) return;
  std::shared_ptr<FrameConnection> connection = std::move(current->second.connection);
  current_.erase(current);
  connection->abort();
}

std::optional<std::string> IncomingPeers::other_process(raft::MemberId id, uint64_t start) const {
  GRAFT_CHECK(shared_->raft_role.is_current());
  for (Purpose purpose : {Purpose::kRaft, Purpose::kUrgent}) {
    const auto current = current_.find({id, purpose});
    if (current == current_.end() || current->second.start == start) continue;
    return fmt::format("{}, connected from {}", describe(current->second.from), current->second.connection->peer());
  }
  return std::nullopt;
}

std::optional<FormatVersion> IncomingPeers::format_of(raft::MemberId id) const {
  GRAFT_CHECK(shared_->raft_role.is_current());
  const auto current = current_.find({id, Purpose::kRaft});
  return current == current_.end() ? std::nullopt : std::optional(current->second.newest_format);
}

std::string IncomingPeers::text_libraries_of(raft::MemberId id) const {
  GRAFT_CHECK(shared_->raft_role.is_current());
  const auto current = current_.find({id, Purpose::kRaft});
  return current == current_.end() ? std::string() : current->second.text_libraries;
}

void IncomingPeers::stop() {
  GRAFT_CHECK(shared_->raft_role.is_current());
  for (Stranger& s : strangers_) s.connection->abort();
  for (auto& [key, c] : current_) c.connection->abort();
  strangers_.clear();
  current_.clear();
}

// The refusal texts reveal nothing beyond the sender's own Hello.
std::optional<Refusal> IncomingPeers::judge(const Hello& hello) {
  const PeerOptions& o = shared_->options;
  if (hello.to != o.self.id) return Refusal{RefusalCode::kWrongMember, fmt::format("this is not node {}", hello.to)};
  if (!env::same_hash(hello.proof, prove_secret(o.cluster_secret, hello.from.incarnation, o.self.incarnation)))
    return Refusal{RefusalCode::kOther, "'cluster_secret' is not the same there and here"};
  if (!hello.cluster_id.empty() && !o.cluster_id.empty() && hello.cluster_id != o.cluster_id) {
    return Refusal{RefusalCode::kForeignCluster,
                   fmt::format("this node does not belong to cluster {}", env::printable(hello.cluster_id))};
  }
  if (hello.purpose == Purpose::kClient && !o.accept_client)
    return Refusal{RefusalCode::kOther, "this node takes no clients"};
  if (std::optional<Refusal> refusal = shared_->handler->judge(hello)) return refusal;
  if (!is_newest(hello)) return Refusal{RefusalCode::kOther, "a newer connection is open"};
  return judge_program(hello);
}

// A program that is too old also gets no Raft messages, which would change its files. Only a connection for Raft has
// proved which member it comes from.
std::optional<Refusal> IncomingPeers::judge_program(const Hello& hello) {
  const bool is_too_old = hello.newest_format < kPreviousFormat;
  if (hello.purpose == Purpose::kRaft) {
    const MutexLock lock(shared_->mutex);
    if (is_too_old) shared_->too_old.insert(hello.from.id);
    else shared_->too_old.erase(hello.from.id);
  }
  if (!is_too_old) return std::nullopt;
  const Error reason{ErrorCode::kUnsupported, describe_old_program(hello.newest_format)};
  if (hello.purpose == Purpose::kRaft)
    shared_->handler->on_peer_unreachable(hello.from.id, Direction::kIncoming, reason);
  return Refusal{RefusalCode::kOther, reason.message};
}

bool IncomingPeers::is_newest(const Hello& hello) const {
  const auto known = current_.find({hello.from.id, hello.purpose});
  return known == current_.end() || known->second.start != hello.start || known->second.serial <= hello.serial;
}

// Refused peers keep retrying, so trace each reason once and limit their number.
void IncomingPeers::log_refusal(const Hello& hello, const std::string& host, const Refusal& refusal) {
  if (refusal.code == RefusalCode::kNotReady) return;  // part of every start
  const env::Duration now = shared_->clock.monotonic();
  if (now - refusals_since_ > kRefusalsTracedAgain) {
    refusals_.clear();
    refusals_since_ = now;
  }
  if (refusals_.size() > kMaxRefusalsTraced || !refusals_.insert(host + refusal.text).second) return;
  env::trace(env::TraceLevel::kWarning, "peers", "{}, from {} with key {}, is refused: {}{}", describe(hello.from),
             host, hello.from.incarnation, refusal.text,
             refusals_.size() > kMaxRefusalsTraced ? "; more refusals are not reported for an hour" : "");
}

void IncomingPeers::greet(const std::shared_ptr<FrameConnection>& connection, const Frame& frame) {
  GRAFT_CHECK(shared_->raft_role.is_current());
  if (frame.type == FrameType::kCall && frame.body == std::string(1, static_cast<char>(CallKind::kFence)) &&
      shared_->handler != nullptr) {
    connection->send(FrameType::kAnswer, shared_->handler->offered_fence());
    forget(connection.get());
    return connection->close();
  }
  auto hello = frame.type == FrameType::kHello ? decode_hello(frame.body)
                                               : Result<Hello>(Error{ErrorCode::kInvalidArgument, "no Hello"});
  if (hello.ok()) hello->from.incarnation = connection->peer_key();
  if (!hello.ok() || hello->from.incarnation.empty() || shared_->handler == nullptr) {
    forget(connection.get());
    return connection->abort();
  }
  if (auto refusal = judge(*hello)) {
    log_refusal(*hello, host_of(connection->peer()), *refusal);
    connection->send(FrameType::kRefusal, encode_refusal(*refusal));
    forget(connection.get());
    return connection->close();
  }
  welcome(*hello, connection);
}

// The distance to a new member is not known yet when its snapshot begins.
static void compress_while_far(const std::weak_ptr<PeerShared>& weak_shared, raft::MemberId id,
                               const std::weak_ptr<FrameConnection>& weak_connection) {
  const std::shared_ptr<PeerShared> shared = weak_shared.lock();
  const std::shared_ptr<FrameConnection> connection = weak_connection.lock();
  if (shared == nullptr || connection == nullptr) return;
  connection->set_compression(shared->is_far(id));
  if (shared->is_far(id))
    shared->raft_role.post_after(std::chrono::seconds(1),
                                 [=] { compress_while_far(weak_shared, id, weak_connection); });
}

void IncomingPeers::welcome(const Hello& hello, const std::shared_ptr<FrameConnection>& connection) {
  const PeerOptions& o = shared_->options;
  switch (hello.purpose) {
    case Purpose::kRaft:
    case Purpose::kUrgent: serve_raft(hello, connection); break;
    case Purpose::kCall: serve_call(hello, connection); break;
    case Purpose::kSnapshot:
      forget(connection.get());
      connection->set_handler(nullptr, nullptr);
      compress_while_far(shared_, hello.from.id, connection);
      shared_->handler->on_snapshot_connection(hello, connection);
      break;
    case Purpose::kClient: serve_client(hello, connection); break;
  }
  // A caller may be a stranger.
  const std::string cluster_id = hello.purpose == Purpose::kCall ? std::string() : o.cluster_id;
  const std::string proof = prove_secret(o.cluster_secret, o.self.incarnation, hello.from.incarnation);
  connection->send(FrameType::kWelcome, encode_welcome({.cluster_id = cluster_id, .id = o.self.id, .proof = proof}));
}

void IncomingPeers::serve_raft(const Hello& hello, const std::shared_ptr<FrameConnection>& connection) {
  forget(connection.get());
  connection->trust();
  connection->keep_buffers();
  Key key{hello.from.id, hello.purpose};
  auto& current = current_[key];
  if (current.connection) current.connection->abort();  // its remaining messages are dropped
  current = {connection, hello.from, hello.start, hello.serial, hello.newest_format, hello.text_libraries};
  const Key other{hello.from.id, hello.purpose == Purpose::kRaft ? Purpose::kUrgent : Purpose::kRaft};
  if (const auto old = current_.find(other); old != current_.end() && old->second.start != hello.start)
    disconnect(other);  // ignore the earlier process from now on
  std::weak_ptr<IncomingPeers> self = weak_from_this();
  std::weak_ptr<FrameConnection> weak = connection;
  connection->set_handler(
      [self, weak, from = hello.from.id](Frame frame) {
        auto peers = self.lock();
        auto connection = weak.lock();
        if (peers && connection) peers->take_raft_frame(from, connection, frame);
      },
      [self, raw = connection.get(), key](const Error& reason) {
        if (auto peers = self.lock()) peers->lost(key, raw, reason);
      });
  if (shared_->on_incoming && hello.purpose == Purpose::kRaft) shared_->on_incoming(hello.from.id);
}

void IncomingPeers::take_raft_frame(raft::MemberId from, const std::shared_ptr<FrameConnection>& connection,
                                    const Frame& frame) {
  GRAFT_CHECK(shared_->raft_role.is_current());
  if (frame.type == FrameType::kPing && frame.body.size() == 8) {
    const auto entries = current_.find({from, Purpose::kRaft});
    if (entries != current_.end() && entries->second.connection == connection) entries->second.ponged = true;
    connection->send(FrameType::kPong, shared_->handler->self_report());
    return shared_->handler->on_peer_applied(from, ByteReader(frame.body).u64());
  }
  auto raft = frame.type == FrameType::kRaft
                  ? decode_raft_frame(frame.body)
                  : Result<RaftFrame>(Error{ErrorCode::kInvalidArgument, "a frame out of order"});
  if (!raft.ok()) return connection->fail(raft.error());
  shared_->handler->on_peer_applied(from, raft->applied);
  for (std::string& m : raft->messages) {
    if (shared_->handler == nullptr) return;
    shared_->handler->on_message(from, std::move(m));
  }
}

void IncomingPeers::lost(const Key& key, FrameConnection* connection, const Error& reason) {
  auto current = current_.find(key);
  if (current == current_.end() || current->second.connection.get() != connection) return;
  current_.erase(current);
  if (key.second != Purpose::kRaft) return;
  env::trace(env::TraceLevel::kDebug, "peers", "connection from node {} ended: {}", key.first, reason.message);
  if (shared_->handler != nullptr) shared_->handler->on_peer_unreachable(key.first, Direction::kIncoming, reason);
}

void IncomingPeers::serve_client(const Hello& hello, const std::shared_ptr<FrameConnection>& connection) {
  forget(connection.get());
  shared_->end_with_transport(connection);
  const auto stream = std::make_shared<ClientStream>(*shared_->options.io, hello.client);
  stream->accept(shared_->options.accept_client);
  connection->hand_over(stream);
}

namespace {

// Answers a call. When the last copy is destroyed without an answer, the connection closes.
struct Responder {
  Responder(std::shared_ptr<FrameConnection> connection, env::TaskRunner& raft_role)
      : connection(std::move(connection)), raft_role(raft_role) {}
  ~Responder() {
    raft_role.post([c = std::move(connection)] { c->close(); });
  }
  std::shared_ptr<FrameConnection> connection;
  env::TaskRunner& raft_role;
};

}  // namespace

void IncomingPeers::serve_call(const Hello& hello, const std::shared_ptr<FrameConnection>& connection) {
  std::weak_ptr<IncomingPeers> self = weak_from_this();
  std::weak_ptr<FrameConnection> weak = connection;
  connection->set_handler(
      [self, weak, hello](Frame frame) {
        auto peers = self.lock();
        auto connection = weak.lock();
        if (!peers || !connection || peers->shared_->handler == nullptr) return;
        peers->forget(connection.get());
        if (frame.type != FrameType::kCall || frame.body.empty()) return connection->abort();
        connection->set_handler(nullptr, nullptr);
        auto responder = std::make_shared<Responder>(connection, peers->shared_->raft_role);
        peers->shared_->handler->on_call(
            static_cast<CallKind>(frame.body[0]), hello, frame.body.substr(1),
            [responder](std::string answer) { responder->connection->send(FrameType::kAnswer, answer); });
      },
      [self, raw = connection.get()](const Error&) {
        if (auto peers = self.lock()) peers->forget(raw);
      });
}

}  // namespace graft::replication
