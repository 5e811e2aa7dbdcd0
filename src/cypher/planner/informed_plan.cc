#include "cypher/planner/informed_plan.h"

#include <algorithm>

#include "cypher/plan/describe.h"

namespace graft::cypher {
namespace {

constexpr double kShareTolerance = 4;  // as for counts: see changed_much()
constexpr double kRarestShare = 1e-9;
constexpr size_t kMaxVariedVariables = 4;  // each costs two more plannings

void add_shape(const PlanDescription& plan, std::string* out) {
  *out += plan.operator_name + "(";
  for (const auto& [key, value] : plan.arguments) {
    if (key == "Details") *out += value.as_string();
  }
  for (const PlanDescription& child : plan.children) add_shape(child, out);
  *out += ")";
}

std::string shape_of_plan(const PlannedStatement& planned) {
  std::string out;
  add_shape(describe_plan(*planned.plan, false), &out);
  return out;
}

bool has_parameters(const SampledFilter& filter) {
  ExpressionInputs inputs;
  for (const Expr* e : filter.predicates) inputs.add(e);
  return inputs.parameters;
}

}  // namespace

bool is_worth_sampling(const PlannedStatement& from_counts, const PlannerOptions& options) {
  return options.uses(Optimisation::kSampling) &&
         from_counts.cost_at_stake > (options.shake != 0 ? 0 : kCostOfSampling);
}

PlannedStatement plan_with_samples(const std::function<PlannedStatement()>& plan, FilterSampler* sampler) {
  PlannedStatement out = plan();
  std::map<Slot, std::vector<SampleUsed*>> varying;
  for (SampleUsed& used : out.samples_used) {
    used.each_call = !used.share || has_parameters(used.filter);  // a sample may have failed for a passing reason
    if (!used.share) continue;
    used.least = *used.share / kShareTolerance;
    used.most = *used.share * kShareTolerance;
    if (used.each_call) varying[used.filter.variable].push_back(&used);
  }
  if (varying.empty() || varying.size() > kMaxVariedVariables) return out;
  const std::string shape = shape_of_plan(out);
  for (const auto& [variable, filters] : varying) {
    const auto stays_with = [&, slot = variable](double share) {
      sampler->assume(slot, share);
      return shape_of_plan(plan()) == shape;
    };
    const bool if_rare = stays_with(kRarestShare), if_common = stays_with(1);
    for (SampleUsed* used : filters) {
      if (if_rare) used->least = 0;
      if (if_common) used->most = 1;
      used->each_call = !if_rare || !if_common;
    }
  }
  sampler->assume(kNoSlot, 0);
  return out;
}

bool suits_call(const PlannedStatement& planned, FilterSampler* sampler, bool all) {
  return std::ranges::all_of(planned.samples_used, [&](const SampleUsed& used) {
    if (!used.each_call && !all) return true;
    const std::optional<double> share = sampler->share(used.filter);
    return !share || (used.share && *share >= used.least && *share <= used.most);
  });
}

// A loop that takes pages by SKIP relies on one order for all of them, which another plan would not keep.
uint64_t work_limit_of(const PlannedStatement& planned, const PlannerOptions& options) {
  constexpr uint32_t kLatestRandomMoment = 64;
  if (!options.uses(Optimisation::kSampling) || planned.cost_at_stake <= 0 || planned.skips_unsorted_rows)
    return UINT64_MAX;
  return options.shake != 0 ? options.shake % kLatestRandomMoment : work_limit_after(planned.expected_work);
}

uint64_t work_limit_after(double work) {
  return static_cast<uint64_t>(std::min(1e18, kWorkTolerance * work + kCostOfSampling));
}

bool have_same_operators(const PlannedStatement& a, const PlannedStatement& b) {
  return shape_of_plan(a) == shape_of_plan(b);
}

bool proofs_hold(const PlannedStatement& planned, const graph::GraphView& view) {
  return std::ranges::all_of(planned.proofs_used,
                             [&](const LabelProof& proof) { return view.access() == nullptr && proof.holds(view); });
}

}  // namespace graft::cypher
