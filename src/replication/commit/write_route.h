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
// Every state but kWorker can end in the commit. On the lane a write works on the head and cannot conflict. On a worker
// it works on a fork and is validated afterwards. In each state it may wait for a reservation (reservations.h).

#include <array>
#include <cstdint>
#include <optional>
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
  // What may happen within those states. These are only counted.
  kRenewed,                // kWorker: a transaction goes on in a newer version, under a reservation
  kSealed,                 // kFork: nobody has written since, so the fork becomes the next version without a replay
  kPartsReplayedOnWorker,  // kParts: others' commits could not be added to the fork
  kPartsReplayedOnLane,
};

// The values of the metric's label `route`.
inline constexpr auto kWriteRouteNames =
    std::to_array<std::string_view>({"lane", "worker", "fork", "parts", "shadow", "renewed", "sealed",
                                     "parts_replayed_on_worker", "parts_replayed_on_lane"});
static_assert(kWriteRouteNames.size() == static_cast<size_t>(WriteRoute::kPartsReplayedOnLane) + 1);

struct WriteProgress {
  WriteRoute route = WriteRoute::kLane;
  bool repeatable = true;  // false: a transaction whose statements were not kept
  int worker_runs = 0;     // without the one that a client drove itself
  // Of the last run on a worker:
  uint64_t change_bytes = 0;
  graph::ReplayCost replay_cost{0};
  bool writes_records = false;  // of the system, so it cannot reserve
  bool huge = false;
};

// Where a write goes after its run on a worker, or when its present route has failed it. Null: the client gets the
// conflict. has_parts: the cluster's format knows them.
std::optional<WriteRoute> next_route(const WriteProgress& write, uint64_t large_bytes, bool has_parts);

// Each route taken is also a debug line of this component, by which the simulator counts across crashes.
inline constexpr std::string_view kRouteComponent = "route";

class RouteCounters {  // any role
 public:
  explicit RouteCounters(prometheus::Registry& registry);
  void add(WriteRoute route);

 private:
  std::array<prometheus::Counter*, kWriteRouteNames.size()> counters_{};
};

}  // namespace graft::replication
