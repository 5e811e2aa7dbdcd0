#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "cypher/plan/plan.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

class QueryContext;

// Lets a run that does far more work than was expected ask for a better plan. Work is counted in database hits.
struct PlanReview {
  struct Verdict {
    uint64_t work_limit = UINT64_MAX;        // of the rest of the run
    bool corrected = false;                  // later runs get another plan
    std::shared_ptr<const Plan> start_over;  // not null: this run begins again with that plan
  };

  uint64_t work_limit = UINT64_MAX;
  // Called when the work exceeds the limit. `may_start_over`: the run has returned no row yet.
  std::function<Verdict(QueryContext& context, uint64_t work, bool may_start_over)> review;
  bool corrected = false;  // the plan is itself a correction
};

// The argument of a plan's root which shows that measured work has corrected the statement's plan.
inline constexpr std::string_view kCorrectedArgument = "Corrected";

// Runs a plan, which several executions may share. Starts at the first next(). The view and the transaction must
// outlive the execution. text: the statement, for crash reports; it must live as long as `plan`.
std::unique_ptr<Execution> start_execution(std::shared_ptr<const Plan> plan, std::string_view text, QueryMode mode,
                                           const graph::GraphView& view, graph::GraphMutations* transaction,
                                           ExecutionOptions options, PlanReview review = {});

}  // namespace graft::cypher
