#include "cypher/executor/parallel/pipeline_reader.h"

#include <algorithm>

namespace graft::cypher {

namespace {

constexpr uint64_t kFewRowsPerMorsel = 8 * uint64_t{kBatchRows};  // with more, the consumer is the bottleneck
constexpr size_t kMaxBatchesPerMorsel = 16;
constexpr size_t kMorselsAheadPerThread = 16;
constexpr uint64_t kMaxBytesAhead = uint64_t{16} << 20;

}  // namespace

void PipelineReader::open(Operator& input, const Argument& argument) {
  input_ = &input;
  team_ = nullptr;
  const env::Processors* processors = Team::processors_of(executor_.context());
  const bool has_help = processors != nullptr && processors->threads_per_loop() > 1;
  morsels_ = has_help ? Morsels::of(executor_, plan_, argument) : nullptr;
  if (morsels_ == nullptr) return input.open(argument);
  morsels_->shared().set_concurrent(false);
  team_ = std::make_unique<Team>(executor_, plan_);
  ready_.clear();
  given_ = next_morsel_ = 0;
  open_next_morsel();
}

void PipelineReader::open_next_morsel() {
  input_->open(morsels_->argument(next_morsel_++));
  streaming_ = true;
  overflowed_ = false;
  streamed_rows_ = 0;
}

Batch* PipelineReader::pull() {
  if (morsels_ == nullptr) return input_->pull();
  while (true) {
    if (given_ < ready_.size()) return &ready_[given_++];
    if (Batch* batch = streaming_ ? input_->pull() : nullptr) {
      streamed_rows_ += batch->count();
      return batch;
    }
    streaming_ = false;
    if (next_morsel_ == morsels_->size()) return nullptr;
    if (overflowed_ || streamed_rows_ > kFewRowsPerMorsel) open_next_morsel();
    else run_ahead();
    executor_.check_turn();
  }
}

// No helper runs between two calls of pull(), so a slow client holds no thread.
void PipelineReader::run_ahead() {
  ready_.clear();
  given_ = 0;
  const QueryContext& context = executor_.context();
  const size_t max_heap_bytes = context.memory().heap_held() + std::min(kMaxBytesAhead, context.memory().budget() / 8);
  const size_t first = next_morsel_;
  // A turn cannot end while the helpers run, so they may at most double the work that has been done.
  const size_t most = executor_.takes_turns() ? first : SIZE_MAX;
  std::vector<Output> outputs(std::min({morsels_->size() - first, kMorselsAheadPerThread * team_->size(), most}));
  morsels_->shared().set_concurrent(true);
  const absl::Cleanup alone_again = [&] { morsels_->shared().set_concurrent(false); };
  team_->run(
      outputs.size(), [&](size_t thread, size_t i) { outputs[i] = run_morsel(thread, first + i, max_heap_bytes); },
      [&](size_t i) {
        overflowed_ = !outputs[i].complete;
        if (overflowed_) return false;
        for (Batch& batch : outputs[i].batches) ready_.push_back(std::move(batch));
        ++next_morsel_;
        return true;
      });
}

PipelineReader::Output PipelineReader::run_morsel(size_t thread, size_t morsel, size_t max_heap_bytes) {
  Operator& input = team_->operator_of(thread);
  input.open(morsels_->argument(morsel));
  std::vector<Batch> batches;
  while (const Batch* batch = input.pull()) {
    if (batches.size() > kMaxBatchesPerMorsel ||
        team_->executor_of(thread).context().memory().heap_held() > max_heap_bytes)
      return {};
    if (batches.empty() || batches.back().size + batch->count() > kMaxBatchRows) batches.push_back(batch->empty_copy());
    batches.back().append(*batch, batch->rows(), plan_.available);
  }
  return {std::move(batches), true};
}

}  // namespace graft::cypher
