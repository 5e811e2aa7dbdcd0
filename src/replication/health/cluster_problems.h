#pragma once

// The one list of a cluster's problems, which the status, the procedures, the shell, the page and the metrics show.

#include <string>
#include <vector>

#include "replication/health/member_health.h"
#include "replication/members/status_board.h"

namespace graft::replication {

struct ClusterProblems {
  std::vector<Problem> list;  // the most severe first
  bool writes_accepted = false;
  std::string headline;  // "writes are accepted; 2 problems"
};

// Combines this member's own problems, the problems that the other members report, and those that the members' health
// implies. `wall` is the present time.
ClusterProblems cluster_problems(const ReplicaStatus& status, const std::vector<MemberHealth>& members,
                                 std::vector<Problem> own, env::Duration wall);

}  // namespace graft::replication
