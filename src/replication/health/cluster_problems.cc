#include "replication/health/cluster_problems.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "replication/health/lost_writes.h"

namespace graft::replication {
namespace {

void add_problem_of_health(const MemberHealth& member, const ReplicaStatus& status, std::vector<Problem>* list) {
  const auto add = [&](ProblemKind kind, std::string cause) {
    list->push_back(Problem::of(kind, member.member.id, member.since, std::move(cause)));
  };
  switch (member.health) {
    case Health::kAway:
      // Nobody should bring back the members of a cluster that has been replaced.
      if (!status.fenced) add(ProblemKind::kAway, "the member is away: " + member.reason);
      return;
    case Health::kFailed: return add(ProblemKind::kFailed, "the member has stopped serving: " + member.reason);
    case Health::kHealing: return add(ProblemKind::kHealing, member.reason);
    case Health::kLagging:
    case Health::kUp:
      if (member.degraded_since)
        list->push_back(Problem::of(ProblemKind::kDegraded, member.member.id, *member.degraded_since, member.reason));
      return;
    case Health::kFilling:
    case Health::kFenced: return;
  }
}

// A leader that has lost its majority goes on leading until its next election timeout.
bool has_working_leader(const ReplicaStatus& status) {
  return status.leader == status.self ? status.hears_majority() : status.leader != 0 || status.reported_leader != 0;
}

// Of several reports of a cluster-wide problem, the earliest one stays.
void sort_and_merge_problems(std::vector<Problem>* list) {
  const auto identity = [](const Problem& p) { return std::tie(p.kind, p.member, p.subject); };
  std::ranges::sort(*list, {},
                    [&](const Problem& p) { return std::tuple(!p.stops_writes, !p.critical, identity(p), p.since); });
  list->erase(std::ranges::unique(*list, {}, identity).begin(), list->end());
}

}  // namespace

ClusterProblems cluster_problems(const ReplicaStatus& status, const std::vector<MemberHealth>& members,
                                 std::vector<Problem> own, env::Duration wall) {
  // The other members refuse a removed member's connections, so it knows nothing of their health.
  if (status.state == ReplicaState::kRemoved) return {std::move(own), false, "this member has been removed"};
  std::vector<Problem> list = std::move(own);
  for (const MemberHealth& member : members) {
    list.insert(list.end(), member.problems.begin(), member.problems.end());
    add_problem_of_health(member, status, &list);
  }
  const bool has_leader = has_working_leader(status);
  if (!has_leader && !status.members.empty()) {
    list.push_back(Problem::of(ProblemKind::kNoLeader, 0, wall - status.leaderless_for,
                               status.hears_majority() ? "the voters have not elected a leader yet"
                                                       : "no majority of the voters can be reached"));
  }
  explain_lost_writes(members, has_leader, wall, &list);
  sort_and_merge_problems(&list);
  const bool accepted = has_leader && std::ranges::none_of(list, &Problem::stops_writes);
  std::string headline = fmt::format("writes are {}; {} problem{}", accepted ? "accepted" : "refused",
                                     list.empty() ? "no" : std::to_string(list.size()), list.size() == 1 ? "" : "s");
  return {std::move(list), accepted, std::move(headline)};
}

}  // namespace graft::replication
