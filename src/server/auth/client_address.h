#pragma once

// Who a client is that may have come through a proxy.

#include <string>
#include <string_view>
#include <vector>

#include "env/web_headers.h"

namespace graft::server {

// The entries of a list such as X-Forwarded-For or trusted_proxies.
std::vector<std::string> listed_addresses(std::string_view list);

bool is_configured_proxy(std::string_view peer, const std::vector<std::string>& proxies);

// Each proxy appends the address of its own client to X-Forwarded-For. Such an entry counts only if its proxy is on
// loopback or in `proxies`. Returns `peer`, or a forwarded address, which has no port.
std::string client_address(std::string peer, std::string_view forwarded_for, const std::vector<std::string>& proxies);

// The peer's address, and each address that a header names as an earlier hop, whoever has written it. A hop that is no
// address, such as "unknown", stays as it is.
std::vector<std::string> hops_of(std::string_view peer, const env::WebHeaders& headers);

}  // namespace graft::server
