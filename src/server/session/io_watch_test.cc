#include "server/session/io_watch.h"

#include <gtest/gtest.h>

#include "testing/manual_runner.h"

namespace graft::server {
namespace {

class IoWatchTest : public testing::Test {
 protected:
  void pass(env::Duration time, bool io_answers) {
    for (const env::Duration end = clock_.now + time; clock_.now < end; clock_.now += std::chrono::milliseconds(50)) {
      while ((io_answers && io_.run_one()) || watch_.run_one()) {
      }
    }
  }

  ManualClock clock_;
  ManualRunner io_{clock_}, watch_{clock_};
  int silences_ = 0;
  IoWatch io_watch_{io_, watch_, clock_, [this] { ++silences_; }};
};

TEST_F(IoWatchTest, ReportsASilenceWhileItLastsAndEndsTheStatement) {
  io_watch_.start();
  pass(std::chrono::seconds(10), true);
  EXPECT_EQ(silences_, 0);
  auto canceller = std::make_shared<Canceller>();
  {
    const IoWatch::Running running(&io_watch_, canceller);
    pass(std::chrono::seconds(1), false);
    EXPECT_EQ(silences_, 0);
    EXPECT_FALSE(canceller->cancelled());
    pass(std::chrono::seconds(10), false);
  }
  EXPECT_GT(silences_, 1);
  ASSERT_TRUE(canceller->cancelled());
  EXPECT_FALSE(is_retryable(canceller->error()->code));
  pass(std::chrono::seconds(1), true);
  silences_ = 0;
  pass(std::chrono::seconds(3), true);
  EXPECT_EQ(silences_, 0);
  pass(std::chrono::seconds(3), false);
  EXPECT_GT(silences_, 0);
}

TEST_F(IoWatchTest, AProcessThatWasStoppedIsNotSilent) {
  io_watch_.start();
  pass(std::chrono::seconds(1), true);
  while (watch_.run_one()) {
  }
  clock_.now += std::chrono::seconds(20);
  while (watch_.run_one()) {  // this role comes first
  }
  pass(std::chrono::seconds(1), true);
  EXPECT_EQ(silences_, 0);
}

}  // namespace
}  // namespace graft::server
