#pragma once

// The listening sockets of a shared server. The server and each of its holders have a copy of all three, so the sockets
// outlive a killed server: no other process can take their addresses, and new connections wait for the next server.
// docs/internals/adr/0040-shared-servers.md

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "env/posix/descriptor.h"

namespace graft::env {

struct SharedPorts {
  uint16_t bolt = 0, http = 0;  // on 127.0.0.1
};

struct SharedListeners {
  // Creates the listeners for the working directory. Returns nullopt if other processes have them already.
  static Result<std::optional<SharedListeners>> create();
  // Reads what send_to() has sent. Returns nullopt if the connection has ended instead.
  static Result<std::optional<SharedListeners>> receive_from(const Descriptor& connection);
  bool send_to(const Descriptor& connection) const;

  SharedPorts ports() const;
  // Lets the transports of this process accept on `bolt` and `http`. Call before any thread exists.
  void lend_to_transports() const;

  Descriptor holders;  // a Unix socket whose name follows from the directory's inode
  Descriptor bolt, http;
};

// Connects to `holders` of the working directory. Returns no descriptor if nobody listens there at the moment, and
// kForbidden if another account does.
Result<Descriptor> connect_as_holder();

// Accepts a waiting holder. Returns no descriptor if none waits, or if it belongs to another account.
Descriptor accept_holder(const SharedListeners& listeners);

// A new descriptor for the lent listener with this port, or none. Any thread.
Descriptor lent_listener(uint16_t port);

}  // namespace graft::env
