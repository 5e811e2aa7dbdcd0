// Transactions that outgrow their memory (ADR 0028).

#include <algorithm>

#include "env/memory/scratch_mapping.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

GraphMutations::State::Huge::Huge(env::ScratchMemory::Source source)
    : scratch([this, source = std::move(source)](uint64_t bytes) {
        Result<env::ScratchMemory::Segment> segment = source(bytes);
        if (segment.ok()) env::watch_scratch_mapping(*segment, &detached);
        return segment;
      }) {}

Status GraphMutations::State::Huge::status() const {
  if (!detached) return scratch.status();
  return Error{ErrorCode::kQueryMemory,
               "The transaction's changes do not fit into its memory (query_memory_mb), and the disk for temporary "
               "files (temp_directory) is full or refuses writes; commit them in batches with CALL { ... } IN "
               "TRANSACTIONS, or make room on that disk"};
}

void GraphTransaction::allow_huge(uint64_t max_change_bytes) {
  GRAFT_CHECK(state_->read_set != nullptr && !is_huge());
  state_->max_change_bytes = max_change_bytes;
  if (max_change_bytes == 0) state_->next_charge = SIZE_MAX;
}

bool GraphMutations::has_own_fork() const { return state_->read_set != nullptr; }
const env::MemoryShare& GraphMutations::memory() const { return state_->memory; }
void GraphTransaction::release_charge() { state_->memory.force(0); }

void GraphMutations::charge_to(std::shared_ptr<env::MemoryPool> account, uint64_t max_bytes,
                               env::ScratchMemory::Source scratch) {
  GRAFT_CHECK(has_own_fork());
  if (is_huge()) return;
  state_->memory = env::MemoryShare::of(std::move(account));
  state_->max_held_bytes = max_bytes;
  state_->scratch_source = std::move(scratch);
  state_->next_charge = 0;
}

bool GraphMutations::is_huge() const { return state_->huge != nullptr; }

Status GraphMutations::memory_status() const {
  if (is_huge()) return state_->huge->status();
  return state_->memory_refused ? state_->memory.refusal("this transaction") : Status();
}

const storage::Fork& GraphTransaction::fork() const { return state_->writer.fork(); }

// Called between two changes, and often, since a change of a few bytes may copy several pages.
void GraphMutations::State::charge_or_spill() {
  constexpr size_t kBytesBetweenCharges = 512, kSpilledAtOnce = 256 << 10, kCopiesOfAName = 2;
  // Below this size, a retry is better than blocking the database with a huge commit.
  constexpr uint64_t kWorthSpilling = 1 << 20;
  if (huge == nullptr) {
    const uint64_t held = writer.fork().bytes_made() + changes.capacity() + undo.heap_bytes() + pending.heap_bytes() +
                          terms.heap_bytes() + read_set->heap_bytes() + (given == nullptr ? 0 : given->heap_bytes()) +
                          kCopiesOfAName * counters.catalog_bytes;
    next_charge = changes.size() + kBytesBetweenCharges;
    if (changes.size() < max_change_bytes) next_charge = std::min(next_charge, max_change_bytes);
    // A shadow has no system records.
    const bool may_spill = max_change_bytes != 0 && scratch_source != nullptr && !terms.has_written_system_records();
    if (!may_spill || (held <= max_held_bytes && changes.size() < max_change_bytes)) {
      memory_refused = !memory.resize(held + additions.capacity() * sizeof(Addition));
      if (!memory_refused || !may_spill || held < kWorthSpilling) return;
    }
    become_huge();
  }
  spill_changes();
  if (changes.capacity() > 2 * kSpilledAtOnce) std::string().swap(changes);
  next_charge = kSpilledAtOnce;
}

void GraphTransaction::spill_to(env::ScratchMemory::Source scratch) {
  state_->scratch_source = std::move(scratch);
  state_->become_huge();
}

void GraphMutations::State::become_huge() {
  huge = std::make_unique<Huge>(std::move(scratch_source));
  writer.fork().spill_to(&huge->scratch);
  undo.spill_to(&huge->scratch);
  pending.spill_to(&huge->scratch);
  history.spill_to(&huge->scratch, [disk = huge.get()] { return disk->status().ok(); });
  if (read_set != nullptr) read_set->read_whole_graph();
  terms.write_everything();
  given = nullptr;
}

void GraphMutations::State::spill_changes() {
  if (changes.empty()) return;
  char* const change_set = huge->scratch.allocate(1 + changes.size());
  change_set[0] = static_cast<char>(kChangeSetFormat);
  changes.copy(change_set + 1, changes.size());
  huge->change_sets.emplace_back(change_set, 1 + changes.size());
  huge->change_bytes += changes.size();
  changes.clear();
}

void GraphMutations::State::truncate_changes(size_t bytes) {
  if (huge == nullptr) return changes.resize(bytes);
  for (; huge->change_bytes > bytes; huge->change_sets.pop_back()) {
    const std::string_view last = huge->change_sets.back();
    huge->change_bytes -= last.size() - 1;
    changes = last.substr(1, std::max(bytes, huge->change_bytes) - huge->change_bytes);
    huge->scratch.free(last);
  }
  changes.resize(bytes - huge->change_bytes);
}

}  // namespace graft::graph
