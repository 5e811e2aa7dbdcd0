#pragma once

// The addresses that clients are told, which differ from those that the server listens on behind mapped ports.

#include <optional>
#include <string>
#include <string_view>

#include "env/transport.h"
#include "server/config/config.h"

namespace graft::server {

// "HOST:PORT", "HOST", ":PORT" or nothing; IPv6 in brackets. What is left out is empty or 0. Nothing: the text is
// malformed, or names an address that nobody can connect to.
std::optional<env::Address> parse_advertised(std::string_view text);

// Of a configuration that has been checked. The host is empty if none was given; the port is always set.
env::Address advertised_bolt(const Config& config);
env::Address advertised_http(const Config& config);

// What this node tells the other members; empty without advertised_bolt_address.
std::string advertised_to_members(const Config& config);

// A standalone server without an advertised host is listed in routing tables under the address that the client used.
bool routes_to_client_address(const Config& config);

}  // namespace graft::server
