#include "env/memory/memory_pool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace graft::env {
namespace {

class MemoryPools : public testing::Test {
 protected:
  MemoryPool process_{3200, nullptr, {.setting = "of the process"}};
  MemoryPool statements_{1600, &process_, {.setting = "of all"}};
  MemoryPool first_{MemoryPool::kUnlimited, &statements_, {.setting = "its own"}};
  MemoryPool second_{MemoryPool::kUnlimited, &statements_}, third_{MemoryPool::kUnlimited, &statements_};
};

TEST_F(MemoryPools, AChargeCountsAboveUntilItsShareEnds) {
  {
    MemoryShare share(&first_);
    ASSERT_TRUE(share.resize(700));
    ASSERT_TRUE(share.resize(500));
    EXPECT_EQ(process_.used(), 500U);
    EXPECT_EQ(second_.used(), 0U);
  }
  EXPECT_EQ(process_.used(), 0U);
}

TEST_F(MemoryPools, ARefusalNamesTheLimitInTheWayAndChargesNothing) {
  MemoryShare share(&first_), pages(&process_);
  const auto refusal_of = [&](uint64_t bytes) { return share.resize(bytes) ? "" : share.refusal("this").message; };
  EXPECT_THAT(refusal_of(1601), testing::HasSubstr("(of all)"));
  EXPECT_TRUE(statements_.has_refused());
  EXPECT_FALSE(statements_.has_refused() || first_.has_refused());
  first_.set_limit(1000);
  EXPECT_THAT(refusal_of(1001), testing::HasSubstr("(its own)"));
  pages.force(2500);
  EXPECT_THAT(refusal_of(701), testing::HasSubstr("(of the process)"));
  EXPECT_EQ(first_.used() + statements_.used(), 0U);
  EXPECT_EQ(process_.used(), 2500U);
  EXPECT_EQ(statements_.refusals(), 3U);
  EXPECT_EQ(refusal_of(700), "");
}

TEST_F(MemoryPools, SmallHoldersShareTheReserveOfAFullPool) {
  MemoryPool fourth(MemoryPool::kUnlimited, &statements_);
  ASSERT_TRUE(first_.try_charge(1600));
  EXPECT_FALSE(first_.try_charge(1));
  EXPECT_TRUE(second_.try_charge(100));
  EXPECT_FALSE(second_.try_charge(1));
  EXPECT_TRUE(third_.try_charge(100));
  EXPECT_FALSE(fourth.try_charge(1));
}

TEST_F(MemoryPools, ARootFarBeyondItsLimitStillServesSmallHolders) {
  process_.force(10'000);
  EXPECT_TRUE(first_.try_charge(200));
  EXPECT_FALSE(first_.try_charge(1));
}

TEST_F(MemoryPools, AMoveNeedsRoomOnlyInTheNewPool) {
  MemoryShare share(&first_);
  ASSERT_TRUE(share.resize(1500));
  EXPECT_TRUE(share.move_to(unowned(&second_)));
  third_.set_limit(1000);
  EXPECT_FALSE(share.move_to(unowned(&third_)));
  EXPECT_EQ(first_.used() + third_.used(), 0U);
  EXPECT_EQ(second_.used(), 1500U);
  EXPECT_EQ(process_.used(), 1500U);
}

}  // namespace
}  // namespace graft::env
