#pragma once

#include <cstdint>
#include <optional>

#include "cypher/runtime/execution.h"

namespace graft::cypher {

// Adds up the profiles of a part's runs. The runs may have different plans, since each database plans for itself.
class PartProfile {
 public:
  void add(const PlanDescription& run);

  const std::optional<PlanDescription>& first_plan() const { return first_plan_; }  // with the counters of its runs
  uint64_t other_hits() const { return other_hits_; }                               // of the runs with other plans

 private:
  std::optional<PlanDescription> first_plan_;
  uint64_t other_hits_ = 0;
};

// Gives the operators consecutive ids from *next_id on.
void renumber_operators(PlanDescription* plan, int64_t* next_id);

}  // namespace graft::cypher
