#include "cypher/search/vector_index.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "cypher/search/derived_index.h"
#include "env/memory_shortage.h"
#include "env/trace.h"
#include "graph/search/vector_pages.h"

namespace graft::cypher {

namespace {

constexpr env::Duration kLookForVectorsEvery = std::chrono::milliseconds(250);
constexpr size_t kVectorBlocksPerTask = 8;          // bounds how long a version is pinned, and how long a stop waits
constexpr uint64_t kVectorsBehindUnnoticed = 4096;  // comparing so many takes milliseconds

// Indexing a vector costs about as much as saving this many, so fewer changes are cheaper to make again after a start.
constexpr uint64_t kVectorsSavedPerChange = 128;
constexpr env::Duration kMinPauseBetweenSaves = std::chrono::seconds(10);
constexpr int kPausePerSavingTime = 100;
constexpr env::Duration kPauseAfterVectorFailure = std::chrono::minutes(1);
// A member that has just started may not have applied the creation of an index whose file it has.
constexpr env::Duration kSweepVectorFilesEvery = std::chrono::minutes(1);

VectorIndexKey vector_index_key(const graph::GraphView& view, graph::IndexId index) { return {view.database(), index}; }

BlockOfVectors read_block_of_vectors(const graph::GraphView& view, const graph::IndexDefinition& index,
                                     const VectorBlocks::value_type& block) {
  BlockOfVectors out{block.first, block.second, {}, {}};
  if (out.content.count == 0) return out;
  graph::read_vectors(view, index, out.number, [&](uint64_t id, std::vector<float> vector) {
    out.ids.push_back(id);
    out.vectors.push_back(std::move(vector));
  });
  return out;
}

bool is_mostly_dead(const DerivedIndex& index) {
  return index.dead_points() > index.points() / 2 + VectorIndexes::kMinVectors;
}

}  // namespace

IndexedVectors indexed_vectors(const graph::GraphView& view, const graph::IndexDefinition& index) {
  return {graph::all_vectors(view, index), [&view, &index] {
            VectorBlocks blocks;
            graph::for_each_vector_block(
                view, index, [&](uint64_t number, const graph::VectorBlock& b) { blocks.emplace_back(number, b); });
            return blocks;
          }};
}

struct VectorIndexes::Build {
  VectorIndexKey key;
  graph::VectorOptions options;
  std::shared_ptr<DerivedIndex> current;
  std::shared_ptr<DerivedIndex> successor;  // replaces `current` when it has caught up
  bool file_tried = false, first_build = false, announced = false, out_of_memory = false;
  uint64_t next_block = 0;  // blocks take turns, so that busy ones do not starve the rest
  uint64_t unsaved = 0;     // vectors
  env::Duration next_save{0}, paused_until{0};
};

VectorIndexes::VectorIndexes(Services services) : services_(std::move(services)) {}
VectorIndexes::~VectorIndexes() = default;

void VectorIndexes::start() {
  wake();
  services_.builder.post_after(kLookForVectorsEvery, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->start();
  });
}

void VectorIndexes::wake() {
  if (awake_.exchange(true)) return;
  services_.builder.post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->work();
  });
}

std::shared_ptr<const DerivedIndex> VectorIndexes::find(const graph::GraphView& view, graph::IndexId index) const {
  const MutexLock lock(mutex_);
  const auto found = published_.find(vector_index_key(view, index));
  return found == published_.end() ? nullptr : found->second.index;
}

double VectorIndexes::built_percent(const graph::GraphView& view, const graph::IndexDefinition& index) const {
  Published published;
  {
    const MutexLock lock(mutex_);
    if (const auto found = published_.find(vector_index_key(view, index.id)); found != published_.end())
      published = found->second;
  }
  if (published.out_of_memory) return 100;  // nothing more will be built
  const graph::GraphView unrecorded = view.unrecorded();
  const IndexedVectors version = indexed_vectors(unrecorded, index);
  uint64_t behind = 0;
  for (const auto& [number, content] : published.index ? published.index->differences(version) : version.blocks())
    behind += content.count;
  if (behind <= kVectorsBehindUnnoticed) return 100;
  return 100 * (1 - static_cast<double>(behind) / static_cast<double>(version.total.count));
}

uint64_t VectorIndexes::bytes_of(graph::DatabaseNo database) const {
  uint64_t bytes = 0;
  const MutexLock lock(mutex_);
  for (auto at = published_.lower_bound({database, 0}); at != published_.end() && at->first.database == database; ++at)
    bytes += at->second.bytes;
  return bytes;
}

void VectorIndexes::publish(const Build& build) {
  // An old index is freed without the lock.
  Published replaced{build.current, build.out_of_memory, build.current == nullptr ? 0 : build.current->bytes()};
  const MutexLock lock(mutex_);
  std::swap(published_[build.key], replaced);
}

uint64_t VectorIndexes::used_bytes() const {
  uint64_t used = 0;
  for (const auto& [key, build] : builds_) {
    for (const DerivedIndex* index : {build->current.get(), build->successor.get()})
      used += index == nullptr ? 0 : index->bytes();
  }
  return used;
}

uint64_t VectorIndexes::free_bytes() const {
  return services_.memory_bytes - std::min(used_bytes(), services_.memory_bytes);
}

void VectorIndexes::work() {
  awake_ = false;
  const std::vector<graph::GraphView> views = services_.newest();
  if (views.empty()) return;
  std::vector<VectorIndexKey> present;
  bool more = false;
  for (const graph::GraphView& view : views) {
    for (const graph::IndexDefinition* vectors : view.catalog().indexes_of_kind(graph::IndexKind::kVector)) {
      const graph::IndexDefinition& index = *vectors;
      present.push_back(vector_index_key(view, index.id));
      if (index.state != graph::IndexState::kOnline) continue;
      std::unique_ptr<Build>& build = builds_[present.back()];
      // The snapshot of another history may have another index with this id.
      const graph::VectorOptions options = graph::vector_options_of(index);
      if (build == nullptr || build->options != options)
        build = std::make_unique<Build>(Build{.key = present.back(), .options = options});
      more = maintain(*build, view, index) || more;
    }
  }
  forget_others(present);
  memory_.force(used_bytes());
  if (more) wake();
}

bool VectorIndexes::maintain(Build& build, const graph::GraphView& view, const graph::IndexDefinition& index) {
  if (services_.clock.monotonic() < build.paused_until) return false;
  const bool was_out_of_memory = std::exchange(build.out_of_memory, false);
  bool more = false;
  try {
    const env::Expendable expendable;
    more = build_some(build, view, index);
    if (services_.clock.monotonic() >= build.next_save) save_if_worth_it(build);
  } catch (const std::exception&) {  // std::bad_alloc, or the library's own word for it
    build = {.key = build.key, .options = build.options, .out_of_memory = true};
    build.paused_until = services_.clock.monotonic() + kPauseAfterVectorFailure;
  }
  publish(build);
  if (build.out_of_memory && !was_out_of_memory) {
    env::trace(env::TraceLevel::kWarning, "search",
               "vector index '{}' does not fit into memory, so vectors are compared one by one: see "
               "vector_index_memory_mb",
               index.name);
  }
  return more;
}

bool VectorIndexes::build_some(Build& build, const graph::GraphView& view, const graph::IndexDefinition& index) {
  const uint64_t total = graph::all_vectors(view, index).count;
  if (!std::exchange(build.file_tried, true)) {
    build.current = services_.files.load(build.key, build.options, free_bytes());
    if (build.current != nullptr) {
      publish(build);
      env::trace(env::TraceLevel::kInfo, "search", "vector index '{}': {} vectors were read from its file", index.name,
                 build.current->vectors());
    }
  }
  if (build.current == nullptr) {
    if (total < kMinVectors) return false;
    build.out_of_memory = free_bytes() == 0;
    if (!build.out_of_memory) build.current = make_empty(view, index);
    if (build.current == nullptr) return false;
    build.next_save = services_.clock.monotonic() + kMinPauseBetweenSaves;
    build.first_build = true;
    build.announced = total > kVectorsBehindUnnoticed;
    if (build.announced) {
      env::trace(env::TraceLevel::kInfo, "search",
                 "vector index '{}' is being built from {} vectors; until then its searches are slow", index.name,
                 total);
    }
  }
  const bool behind = catch_up(build, *build.current, view, index);
  build.out_of_memory |= free_bytes() == 0;  // replaced vectors may take it a little beyond
  if (!behind && !build.out_of_memory && std::exchange(build.first_build, false)) {
    if (build.announced) env::trace(env::TraceLevel::kInfo, "search", "vector index '{}' is built", index.name);
    build.next_save = {};
  }
  return replace_if_worn(build, view, index) || behind;
}

// The graph keeps the points of vectors that are gone. When they are the most, or are in the way, it is made anew.
bool VectorIndexes::replace_if_worn(Build& build, const graph::GraphView& view, const graph::IndexDefinition& index) {
  const bool in_the_way = build.out_of_memory && build.current->dead_points() > build.current->points() / 8;
  if (in_the_way || (is_mostly_dead(*build.current) && graph::all_vectors(view, index).count < kMinVectors)) {
    build.current = std::exchange(build.successor, nullptr);
    services_.files.remove(build.key);
    return true;
  }
  if (!is_mostly_dead(*build.current)) {  // perhaps the vectors are back: the log was being replayed
    build.successor = nullptr;
    return false;
  }
  if (build.successor == nullptr) build.successor = make_empty(view, index);
  if (build.successor == nullptr) return false;
  if (catch_up(build, *build.successor, view, index)) return true;
  build.current = std::exchange(build.successor, nullptr);
  return true;
}

// Null: the version cannot be read any more.
std::shared_ptr<DerivedIndex> VectorIndexes::make_empty(const graph::GraphView& view,
                                                        const graph::IndexDefinition& index) const {
  const IndexedVectors version = indexed_vectors(view, index);
  std::vector<std::vector<float>> sample;
  for (const auto& block : version.blocks()) {
    std::ranges::move(read_block_of_vectors(view, index, block).vectors, std::back_inserter(sample));
    if (sample.size() >= kMinVectors) break;
  }
  if (sample.empty()) return nullptr;
  const graph::VectorOptions options = graph::vector_options_of(index);
  auto derived = std::make_shared<DerivedIndex>(options, VectorQuantizer::centre_of(options, sample));
  derived->reserve(std::min(version.total.count, free_bytes() / derived->bytes_per_vector()));
  return derived;
}

bool VectorIndexes::catch_up(Build& build, DerivedIndex& derived, const graph::GraphView& view,
                             const graph::IndexDefinition& index) {
  VectorBlocks todo = derived.differences(indexed_vectors(view, index));
  std::ranges::rotate(todo, std::ranges::lower_bound(todo, build.next_block, {}, &VectorBlocks::value_type::first));
  const env::Processors::Occupied occupied(todo.empty() ? nullptr : services_.processors);
  size_t done = 0;
  for (const auto& block : todo) {
    if (done == kVectorBlocksPerTask) return true;
    const uint64_t growth = block.second.count - std::min(block.second.count, derived.vectors_in(block.first));
    if (growth * derived.bytes_per_vector() > free_bytes()) {
      build.out_of_memory = true;
      continue;
    }
    const BlockOfVectors vectors = read_block_of_vectors(view, index, block);
    if (view.pin_cancelled()) return true;
    build.unsaved += derived.update(vectors, services_.processors);
    build.next_block = block.first + 1;
    ++done;
  }
  return false;
}

void VectorIndexes::save_if_worth_it(Build& build) {
  if (build.current == nullptr || build.unsaved * kVectorsSavedPerChange <= build.current->vectors()) return;
  const env::Duration begun = services_.clock.monotonic();
  const bool saved = services_.files.save(build.key, *build.current);
  const env::Duration now = services_.clock.monotonic();
  if (saved) build.unsaved = 0;
  build.next_save =
      now + std::max(saved ? kMinPauseBetweenSaves : kPauseAfterVectorFailure, (now - begun) * kPausePerSavingTime);
}

void VectorIndexes::save_at_stop() {
  for (const auto& [key, build] : builds_) save_if_worth_it(*build);
}

void VectorIndexes::forget_others(const std::vector<VectorIndexKey>& present) {
  std::erase_if(builds_, [&](const auto& entry) {
    if (std::ranges::count(present, entry.first) != 0) return false;
    services_.files.remove(entry.first);
    const MutexLock lock(mutex_);
    published_.erase(entry.first);
    return true;
  });
  const env::Duration now = services_.clock.monotonic();
  if (next_sweep_ && now < *next_sweep_) return;
  if (next_sweep_) services_.files.keep_only(present);
  next_sweep_ = now + kSweepVectorFilesEvery;
}

}  // namespace graft::cypher
