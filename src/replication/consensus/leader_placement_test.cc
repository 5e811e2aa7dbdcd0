#include "replication/consensus/leader_placement.h"

#include <gtest/gtest.h>

#include "replication/consensus/election_timer.h"
#include "replication/members/routes.h"

namespace graft::replication {
namespace {

using namespace std::chrono_literals;

class LeaderPlacementTest : public ::testing::Test {
 protected:
  using Kind = LeaderPlacement::Advice::Kind;

  LeaderPlacementTest() {
    status.self = status.leader = 1;
    for (const raft::MemberId id : {1, 2, 3}) {
      status.members.push_back({id, "127.0.0.1", 7687, 9093});
      status.speeds.push_back({.id = id, .profile = {.commit_time = 5ms}, .fit = true});
    }
  }

  // The first advice within that time, with node 2 as the successor.
  std::optional<Kind> watch(env::Duration time, uint64_t bytes_per_step = 0) {
    for (const env::Duration end = now + time; now < end; now += 100ms) {
      if (const auto advice = placement.observe(now, status, 2, sent += bytes_per_step)) return advice->kind;
    }
    return std::nullopt;
  }

  ReplicaStatus status;
  LeaderPlacement placement;
  env::Duration now = 1h;
  uint64_t sent = 0;
};

TEST_F(LeaderPlacementTest, OnlyALeaderThatStaysSlowerThanTheOthersHandsOver) {
  for (MemberSpeed& member : status.speeds) member.profile.commit_time = 500ms;
  EXPECT_EQ(watch(10s), std::nullopt);
  status.speeds[1].profile.commit_time = 5ms;
  EXPECT_EQ(watch(2s), std::nullopt);
  EXPECT_EQ(watch(2s), Kind::kFaster);
}

TEST_F(LeaderPlacementTest, QueuesThatTheLeaderFillsItselfMoveNothing) {
  status.speeds[0].profile.commit_time = 400ms;
  EXPECT_EQ(watch(10s, 250'000), std::nullopt);
}

TEST_F(LeaderPlacementTest, PriorityOutweighsSpeedUnlessItsMemberIsImpaired) {
  status.speeds[0].profile = {.leader_priority = 2, .commit_time = 300ms};
  EXPECT_EQ(watch(10s), std::nullopt);
  status.speeds[0].slow = true;
  EXPECT_EQ(watch(10s), Kind::kImpaired);
  status.speeds[1].profile.leader_priority = 3;
  EXPECT_EQ(watch(10s), Kind::kPriority);
  status.speeds[1].fit = false;
  EXPECT_EQ(watch(10s), std::nullopt);
}

TEST_F(LeaderPlacementTest, ALeaderWhoseEntriesReachNoMajorityStepsDown) {
  status.raft.last_index = 1;
  status.speeds[1].pong_silence = 2s;
  EXPECT_EQ(watch(10s), std::nullopt);
  status.speeds[2].pong_silence = 2s;
  EXPECT_EQ(watch(1s), Kind::kStepDown);
}

TEST_F(LeaderPlacementTest, ReadsStayInTheirZoneWhileItHasAFitMember) {
  using Ids = std::vector<raft::MemberId>;
  status.speeds[0].profile.zone = "a";
  status.speeds[2].profile.zone = "c";
  EXPECT_EQ(choose_routes(status, {.zone = "a"}).readers, Ids{1});
  EXPECT_EQ(choose_routes(status, {.zone = "c"}).readers, Ids{3});
  EXPECT_EQ(choose_routes(status, {.zone = "unknown"}).readers, (Ids{2, 3}));
  status.speeds[2].fit = false;
  EXPECT_EQ(choose_routes(status, {.zone = "c"}), (Routes{{1}, {2}, {1, 2}}));
}

TEST(ElectionTimer, GrowsWithTheLatenciesAndWithFruitlessElections) {
  ElectionTimer timer(200ms);
  const QuorumLatency far{.round_trip = 200ms, .fsync = 100ms};
  timer.on_state(1, 1);
  int counted = 0;
  for (int tick = 0; tick < 40; ++tick) counted += timer.tick_counts(far) ? 1 : 0;
  EXPECT_EQ(counted, 10);
  timer.on_state(2, 0);
  EXPECT_EQ(timer.timeout(far), 200ms + far.election());
  for (raft::Term term = 3; term < 100; ++term) timer.on_state(term, 0);
  EXPECT_EQ(timer.timeout({}), 16 * 200ms);
  timer.on_state(99, 2);
  EXPECT_EQ(timer.timeout({}), 200ms);
}

TEST(LatencyEstimate, OneStallHardlyCountsAndALastingChangeDoes) {
  LatencyEstimate estimate;
  for (const auto sample : {1ms, 1ms, 9000ms}) estimate.add(sample);
  EXPECT_EQ(estimate.typical(), 1ms);
  EXPECT_LT(estimate.high(), 200ms);
  for (int i = 0; i < 3; ++i) estimate.add(350ms);
  EXPECT_EQ(estimate.typical(), 350ms);
  EXPECT_EQ(estimate.high(), 350ms);
}

}  // namespace
}  // namespace graft::replication
