#pragma once

#include <functional>
#include <memory>
#include <string>

#include "replication/peers/peer_shared.h"

namespace graft::replication {

// See PeerTransport::call and open_snapshot_channel.
void start_call(const std::shared_ptr<PeerShared>& shared, const Member& to, CallKind kind, std::string request,
                std::function<void(Result<std::string>)> done);
void start_channel(const std::shared_ptr<PeerShared>& shared, const Member& to,
                   std::function<void(Result<std::shared_ptr<FrameChannel>>)> done);
// See PeerTransport::open_client_stream.
void start_client_stream(const std::shared_ptr<PeerShared>& shared, const Member& to,
                         std::shared_ptr<ClientStream> stream, std::function<void(Status)> done);
// Takes over a new connection on which a member's address has shown another key, and asks whether that member was
// promoted. No Hello is sent, so the stranger learns nothing. An answer goes to PeerHandler::on_fence.
void ask_for_fence(const std::shared_ptr<PeerShared>& shared, raft::MemberId id,
                   const std::shared_ptr<FrameConnection>& connection);
// See PeerTransport::find_key.
void find_key_at(const std::shared_ptr<PeerShared>& shared, const env::Address& address,
                 std::function<void(Result<std::string>)> done);

}  // namespace graft::replication
