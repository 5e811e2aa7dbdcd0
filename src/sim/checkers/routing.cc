#include "sim/checkers/routing.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "replication/members/routes.h"

namespace graft::sim {
namespace {

// Empty: nothing is wrong.
std::string routing_fault(const replication::Replica& replica, const replication::ReplicaStatus& leader) {
  const replication::ReplicaStatus status = replica.status();
  if (!status.away.empty()) return fmt::format("counts node {} as away: {}", status.away[0].id, status.away[0].reason);
  for (const replication::MemberHealth& other : replica.health()) {
    if (other.health == replication::Health::kAway) return fmt::format("shows node {} as away", other.member.id);
  }
  const replication::Routes routes = replication::choose_routes(status);
  if (routes.writers != std::vector{leader.self})
    return fmt::format("sends writes to [{}], but node {} leads", fmt::join(routes.writers, ", "), leader.self);
  if (routes.routers.size() != leader.members.size())
    return fmt::format("names the routers [{}] of {} members", fmt::join(routes.routers, ", "), leader.members.size());
  // Routers can include members that are not fit to serve, so the readers are checked too.
  if (routes.readers.size() + 1 < leader.members.size())
    return fmt::format("names the readers [{}] of {} members", fmt::join(routes.readers, ", "), leader.members.size());
  return status.ready ? "" : "is not ready";
}

}  // namespace

Status check_routing(SimCluster& cluster) {
  const int leading = cluster.leader();
  if (leading < 0) return Error{ErrorCode::kUnavailable, "nobody leads"};
  const replication::ReplicaStatus leader = cluster.machine(leading).replica->status();
  for (const replication::Member& member : leader.members) {
    // A copy may run under the same id. The other members refuse one of the two processes.
    std::string fault = "is down";
    for (const int i : cluster.up()) {
      const Machine& machine = cluster.machine(i);
      if (machine.id == member.id && !fault.empty()) fault = routing_fault(*machine.replica, leader);
    }
    if (!fault.empty()) return Error{ErrorCode::kUnavailable, fmt::format("node {} {}", member.id, fault)};
  }
  return {};
}

}  // namespace graft::sim
