#include "replication/consensus/running_work.h"

#include <gtest/gtest.h>

namespace graft::replication {
namespace {

TEST(RunningWork, AHandoverWaitsOnlyForPresentOrBoundWork) {
  const auto work = std::make_shared<RunningWork>();
  std::optional<WorkTicket> present = work->issue({WorkKind::kRepeatable});
  const std::optional<WorkTicket> idle = work->issue({.kind = WorkKind::kMovable, .holds_data = true});
  work->mark_present_work();
  const std::optional<WorkTicket> later = work->issue({WorkKind::kRepeatable});
  std::optional<WorkTicket> bound = work->issue({WorkKind::kBound});
  EXPECT_TRUE(work->has_present_work());
  present.reset();
  EXPECT_FALSE(work->has_present_work());

  work->hold_new_bound_work();
  EXPECT_FALSE(work->issue({WorkKind::kBound}).has_value());
  EXPECT_TRUE(work->issue({.kind = WorkKind::kBound, .is_new = false}).has_value());
  EXPECT_TRUE(work->issue({WorkKind::kRepeatable}).has_value());
  EXPECT_FALSE(work->close(false));
  bound.reset();
  std::optional<WorkTicket> commit = work->issue({WorkKind::kCommit});
  EXPECT_TRUE(work->close(false));

  EXPECT_FALSE(work->issue({.kind = WorkKind::kMovable, .is_new = false}).has_value());
  EXPECT_TRUE(work->has_commits());
  commit.reset();
  EXPECT_FALSE(work->has_commits());
  EXPECT_EQ(work->holders(), 1u);
  work->open();
  EXPECT_TRUE(work->issue({WorkKind::kBound}).has_value());
}

TEST(RunningWork, OnlyAwaitedWorkBecomesOverdue) {
  const auto work = std::make_shared<RunningWork>();
  const WorkTicket bound = work->issue({WorkKind::kBound}).value_or(WorkTicket());
  const WorkTicket movable = work->issue({WorkKind::kMovable}).value_or(WorkTicket());
  EXPECT_FALSE(bound.is_overdue());
  work->set_overdue();
  EXPECT_TRUE(bound.is_overdue());
  EXPECT_FALSE(movable.is_overdue());
}

TEST(RunningWork, ANewLeaderAdmitsOtherWorkAfterTheLastArrival) {
  const auto work = std::make_shared<RunningWork>();
  work->await_arrivals();
  work->limit_arrivals(2);
  for (int arrival = 0; arrival < 2; ++arrival) {
    const std::optional<WorkTicket> arriving = work->issue({WorkKind::kArrival});
    EXPECT_TRUE(work->issue({.kind = WorkKind::kRepeatable, .is_arriving = true}).has_value());
    EXPECT_FALSE(work->issue({WorkKind::kRepeatable}).has_value());
  }
  EXPECT_TRUE(work->issue({WorkKind::kRepeatable}).has_value());

  work->await_arrivals();
  work->limit_arrivals(0);  // the time is up
  work->limit_arrivals(2);
  EXPECT_TRUE(work->issue({WorkKind::kRepeatable}).has_value());
}

}  // namespace
}  // namespace graft::replication
