#include "replication/consensus/running_work.h"

#include <gtest/gtest.h>

namespace graft::replication {
namespace {

TEST(RunningWork, PausesLongWorkAfterThePresentWorkAndShortWorkLast) {
  const auto work = std::make_shared<RunningWork>();
  std::optional<WorkTicket> present = work->issue(WorkLength::kShort);
  work->pause_after_present_work();
  std::optional<WorkTicket> later = work->issue(WorkLength::kLong);
  EXPECT_TRUE(later.has_value());
  EXPECT_FALSE(work->is_paused());

  present.reset();
  EXPECT_FALSE(work->issue(WorkLength::kLong).has_value());
  EXPECT_TRUE(work->issue(WorkLength::kShort).has_value());
  EXPECT_FALSE(work->is_idle());

  later.reset();
  EXPECT_FALSE(work->issue(WorkLength::kShort).has_value());
  EXPECT_TRUE(work->is_idle());
  work->resume();
  EXPECT_TRUE(work->issue(WorkLength::kLong).has_value());
}

}  // namespace
}  // namespace graft::replication
