#pragma once

// Differences between drivers that the server has to work around.

#include <cstdint>
#include <string_view>

#include "server/bolt/messages.h"

namespace graft::server {

struct DriverTraits {
  // The driver's receive timeout also runs while the application blocks the event loop, and the driver retries a
  // transaction whose COMMIT timed out. A short timeout would therefore cause duplicate writes.
  bool needs_long_timeout = false;
  // The minimum TTL of the driver's routing tables (cluster/route_lifetime.h). The Go driver treats a table that lives
  // 0 s as stale, and its VerifyConnectivity fails.
  int64_t routing_table_seconds = 0;
  bool follows_routing_table = true;  // false for JDBC, which sends `routing` but never requests a table
  bool reads_java_zones = true;       // see ValueFormat
  // When the routing table of a cached home database expires, the driver resolves the home database again without
  // naming the impersonated user, and then binds that user's session to the result.
  bool routes_home_as_login = false;
  // Each request is a new session, so connections to the leader are pooled (cluster/leader_pool.h).
  bool session_per_request = false;
  bool reads_whole_entities = false;      // see ValueFormat
  bool reads_zones_with_offsets = false;  // see ValueFormat
  // A summary's `db` has the moment of a past state, and is null if a read has used several graphs.
  bool reads_graph_of_result = false;
  bool is_tugraph_client = false;  // see StatementSetting
};

// The bolt_agent of the Query API, whose user_agent is that of its HTTP client.
inline constexpr std::string_view kQueryApiProduct = "graft-query-api";
inline constexpr std::string_view kTransactionalApiProduct = "graft-transactional-api";
inline constexpr std::string_view kTuGraphApiProduct = "graft-tugraph-api";

// Identifies the driver by bolt_agent, which applications cannot override, and falls back to user_agent.
DriverTraits driver_traits(const HelloRequest& hello);

}  // namespace graft::server
