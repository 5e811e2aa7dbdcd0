#include "replication/commit/write_route.h"

#include <string>

#include "base/check.h"
#include "env/trace.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

WriteRoute next_route(const WriteProgress& write, uint64_t large_bytes) {
  using enum WriteRoute;
  GRAFT_CHECK(write.route <= kShadow);  // the other values are not states
  if (write.route == kFork && (write.has_one_run || write.writes_records)) return kLane;
  if (write.route != kWorker) return kWorker;
  if (write.huge) return kShadow;
  const bool fits_an_entry = write.change_bytes <= large_bytes;
  return fits_an_entry && write.replay_cost <= kMaxReplayCost ? kFork : kParts;
}

RouteCounters::RouteCounters(prometheus::Registry& registry) {
  auto& family = prometheus::BuildCounter()
                     .Name("graft_write_routes_total")
                     .Help("How often a write took each route while this member led. One write may take several.")
                     .Register(registry);
  for (size_t i = 0; i < counters_.size(); ++i)
    counters_[i] = &family.Add({{"route", std::string(kWriteRouteNames[i])}});
  // Keep exporting the labels of removed routes, because dashboards may refer to them.
  for (const char* former : {"last_resort", "repaired"}) family.Add({{"route", former}});
}

void RouteCounters::add(WriteRoute route) {
  counters_[static_cast<size_t>(route)]->Increment();
  if (route != WriteRoute::kLane)  // a line for every small write would drown the rest
    env::trace(env::TraceLevel::kDebug, kRouteComponent, "{}", kWriteRouteNames[static_cast<size_t>(route)]);
}

}  // namespace graft::replication
