#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "replication/members/status_board.h"
#include "server/config/config.h"

namespace graft::server {

// The hosts of the members, as recorded and as advertised. IPv6 addresses are in brackets.
std::vector<std::string> page_hosts(const Config& config, const replication::ReplicaStatus& status);

// Without authentication, any web site could run statements through the browser of anyone who can reach this server. So
// requests are accepted only from pages loaded from the browser's own machine, from a member, or from the IP address
// being requested. A name that equals the Host header is not enough: its owner can point it here (DNS rebinding).
//
// origin, host: the request's headers; only browsers must send an Origin. kForbidden names the remedy.
Status check_origin(std::string_view origin, std::string_view host, const std::vector<std::string>& member_hosts);
// The same rule without the error, for logins with the public password.
bool is_own_page(std::string_view origin, std::string_view host, const std::vector<std::string>& member_hosts);

}  // namespace graft::server
