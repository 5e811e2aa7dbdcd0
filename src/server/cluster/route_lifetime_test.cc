#include "server/cluster/route_lifetime.h"

#include <gtest/gtest.h>

namespace graft::server {
namespace {

// The lifetime of the last of many tables.
int64_t after_requests(RouteLifetime& lifetime, env::Duration* now, env::Duration interval, bool settled) {
  int64_t seconds = -1;
  for (uint32_t i = 0; i <= RouteLifetime::kBusyRequests; ++i) seconds = lifetime.seconds(*now += interval, settled);
  return seconds;
}

TEST(RouteLifetime, OnlyABusyClientOfASettledClusterKeepsItsTable) {
  RouteLifetime lifetime;
  env::Duration now = std::chrono::hours(1);
  const env::Duration often = RouteLifetime::kBusyInterval / 2;
  EXPECT_EQ(after_requests(lifetime, &now, RouteLifetime::kBusyInterval, true), 0);
  EXPECT_EQ(after_requests(lifetime, &now, often, false), 0);
  EXPECT_EQ(after_requests(lifetime, &now, often, true), 1);
  EXPECT_EQ(lifetime.seconds(now + std::chrono::seconds(1), true), 0);  // the client may have become idle
}

}  // namespace
}  // namespace graft::server
