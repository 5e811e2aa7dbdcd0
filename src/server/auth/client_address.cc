#include "server/auth/client_address.h"

#include <algorithm>

#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

#include "env/host.h"
#include "env/subnet.h"

namespace graft::server {

std::vector<std::string> listed_addresses(std::string_view list) {
  return absl::StrSplit(std::string(list), absl::ByAnyChar(", \t"), absl::SkipEmpty());
}

bool is_configured_proxy(std::string_view peer, const std::vector<std::string>& proxies) {
  const std::string ip = env::ip_of_peer(peer);
  return std::ranges::any_of(proxies, [&](const std::string& subnet) { return env::is_in_subnet(ip, subnet); });
}

std::string client_address(std::string peer, std::string_view forwarded_for, const std::vector<std::string>& proxies) {
  std::vector<std::string> chain = listed_addresses(forwarded_for);
  for (bool is_peer = true; !chain.empty(); is_peer = false, chain.pop_back()) {
    const std::string forwarded = env::canonical_ip(chain.back());
    const bool is_proxy = (is_peer && env::is_loopback(env::ip_of_peer(peer))) || is_configured_proxy(peer, proxies);
    if (!is_proxy || forwarded.empty()) break;
    peer = forwarded.find(':') == std::string::npos ? forwarded : "[" + forwarded + "]";
  }
  return peer;
}

std::vector<std::string> hops_of(std::string_view peer, const env::WebHeaders& headers) {
  std::vector<std::string> hops = listed_addresses(headers.forwarded_for + "," + headers.real_ip);
  // Quotes do not protect a separator, since a client could leave one open to swallow the proxy's own entry.
  const std::vector<std::string> pairs = absl::StrSplit(headers.forwarded, absl::ByAnyChar(",; \t"));
  for (std::string pair : pairs) {
    std::erase(pair, '"');
    if (absl::StartsWithIgnoreCase(pair, "for=")) hops.push_back(pair.substr(pair.find('=') + 1));
  }
  hops.emplace_back(peer);
  for (std::string& hop : hops) {
    std::string ip = env::canonical_ip(hop);
    if (ip.empty()) ip = env::ip_of_peer(hop);  // with a port, or in brackets
    if (!ip.empty()) hop = std::move(ip);
  }
  return hops;
}

}  // namespace graft::server
