#pragma once

#include <map>
#include <string>
#include <vector>

#include "replication/recovery/healing.h"

namespace graft::replication {

using HealAnswers = std::map<raft::MemberId, Result<HealAnswer>>;  // an error: the member did not answer

// Returns advice for the operator when no member has offered a snapshot. The text continues the sentence "this node
// ...", and is empty if an offer can still be expected. `members` lists the whole cluster, including `self`.
std::string healing_advice(raft::MemberId self, const HealRequest& request, const std::vector<Member>& members,
                           const HealAnswers& answers);

}  // namespace graft::replication
