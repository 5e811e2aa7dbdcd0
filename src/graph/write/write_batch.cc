#include "graph/write/write_batch.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <numeric>
#include <utility>

#include "base/check.h"
#include "base/checksum.h"
#include "base/dcheck.h"
#include "graph/pages/key_order.h"
#include "graph/pages/tree_changes.h"
#include "graph/read/stored_format.h"
#include "graph/write/writer.h"

namespace graft::graph {
namespace {

// Small, because these lists are searched linearly.
constexpr size_t kMaxPendingCounts = 32, kMaxPendingIndexes = 64;
constexpr size_t kMaxPendingKeyBytes = 1 << 20;  // of one index

uint64_t hash_of_pair(NodeId a, NodeId b) { return std::min(a, b) * 0x9e3779b97f4a7c15 + std::max(a, b); }

// Radix sort by node, since comparing random ids causes branch mispredictions. Each node's few changes are then sorted
// by comparison.
void sort_by_entry(std::vector<AdjacencyChange>* changes) {
  constexpr uint32_t kDigitBits = 8, kDigits = 1u << kDigitBits;
  const auto by_entry = [](const AdjacencyChange& a, const AdjacencyChange& b) { return a.entry() < b.entry(); };
  if (changes->size() < kDigits) return std::sort(changes->begin(), changes->end(), by_entry);
  NodeId varying = 0;
  for (const AdjacencyChange& change : *changes) varying |= change.node ^ changes->front().node;
  std::vector<AdjacencyChange> spare(changes->size());
  for (uint32_t shift = 0; (varying >> shift) != 0; shift += kDigitBits) {
    std::array<uint32_t, kDigits> next{};
    for (const AdjacencyChange& change : *changes) ++next[(change.node >> shift) % kDigits];
    std::exclusive_scan(next.begin(), next.end(), next.begin(), uint32_t{0});
    for (const AdjacencyChange& change : *changes) spare[next[(change.node >> shift) % kDigits]++] = change;
    changes->swap(spare);
  }
  for (auto from = changes->begin(); from != changes->end();) {
    const auto to = std::find_if(from, changes->end(), [&](const auto& change) { return change.node != from->node; });
    if (!std::is_sorted(from, to, by_entry)) std::sort(from, to, by_entry);
    from = to;
  }
}

// A relationship that was created and deleted again, in either order, leaves no change.
void cancel_opposites(std::vector<AdjacencyChange>* sorted) {
  size_t kept = 0;
  for (const AdjacencyChange& change : *sorted) {
    if (kept == 0 || (*sorted)[kept - 1].entry() != change.entry()) {
      (*sorted)[kept++] = change;
      continue;
    }
    AdjacencyChange& last = (*sorted)[kept - 1];
    last.sign += change.sign;
    if (last.sign == 0) --kept;
  }
  sorted->resize(kept);
}

}  // namespace

void WriteBatch::write_all() {
  write_adjacency();
  for (IndexChanges& pending : indexes_) write(&pending);
  indexes_.clear();
  write_counts();
}

// ---- adjacency

void WriteBatch::change_relationship(RelationshipId id, TypeId type, NodeId start, NodeId end, int32_t sign) {
  relationships_.push_back({.node = start, .neighbour = end, .relationship = id, .type = type, .sign = sign});
  if (relationships_.size() >= kMaxChanges) write_adjacency();
}

void WriteBatch::write_adjacency() {
  if (relationships_.empty()) return;
  write_direction(Direction::kOutgoing);
  for (AdjacencyChange& change : relationships_) std::swap(change.node, change.neighbour);
  write_direction(Direction::kIncoming);
  relationships_.clear();
  nodes_ = {};
  pairs_ = {};
}

void WriteBatch::write_direction(Direction direction) {
  sort_by_entry(&relationships_);
  cancel_opposites(&relationships_);
  AdjacencyWriter(*graph_.fork, &graph_.meta, direction, writer_.may_pack()).apply(relationships_);
}

void WriteBatch::write_adjacency_of(NodeId node) {
  if (relationships_.empty()) return;
  for (; nodes_.covered < relationships_.size(); ++nodes_.covered)
    nodes_.hashes.insert({relationships_[nodes_.covered].node, relationships_[nodes_.covered].neighbour});
  if (nodes_.hashes.contains(node)) write_adjacency();
  // Checks P1 of pending_writes.h for the newest changes only, since checking all would take quadratic time.
  GRAFT_DCHECK(std::none_of(relationships_.end() - std::min<ptrdiff_t>(std::ssize(relationships_), 64),
                            relationships_.end(),
                            [&](const AdjacencyChange& c) { return c.node == node || c.neighbour == node; }));
}

void WriteBatch::write_adjacency_between(NodeId a, NodeId b) {
  if (relationships_.empty()) return;
  for (; pairs_.covered < relationships_.size(); ++pairs_.covered)
    pairs_.hashes.insert(hash_of_pair(relationships_[pairs_.covered].node, relationships_[pairs_.covered].neighbour));
  if (pairs_.hashes.contains(hash_of_pair(a, b))) write_adjacency();
}

// ---- indexes

WriteBatch::IndexChanges* WriteBatch::changes_of(IndexId index) {
  const auto found = std::ranges::find(indexes_, index, &IndexChanges::index);
  return found == indexes_.end() ? nullptr : &*found;
}

void WriteBatch::change_index(IndexId index, std::string_view values, std::span<const size_t> ends, uint64_t id,
                              bool add) {
  const size_t size = values.size() + sizeof(id);
  GRAFT_CHECK(size <= kMaxTreeKeyBytes);
  IndexChanges* pending = changes_of(index);
  if (pending == nullptr) {
    if (indexes_.size() == kMaxPendingIndexes) {
      write(&indexes_.back());
      indexes_.pop_back();
    }
    pending = &indexes_.emplace_back(IndexChanges{index});
  }
  const auto begin = static_cast<uint32_t>(pending->keys.size());
  const uint64_t big_endian = __builtin_bswap64(id);
  pending->keys.append(values).append(reinterpret_cast<const char*>(&big_endian), sizeof(big_endian));
  pending->changes.push_back({big_endian_word(&pending->keys[begin]), begin, static_cast<uint16_t>(size), add});
  for (const size_t end : ends) pending->prefixes.push_back({begin, static_cast<uint32_t>(end)});
  if (pending->changes.size() >= kMaxChanges || pending->keys.size() >= kMaxPendingKeyBytes) write(pending);
}

void WriteBatch::write_index(IndexId index) {
  if (IndexChanges* pending = changes_of(index)) write(pending);
}

void WriteBatch::write_index_entries(IndexId index, std::string_view values) {
  IndexChanges* pending = changes_of(index);
  if (pending == nullptr || pending->changes.empty()) return;
  Concerned& concerned = pending->values;
  for (; concerned.covered < pending->prefixes.size(); ++concerned.covered) {
    const IndexChanges::Prefix prefix = pending->prefixes[concerned.covered];
    concerned.hashes.insert(checksum64({&pending->keys[prefix.begin], prefix.size}));
  }
  // Index entries store only a prefix of a long key.
  if (concerned.hashes.contains(checksum64(values.substr(0, kMaxTreeKeyBytes - sizeof(uint64_t))))) write(pending);
}

void WriteBatch::write(IndexChanges* pending) {
  using Change = IndexChanges::Change;
  if (pending->changes.empty()) return;
  const auto key_of = [&](const Change& change) { return std::string_view(&pending->keys[change.begin], change.size); };
  const auto before = [&](const Change& a, const Change& b) {
    if (a.head != b.head) return a.head < b.head;
    return key_below(key_of(a), key_of(b)) || (a.begin < b.begin && key_of(a) == key_of(b));
  };
  if (!std::ranges::is_sorted(pending->changes, before)) std::ranges::sort(pending->changes, before);
  std::vector<TreeChange> changes;
  changes.reserve(pending->changes.size());
  for (const Change& change : pending->changes) {
    if (!changes.empty() && changes.back().key == key_of(change)) changes.pop_back();  // the last change of a key wins
    changes.push_back({.key = key_of(change), .add = change.add});
  }
  const storage::TableId table = index_table(graph_.meta.generation, pending->index);
  if (writer_.may_write(kFormatWithShortLeaves)) change_short_tree(*graph_.fork, table, changes);
  else change_tree(*graph_.fork, table, false, changes);
  Sum128 sum;
  for (const TreeChange& change : changes) {
    if (!change.done) continue;
    if (change.add) sum += index_item(pending->index, change.key);
    else sum -= index_item(pending->index, change.key);
  }
  if (sum != Sum128{}) TreeWriter(*graph_.fork, table, false).add_to_sum(sum);
  graph_.meta.sums.indexes += sum;
  pending->keys.clear();
  pending->changes.clear();
  pending->prefixes.clear();
  pending->values = {};
}

// ---- counts

void WriteBatch::change_count(LocalTable table, storage::PageNo page, uint32_t place, int64_t change) {
  const auto same = std::ranges::find_if(
      counts_, [&](const Count& count) { return count.place == place && count.page == page && count.table == table; });
  if (same != counts_.end()) same->change += change;
  else counts_.push_back({table, place, page, change});
  if (counts_.size() >= kMaxPendingCounts) write_counts();
}

void WriteBatch::write_counts() {
  constexpr size_t kBytes = sizeof(uint64_t) * kCountersPerPage;
  storage::Fork& fork = *graph_.fork;
  for (const Count& count : counts_) {
    if (count.change == 0) continue;
    const storage::TableId table = table_of(graph_.meta.generation, count.table);
    void* page = fork.reader().page(table, count.page).data() != nullptr
                     ? fork.edit(table, count.page)
                     : std::memset(fork.put(table, count.page, kBytes), 0, kBytes);
    static_cast<uint64_t*>(page)[count.place] += static_cast<uint64_t>(count.change);
  }
  counts_.clear();
}

}  // namespace graft::graph
