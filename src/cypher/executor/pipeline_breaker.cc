#include "cypher/executor/pipeline_breaker.h"

#include "cypher/executor/morsels.h"
#include "cypher/executor/pipeline_reader.h"
#include "cypher/executor/team.h"

namespace graft::cypher {

void PipelineBreaker::drain() {
  while (Batch* batch = left().pull()) add(*batch);
}

void PipelineBreaker::read_input() {
  const std::unique_ptr<Morsels> morsels = Morsels::of(executor_, *plan_node_.left, argument());
  if (morsels == nullptr) return drain();
  if (!works_in_parts() || !has_pure_expressions(plan_node_)) {
    PipelineReader input(executor_, *plan_node_.left);
    input.open(left(), argument());
    while (Batch* batch = input.pull()) add(*batch);
    return;
  }
  Team team(executor_, plan_node_);
  left().open(morsels->argument(0));
  drain();
  const size_t rest = morsels->size() - 1, step = plan_parts(rest);
  std::vector<std::unique_ptr<Partial>> partials((rest + step - 1) / step);
  team.run(
      partials.size(),
      [&](size_t thread, size_t i) {
        auto& own = static_cast<PipelineBreaker&>(team.operator_of(thread));
        const size_t first = 1 + i * step;
        own.open(morsels->argument(first));
        own.begin_part(*this);
        for (size_t morsel = first; morsel < std::min(first + step, morsels->size()); ++morsel) {
          if (morsel > first) own.left().open(morsels->argument(morsel));
          own.drain();
        }
        partials[i] = own.take_partial();
      },
      [&](size_t i) {
        merge(*std::exchange(partials[i], nullptr));
        return true;
      });
}

}  // namespace graft::cypher
