#include "server/cluster/routing_table.h"

#include <gtest/gtest.h>

namespace graft::server {
namespace {

replication::ReplicaStatus three_members(raft::MemberId leader, const std::vector<raft::MemberId>& away) {
  replication::ReplicaStatus status;
  for (raft::MemberId id : {1, 2, 3}) {
    replication::Member member;
    member.id = id;
    member.ip = "n" + std::to_string(id);
    member.bolt_port = 7687;
    status.members.push_back(std::move(member));
  }
  status.leader = leader;
  status.self = 2;
  status.state = replication::ReplicaState::kServing;
  for (const raft::MemberId id : away) status.away.push_back({id, false, ""});
  return status;
}

// "WRITE n1; READ n2 n3; ROUTE n1 n2 n3"
std::string shown(const replication::ReplicaStatus& status, const replication::RoutingClient& client = {}) {
  const graph::Value table = routing_table(status, replication::choose_routes(status, client), "", "", 0);
  std::string text;
  for (const graph::Value& server : table.find("servers")->as_list()) {
    text += (text.empty() ? "" : "; ") + std::string(server.find("role")->as_string());
    for (const graph::Value& address : server.find("addresses")->as_list()) {
      text += " " + std::string(address.as_string().substr(0, 2));
    }
  }
  return text;
}

TEST(RoutingTable, TheLeaderWritesTheOthersRead) {
  EXPECT_EQ(shown(three_members(2, {})), "WRITE n2; READ n1 n3; ROUTE n1 n2 n3");
}

TEST(RoutingTable, DuringAnElectionNobodyWrites) {
  EXPECT_EQ(shown(three_members(0, {1})), "WRITE; READ n2 n3; ROUTE n2 n3");
}

TEST(RoutingTable, WhoCannotBeReachedIsLeftOut) {
  EXPECT_EQ(shown(three_members(2, {1})), "WRITE n2; READ n3; ROUTE n2 n3");
}

TEST(RoutingTable, WhoHasNoGraphYetIsLeftOut) {
  replication::ReplicaStatus status = three_members(2, {});
  status.not_serving = {3};
  EXPECT_EQ(shown(status), "WRITE n2; READ n1; ROUTE n1 n2");
}

TEST(RoutingTable, StartingVotersAreRoutersIfOnlyTheLeaderServes) {
  replication::ReplicaStatus status = three_members(2, {});
  status.not_serving = {1, 3};
  EXPECT_EQ(shown(status), "WRITE n2; READ n2; ROUTE n2 n1 n3");
  EXPECT_EQ(shown(status, {.avoids_leader = true}), "WRITE n2; READ n2; ROUTE n2 n1 n3");
  status.members[2].learner = true;
  EXPECT_EQ(shown(status), "WRITE n2; READ n2; ROUTE n2 n1");
}

TEST(RoutingTable, ASlowVoterIsARouterOnlyIfTheTableNeedsASecond) {
  replication::ReplicaStatus status = three_members(2, {});
  status.speeds = {{.id = 1, .fit = true}, {.id = 2, .fit = true}, {.id = 3, .fit = false}};
  EXPECT_EQ(shown(status), "WRITE n2; READ n1; ROUTE n1 n2");
  EXPECT_EQ(shown(status, {.avoids_leader = true}), "WRITE n1; READ n1; ROUTE n1 n3");
  status.speeds[0].fit = false;
  EXPECT_EQ(shown(status), "WRITE n2; READ n2; ROUTE n2 n1 n3");
}

TEST(RoutingTable, TheLeaderReadsWhenItIsAlone) {
  EXPECT_EQ(shown(three_members(2, {1, 3})), "WRITE n2; READ n2; ROUTE n2");
}

TEST(RoutingTable, AMemberThatHearsNobodyKeepsTheReadsAndLetsWritesTryTheOthers) {
  EXPECT_EQ(shown(three_members(0, {1, 3})), "WRITE n1 n3; READ n2; ROUTE n2");
}

TEST(RoutingTable, AClientThatHasWrittenElsewhereReadsThere) {
  EXPECT_EQ(shown(three_members(0, {1, 3}), {.is_ahead = true}), "WRITE n1 n3; READ n1 n3; ROUTE n1 n3 n2");
}

TEST(RoutingTable, MembersThatAreHeardOneWayAreAskedFirst) {
  replication::ReplicaStatus status = three_members(0, {1, 3});
  status.away[1].one_way = true;
  EXPECT_EQ(shown(status), "WRITE n1 n3; READ n2; ROUTE n3 n2");
}

TEST(RoutingTable, AMemberThatHearsOfALeaderLeavesItselfOut) {
  replication::ReplicaStatus status = three_members(0, {1});
  status.reported_leader = 1;
  EXPECT_EQ(shown(status), "WRITE n1; READ n3; ROUTE n3");
}

TEST(RoutingTable, ARemovedMemberNamesTheOthers) {
  replication::ReplicaStatus status = three_members(0, {1, 3});
  status.state = replication::ReplicaState::kRemoved;
  status.not_serving = {2};
  EXPECT_EQ(shown(status), "WRITE n1 n3; READ n1 n3; ROUTE n1 n3");
}

}  // namespace
}  // namespace graft::server
