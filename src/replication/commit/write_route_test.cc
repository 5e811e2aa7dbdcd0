#include "replication/commit/write_route.h"

#include <vector>

#include <gtest/gtest.h>

#include "replication/commit/write_limits.h"

namespace graft::replication {
namespace {

using enum WriteRoute;
using RouteList = std::vector<WriteRoute>;
constexpr uint64_t kLarge = 1000;

// The next six routes, if every one of them fails the write.
RouteList next_routes(WriteProgress write) {
  RouteList routes;
  while (routes.size() < 6) {
    routes.push_back(write.route = next_route(write, kLarge));
    write.has_one_run &= write.route != kLane && write.route != kWorker;
  }
  return routes;
}

TEST(WriteRoute, AStatementThatKeepsConflictingNeverReturnsToTheLane) {
  EXPECT_EQ(next_routes({.change_bytes = kLarge}), (RouteList{kWorker, kFork, kWorker, kFork, kWorker, kFork}));
  EXPECT_EQ(next_routes({.change_bytes = kLarge + 1}), (RouteList{kWorker, kParts, kWorker, kParts, kWorker, kParts}));
}

TEST(WriteRoute, OnlyASmallTransactionIsRepeatedOnTheLaneFirst) {
  EXPECT_EQ(next_routes({.route = kWorker, .has_one_run = true}),
            (RouteList{kFork, kLane, kWorker, kFork, kWorker, kFork}));
  EXPECT_EQ(next_routes({.route = kParts, .has_one_run = true}).at(0), kWorker);
}

TEST(WriteRoute, AWriteOfSystemRecordsReturnsToTheLaneAfterEachConflict) {
  EXPECT_EQ(next_routes({.writes_records = true}), (RouteList{kWorker, kFork, kLane, kWorker, kFork, kLane}));
}

TEST(WriteRoute, ACostlyTransactionGoesInParts) {
  const WriteProgress costly{.route = kWorker, .replay_cost = 2 * kMaxReplayCost};
  EXPECT_EQ(next_routes(costly).at(0), kParts);
}

}  // namespace
}  // namespace graft::replication
