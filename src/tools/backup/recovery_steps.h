#pragma once

#include <string>
#include <vector>

#include "replication/members/member.h"

namespace graft::tools {

// Tells the operator how to get from the recovered member back to the former cluster's voters. `members` are those of
// the former cluster.
std::string steps_after_recovery(const std::vector<replication::Member>& members, raft::MemberId survivor, bool fence);

}  // namespace graft::tools
