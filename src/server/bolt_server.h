#pragma once

// Listens for Bolt connections and gives each its session.

#include <functional>
#include <memory>
#include <unordered_map>

#include "env/transport.h"
#include "server/session/session.h"

namespace graft::server {

class BoltServer {
 public:
  // Listens at once. Errors: the address is in use or not this machine's, the certificate or key cannot be used. The
  // services and the transport outlive the server; services.on_closed is set by the server.
  static Result<std::unique_ptr<BoltServer>> start(SessionServices services, env::Transport& transport,
                                                   const env::Address& address, const env::TlsFiles* tls);

  // Call after the io role and the workers have stopped. Frees what sessions hold, even if something still refers to
  // them.
  ~BoltServer();

  // Stops accepting connections and closes each open one when its transaction ends. Drivers do not retry a transaction
  // whose COMMIT hit a closed connection, even a read. Calls `done` when all are closed or the timeout has
  // expired. Io role.
  void drain(env::Duration timeout, const std::function<void()>& done);
  // Stops accepting connections, closes the open ones and cancels their work. Io role.
  void stop();
  // Accepts an in-process connection, or one that another member forwards for its client. Io role.
  std::shared_ptr<env::ConnectionHandler> accept(std::shared_ptr<env::Connection> connection, bool forwarded = false);
  env::Address address() const;
  size_t connections() const;  // io role

 private:
  struct Shared;  // posted tasks may keep it alive after the server
  explicit BoltServer(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}
  std::shared_ptr<Shared> shared_;
};

}  // namespace graft::server
