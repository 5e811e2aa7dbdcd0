#include "replication/consensus/handover.h"

#include <gtest/gtest.h>

#include "testing/manual_runner.h"

namespace graft::replication {
namespace {

using namespace std::chrono_literals;

raft::RaftStatus leading(raft::LogIndex own, raft::LogIndex other) {
  raft::RaftStatus status;
  status.id = 1;
  status.role = raft::Role::kLeader;
  status.progress = {{.id = 1, .match = own, .state = "Replicate"}, {.id = 2, .match = other, .state = "Replicate"}};
  return status;
}

// Ticks for `time`; whether the last one found a stall.
bool stalls(LogStall& stall, env::Duration& now, env::Duration time, const raft::RaftStatus& status) {
  bool found = false;
  for (env::Duration end = now + time; now < end; now += 20ms) found = stall.observe(now, status);
  return found;
}

TEST(LogStall, IsAnOwnLogThatStandsStillWhileAnotherGetsOn) {
  LogStall stall;
  env::Duration now = 0ms;
  EXPECT_FALSE(stalls(stall, now, 900ms, leading(5, 6)));
  EXPECT_TRUE(stalls(stall, now, 200ms, leading(5, 7)));
  EXPECT_FALSE(stalls(stall, now, 900ms, leading(6, 7)));  // it has moved: counted anew
}

TEST(LogStall, IsNoneWhereNobodyIsFurther) {
  LogStall stall;
  env::Duration now = 0ms;
  EXPECT_FALSE(stalls(stall, now, 5s, leading(5, 5)));
  EXPECT_FALSE(stalls(stall, now, 5s, leading(5, 0)));
}

TEST(LogStall, IsNoneOfAProcessThatWasStoppedItself) {
  LogStall stall;
  EXPECT_FALSE(stall.observe(0ms, leading(5, 6)));
  EXPECT_FALSE(stall.observe(20ms, leading(5, 6)));
  EXPECT_FALSE(stall.observe(10s, leading(5, 6)));
}

TEST(Handover, HappensAtMostOnceAMinute) {
  ManualClock clock;
  int begun = 0;
  Result<raft::MemberId> next = Error{ErrorCode::kUnavailable, "there is nobody"};
  Handover handover(clock, [&] {
    ++begun;
    return next;
  });
  EXPECT_FALSE(handover.because("the disk hangs"));
  next = raft::MemberId{2};
  EXPECT_TRUE(handover.because("the disk hangs"));  // what came to nothing does not count
  clock.now += 59s;
  EXPECT_FALSE(handover.because("the disk hangs"));
  EXPECT_EQ(begun, 2);
  clock.now += 2s;
  EXPECT_TRUE(handover.because("the disk hangs"));
}

TEST(Handover, IsTriedAgainSoonAfterAFailedTransfer) {
  ManualClock clock;
  Handover handover(clock, [] { return Result<raft::MemberId>(raft::MemberId{2}); });
  EXPECT_TRUE(handover.because("the disk hangs"));
  clock.now += 2s;
  handover.note_failure();
  EXPECT_FALSE(handover.because("the disk hangs"));
  clock.now += 1s;
  EXPECT_TRUE(handover.because("the disk hangs"));
  clock.now += 59s;
  EXPECT_FALSE(handover.because("the disk hangs"));
}

}  // namespace
}  // namespace graft::replication
