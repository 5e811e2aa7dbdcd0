#pragma once

#include <map>
#include <string>
#include <vector>

#include "replication/recovery/healing.h"

namespace graft::replication {

using HealAnswers = std::map<raft::MemberId, Result<HealAnswer>>;  // an error: the member did not answer

// What the operator has to do when no member has offered a snapshot; it continues "this node ...". Empty: nothing, an
// offer is to be expected. members: of the cluster, with self.
std::string healing_advice(raft::MemberId self, const HealRequest& request, const std::vector<Member>& members,
                           const HealAnswers& answers);

}  // namespace graft::replication
