#include "replication/consensus/running_work.h"

#include <gtest/gtest.h>

namespace graft::replication {
namespace {

TEST(RunningWork, PausesLongWorkAfterThePresentWorkAndShortWorkLast) {
  const auto work = std::make_shared<RunningWork>();
  std::optional<WorkTicket> present = work->issue({WorkLength::kShort});
  work->pause_after_present_work();
  std::optional<WorkTicket> later = work->issue({WorkLength::kLong});
  EXPECT_TRUE(later.has_value());
  EXPECT_FALSE(work->is_paused());

  present.reset();
  EXPECT_FALSE(work->issue({WorkLength::kLong}).has_value());
  EXPECT_TRUE(work->issue({WorkLength::kShort}).has_value());
  EXPECT_FALSE(work->is_idle());

  later.reset();
  EXPECT_FALSE(work->issue({WorkLength::kShort}).has_value());
  EXPECT_TRUE(work->is_idle());
  work->resume();
  EXPECT_TRUE(work->issue({WorkLength::kLong}).has_value());
}

WorkTicket issued(RunningWork& work, Work wanted) {
  std::optional<WorkTicket> ticket = work.issue(wanted);
  EXPECT_TRUE(ticket.has_value());
  return std::move(ticket).value_or(WorkTicket());
}

TEST(RunningWork, AdmitsTheCallsInsideAnOpenTransaction) {
  const auto work = std::make_shared<RunningWork>();
  const Work outer{WorkLength::kLong, 1}, inner_write{WorkLength::kLong, 2}, inner_read{WorkLength::kReadOnly, 3};
  issued(*work, outer).note_duration(std::chrono::milliseconds(20));
  issued(*work, inner_write).note_duration(std::chrono::milliseconds(5));
  WorkTicket open = issued(*work, outer);
  work->pause_now();
  EXPECT_FALSE(work->issue(outer).has_value());
  EXPECT_TRUE(work->issue(inner_write).has_value());
  EXPECT_TRUE(work->issue(inner_read).has_value());
  open = {};
  EXPECT_FALSE(work->issue(inner_write).has_value());
}

TEST(RunningWork, AdmitsAReadThatBeginsLikeItsStalledCallerAsALastResort) {
  const auto work = std::make_shared<RunningWork>();
  issued(*work, {WorkLength::kLong, 1}).note_duration(std::chrono::milliseconds(20));
  WorkTicket outer = issued(*work, {WorkLength::kLong, 1});
  const Work inner{WorkLength::kReadOnly, 1, std::chrono::seconds(6)};
  work->pause_now();
  work->set_time(inner.begun);
  EXPECT_FALSE(work->issue(inner).has_value());
  work->set_overdue();
  WorkTicket admitted = issued(*work, inner);
  admitted.note_write();
  outer = {};
  EXPECT_FALSE(work->has_writers());
}

TEST(RunningWork, CountsAReaderAsAWriterOnlyIfItsKindWrites) {
  const auto work = std::make_shared<RunningWork>();
  const Work load{WorkLength::kReadOnly, 1};
  WorkTicket open = issued(*work, load);
  EXPECT_FALSE(work->has_writers());
  open.note_write();
  EXPECT_TRUE(work->has_writers());
  open.note_duration(std::chrono::seconds(1));

  open = issued(*work, load);
  EXPECT_TRUE(work->has_writers());
  work->set_time(std::chrono::seconds(5));
  EXPECT_FALSE(work->has_writers());
}

}  // namespace
}  // namespace graft::replication
