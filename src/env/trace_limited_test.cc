#include "env/trace_limited.h"

#include <algorithm>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "env/posix/trace.h"

namespace graft::env {
namespace {

// The trace of one period. A server ends a period by a timer, and this function ends the period by hand.
std::string trace_of_period(int refusals) {
  testing::internal::CaptureStderr();
  for (int i = 1; i <= refusals; ++i) trace_limited(TraceLevel::kWarning, "test", "refusal {}", i);
  trace_suppressed();
  return testing::internal::GetCapturedStderr();
}

TEST(TraceLimited, EachPeriodHasTenLinesOfAKindAndCountsTheRest) {
  trace_suppressed();  // ends the period of earlier tests
  const std::string busy = trace_of_period(33);
  EXPECT_EQ(std::ranges::count(busy, '\n'), 11);
  EXPECT_THAT(busy,
              testing::EndsWith(" 23 similar lines were left out in the past minute, the last one: refusal 33\n"));
  EXPECT_EQ(std::ranges::count(trace_of_period(10), '\n'), 10);
  EXPECT_EQ(trace_of_period(0), "");
}

}  // namespace
}  // namespace graft::env
