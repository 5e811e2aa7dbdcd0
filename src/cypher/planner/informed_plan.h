#pragma once

// Plans that know the data. A statement is first planned from the graph's counts alone. If that plan is expensive, the
// statement is planned again with samples, which show the selectivity of its filters with this call's parameters, and
// without the label checks that the counts prove. The second plan is efficient only for calls with similar samples, and
// correct only for versions of the graph in which the proofs hold.
//
// A plan that only seemed cheap is planned with samples once a run has done many times the expected work.

#include <functional>

#include "cypher/planner/planner.h"

namespace graft::cypher {

// Whether the plan made from counts is expensive enough to justify planning again with samples.
bool is_worth_sampling(const PlannedStatement& from_counts, const PlannerOptions& options);

// `plan` plans the statement from scratch. It is called several times, to find the parameters that affect the plan.
PlannedStatement plan_with_samples(const std::function<PlannedStatement()>& plan, FilterSampler* sampler);

// Whether the plan is good for the sampler's call. all: also tries the filters that only a change of the data affects.
bool suits_call(const PlannedStatement& planned, FilterSampler* sampler, bool all);

// A hit and a unit of cost differ by a small factor even if all estimates hold.
inline constexpr double kWorkTolerance = 8;
// The work, in database hits, beyond which a run shows that the plan's estimates were wrong. UINT64_MAX: the plan is
// never corrected.
uint64_t work_limit_of(const PlannedStatement& planned, const PlannerOptions& options);
// The same for a plan that is known to do this much work.
uint64_t work_limit_after(double work);
bool have_same_operators(const PlannedStatement& a, const PlannedStatement& b);

bool proofs_hold(const PlannedStatement& planned, const graph::GraphView& view);

}  // namespace graft::cypher
