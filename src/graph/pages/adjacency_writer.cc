#include "graph/pages/adjacency_writer.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <vector>

#include "base/check.h"
#include "graph/pages/degrees.h"
#include "graph/pages/key_order.h"
#include "graph/pages/tree_changes.h"

namespace graft::graph {
namespace {

constexpr auto kEmptyDirectory = [] {
  std::array<uint32_t, kRunDirectoryBytes / sizeof(uint32_t)> offsets{};
  std::fill_n(offsets.begin(), kRunNodes + 1, kRunDirectoryBytes);
  return offsets;
}();

EntryArrays arrays_of(const AdjacencyGroup* group) { return group == nullptr ? EntryArrays() : group->entries(); }

// A damaged page reads as absent: the store has failed then, and changes made from now on are discarded.
EntryArrays arrays_of(storage::PageView page) {
  return page.data() == nullptr ? EntryArrays() : reinterpret_cast<const HubLeaf*>(page.data())->entries();
}

// Removes the first change from *changes, and those after it for which `belongs` holds. Returns them.
template <class F>
std::span<const AdjacencyChange> take_run(std::span<const AdjacencyChange>* changes, F&& belongs) {
  const std::span run(changes->begin(), std::find_if_not(changes->begin() + 1, changes->end(), belongs));
  *changes = changes->subspan(run.size());
  return run;
}

}  // namespace

AdjacencyWriter::AdjacencyWriter(storage::Fork& fork, Meta* meta, Direction direction, bool may_pack)
    : fork_(fork), meta_(*meta), may_pack_(may_pack) {
  const auto table = [&](LocalTable out, LocalTable in) {
    return table_of(meta->generation, direction == Direction::kOutgoing ? out : in);
  };
  table_ = table(LocalTable::kOut, LocalTable::kIn);
  leaves_ = table(LocalTable::kHubLeafOut, LocalTable::kHubLeafIn);
  tree_ = table(LocalTable::kHubTreeOut, LocalTable::kHubTreeIn);
  degrees_ = table(LocalTable::kDegreesOut, LocalTable::kDegreesIn);
}

void AdjacencyWriter::apply(Changes changes) {
  constexpr size_t kPrefetched = 16;
  for (size_t i = 1; i < changes.size(); ++i) GRAFT_CHECK(changes[i - 1].entry() < changes[i].entry());
  change_degrees(changes);
  for (size_t prefetched_from = SIZE_MAX; !changes.empty();) {
    if (changes.size() > 1 && changes.size() + kPrefetched <= prefetched_from) {
      prefetched_from = changes.size();
      prefetch(changes.first(std::min(changes.size(), kPrefetched)));
    }
    const storage::PageNo no = adjacency_page(changes.front().node);
    change_page(take_run(&changes, [no](const AdjacencyChange& c) { return adjacency_page(c.node) == no; }));
    while (spill_largest(no)) {
    }
  }
}

// In a large graph each page is in another part of the memory, or on the disk.
void AdjacencyWriter::prefetch(Changes changes) const {
  constexpr size_t kLineBytes = 64, kMostBytes = 1024;
  const storage::TableReader table = fork_.reader().table(table_);
  for (const AdjacencyChange& change : changes) table.entry(adjacency_page(change.node));
  const uint64_t* last = nullptr;
  for (const AdjacencyChange& change : changes) {
    const uint64_t* entry = table.entry(adjacency_page(change.node));
    const char* bytes = entry == std::exchange(last, entry) ? nullptr : table.peek(entry);
    if (bytes == nullptr) continue;
    __builtin_prefetch(bytes - 1);  // the page's header names the fork that created the page
    const size_t size = std::min<size_t>(storage::slot_length_field(*entry), kMostBytes);
    for (size_t at = 0; at < size; at += kLineBytes) __builtin_prefetch(bytes + at);
  }
}

// Gives the page's consecutive groups their arrays of relationships, which aligns all groups.
void AdjacencyWriter::list_consecutive(storage::PageNo no) {
  begin_page(no);
  bool any = false;
  for (NodeId node = no << kRunNodeBits; adjacency_page(node) == no; ++node) {
    for_each_group(adjacency_section(old_, node), [&](const AdjacencyGroup& group) {
      if (!group.consecutive()) return;
      any = true;
      merge(arrays_of(begin_group(node, group.type)), {});
      append_group(group.type);
    });
  }
  if (any) end_page();
}

void AdjacencyWriter::change_page(Changes changes) {
  if (std::ranges::any_of(changes,
                          [](const AdjacencyChange& c) { return ((c.neighbour | c.relationship) >> 32) != 0; }))
    list_consecutive(adjacency_page(changes.front().node));
  begin_page(adjacency_page(changes.front().node));
  while (!changes.empty()) {
    const AdjacencyChange& first = changes.front();
    const auto same_group = [&](const AdjacencyChange& c) { return c.node == first.node && c.type == first.type; };
    const AdjacencyGroup* group = begin_group(first.node, first.type);
    change_group(group, take_run(&changes, same_group));
  }
  end_page();
}

// The old page stays where it is until end_page: only other tables change meanwhile.
void AdjacencyWriter::begin_page(storage::PageNo no) {
  no_ = no;
  old_ = fork_.reader().page(table_, no);
  if (old_.data() == nullptr) old_ = {reinterpret_cast<const char*>(kEmptyDirectory.data()), kRunDirectoryBytes};
  image_.assign(old_.substr(0, kRunDirectoryBytes));
  copied_ = kRunDirectoryBytes;
  next_slot_ = 0;
}

// Copies the bytes before the group into image_ and skips the group, whose replacement the caller appends. Returns the
// old group, or null if there is none.
const AdjacencyGroup* AdjacencyWriter::begin_group(NodeId node, TypeId type) {
  const auto growth = static_cast<uint32_t>(image_.size() - copied_);  // wraps when negative, as does the addition
  for (; next_slot_ <= (node & (kRunNodes - 1)); ++next_slot_)
    reinterpret_cast<uint32_t*>(image_.data())[next_slot_] += growth;
  const AdjacencySection section = adjacency_section(old_, node);
  const char* at = std::max(section.begin, old_.data() + copied_);
  const auto group = [&] { return reinterpret_cast<const AdjacencyGroup*>(at); };
  while (at < section.end && group()->type < type) at += group()->bytes();
  image_.append(old_.data() + copied_, at);
  const bool found = at < section.end && group()->type == type;
  copied_ = static_cast<size_t>(at - old_.data()) + (found ? group()->bytes() : 0);
  return found ? group() : nullptr;
}

void AdjacencyWriter::end_page() {
  const auto growth = static_cast<uint32_t>(image_.size() - copied_);
  for (; next_slot_ <= kRunNodes; ++next_slot_) reinterpret_cast<uint32_t*>(image_.data())[next_slot_] += growth;
  image_.append(old_.substr(copied_));
  if (image_.size() == kRunDirectoryBytes) fork_.erase(table_, no_);
  else fork_.put(table_, no_, image_);
}

// Sets entries_.
void AdjacencyWriter::merge(const EntryArrays& old, Changes changes) {
  entries_.clear();
  uint32_t copied = 0;
  for (const AdjacencyChange& c : changes) {
    const uint32_t at = old.lower_bound(c.neighbour, c.relationship);
    entries_.add(old, copied, at);
    const bool exists = at < old.count && old.neighbour(at) == c.neighbour && old.relationship(at) == c.relationship;
    copied = exists ? at + 1 : at;
    if (c.sign > 0) entries_.add(c.neighbour, c.relationship);
  }
  entries_.add(old, copied, old.count);
}

void AdjacencyWriter::change_group(const AdjacencyGroup* group, Changes changes) {
  const NodeId node = changes.front().node;
  const TypeId type = changes.front().type;
  if (group != nullptr && group->spilled()) {
    const uint64_t count = group->count() + static_cast<uint64_t>(change_leaves(changes));
    if (count >= kUnspillEntries) return append_spilled(type, count);
    take_leaves(node, type);
  } else {
    merge(arrays_of(group), changes);
    if (sizeof(AdjacencyGroup) + entries_.bytes(entries_.count()) > kSpillBytes) return spill(node, type);
  }
  append_group(type);
}

// Appends entries_ to the page image as one group.
void AdjacencyWriter::append_group(TypeId type) {
  const uint32_t count = entries_.count();
  if (count == 0) return;
  const auto header = AdjacencyGroup::of(type, count | (entries_.wide() ? AdjacencyGroup::kWide : 0));
  image_.append(reinterpret_cast<const char*>(&header), sizeof(header));
  const size_t at = image_.size();
  image_.resize(at + entries_.bytes(count));
  entries_.write(0, count, image_.data() + at);
}

void AdjacencyWriter::append_spilled(TypeId type, uint64_t count) {
  const auto header = AdjacencyGroup::of(type, AdjacencyGroup::kSpilled);
  image_.append(reinterpret_cast<const char*>(&header), sizeof(header));
  image_.append(reinterpret_cast<const char*>(&count), sizeof(count));
}

// Appends entries_ as a spilled group.
void AdjacencyWriter::spill(NodeId node, TypeId type) {
  const storage::PageNo first = meta_.next_hub_leaf++;
  TreeWriter(fork_, tree_, true).insert(HubKey(node, type, 0, 0).view(), first);
  write_leaves(node, type, first, true);
  append_spilled(type, entries_.count());
}

// If the page just written is too long, moves its largest group into hub leaves. Returns false if the page is short
// enough, or has only short groups.
bool AdjacencyWriter::spill_largest(storage::PageNo no) {
  if (image_.size() <= kMaxRunPageBytes) return false;
  begin_page(no);
  uint64_t most = kUnspillEntries;
  std::optional<std::pair<NodeId, TypeId>> largest;
  for (NodeId node = no << kRunNodeBits; adjacency_page(node) == no; ++node) {
    for_each_group(adjacency_section(old_, node), [&](const AdjacencyGroup& group) {
      if (group.spilled() || group.count() <= most) return;
      most = group.count();
      largest = {node, TypeId{group.type}};
    });
  }
  if (!largest) return false;
  merge(arrays_of(begin_group(largest->first, largest->second)), {});
  spill(largest->first, largest->second);
  end_page();
  return true;
}

// Applies changes to the leaves of one spilled group. Returns the net number of entries added.
int64_t AdjacencyWriter::change_leaves(Changes changes) {
  const auto key_of = [](const AdjacencyChange& c) { return HubKey(c.node, c.type, c.neighbour, c.relationship); };
  const NodeId node = changes.front().node;
  const TypeId type = changes.front().type;
  int64_t growth = 0;
  while (!changes.empty()) {
    TreeCursor cursor(fork_.reader(), tree_);
    if (!cursor.seek_floor(key_of(changes.front()).view())) break;  // damaged, and reported by the store
    const storage::PageNo no = cursor.value();
    const std::string_view key = cursor.key();
    const bool is_last = changes.size() == 1 || !cursor.next();
    const Changes own = take_run(
        &changes, [&](const AdjacencyChange& c) { return is_last || key_below(key_of(c).view(), cursor.key()); });
    const EntryArrays old = arrays_of(fork_.reader().page(leaves_, no));
    merge(old, own);
    growth += int64_t{entries_.count()} - old.count;
    if (entries_.count() == 0 && key != HubKey(node, type, 0, 0).view()) {  // the first leaf stays as the lower bound
      TreeWriter(fork_, tree_, true).erase(std::string(key));
      fork_.erase(leaves_, no);
    } else {
      write_leaves(node, type, no, old.count == 0 || old.neighbour(old.count - 1) <= own.front().neighbour);
      if (entries_.count() < old.count && entries_.count() <= kHubLeafEntries / 4) join_small_leaf(std::string(key));
    }
  }
  return growth;
}

void AdjacencyWriter::join_small_leaf(const std::string& key) {
  TreeCursor cursor(fork_.reader(), tree_);
  const std::string before(cursor.seek_before(key) ? cursor.key() : "");
  join_next_leaf(!before.empty() && join_next_leaf(before) ? before : key);
}

// Returns false if the group has no next leaf, or if the joined leaf would soon be split again.
bool AdjacencyWriter::join_next_leaf(const std::string& key) {
  TreeCursor cursor(fork_.reader(), tree_);
  if (!cursor.seek(key)) return false;
  const storage::PageNo no = cursor.value();
  if (!cursor.next() || !cursor.key().starts_with(std::string_view(key).substr(0, HubKey::kGroupBytes))) return false;
  const storage::PageNo next_no = cursor.value();
  const EntryArrays own = arrays_of(fork_.reader().page(leaves_, no));
  const EntryArrays next = arrays_of(fork_.reader().page(leaves_, next_no));
  if (own.count + next.count > kHubLeafEntries / 4 * 3) return false;
  entries_.clear();
  entries_.add(own, 0, own.count);
  entries_.add(next, 0, next.count);
  TreeWriter(fork_, tree_, true).erase(std::string(cursor.key()));
  fork_.erase(leaves_, next_no);
  put_leaf(no, 0, entries_.count());
  return true;
}

// Writes the range from `from` to `to` of entries_ as a leaf page.
void AdjacencyWriter::put_leaf(storage::PageNo no, uint32_t from, uint32_t to) {
  const HubLeaf header{to - from, entries_.wide() ? 1u : 0u};
  char* page = fork_.put(leaves_, no, sizeof(header) + entries_.bytes(to - from));
  std::memcpy(page, &header, sizeof(header));
  entries_.write(from, to, page + sizeof(header));
}

// Writes entries_ to this leaf, and any overflow to new leaves of equal size. A leaf that grew at its end is left full,
// since an ascending load continues in the next leaf.
void AdjacencyWriter::write_leaves(NodeId node, TypeId type, storage::PageNo first, bool appends) {
  const EntryArrays all = entries_.arrays();
  const uint32_t leaves = std::max(1u, (all.count + kHubLeafEntries - 1) / kHubLeafEntries);
  const uint32_t each = appends ? kHubLeafEntries : (all.count + leaves - 1) / leaves;
  uint32_t from = 0;
  do {
    const uint32_t to = std::min(all.count, from + each);
    const storage::PageNo no = from == 0 ? first : meta_.next_hub_leaf++;
    put_leaf(no, from, to);
    if (from != 0)
      TreeWriter(fork_, tree_, true).insert(HubKey(node, type, all.neighbour(from), all.relationship(from)).view(), no);
    from = to;
  } while (from < all.count);
}

// Moves a spilled group's entries to entries_.
void AdjacencyWriter::take_leaves(NodeId node, TypeId type) {
  entries_.clear();
  std::vector<std::pair<std::string, storage::PageNo>> leaves;
  const HubKey first(node, type, 0, 0);
  TreeCursor cursor(fork_.reader(), tree_);
  for (bool more = cursor.seek(first.view()); more && cursor.key().starts_with(first.group()); more = cursor.next()) {
    const EntryArrays leaf = arrays_of(fork_.reader().page(leaves_, cursor.value()));
    entries_.add(leaf, 0, leaf.count);
    leaves.emplace_back(cursor.key(), cursor.value());
  }
  std::vector<TreeChange> keys;
  for (const auto& [key, no] : leaves) {
    fork_.erase(leaves_, no);
    keys.push_back({.key = key, .add = false});
  }
  change_tree(fork_, tree_, true, keys);
}

void AdjacencyWriter::change_degrees(Changes changes) {
  DegreesWriter degrees(fork_, degrees_, may_pack_);
  while (!changes.empty()) {
    const NodeId node = changes.front().node;
    int32_t growth = 0;
    for (const AdjacencyChange& c : take_run(&changes, [node](const auto& c) { return c.node == node; }))
      growth += c.sign;
    if (growth != 0) degrees.add(node, growth);
  }
  degrees.finish();
}

}  // namespace graft::graph
