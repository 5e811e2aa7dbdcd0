#pragma once

// The ways that a write can take, other than running on the lane at once. Each is a debug line of the trace, by which
// the simulator counts them.

#include <cstdint>
#include <iterator>
#include <string_view>

#include "env/trace.h"

namespace graft::replication {

enum class WriteRoute : uint8_t {
  kForwarded,
  kBesideLane,
  kLaneAfterConflicts,
  kRenewed,
  kSealed,
  kReplayed,
  kRepeated,
  kRepetitionRefused,
  kBatchRepeated,
  kRepaired,
  kPartsRebased,
  kPartsReplayedOnWorker,
  kPartsReplayedOnLane,
};

inline constexpr std::string_view kWriteRouteNames[] = {
    "forwarded to the leader",
    "run beside the lane",
    "run on the lane after conflicts beside it",
    "renewed after waiting for its turn",
    "fork sealed as it is",
    "change set replayed on the head",
    "repeated after a conflict",
    "not repeated, as its results differ",
    "batch run again",
    "scan repaired",
    "in parts, fork rebased",
    "in parts, replayed on a worker",
    "in parts, replayed on the lane",
};
static_assert(std::size(kWriteRouteNames) == static_cast<size_t>(WriteRoute::kPartsReplayedOnLane) + 1);

inline constexpr std::string_view kRouteComponent = "route";

inline void note_route(WriteRoute route) {
  env::trace(env::TraceLevel::kDebug, kRouteComponent, "{}", kWriteRouteNames[static_cast<size_t>(route)]);
}

}  // namespace graft::replication
