#include "cypher/executor/parallel/pipeline_breaker.h"

#include "cypher/executor/parallel/pipeline_reader.h"
#include "cypher/executor/parallel/team.h"

namespace graft::cypher {

void PipelineBreaker::take(const Batch& batch, std::span<const uint32_t> rows) {
  gauge_.fill(
      rows, [&](std::span<const uint32_t> piece) { add(batch, piece); },
      [&] {
        spilled_ = true;
        spill();
      });
}

void PipelineBreaker::drain() {
  while (Batch* batch = left().pull()) take(*batch, batch->rows());
}

void PipelineBreaker::read_input() {
  gauge_.reset();
  spilled_ = false;
  const std::unique_ptr<Morsels> morsels = Morsels::of(executor_, *plan_node_.left, argument());
  if (morsels == nullptr) return drain();
  // The parts are read in one go, whereas a turn may end between two calls of a reader.
  if (!works_in_parts() || !has_pure_expressions(plan_node_) || executor_.takes_turns()) {
    PipelineReader input(executor_, *plan_node_.left);
    input.open(left(), argument());
    while (Batch* batch = input.pull()) take(*batch, batch->rows());
    return;
  }
  for (size_t morsel = read_in_parts(*morsels); morsel < morsels->size(); ++morsel) {
    left().open(morsels->argument(morsel));
    drain();
  }
}

// Returns the number of morsels that are done.
size_t PipelineBreaker::read_in_parts(const Morsels& morsels) {
  constexpr size_t kMergedBytesPerRow = 128;  // a row takes more memory once it is merged
  Team team(executor_, plan_node_);
  left().open(morsels.argument(0));
  drain();
  if (spilled_) return 1;
  const size_t rest = morsels.size() - 1, step = plan_parts(rest), base = gauge_.base();
  std::vector<std::unique_ptr<Partial>> partials((rest + step - 1) / step);
  size_t done = 1;
  team.run(
      partials.size(),
      [&](size_t thread, size_t i) {
        auto& own = static_cast<PipelineBreaker&>(team.operator_of(thread));
        const size_t first = 1 + i * step;
        own.open(morsels.argument(first));
        own.gauge_.reset(base);
        own.begin_part(*this);
        partials[i] = own.read_part(morsels, first, std::min(first + step, morsels.size()));
      },
      [&](size_t i) {
        const std::unique_ptr<Partial> partial = std::move(partials[i]);
        if (partial == nullptr || gauge_.is_full(partial->count, partial->count * kMergedBytesPerRow)) return false;
        merge(*partial);
        done += step;
        return true;
      });
  return done;
}

// On an instance that is open on the first morsel. Null: memory is short.
std::unique_ptr<PipelineBreaker::Partial> PipelineBreaker::read_part(const Morsels& morsels, size_t first, size_t end) {
  for (size_t morsel = first; morsel < end; ++morsel) {
    if (morsel > first) left().open(morsels.argument(morsel));
    while (Batch* batch = left().pull()) {
      add(*batch, batch->rows());
      if (gauge_.is_full(batch->count())) return nullptr;
    }
  }
  return take_partial();
}

}  // namespace graft::cypher
