#include "server/statement/tenants.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "testing/manual_runner.h"

namespace graft::server {
namespace {

class TenantsTest : public testing::Test {
 protected:
  // Posts `tasks` tasks, and returns how many were handed to the workers.
  size_t flood(Tenant& tenant, size_t tasks) {
    const size_t before = workers_.backlog();
    for (size_t i = 0; i < tasks; ++i) tenant.post([this] { ++done_; });
    return workers_.backlog() - before;
  }

  ManualClock clock_;
  ManualRunner workers_{clock_};
  env::MemoryPool memory_{1600};
  Tenants tenants_{workers_, 9, &memory_};
  size_t done_ = 0;
};

TEST_F(TenantsTest, EachLeavesWorkersToTheNextAndAllTasksRun) {
  EXPECT_EQ(flood(tenants_.of(1), 50), 6U);
  EXPECT_EQ(flood(tenants_.of(2), 50), 2U);
  EXPECT_EQ(flood(tenants_.of(3), 50), 1U);
  EXPECT_EQ(flood(tenants_.administration(), 2), 1U);
  EXPECT_EQ(tenants_.of(1).backlog(), 44U);
  workers_.run();
  EXPECT_EQ(done_, 152U);
  EXPECT_EQ(flood(tenants_.of(3), 50), 6U);
}

TEST_F(TenantsTest, WaitingTasksAreDroppedAtTheEnd) {
  flood(tenants_.of(1), 6);
  const auto held = std::make_shared<int>();
  tenants_.of(1).post([held] {});
  EXPECT_EQ(held.use_count(), 2);
  tenants_.close();
  EXPECT_EQ(held.use_count(), 1);
}

TEST_F(TenantsTest, DatabasesInOneBucketStayApart) {
  Tenant& first = tenants_.of(7);
  EXPECT_EQ(tenants_.find(7 + 4096), nullptr);
  EXPECT_NE(&tenants_.of(7 + 4096), &first);
  EXPECT_EQ(tenants_.find(7), &first);
}

TEST_F(TenantsTest, ARefusalIsLaidToWhoHoldsTheMemory) {
  Tenant &large = tenants_.of(1), &small = tenants_.of(2);
  ASSERT_TRUE(large.memory().try_charge(1500));
  EXPECT_FALSE(small.memory().try_charge(500));
  EXPECT_THAT(tenants_.causes_of_refusals(), testing::ElementsAre(&large));
  EXPECT_THAT(tenants_.causes_of_refusals(), testing::IsEmpty());
  small.memory().set_limit(10);
  EXPECT_FALSE(small.memory().try_charge(20));
  EXPECT_THAT(tenants_.causes_of_refusals(), testing::ElementsAre(&small));
  EXPECT_TRUE(tenants_.administration().memory().try_charge(1000));
}

}  // namespace
}  // namespace graft::server
