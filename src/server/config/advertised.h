#pragma once

// The addresses advertised to clients. Behind NAT or port mapping they differ from the listen addresses.

#include <optional>
#include <string>
#include <string_view>

#include "env/transport.h"
#include "server/config/config.h"

namespace graft::server {

// Parses "HOST:PORT", "HOST", ":PORT" or "", with IPv6 addresses in brackets. An omitted host is empty, and an omitted
// port is 0. Returns nullopt for malformed text, or for an address that clients cannot connect to, such as 0.0.0.0.
std::optional<env::Address> parse_advertised(std::string_view text);

// `config` must be validated. The result's host is empty if none was configured; the port is always set.
env::Address advertised_bolt(const Config& config);
env::Address advertised_http(const Config& config);

inline constexpr std::string_view kManualPath = "/docs/";
// Where this member serves the manual. `host` applies unless one is advertised, and may be empty.
std::string manual_url(const Config& config, const std::string& host);

// The Bolt address that this member announces to the other members. Empty if advertised_bolt_address is not set.
std::string advertised_to_members(const Config& config);

// A standalone server without an advertised host is listed in routing tables under the address that the client used.
bool routes_to_client_address(const Config& config);

}  // namespace graft::server
