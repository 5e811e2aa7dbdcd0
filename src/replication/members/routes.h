#pragma once

// Chooses the members to list in a client's routing table.
//
// If there is a leader, writes go to the leader and reads to the other members. Unreachable members are omitted,
// because a driver would wait for them until its connection timeout, usually 30 s. Members that are slow, catching up
// or about to stop are omitted too. A client that names a zone reads in that zone as long as a member there is
// available.
//
// If this member has no leader, there are three cases:
//  1. Other members report a leader. This member is cut off, and sends all clients to the other members.
//  2. This member reaches a majority. An election is in progress, and the table has no writer yet.
//  3. Otherwise the unreachable voters may be down or may have elected a leader, which only the client can find out.
//     They are all listed as writers, since a follower forwards writes. They are normally not listed as readers or
//     routers, so that reads without a quorum do not wait for a machine that is down.

#include <vector>

#include "replication/members/status_board.h"

namespace graft::replication {

// Drivers ask routers in order, and choose among writers and readers at random.
struct Routes {
  std::vector<raft::MemberId> writers, readers, routers;
  bool operator==(const Routes&) const = default;
};

// `client_is_ahead` means that the client's bookmarks name commits that this member lacks, so the client cannot read
// here.
Routes choose_routes(const ReplicaStatus& status, bool client_is_ahead = false, std::string_view zone = {});
// Removes the leader from the routes, and lists followers as writers instead. Returns the routes unchanged if no
// follower can serve.
Routes through_followers(Routes routes, raft::MemberId leader);

}  // namespace graft::replication
