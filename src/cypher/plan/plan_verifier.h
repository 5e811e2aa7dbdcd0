#pragma once

// Checks the invariants of a plan on which the executor relies, also in the plans of subquery expressions: each
// operator's children, that each slot is bound before it is read, and that the operators agree with the statement's
// effects. That costs more than planning, so it is done only if the environment has GRAFT_VERIFY_PLANS, as in all
// tests.

#include <cstddef>

#include "cypher/plan/plan_draft.h"
#include "cypher/runtime/effects.h"

namespace graft::cypher {

void verify_plan(const Plan& plan, Effects effects);

class PlanVerifier {
 public:
  PlanVerifier(PlanDraft* draft, Effects effects) : draft_(*draft), effects_(effects) {}

  void after_pass();
  // For the many small rewrites of one pass. It passes over those that have made no operator.
  void after_rewrite();

 private:
  PlanDraft& draft_;
  const Effects effects_;
  size_t verified_operators_ = 0;
};

}  // namespace graft::cypher
