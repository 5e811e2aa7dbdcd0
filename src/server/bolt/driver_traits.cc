#include "server/bolt/driver_traits.h"

#include <string_view>

namespace graft::server {
namespace {

struct KnownDriver {
  std::string_view product;  // how bolt_agent.product or the default user_agent begins
  DriverTraits traits;
};

constexpr KnownDriver kKnownDrivers[] = {
    {"neo4j-javascript/", {.needs_long_timeout = true, .reads_java_zones = false}},
    {"neo4j-go/", {.routing_table_seconds = 2, .reads_java_zones = false}},
    {"Go Driver/", {.routing_table_seconds = 2, .reads_java_zones = false}},
    {"neo4j-python/", {.reads_java_zones = false, .routes_home_as_login = true}},
    {"neo4j-dotnet/", {.reads_java_zones = false}},
    {"neo4j-java/", {}},
    {"neo4j-jdbc/", {.follows_routing_table = false}},
    {kTransactionalApiProduct, {.session_per_request = true, .reads_whole_entities = true}},
    {kQueryApiProduct, {.session_per_request = true}},
    {kTuGraphApiProduct, {.session_per_request = true, .is_tugraph_client = true}},
};

}  // namespace

DriverTraits driver_traits(const HelloRequest& hello) {
  for (const std::string* agent : {&hello.driver, &hello.user_agent}) {
    for (const KnownDriver& known : kKnownDrivers) {
      if (!agent->starts_with(known.product)) continue;
      DriverTraits traits = known.traits;
      const bool is_browser = hello.user_agent.starts_with("graft-browser/");
      traits.reads_graph_of_result = is_browser;
      traits.reads_zones_with_offsets = is_browser;
      return traits;
    }
  }
  // Without bolt_agent this may be an older JavaScript driver under its application's name.
  return {.needs_long_timeout = hello.driver.empty()};
}

}  // namespace graft::server
