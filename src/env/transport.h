#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "env/web_headers.h"

namespace graft::env {

// "host" may be a name, an IPv4 or an IPv6 address.
struct Address {
  std::string host;
  uint16_t port = 0;
  bool operator==(const Address&) const = default;
  std::string to_string() const;  // host:port, [v6]:port
};

// Door 5: byte streams. Connection's methods are thread-safe. A connection belongs to one io role for its whole life.
// Handler callbacks run serially there, never from inside a Connection method.
class Connection {
 public:
  virtual ~Connection() = default;
  virtual void send(std::string bytes) = 0;  // queued, in order; dropped silently once closed
  virtual size_t unsent_bytes() const = 0;
  virtual void pause_reading() = 0;  // back-pressure: the peer's sends fill the socket
  virtual void resume_reading() = 0;
  virtual void close() = 0;                      // once the queue is sent, or after 5 s; on_closed follows, once
  virtual void abort() = 0;                      // at once
  virtual std::string peer() const = 0;          // "address:port"
  virtual bool is_tls() const { return false; }  // on the io role, once data has arrived
  virtual WebHeaders web_headers() const { return {}; }  // likewise
};

class ConnectionHandler {
 public:
  virtual ~ConnectionHandler() = default;
  virtual void on_data(std::string_view bytes) = 0;
  virtual void on_sent() {}                         // the send queue has become empty
  virtual void on_closed(const Error& reason) = 0;  // the last call
};

// A listener's TLS settings: PEM files and policy.
struct TlsFiles {
  std::string certificate;  // with its chain
  std::string key;
  std::string client_ca = {};         // clients are asked for a certificate signed by one of these; empty: they are not
  bool client_cert_required = false;  // those without one are refused
  bool required = false;              // plain connections are refused
};

class Listener {
 public:
  virtual ~Listener() = default;  // stops accepting and frees the port at once; open connections stay
  virtual Address address() const = 0;
};

class Transport {
 public:
  virtual ~Transport() = default;

  // accept runs for each new connection, on its io role, and returns its handler (kept until on_closed).
  using Accept = std::function<std::shared_ptr<ConnectionHandler>(std::shared_ptr<Connection>)>;
  // Spreads the connections over the transport's first io roles, one for each of `accepts`. tls: if not null,
  // connections may begin with a TLS handshake (recognised by the first byte). Plain text remains allowed unless TLS is
  // required.
  virtual Result<std::unique_ptr<Listener>> listen_spread(const Address& address, const TlsFiles* tls,
                                                          std::vector<Accept> accepts) = 0;
  // With all connections on the first io role.
  Result<std::unique_ptr<Listener>> listen(const Address& address, const TlsFiles* tls, Accept accept) {
    return listen_spread(address, tls, {std::move(accept)});
  }

  // Resolves and connects; then either on_closed of the handler (on failure) or `connected` runs on the first io role.
  virtual void connect(const Address& address, Duration timeout, std::shared_ptr<ConnectionHandler> handler,
                       std::function<void(std::shared_ptr<Connection>)> connected) = 0;
};

}  // namespace graft::env
