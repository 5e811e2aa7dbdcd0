#include "server/http/origin.h"

#include <algorithm>

#include <absl/strings/match.h>

#include "env/http_reader.h"
#include "env/printable.h"
#include "env/trace_limited.h"
#include "server/config/advertised.h"

namespace graft::server {

std::vector<std::string> page_hosts(const Config& config, const replication::ReplicaStatus& status) {
  std::vector<std::string> hosts;
  const auto add = [&hosts](const std::string& address) {
    if (std::string host = env::host_of_header(address); !host.empty()) hosts.push_back(std::move(host));
  };
  add(advertised_http(config).to_string());
  for (const replication::Member& member : status.members) {
    add(advertised_address(member, {}));
    add(advertised_address(member, status.advertised));
  }
  return hosts;
}

bool is_own_page(std::string_view origin, std::string_view host, const std::vector<std::string>& member_hosts) {
  if (origin.empty()) return true;
  const size_t scheme_end = origin.find("://");
  const std::string site =
      scheme_end == std::string_view::npos ? "" : env::host_of_header(origin.substr(scheme_end + 3));
  const bool numeric = !site.empty() && (site[0] == '[' || site.find_first_not_of("0123456789.") == std::string::npos);
  const bool local = site == "localhost" || site == "[::1]" || (numeric && site.starts_with("127."));
  const auto serves_site = [&site](const std::string& name) { return absl::EqualsIgnoreCase(site, name); };
  return local || (numeric && site == env::host_of_header(host)) || std::ranges::any_of(member_hosts, serves_site);
}

Status check_origin(std::string_view origin, std::string_view host, const std::vector<std::string>& member_hosts) {
  if (is_own_page(origin, host, member_hosts)) return {};
  const std::string message = fmt::format(
      "A page from {} may not use this server while disable_auth is true. Open the page at a member's address, or "
      "set disable_auth to false.",
      env::printable(origin, 100));
  env::trace_limited(env::TraceLevel::kWarning, "auth", "request refused: {}", message);
  return Error{ErrorCode::kForbidden, message};
}

}  // namespace graft::server
