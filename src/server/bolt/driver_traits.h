#pragma once

// Where drivers differ in ways that the server has to allow for.

#include <cstdint>
#include <string_view>

#include "server/bolt/messages.h"

namespace graft::server {

struct DriverTraits {
  // Its receive timeout also runs while the application keeps the event loop busy, and it repeats a transaction whose
  // COMMIT has timed out. A short timeout would make it write twice.
  bool needs_long_timeout = false;
  // The least lifetime of its routing tables (cluster/route_lifetime.h). The Go driver treats a table that lives 0 s as
  // stale, and its VerifyConnectivity fails.
  int64_t routing_table_seconds = 0;
  bool follows_routing_table = true;  // if it sends `routing`: the JDBC driver does, but never asks for a table
  bool reads_java_zones = true;       // see ValueFormat
  // When the table of a cached home database has expired, it asks for the home again without naming the impersonated
  // user, and binds that user's session to the answer.
  bool routes_home_as_login = false;
  bool session_per_request = false;   // its connections to the leader are worth keeping (cluster/leader_pool.h)
  bool reads_whole_entities = false;  // see ValueFormat
};

// The bolt_agent of the Query API, whose user_agent is that of its HTTP client.
inline constexpr std::string_view kQueryApiProduct = "graft-query-api";
inline constexpr std::string_view kTransactionalApiProduct = "graft-transactional-api";

// By bolt_agent, which only the driver sets; where that names no known driver, by user_agent.
DriverTraits driver_traits(const HelloRequest& hello);

}  // namespace graft::server
