#include <algorithm>

#include <gtest/gtest.h>

#include "replication/health/history.h"
#include "replication/health/leader_watch.h"
#include "replication/health/member_health.h"
#include "replication/peers/wire.h"

namespace graft::replication {
namespace {

using namespace std::chrono_literals;

ClusterEvent election(env::Duration time, std::optional<env::Duration> pause) {
  return {time, event_kind::kElection, 2, 7, pause, "", ""};
}

TEST(History, KeepsTheFirstReportOfAnElectionThatKnowsThePause) {
  std::vector<ClusterEvent> reports = {election(1s, std::nullopt), election(2s, 300ms), election(60s, 58s)};
  do {
    History history;
    for (const ClusterEvent& report : reports) history.add(report);
    EXPECT_EQ(history.events(), std::vector{election(2s, 300ms)});
  } while (std::ranges::next_permutation(reports).found);
}

TEST(History, IsBoundedAndFitsIntoAnAnswer) {
  History history;
  const std::string text(1000, '\n');
  for (int i = 0; i < 500; ++i) history.add({500'000h + 1s * i, text, ~0ULL, ~0ULL, env::Duration::max(), text, text});
  ASSERT_EQ(history.events().size(), History::kMaxEvents);
  EXPECT_EQ(history.events().front().time, 500'000h + 300s);
  EXPECT_FALSE(history.add(election(1s, 1s)));
  const std::string bytes = encode_history(history, "c");
  EXPECT_LT(bytes.size() + 1000, kMaxStrangerFrameBytes);
  EXPECT_EQ(decode_history(bytes, "c")->events(), history.events());
}

TEST(History, RefusesDamageAndOtherClusters) {
  History history;
  history.add(election(1s, 1s));
  const std::string bytes = encode_history(history, "c");
  EXPECT_FALSE(decode_history(bytes, "d").ok());
  for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode_history(bytes.substr(0, size), "c").ok());
}

Presence heard_at(env::Duration time) {
  Presence presence;
  presence.on_heard(Direction::kIncoming, time);
  presence.on_heard(Direction::kOutgoing, time);
  return presence;
}

TEST(SelfReport, SurvivesItsEncoding) {
  const SelfReport report = decode_self_report(encode_self_report({Health::kUp, 3, 9, "why", 2, false}));
  EXPECT_EQ(report.reason, "why");
  EXPECT_EQ(report.leader, 2U);
  EXPECT_FALSE(report.ready);
}

TEST(HealthTracker, ASilentMemberIsAwaySinceItWasLastHeard) {
  HealthTracker tracker;
  tracker.on_applied(10, 10, 1s);
  EXPECT_EQ(tracker.judge(heard_at(1s), 50, 2s, 102s).health, Health::kUp);
  const MemberHealth health = tracker.judge(heard_at(1s), 90, 4s, 104s);
  EXPECT_EQ(health.health, Health::kAway);
  EXPECT_EQ(health.since, 101s);
  EXPECT_EQ(health.lag, 80U);
}

TEST(HealthTracker, LagIsAMatterOfTimeAndDoesNotFlap) {
  HealthTracker near, far;
  for (int second = 10; second < 40; ++second) {
    const env::Duration now = 1s * second;
    const raft::LogIndex commit = 1000ULL * second;
    near.on_applied(commit - 1000, commit, now);
    far.on_applied(commit - 6000, commit, now);
    EXPECT_EQ(near.judge(heard_at(now), commit, now, now).health, Health::kUp);
    EXPECT_EQ(far.judge(heard_at(now), commit, now, now).health, second > 13 ? Health::kLagging : Health::kUp);
  }
  far.on_applied(40'000, 40'000, 40s);
  EXPECT_EQ(far.judge(heard_at(40s), 40'000, 40s, 40s).health, Health::kUp);
}

TEST(HealthTracker, BelievesWhatAMemberSaysOfItself) {
  HealthTracker tracker;
  tracker.on_applied(1, 1, 1s);
  tracker.on_report(decode_self_report(encode_self_report({Health::kFailed, 3, 9, "disk", 0, true, false, 1s}) +
                                       "of a newer program"));
  EXPECT_EQ(tracker.judge(heard_at(1s), 1, 1s, 1s).health, Health::kFailed);
  tracker.on_report(decode_self_report(""));  // an older program
  EXPECT_EQ(tracker.judge(heard_at(1s), 1, 1s, 1s).health, Health::kUp);
}

TEST(LeaderWatch, MeasuresFromTheLastSignOfOneLeaderToTheFirstEntryOfTheNext) {
  LeaderWatch watch(2, 200ms, 0s);
  watch.on_raft_state(1, 1, 1s);
  EXPECT_FALSE(watch.on_applied(1, 1s).value().duration);
  watch.on_contact(1, 5s);
  watch.on_raft_state(2, 2, 5250ms);
  watch.on_contact(1, 5260ms);  // it does not lead any more
  EXPECT_FALSE(watch.on_applied(1, 5270ms));
  const ClusterEvent event = watch.on_applied(2, 5300ms).value();
  EXPECT_EQ(event.duration, 300ms);
  EXPECT_EQ(event.summary, "node 2 was elected after node 1 stopped answering");
  EXPECT_FALSE(watch.on_applied(2, 6s));

  watch.on_contact(2, 9s);
  watch.on_raft_state(3, 0, 9001ms);
  watch.on_raft_state(3, 3, 9005ms);
  EXPECT_EQ(watch.on_applied(3, 9010ms).value().summary, "node 2 handed leadership over to node 3");

  watch.on_raft_state(3, 0, 10s);
  EXPECT_FALSE(watch.check_outage(11s));
  EXPECT_TRUE(watch.check_outage(20s));
  EXPECT_FALSE(watch.check_outage(21s));
}

TEST(LeaderWatch, AMemberThatHasJustBeenFilledGetsTimeToHearTheLeader) {
  LeaderWatch watch(2, 200ms, 0s);
  watch.on_raft_state(1, 1, 1s);
  watch.on_out_of_service(10s);
  watch.on_raft_state(1, 0, 10s);  // Raft starts again from the snapshot
  EXPECT_FALSE(watch.check_outage(10s));
  EXPECT_FALSE(watch.check_outage(10500ms));
  EXPECT_TRUE(watch.check_outage(12s));
}

}  // namespace
}  // namespace graft::replication
