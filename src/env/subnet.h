#pragma once

#include <string>
#include <string_view>

namespace graft::env {

// A subnet is written as "10.0.0.0/8" or "fc00::/7". An address alone stands for itself.
bool is_subnet(std::string_view text);
// False if either is malformed. An IPv4 address inside IPv6 counts as IPv4.
bool is_in_subnet(std::string_view ip, std::string_view subnet);

bool is_loopback(std::string_view ip);
// Loopback, private and link-local addresses, and those of carrier-grade NAT. The internet routes none of them.
bool is_private_address(std::string_view ip);

// The address in "10.0.0.1:51234" or "[::1]:51234", also without the port. Empty if there is none.
std::string ip_of_peer(std::string_view peer);

}  // namespace graft::env
