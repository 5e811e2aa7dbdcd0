#pragma once

#include <memory>

#include "cypher/plan/plan.h"
#include "cypher/plan/planner_options.h"
#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/runtime/execution.h"
#include "cypher/semantic/analyzer.h"

namespace graft::graph {
class GraphView;
}

namespace graft::cypher {

class ProcedureRegistry;

struct PlannedStatement {
  std::shared_ptr<const Plan> plan;
  QueryType type = QueryType::kRead;
  bool expects_large_write = false;
  bool fixed_graph = false;  // see DataKnowledge
  bool corrected = false;    // it has samples because an earlier plan did too much work
  std::vector<CountUsed> counts_used;
  std::vector<SampleUsed> samples_used;
  std::vector<LabelProof> proofs_used;
  double cost_at_stake = 0, expected_work = 0;  // see CardinalityEstimator
  bool skips_unsorted_rows = false;             // it has a SKIP without ORDER BY
  std::vector<Notification> notifications;      // hints that could not be followed
};

// Plans an analysed statement against the catalog and counts of `view`. Only reads the statement, so several threads
// may plan it at once. The statement must outlive the plan. Throws QueryError.
PlannedStatement plan_statement(const Statement& statement, const Analysis& analysis,
                                const ProcedureRegistry& procedures, const graph::GraphView& view,
                                PlannerOptions options = {}, const DataKnowledge& knowledge = {});

}  // namespace graft::cypher
