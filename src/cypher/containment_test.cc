#include <gtest/gtest.h>

#include "base/failed_check.h"
#include "cypher/plan/plan_verifier.h"
#include "cypher/query.h"

namespace graft::cypher {
namespace {

TEST(Fingerprint, IgnoresValuesAndLayoutButNoName) {
  const uint64_t first = statement_fingerprint("MATCH (n:A) WHERE n.x IN [1] AND n.y = 'a' RETURN n");
  EXPECT_EQ(first, statement_fingerprint("match(n:A)/* ' */where n.x in [-2.5, 3] and n.y = \"\\\"\"\nreturn n // x"));
  EXPECT_NE(first, statement_fingerprint("MATCH (n:B) WHERE n.x IN [1] AND n.y = 'a' RETURN n"));
  EXPECT_NE(statement_fingerprint("RETURN $p1"), statement_fingerprint("RETURN $p2"));
  const std::string long_text(100'000, 'x');
  EXPECT_NE(statement_fingerprint(long_text + " a"), statement_fingerprint(long_text + " b"));
  for (const char* unfinished : {"", "'\\", "/*", "`", "-", "\xff"}) EXPECT_NE(statement_fingerprint(unfinished), 0U);
}

class VerifiedPlan : public testing::Test {
 protected:
  VerifiedPlan() {
    contain_failed_checks();
    plan_.root = &results_;
    results_.left = &middle_;
    middle_.left = &leaf_;
  }
  ~VerifiedPlan() override { set_failed_check_handler(nullptr); }

  bool is_valid(Effects effects = {Effect::kWritesGraph}) const {
    const auto verify = [&] {
      verify_plan(plan_, effects);
      return Status();
    };
    return run_contained({.text = "CREATE ()"}, verify).ok();
  }

  PlanResults results_{PlanOp::kEmptyResult};
  PlanCreate middle_;
  PlanArgument leaf_;
  Plan plan_;
};

TEST_F(VerifiedPlan, OnlyAWriteMayHaveUpdates) {
  EXPECT_TRUE(is_valid());
  EXPECT_FALSE(is_valid({Effect::kReadsGraph}));
}

TEST_F(VerifiedPlan, AMissingChildIsFound) {
  middle_.left = nullptr;
  EXPECT_FALSE(is_valid());
}

TEST_F(VerifiedPlan, AnUnknownSlotIsFound) {
  leaf_.available = {0};
  EXPECT_FALSE(is_valid());
}

TEST_F(VerifiedPlan, ASlotMustBeBoundBeforeItIsRead) {
  Expr variable;
  variable.kind = ExprKind::kVariable;
  variable.slot = 0;
  PlanFilter filter;
  filter.predicates = {&variable};
  filter.left = &leaf_;
  middle_.left = &filter;
  plan_.slots.resize(1);
  EXPECT_FALSE(is_valid());
  leaf_.available = {0};
  EXPECT_TRUE(is_valid());
}

}  // namespace
}  // namespace graft::cypher
