#include "server/stall_watch.h"

#include <gtest/gtest.h>

#include "server/statement/io_statement.h"
#include "testing/manual_runner.h"

namespace graft::server {
namespace {

using namespace std::chrono_literals;

class StallWatchTest : public testing::Test {
 protected:
  enum class Lane { kIdle, kBusy, kBlocked };

  StallWatchTest() {
    stalls_.add({"lane", lane_, "writes wait", [this] { return used_; }, [this] { ++calls_; },
                 [this](bool begins) { stalled_ += begins ? "B" : "."; }, [] { return 5s; },
                 [this](bool hangs) { hangs_ = hangs; }});
    stalls_.start();
  }

  // The number of calls of on_blocked during this time.
  int calls_during(env::Duration time, Lane lane) {
    for (const env::Duration end = clock_.now + time; clock_.now < end; clock_.now += 50ms) {
      if (lane == Lane::kBusy) used_ += 1ms;
      while ((lane == Lane::kIdle && lane_.run_one()) || watch_.run_one()) {
      }
    }
    return std::exchange(calls_, 0);
  }

  ManualClock clock_;
  ManualRunner lane_{clock_}, watch_{clock_};
  env::Duration used_{0};
  int calls_ = 0;
  bool hangs_ = false;
  std::string stalled_;  // a letter for each call of on_stalled
  StallWatch stalls_{watch_, clock_};
};

TEST_F(StallWatchTest, ABlockedRoleIsReportedUntilItRuns) {
  EXPECT_EQ(calls_during(1500ms, Lane::kBlocked), 0);
  EXPECT_GT(calls_during(1500ms, Lane::kBlocked), 0);
  EXPECT_GT(calls_during(1s, Lane::kBlocked), 0);
  calls_during(50ms, Lane::kIdle);
  EXPECT_EQ(calls_during(10s, Lane::kIdle), 0);
}

TEST_F(StallWatchTest, ALongTaskIsNotBlocked) { EXPECT_EQ(calls_during(60s, Lane::kBusy), 0); }

TEST_F(StallWatchTest, AStallBeyondThePatienceIsAHangUntilTheRoleRuns) {
  calls_during(4s, Lane::kBusy);
  EXPECT_FALSE(hangs_);
  calls_during(2s, Lane::kBusy);
  EXPECT_TRUE(hangs_);
  calls_during(50ms, Lane::kIdle);
  EXPECT_FALSE(hangs_);
}

TEST_F(StallWatchTest, APauseOfTheProcessDoesNotCount) {
  calls_during(500ms, Lane::kBlocked);
  clock_.now += 20s;
  EXPECT_EQ(calls_during(500ms, Lane::kBlocked), 0);
  EXPECT_EQ(stalled_, "");
}

TEST_F(StallWatchTest, ALongTaskIsAStallWhileItLasts) {
  for (int time = 0; time < 2; ++time) {
    calls_during(10s, Lane::kIdle);
    calls_during(1500ms, Lane::kBusy);
    EXPECT_EQ(stalled_, "");
    calls_during(2s, Lane::kBusy);
    EXPECT_TRUE(stalled_.starts_with("B..") && stalled_.rfind('B') == 0) << stalled_;
    calls_during(50ms, Lane::kIdle);
    stalled_.clear();
  }
}

TEST(IoStatement, OnlyTheRunningOneIsEndedAndNotRetried) {
  IoStatement statement;
  const auto earlier = std::make_shared<Canceller>(), current = std::make_shared<Canceller>();
  {
    const IoStatement::Running running(&statement, earlier);
  }
  statement.cancel();
  const IoStatement::Running running(&statement, current);
  statement.cancel();
  EXPECT_FALSE(earlier->cancelled());
  ASSERT_TRUE(current->cancelled());
  EXPECT_FALSE(is_retryable(current->error()->code));
}

}  // namespace
}  // namespace graft::server
