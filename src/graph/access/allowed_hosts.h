#pragma once

// The addresses from which clients may log in at members with enable_ip_check: one system record for each.

#include <string>
#include <string_view>

#include "graph/read/view.h"

namespace graft::graph {

inline constexpr std::string_view kAllowedHostPrefix = "allowed-host/";

inline std::string allowed_host_key(std::string_view ip) { return std::string(kAllowedHostPrefix).append(ip); }

// `ip` must be in the form of env::canonical_ip. An empty list allows all addresses. Loopback is always allowed, so
// that a wrong list can be corrected.
inline bool is_allowed_host(const GraphView& view, std::string_view ip) {
  return ip == "127.0.0.1" || ip == "::1" || !view.system_record(allowed_host_key(ip)).empty() ||
         view.system_records(kAllowedHostPrefix).empty();
}

}  // namespace graft::graph
