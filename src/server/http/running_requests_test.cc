#include "server/http/running_requests.h"

#include <gtest/gtest.h>

namespace graft::server {
namespace {

TEST(RunningRequests, OneUserLeavesPlacesForOthers) {
  RunningRequests requests;
  const auto fill = [&](const std::string& user) {
    int added = 0;
    while (added < 2000 && requests.add(user).ok()) ++added;
    return added;
  };
  ASSERT_EQ(fill("greedy"), 900);
  for (int i = 0; i < 10; ++i) ASSERT_EQ(fill(std::to_string(i)), 10);
  EXPECT_EQ(fill("late"), 0);
  requests.remove("0");
  EXPECT_EQ(fill("greedy"), 0);
  EXPECT_EQ(fill("0"), 1);
}

}  // namespace
}  // namespace graft::server
