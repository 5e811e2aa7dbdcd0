#pragma once

#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <optional>
#include <string_view>

namespace graft::env {

// The address of a Unix socket. A name that begins with @ is abstract: it has no file.
struct UnixAddress {
  explicit UnixAddress(std::string_view name)
      : size(static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) +
                                    name.copy(address.sun_path, sizeof address.sun_path))) {
    if (name.starts_with('@')) address.sun_path[0] = '\0';
  }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&address); }

  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  socklen_t size;
};

// The process and the account at the other end of a Unix socket.
inline std::optional<ucred> peer_credentials(int connection) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 ? std::optional(peer) : std::nullopt;
}

}  // namespace graft::env
