#include "server/http/health_polls.h"

#include <gtest/gtest.h>

namespace graft::server {
namespace {

TEST(HealthPolls, AStopWaitsForTheSlowestRegularPoller) {
  using std::chrono::seconds;
  HealthPolls polls;
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(polls.time_to_notice(seconds(2 * i)), seconds(0));
    polls.note_request("192.0.2.1:500" + std::to_string(i), "/health/current", seconds(2 * i));
    polls.note_request("192.0.2.2:5000", "/health/ready", seconds(i));
  }
  EXPECT_EQ(polls.time_to_notice(seconds(4)), seconds(8));
  EXPECT_EQ(polls.time_to_notice(seconds(20)), seconds(0));
  for (int i = 1; i <= 3; ++i) polls.note_request("192.0.2.3:5000", "/health/leader", seconds(30 * i));
  EXPECT_EQ(polls.time_to_notice(seconds(90)), HealthPolls::kLongestNotice);
}

TEST(HealthPolls, BurstsAndChecksThatAStopDoesNotFailAreIgnored) {
  HealthPolls polls;
  for (int i = 0; i < 5; ++i) {
    polls.note_request("192.0.2.1:5000", "/health/live", std::chrono::seconds(i));
    polls.note_request("192.0.2.1:5000", "/health/ready", std::chrono::milliseconds(4000 + i));
  }
  EXPECT_EQ(polls.time_to_notice(std::chrono::milliseconds(4010)), env::Duration(0));
}

}  // namespace
}  // namespace graft::server
