#include "replication/commit/write_route.h"

#include <string>

#include "env/trace.h"
#include "replication/commit/write_limits.h"

namespace graft::replication {

std::optional<WriteRoute> next_route(const WriteProgress& write, uint64_t large_bytes, bool has_parts) {
  const bool fits_an_entry = write.change_bytes <= large_bytes;
  const bool is_first_run = write.worker_runs == (write.skipped_lane ? 1 : 0);
  switch (write.route) {
    case WriteRoute::kLane: return WriteRoute::kWorker;
    case WriteRoute::kWorker:
      if (write.huge) return WriteRoute::kShadow;
      return !has_parts || (fits_an_entry && write.replay_cost <= kMaxReplayCost) ? WriteRoute::kFork
                                                                                  : WriteRoute::kParts;
    case WriteRoute::kFork:
    case WriteRoute::kParts:
    case WriteRoute::kShadow:
      if (!write.repeatable) return std::nullopt;
      if (write.worker_runs >= kMaxWorkerRuns) return std::nullopt;
      return write.route == WriteRoute::kFork && (is_first_run || write.writes_records) ? WriteRoute::kLane
                                                                                        : WriteRoute::kWorker;
    default: return std::nullopt;
  }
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
