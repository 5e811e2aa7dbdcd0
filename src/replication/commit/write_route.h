#pragma once

// The route of a client's write, as a state machine. routed_write.cc carries it out; write_limits.h has the limits.
//
//     statement                            explicit transaction, batch of IN TRANSACTIONS
//         │                                              │
//         ▼            over its budget                   ▼            small
//       kLane ─────────────────────────────────────► kWorker ──────────────────► kFork ──┐
//         ▲                                            ▲ │            large              │ conflict
//         │                                            │ ├─────────────────────► kParts ─┤
//         │                                            │ │            huge               │
//         │                                            │ └────────────────────► kShadow ─┤
//         │                                            └──── under a reservation ────────┤
//         └──── a small transaction's first conflict, or one that writes system records ─┘
//
// Every state except kWorker can end in a commit. On the lane, a write runs on the head and cannot conflict. On a
// worker, a write runs on a fork and is validated afterwards. A write may wait for a reservation in any state
// (contention/). A statement that might wait for the disk begins in kWorker, like an explicit transaction.

#include <array>
#include <cstdint>
#include <string_view>

#include <prometheus/counter.h>
#include <prometheus/registry.h>

#include "env/clock.h"
#include "graph/write/replay_cost.h"

namespace graft::replication {

enum class WriteRoute : uint8_t {
  kLane,
  kWorker,
  kFork,
  kParts,
  kShadow,
  // The remaining values are not states. They are events within a state, counted for metrics.
  kRenewed,                // in kWorker: a transaction continues on a newer version, under a reservation
  kSealed,                 // in kFork: no write came in between, so the fork becomes the next version without a replay
  kPartsReplayedOnWorker,  // in kParts: concurrent commits could not be applied to the fork
  kPartsReplayedOnLane,
};

// The values of the metric's label `route`.
inline constexpr auto kWriteRouteNames =
    std::to_array<std::string_view>({"lane", "worker", "fork", "parts", "shadow", "renewed", "sealed",
                                     "parts_replayed_on_worker", "parts_replayed_on_lane"});
static_assert(kWriteRouteNames.size() == static_cast<size_t>(WriteRoute::kPartsReplayedOnLane) + 1);

struct WriteProgress {
  WriteRoute route = WriteRoute::kLane;
  bool has_one_run = false;  // the write has run only once, and not on the lane
  // The remaining fields describe the last run on a worker.
  uint64_t change_bytes = 0;
  graph::ReplayCost replay_cost{0};
  bool writes_records = false;  // the write changes system records, so it cannot hold a reservation
  bool huge = false;
};

// Returns the next state after a run on a worker, or after the current route has failed. RerunPolicy decides whether a
// write runs again at all after a conflict.
WriteRoute next_route(const WriteProgress& write, uint64_t large_bytes);

// Routes other than kLane are logged at debug level under this component, so the simulator can count across crashes.
inline constexpr std::string_view kRouteComponent = "route";

class RouteCounters {  // any role
 public:
  explicit RouteCounters(prometheus::Registry& registry);
  void add(WriteRoute route);

 private:
  std::array<prometheus::Counter*, kWriteRouteNames.size()> counters_{};
};

}  // namespace graft::replication
