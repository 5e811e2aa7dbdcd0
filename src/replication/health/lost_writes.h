#pragma once

#include <vector>

#include "replication/health/member_health.h"

namespace graft::replication {

// Completes the problems `lost_writes` in `list` from the members' branches: each names the one member to recover, and
// the commits that either choice loses. Adds the problem for members that contradict others but have not stopped, as
// when nobody leads. `wall` is the present time.
void explain_lost_writes(const std::vector<MemberHealth>& members, bool has_leader, env::Duration wall,
                         std::vector<Problem>* list);

}  // namespace graft::replication
