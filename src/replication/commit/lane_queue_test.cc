#include "replication/commit/lane_queue.h"

#include <string>

#include <gtest/gtest.h>

#include "replication/commit/lane_jobs.h"

namespace graft::replication {
namespace {

TEST(LaneQueue, DatabasesTakeTurnsAndKeepTheirOrder) {
  const auto job = [](std::string name) {
    auto made = std::make_shared<SystemJob>(nullptr, std::nullopt, nullptr);
    made->author = std::make_shared<graph::CommitAuthor>(graph::CommitAuthor{.user = std::move(name)});
    return made;
  };
  LaneQueue queue;
  for (const char* name : {"a", "b", "c"}) queue.push(7, job(name));
  for (const char* name : {"x", "y"}) queue.push(0, job(name));
  queue.push_first(job("!"));
  EXPECT_EQ(queue.size_of(7), 3u);
  std::string order;
  while (queue.size() > 0) order += queue.pop()->author->user;
  EXPECT_EQ(order, "!axbyc");
}

}  // namespace
}  // namespace graft::replication
