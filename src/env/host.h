#pragma once

#include <string>
#include <string_view>

namespace graft::env {

// Whether the text can be a host: a name, IPv4 or IPv6. Text that looks like an IPv4 address must be a valid one.
bool is_host(std::string_view text);

// Whether the text is 0.0.0.0 or a spelling of ::. A server can listen there, but others cannot reach it there.
bool is_wildcard_address(std::string_view text);

// The one spelling of an IP address; one of IPv4 inside IPv6 is written as IPv4. Empty: the text is no IP address.
std::string canonical_ip(std::string_view text);

}  // namespace graft::env
