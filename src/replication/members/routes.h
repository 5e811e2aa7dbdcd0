#pragma once

// Chooses the members to list in a client's routing table.
//
// If there is a leader, writes go to the leader and reads to the other members. Unreachable members are omitted,
// because a driver would wait for them until its connection timeout, usually 30 s. Members that are slow, catching up
// or about to stop are omitted too. A client that names a zone reads in that zone as long as a member there is
// available.
//
// A driver that knows only one router cannot survive that router's failure. If the omissions leave only one, as they do
// just after a cluster's start, the other reachable voters are listed as routers too, but not as readers.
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

// Drivers choose among writers and readers at random. Some drivers ask the routers in the given order.
struct Routes {
  std::vector<raft::MemberId> writers, readers, routers;
  bool operator==(const Routes&) const = default;
};

struct RoutingClient {
  // The client's bookmarks name commits that this member lacks, so the client cannot read here.
  bool is_ahead = false;
  // The client wants followers as writers. The leader is listed only if no follower can serve.
  bool avoids_leader = false;
  std::string_view zone{};
};

Routes choose_routes(const ReplicaStatus& status, const RoutingClient& client = {});

}  // namespace graft::replication
