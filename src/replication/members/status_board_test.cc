#include "replication/members/status_board.h"

#include <gtest/gtest.h>

#include "testing/manual_runner.h"

namespace graft::replication {
namespace {

using namespace std::chrono_literals;

// Node 1 of three, which follows node 2.
class StatusBoardTest : public ::testing::Test {
 protected:
  void SetUp() override {
    board_.set_cluster(cluster_of(3), "");
    board_.set_leader(2);
    hear(2);
    hear(3);
    board_.set_raft({});
  }
  static ClusterView cluster_of(raft::MemberId size) {
    ClusterView cluster;
    cluster.record.id = "c";
    cluster.format = kNewestFormat;
    for (raft::MemberId id = 1; id <= size; ++id) cluster.members.push_back({.id = id});
    return cluster;
  }
  void hear(raft::MemberId id, const MemberReport& report = {}) {
    board_.on_frame(id, 1);
    board_.on_pong(id, report);
  }

  ManualClock clock_;
  ManualRunner time_{clock_};
  StatusBoard board_{1, clock_};
};

TEST_F(StatusBoardTest, AMemberIsAwayFromAResetUntilItIsHeardOnThatConnection) {
  board_.on_connection_failed(2, Direction::kIncoming, "reset");
  board_.on_pong(2, {});
  EXPECT_EQ(board_.status().leader, 0U);
  EXPECT_EQ(board_.leader_hint(), 0U);
  bool told = false;
  board_.wait_for_leader(1s, [&](const Status& status) { told = status.ok(); });
  board_.on_frame(2, 1);
  EXPECT_TRUE(told);
  EXPECT_EQ(board_.status().leader, 2U);
  EXPECT_TRUE(board_.status().away.empty());
}

TEST_F(StatusBoardTest, ARemovedMemberIsNotAway) {
  board_.on_connection_failed(3, Direction::kOutgoing, "refused");
  EXPECT_TRUE(board_.misses_member());
  board_.set_cluster(cluster_of(2), "");
  EXPECT_FALSE(board_.misses_member());
  EXPECT_TRUE(board_.status().away.empty());
}

TEST_F(StatusBoardTest, AMemberThatFallsSilentIsNotHeardOneWay) {
  time_.pass(400ms);
  board_.on_frame(2, 1);
  time_.pass(1700ms);
  const ReplicaStatus status = board_.status();
  ASSERT_NE(status.absence(2), nullptr);
  EXPECT_FALSE(status.absence(2)->one_way);
}

TEST_F(StatusBoardTest, OthersReportsOfALeaderCountOnlyAfterAnElectionsTime) {
  board_.set_leader(0);
  board_.on_pong(3, {.term = 5, .leader = 2});
  EXPECT_EQ(board_.status().reported_leader, 0U);
  time_.pass(2500ms);
  for (raft::MemberId id : {2, 3}) board_.on_pong(id, {.term = 6, .leader = 3});
  const ReplicaStatus status = board_.status();
  EXPECT_EQ(status.reported_leader, 3U);
  EXPECT_EQ(board_.leader_hint(), 3U);
  ASSERT_EQ(status.away.size(), 2U);
  EXPECT_TRUE(status.away[0].one_way);
}

TEST_F(StatusBoardTest, IsNeededForTheMajorityWhileAnotherIsAwayOrNotReady) {
  EXPECT_FALSE(board_.status().is_needed_for_majority());
  hear(3, {.ready = false});
  EXPECT_TRUE(board_.status().is_needed_for_majority());
  board_.on_connection_failed(3, Direction::kOutgoing, "refused");
  EXPECT_TRUE(board_.status().is_needed_for_majority());
  board_.on_connection_failed(2, Direction::kOutgoing, "refused");
  EXPECT_FALSE(board_.status().is_needed_for_majority());  // the majority is already lost
}

TEST_F(StatusBoardTest, IsNeededForTheMajorityWhileAnotherTakesNoEntries) {
  hear(3, {.profile = {.spare_bytes = 0}});
  EXPECT_TRUE(board_.status().is_needed_for_majority());
  hear(3, {.profile = {.stuck = {2}}});  // only the leader judges
  EXPECT_FALSE(board_.status().is_needed_for_majority());
  hear(2, {.profile = {.stuck = {3}}});
  EXPECT_TRUE(board_.status().is_needed_for_majority() && board_.status().has_writing_majority());
  hear(2, {.profile = {.stuck = {1, 3}}});
  EXPECT_FALSE(board_.status().has_writing_majority());
}

TEST_F(StatusBoardTest, OnlyASoleVoterKeepsClientsWaitingUntilItHasCaughtUp) {
  board_.begin_catching_up();
  EXPECT_FALSE(board_.status().starting);
  board_.set_cluster(cluster_of(1), "");
  EXPECT_TRUE(board_.status().starting);
  EXPECT_FALSE(board_.status().ready);
  board_.set_caught_up();
  EXPECT_FALSE(board_.status().starting);
  EXPECT_TRUE(board_.status().ready);
}

}  // namespace
}  // namespace graft::replication
