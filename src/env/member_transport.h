#pragma once

#include "env/key_pair.h"
#include "env/transport.h"

namespace graft::env {

// A connection between two members of a cluster.
class MemberConnection : public Connection {
 public:
  // The fingerprint of the peer's authenticated key. Valid from the first on_data, or `connected`.
  virtual std::string peer_key() const = 0;
  // A connection normally frees and wipes its TLS buffers after each record, because it may be one of thousands, and
  // may carry a password. That costs about as much as the encryption, so a connection for Raft keeps its buffers.
  virtual void keep_buffers() {}
};

// Door 5 between the members of a cluster: TLS 1.3 in which both sides prove possession of a key. Any key passes the
// handshake: the caller must authorize it. The rest is as in Transport.
class MemberTransport {
 public:
  virtual ~MemberTransport() = default;

  using Accept = std::function<std::shared_ptr<ConnectionHandler>(std::shared_ptr<MemberConnection>)>;
  virtual Result<std::unique_ptr<Listener>> listen(const Address& address, const KeyPair& own, Accept accept) = 0;
  // The timeout covers the handshake.
  virtual void connect(const Address& address, const KeyPair& own, Duration timeout,
                       std::shared_ptr<ConnectionHandler> handler,
                       std::function<void(std::shared_ptr<MemberConnection>)> connected) = 0;
};

}  // namespace graft::env
