#include "replication/consensus/running_work.h"

#include <gtest/gtest.h>

namespace graft::replication {
namespace {

TEST(RunningWork, AHandoverWaitsOnlyForPresentOrBoundWork) {
  const auto work = std::make_shared<RunningWork>();
  std::optional<WorkTicket> present = work->issue({WorkKind::kRepeatable});
  const std::optional<WorkTicket> idle = work->issue({.kind = WorkKind::kMovable, .has_written = true});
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
  EXPECT_EQ(total_of(work->holders()), 1u);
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

bool admits_write(RunningWork& work, graph::DatabaseNo database) {
  return work.issue({.kind = WorkKind::kRepeatable, .database = database}).has_value();
}

void arrive(RunningWork& work, graph::DatabaseNo database) {
  std::optional<WorkTicket> arrival = work.issue({WorkKind::kArrival});
  ASSERT_TRUE(arrival.has_value());
  arrival->set_database(database);
  EXPECT_TRUE(work.issue({.kind = WorkKind::kRepeatable, .is_arriving = true, .database = database}).has_value());
  EXPECT_FALSE(admits_write(work, database));
}

TEST(RunningWork, ANewLeaderAdmitsADatabasesWorkAfterItsLastArrival) {
  const auto work = std::make_shared<RunningWork>();
  work->await_arrivals();
  EXPECT_FALSE(admits_write(*work, 3));
  work->expect_arrivals({{1, 2}, {2, 1}});
  EXPECT_TRUE(admits_write(*work, 3));
  arrive(*work, 1);
  arrive(*work, 1);
  EXPECT_TRUE(admits_write(*work, 1));
  EXPECT_FALSE(admits_write(*work, 2));

  work->await_arrivals();
  work->stop_awaiting_arrivals();  // the time is up
  work->expect_arrivals({{1, 2}});
  EXPECT_TRUE(admits_write(*work, 1));
}

TEST(RunningWork, AWriterThatHasLostItsDataIsNoHolder) {
  const auto work = std::make_shared<RunningWork>();
  std::optional<WorkTicket> ticket = work->issue({.kind = WorkKind::kMovable, .has_written = true, .database = 7});
  ASSERT_TRUE(ticket.has_value());
  ticket->set_lost_data(true);
  EXPECT_TRUE(work->has_writers() && work->holders().empty());
  ticket->set_lost_data(false);
  EXPECT_EQ(work->holders(), (HolderCounts{{7, 1}}));
}

}  // namespace
}  // namespace graft::replication
