#pragma once

// What this machine knows of its own network.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace graft::env {

// The addresses of all interfaces.
std::vector<std::string> local_addresses();

// Whether a connection over loopback from `peer` ("address:port") to one of `ports` belongs to this process's user or
// to root. False if the system does not tell whose it is.
bool is_own_account(std::string_view peer, std::span<const uint16_t> ports);

}  // namespace graft::env
