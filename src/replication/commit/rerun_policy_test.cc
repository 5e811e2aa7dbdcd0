#include "replication/commit/rerun_policy.h"

#include <gtest/gtest.h>

namespace graft::replication {
namespace {

using Remedy = RerunPolicy::Remedy;

TEST(RerunPolicy, ChoosesTheCheapestRemedy) {
  const RerunPolicy policy;
  EXPECT_EQ(policy.choose({.can_refresh = true, .can_repeat = true}), Remedy::kRefresh);
  EXPECT_EQ(policy.choose({.can_refresh = true}), Remedy::kRefresh);
  EXPECT_EQ(policy.choose({.can_repeat = true}), Remedy::kRepeat);
  EXPECT_EQ(policy.choose({}), Remedy::kGiveUp);
}

TEST(RerunPolicy, CountsRefreshesAndRepetitionsTogether) {
  RerunPolicy policy;
  for (int rerun = 0; rerun < kMaxReruns; ++rerun) {
    ASSERT_NE(policy.choose({.can_refresh = rerun % 2 == 0, .can_repeat = true}), Remedy::kGiveUp);
    policy.count_rerun();
  }
  EXPECT_TRUE(policy.is_exhausted());
  EXPECT_EQ(policy.choose({.can_refresh = true, .can_repeat = true}), Remedy::kGiveUp);
}

TEST(RerunPolicy, TheLastRerunIsARepetitionIfPossible) {
  RerunPolicy policy;
  for (int rerun = 1; rerun < kMaxReruns; ++rerun) {
    ASSERT_EQ(policy.choose({.can_refresh = true, .can_repeat = true}), Remedy::kRefresh);
    policy.count_rerun();
  }
  EXPECT_EQ(policy.choose({.can_refresh = true, .can_repeat = true}), Remedy::kRepeat);
  EXPECT_EQ(policy.choose({.can_refresh = true}), Remedy::kRefresh);
}

}  // namespace
}  // namespace graft::replication
