#include "replication/peers/peer_shared.h"

#include <fmt/format.h>

#include "graph/search/text_analyzer.h"

namespace graft::replication {

void PeerShared::add_round_trip(raft::MemberId id, env::Duration sample) {
  GRAFT_CHECK(raft_role.is_current());
  round_trips[id].add(sample);
  if (handler != nullptr) handler->on_round_trip(id, round_trips[id]);
}

env::Duration PeerShared::allowance(raft::MemberId id) const {
  const auto known = round_trips.find(id);
  return known == round_trips.end() ? options.connect_timeout : 5 * known->second.high();
}

bool PeerShared::is_far(raft::MemberId id) const {
  const auto known = round_trips.find(id);
  return known == round_trips.end() || known->second.least() >= std::chrono::milliseconds(1);
}

void PeerShared::connect(const env::Address& to, raft::MemberId id, const std::shared_ptr<FrameConnection>& connection,
                         std::function<void()> connected) {
  GRAFT_CHECK(raft_role.is_current());
  transport.connect(to, *options.key, options.connect_timeout + allowance(id), connection,
                    [connection, connected = std::move(connected),
                     &role = raft_role](std::shared_ptr<env::MemberConnection> made) mutable {
                      connection->attach(std::move(made));
                      role.post(std::move(connected));
                    });
}

bool PeerShared::is_congested(raft::MemberId id) {
  MutexLock lock(mutex);
  const auto found = open.find({id, Purpose::kRaft});
  return found != open.end() && found->second.congested;
}

void PeerShared::end_with_transport(const std::shared_ptr<FrameConnection>& connection) {
  GRAFT_CHECK(raft_role.is_current());
  std::erase_if(calls, [](const auto& weak) { return weak.expired(); });
  calls.push_back(connection);
}

Status PeerShared::greet(FrameConnection& connection, Purpose purpose, const Member& to, const std::string& client) {
  GRAFT_CHECK(raft_role.is_current());
  const std::string key = connection.peer_key();
  if (!to.incarnation.empty() && key != to.incarnation) {
    return Error{
        ErrorCode::kUnavailable,
        fmt::format(
            "the node at {} shows the key {}, not that of node {}: another node listens there, or the "
            "data directory was emptied or exchanged; then remove the node (CALL "
            "db.bolt.removeRaftNode({})) and add it under a new id, unless it was promoted to replace this cluster",
            connection.peer(), key, to.id, to.id)};
  }
  const Hello hello{.purpose = purpose,
                    .cluster_id = to.incarnation.empty() ? std::string() : options.cluster_id,
                    .from = options.self,
                    .to = to.id,
                    .start = options.start,
                    .serial = next_serial++,
                    .newest_format = options.newest_format,
                    .history = history,
                    .proof = prove_secret(options.cluster_secret, options.self.incarnation, key),
                    .client = client,
                    .text_libraries = graph::text_libraries(),
                    .advertised = options.advertised};
  connection.send(FrameType::kHello, encode_hello(hello));
  return {};
}

Status PeerShared::check_welcome(const FrameConnection& connection, const Frame& frame, const Member& to) const {
  GRAFT_CHECK(raft_role.is_current());
  if (frame.type != FrameType::kWelcome) return Error{ErrorCode::kInvalidArgument, "no Welcome"};
  GRAFT_TRY_ASSIGN(const Welcome welcome, decode_welcome(frame.body));
  if (welcome.id != to.id) {
    return Error{ErrorCode::kInvalidArgument, fmt::format("node {} listens where node {} should", welcome.id, to.id)};
  }
  if (!options.cluster_id.empty() && !welcome.cluster_id.empty() && options.cluster_id != welcome.cluster_id) {
    return Error{ErrorCode::kInvalidArgument,
                 fmt::format("node {} belongs to another cluster than {}", to.id, options.cluster_id)};
  }
  const std::string expected = prove_secret(options.cluster_secret, connection.peer_key(), options.self.incarnation);
  if (!env::same_hash(welcome.proof, expected)) {
    return Error{ErrorCode::kInvalidArgument, fmt::format("node {} does not have the same 'cluster_secret'", to.id)};
  }
  return {};
}

}  // namespace graft::replication
