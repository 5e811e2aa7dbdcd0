#include "replication/members/routes.h"

#include <algorithm>

namespace graft::replication {
namespace {

// The members that can serve reads, as far as this one knows, and for which `wanted` holds.
template <class Wanted>
std::vector<raft::MemberId> serving_members(const ReplicaStatus& status, Wanted wanted) {
  std::vector<raft::MemberId> ids;
  for (const Member& member : status.members) {
    if (!std::ranges::binary_search(status.not_serving, member.id) && wanted(member)) ids.push_back(member.id);
  }
  return ids;
}

Routes routes_to_leader(const ReplicaStatus& status, raft::MemberId leader, std::vector<raft::MemberId> members,
                        std::string_view zone) {
  std::erase_if(members, [&](raft::MemberId id) {
    const MemberSpeed* speed = status.speed(id);
    return speed != nullptr && !speed->fit && status.absence(id) == nullptr;
  });
  const auto elsewhere = std::stable_partition(members.begin(), members.end(), [&](raft::MemberId id) {
    const MemberSpeed* speed = status.speed(id);
    return !zone.empty() && speed != nullptr && speed->profile.zone == zone;
  });
  Routes routes{{leader}, {members.begin(), elsewhere == members.begin() ? members.end() : elsewhere}, members};
  std::erase(routes.readers, leader);
  if (routes.readers.empty()) routes.readers = routes.writers;
  if (routes.routers.empty()) routes.routers = routes.writers;
  return routes;
}

Routes through_followers(Routes routes, raft::MemberId leader) {
  std::vector<raft::MemberId> followers = routes.routers;
  std::erase(followers, leader);
  if (followers.empty()) return routes;
  std::erase(routes.readers, leader);
  if (routes.readers.empty()) routes.readers = followers;
  return {routes.readers, routes.readers, followers};
}

// A voter that cannot answer ROUTE yet refuses with a transient error, and the driver then asks the next router.
void add_fallback_routers(const ReplicaStatus& status, const RoutingClient& client,
                          std::vector<raft::MemberId>* routers) {
  if (routers->size() != 1) return;
  for (const Member& member : status.members) {
    if (member.id == routers->front() || (client.avoids_leader && member.id == status.leader)) continue;
    if (member.has_vote() && status.absence(member.id) == nullptr) routers->push_back(member.id);
  }
}

}  // namespace

Routes choose_routes(const ReplicaStatus& status, const RoutingClient& client) {
  const auto is_present = [&](const Member& member) { return status.absence(member.id) == nullptr; };
  const auto runs_elsewhere = [&](const Member& member) {
    const Absence* absence = status.absence(member.id);
    return absence == nullptr ? member.id != status.self : absence->one_way;
  };
  if (find_member(status.members, status.leader) != nullptr) {
    Routes routes = routes_to_leader(status, status.leader, serving_members(status, is_present), client.zone);
    if (client.avoids_leader) routes = through_followers(std::move(routes), status.leader);
    add_fallback_routers(status, client, &routes.routers);
    return routes;
  }
  if (find_member(status.members, status.reported_leader) != nullptr)
    return routes_to_leader(status, status.reported_leader, serving_members(status, runs_elsewhere), client.zone);

  const std::vector<raft::MemberId> present = serving_members(status, is_present);
  Routes routes{{}, present, present};
  if (status.hears_majority()) return routes;
  routes.writers =
      serving_members(status, [&](const Member& member) { return member.has_vote() && !is_present(member); });
  if (routes.writers.empty()) return routes;
  if (client.is_ahead || present.empty()) {
    routes.readers = routes.routers = routes.writers;
  } else {
    routes.routers =
        serving_members(status, [&](const Member& member) { return runs_elsewhere(member) && !is_present(member); });
  }
  routes.routers.insert(routes.routers.end(), present.begin(), present.end());
  return routes;
}

}  // namespace graft::replication
