#include "graph/pages/tree_changes.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/dcheck.h"
#include "graph/pages/btree.h"
#include "graph/pages/index_cursor.h"
#include "graph/pages/key_order.h"
#include "graph/pages/sorted_build.h"

namespace graft::graph {
namespace {

constexpr size_t kMaxNodeBytes = 4096, kNodeHeaderBytes = 8;
// A node that shrinks below the first size is joined with a neighbour if both fit the second, which leaves room to
// grow.
constexpr size_t kSparseNodeBytes = kMaxNodeBytes / 2, kJoinedNodeBytes = kMaxNodeBytes / 4 * 3;
// Fewer would make a tree of long keys too deep. Twice as many of the longest keys still fit the 16-bit offsets.
constexpr uint32_t kMinSplitCells = 3;
static_assert(size_t{2} * kMinSplitCells * (kMaxTreeKeyBytes + 8) <= UINT16_MAX);

// The cells of a node while it is rebuilt, which may be more than a page holds.
class NodeCells {
 public:
  void reset(bool leaf, uint32_t value_bytes) {
    leaf_ = leaf;
    value_bytes_ = value_bytes;
    cells_.clear();
    offsets_.assign(1, 0);
  }
  bool leaf() const { return leaf_; }
  uint32_t count() const { return static_cast<uint32_t>(offsets_.size() - 1); }
  size_t page_bytes(uint32_t from, uint32_t to) const {
    return kNodeHeaderBytes + 2 * (size_t{to} - from + 1) + (offsets_[to] - offsets_[from]);
  }
  std::string_view key(uint32_t i) const {
    return {cells_.data() + offsets_[i], offsets_[i + 1] - offsets_[i] - value_bytes_};
  }

  void add(std::string_view key, uint64_t value = 0) {
    cells_.append(key).append(reinterpret_cast<const char*>(&value), value_bytes_);
    offsets_.push_back(cells_.size());
  }
  void add(const ShortLeaf& leaf, uint32_t from, uint32_t to) {
    const uint32_t first = count();
    for (uint32_t i = from; i < to; ++i) offsets_.push_back(offsets_.back() + leaf.key_size(i));
    cells_.resize(offsets_.back());
    for (uint32_t i = from; i < to; ++i) leaf.copy_key(i, &cells_[offsets_[first + i - from]]);
  }
  void add(const TreeNode& node, uint32_t from, uint32_t to) {
    if (is_short_leaf(node)) return add(ShortLeaf(node), from, to);
    const uint16_t* offsets = node.offsets();
    const size_t shift = cells_.size() - offsets[from], first = offsets_.size();  // wraps, as does the addition
    cells_.append(node.cells() + offsets[from], offsets[to] - offsets[from]);
    offsets_.resize(first + (to - from));
    std::transform(offsets + from + 1, offsets + to + 1, offsets_.begin() + static_cast<ptrdiff_t>(first),
                   [shift](uint16_t offset) { return offset + shift; });
  }

  void write(storage::Fork& fork, storage::TableId table, storage::PageNo page, uint32_t from, uint32_t to) const {
    const size_t base = offsets_[from], bytes = offsets_[to] - base;
    GRAFT_CHECK(bytes <= UINT16_MAX);
    char* out = fork.put(table, page, page_bytes(from, to));
    const uint64_t header = (to - from) | uint64_t{leaf_} << 16 | uint64_t{value_bytes_} << 24;
    std::memcpy(out, &header, kNodeHeaderBytes);
    uint16_t* end = std::transform(offsets_.begin() + from, offsets_.begin() + to + 1,
                                   reinterpret_cast<uint16_t*>(out + kNodeHeaderBytes),
                                   [base](size_t offset) { return static_cast<uint16_t>(offset - base); });
    std::memcpy(end, cells_.data() + base, bytes);
    GRAFT_DCHECK(is_sorted(TreeNode({out, page_bytes(from, to)})));
  }

 private:
  // The first key of an inner node counts as minus infinity.
  static bool is_sorted(const TreeNode& node) {
    for (uint32_t i = node.leaf() ? 1 : 2; i < node.count(); ++i)
      if (node.key(i - 1) >= node.key(i)) return false;
    return true;
  }

  bool leaf_ = true;
  uint32_t value_bytes_ = 0;
  std::string cells_;
  std::vector<size_t> offsets_;
};

// The shortest key that is > left and <= right.
std::string_view shortest_separator(std::string_view left, std::string_view right) {
  const auto common = static_cast<size_t>(std::ranges::mismatch(left, right).in2 - right.begin());
  return right.substr(0, common + 1);
}

// Whether two entries of an index differ only in their entity.
bool have_same_value(std::string_view a, std::string_view b) {
  return a.size() == b.size() && a.size() >= 8 && std::memcmp(a.data(), b.data(), a.size() - 8) == 0;
}

// Whether the changes leave the encoding of the leaf's other entries as it is, and need no split.
bool keeps_encoding(const ShortLeaf& leaf, std::span<const TreeChange> changes) {
  size_t entries = leaf.count(), bytes = leaf.bytes_of_values();
  for (const TreeChange& change : changes) {
    if (!change.add) continue;
    bytes += value_of_entry(change.key).size();
    if (!leaf.can_encode(change.key) || !leaf.header().has_room(++entries, bytes)) return false;
  }
  return true;
}

enum class LeafForm : uint8_t { kKeys, kKeysAndValues, kShort };

class TreeMerge {
 public:
  TreeMerge(storage::Fork& fork, storage::TableId table, LeafForm form)
      : fork_(fork),
        table_(table),
        value_bytes_(form == LeafForm::kKeysAndValues ? 8 : 0),
        shortens_(form == LeafForm::kShort),
        header_(read_tree_header(fork.reader(), table)) {}

  void run(std::span<TreeChange> changes) {
    for (size_t i = 0; i < changes.size(); ++i)
      GRAFT_CHECK(changes[i].key.size() <= kMaxTreeKeyBytes &&
                  (i == 0 || key_below(changes[i - 1].key, changes[i].key)));
    const TreeHeader before = header_;
    if (header_.root == 0) {
      if (std::ranges::none_of(changes, &TreeChange::add)) return;
      header_.root = header_.next_page++;
      header_.height = 1;
    }
    std::vector<Sibling> siblings;
    if (!merge(header_.root, changes, &siblings)) header_.root = header_.height = 0;
    finish(before, std::move(siblings));
  }

  // Rewrites the leaves with the keys from `first` to `last`. The tree must not be empty.
  void repack(std::string_view first, std::string_view last) {
    const TreeHeader before = header_;
    std::vector<Sibling> siblings;
    if (node(header_.root).leaf()) repack_leaves({&header_.root, 1}, &siblings);
    else repack_children(header_.root, first, last, &siblings);
    finish(before, std::move(siblings));
  }

 private:
  struct Sibling {  // a node that was split off
    std::string separator;
    storage::PageNo page;
    uint32_t after = 0;  // the parent's cell that this sibling follows
  };

  void finish(const TreeHeader& before, std::vector<Sibling> siblings) {
    while (!siblings.empty()) grow_root(&siblings);
    shrink_root();
    if (std::memcmp(&before, &header_, sizeof(header_)) != 0)
      fork_.put(table_, 0, {reinterpret_cast<const char*>(&header_), sizeof(header_)});
  }

  // A damaged page reads as absent: the store has failed then, and changes made from now on are discarded. An empty
  // leaf in its place lets the writer finish, and is the root of an empty tree too.
  TreeNode node(storage::PageNo page) const {
    alignas(uint16_t) static constexpr char kEmptyLeaf[kNodeHeaderBytes + 2] = {0, 0, 1};
    const storage::PageView found = fork_.reader().page(table_, page);
    return TreeNode(found.data() != nullptr ? found : storage::PageView(kEmptyLeaf, sizeof(kEmptyLeaf)));
  }

  // Returns false if the node has become empty, and was therefore erased.
  bool merge(storage::PageNo page, std::span<TreeChange> changes, std::vector<Sibling>* siblings) {
    const TreeNode at = node(page);
    if (is_short_leaf(at)) return merge_short_leaf(page, ShortLeaf(at), changes, siblings);
    return at.leaf() ? merge_leaf(page, at, changes, siblings) : merge_children(page, changes, siblings);
  }

  bool merge_leaf(storage::PageNo page, const TreeNode& leaf, std::span<TreeChange> changes,
                  std::vector<Sibling>* siblings) {
    cells_.reset(true, value_bytes_);
    uint32_t copied = 0;
    bool changed = false, appends = true;
    for (TreeChange& change : changes) {
      const uint32_t at = copied == leaf.count() ? copied : leaf.lower_bound(change.key);
      cells_.add(leaf, copied, at);
      const bool exists = at < leaf.count() && leaf.key(at) == change.key;
      copied = exists ? at + 1 : at;
      change.done = change.add != exists;
      changed |= change.done || (exists && value_bytes_ != 0 && leaf.value(at) != change.value);
      appends &= at == leaf.count();
      if (change.done) {
        count(change, (copied < leaf.count() && have_same_value(change.key, leaf.key(copied))) ||
                          (cells_.count() != 0 && have_same_value(change.key, cells_.key(cells_.count() - 1))));
      }
      if (change.add) cells_.add(change.key, change.value);
    }
    if (!changed) return true;
    cells_.add(leaf, copied, leaf.count());
    return write(page, appends, siblings);
  }

  bool merge_short_leaf(storage::PageNo page, const ShortLeaf& leaf, std::span<TreeChange> changes,
                        std::vector<Sibling>* siblings) {
    if (!keeps_encoding(leaf, changes)) {
      const bool appends = leaf.compare_start(leaf.count() - 1, changes.front().key) < 0;
      cells_.reset(true, 0);
      return !merge_entries(leaf, changes, &cells_) || write(page, appends, siblings);
    }
    short_leaf_.reset(leaf);
    if (!merge_entries(leaf, changes, &short_leaf_)) return true;
    if (short_leaf_.count() == 0) fork_.erase(table_, page);
    else short_leaf_.write(fork_, table_, page);
    return short_leaf_.count() != 0;
  }

  // Returns false if the changes have no effect.
  template <class Cells>
  bool merge_entries(const ShortLeaf& leaf, std::span<TreeChange> changes, Cells* out) {
    uint32_t copied = 0, last_copied = leaf.count();
    std::string_view last_added;
    for (TreeChange& change : changes) {
      const auto matches = [&](uint32_t i, std::string_view start) {
        return i < leaf.count() && leaf.key_size(i) == change.key.size() && leaf.compare_start(i, start) == 0;
      };
      // Erased keys are often neighbours, and then need no search.
      const bool is_next = !change.add && matches(copied, change.key);
      const uint32_t at = is_next || copied == leaf.count() ? copied : leaf.lower_bound(change.key);
      out->add(leaf, copied, at);
      if (at != copied) last_copied = at - 1;
      const bool exists = is_next || matches(at, change.key);
      copied = exists ? at + 1 : at;
      change.done = change.add != exists;
      if (const std::string_view value = value_of_entry(change.key); change.done)
        count(change, matches(copied, value) || matches(last_copied, value) || have_same_value(change.key, last_added));
      if (!change.add) continue;
      out->add(change.key);
      last_added = change.key;
      last_copied = leaf.count();
    }
    out->add(leaf, copied, leaf.count());
    return std::ranges::any_of(changes, &TreeChange::done);
  }

  // A run is temporary, so its values are not counted, and its shrinking nodes are not joined.
  bool is_in_run(const TreeChange& change) const { return shortens_ && is_run_key(change.key); }

  // shared: a neighbour in the leaf has the same value.
  void count(const TreeChange& change, bool shared) {
    if (change.add) ++header_.entries;
    else --header_.entries;
    if (shared || is_in_run(change)) return;
    if (change.add) ++header_.distinct;
    else if (header_.distinct > 0) --header_.distinct;
  }

  bool merge_children(storage::PageNo page, std::span<TreeChange> changes, std::vector<Sibling>* siblings) {
    std::vector<Sibling> added;
    std::vector<uint32_t> removed, sparse;
    for (uint32_t child = node(page).child_for(changes.front().key); !changes.empty();) {
      const TreeNode parent = node(page);
      const auto is_in_child = [&](const TreeChange& change) {
        return child + 1 == parent.count() || key_below(change.key, parent.key(child + 1));
      };
      const std::span<TreeChange> own(changes.begin(),
                                      std::find_if_not(changes.begin() + 1, changes.end(), is_in_child));
      changes = changes.subspan(own.size());
      const uint32_t next = changes.empty() ? child : parent.child_for(changes.front().key);
      if (next != child) prefetch(parent.value(next));
      const size_t first_added = added.size();
      const storage::PageNo child_page = parent.value(child);
      const size_t bytes_before = bytes_of(child_page);
      if (!merge(child_page, own, &added)) removed.push_back(child);
      else if (!is_in_run(own.back()) && bytes_of(child_page) < std::min(bytes_before, kSparseNodeBytes))
        sparse.push_back(child);
      for (size_t i = first_added; i < added.size(); ++i) added[i].after = child;
      child = next;
    }
    if (!sparse.empty()) join_children(page, sparse, added, &removed);
    return replace_children(page, added, removed, siblings);
  }

  // Moves the entries of these neighbours into the first of them, and into new siblings of that leaf.
  void repack_leaves(std::span<const storage::PageNo> leaves, std::vector<Sibling>* siblings) {
    cells_.reset(true, 0);
    for (const storage::PageNo leaf : leaves) cells_.add(node(leaf), 0, node(leaf).count());
    for (const storage::PageNo leaf : leaves.subspan(1)) fork_.erase(table_, leaf);
    write(leaves.front(), true, siblings);
  }

  void repack_children(storage::PageNo page, std::string_view first, std::string_view last,
                       std::vector<Sibling>* siblings) {
    if (node(page).leaf()) return;  // damaged
    const uint32_t from = node(page).child_for(first), to = node(page).child_for(last) + 1;
    std::vector<storage::PageNo> children;
    for (uint32_t i = from; i < to; ++i) children.push_back(node(page).value(i));
    const bool has_leaves = std::ranges::all_of(children, [&](storage::PageNo child) { return node(child).leaf(); });
    std::vector<Sibling> added;
    std::vector<uint32_t> removed, sparse;
    for (uint32_t i = from; i < to; ++i) {
      const size_t first_added = added.size();
      if (!has_leaves) repack_children(children[i - from], first, last, &added);
      else if (i == from) repack_leaves(children, &added);
      else removed.push_back(i);
      if (!has_leaves && bytes_of(children[i - from]) < kSparseNodeBytes) sparse.push_back(i);
      for (Sibling& sibling : std::span(added).subspan(first_added)) sibling.after = i;
    }
    if (!sparse.empty()) join_children(page, sparse, added, &removed);
    replace_children(page, added, removed, siblings);
  }

  bool replace_children(storage::PageNo page, std::span<const Sibling> added, std::span<const uint32_t> removed,
                        std::vector<Sibling>* siblings) {
    if (added.empty() && removed.empty()) return true;
    const TreeNode parent = node(page);
    cells_.reset(false, 8);
    auto sibling = added.begin();
    for (uint32_t i = 0; i < parent.count(); ++i) {
      if (!std::ranges::binary_search(removed, i)) cells_.add(parent.key(i), parent.value(i));
      for (; sibling != added.end() && sibling->after == i; ++sibling) cells_.add(sibling->separator, sibling->page);
    }
    return write(page, !added.empty() && added.front().after + 1 == parent.count(), siblings);
  }

  size_t bytes_of(storage::PageNo page) const { return fork_.reader().page(table_, page).size(); }

  // Joins the sparse children with their neighbours, from left to right. Adds the absorbed children to *removed.
  void join_children(storage::PageNo page, std::span<const uint32_t> sparse, std::span<const Sibling> added,
                     std::vector<uint32_t>* removed) {
    const uint32_t count = node(page).count();
    std::vector<uint32_t> joined;
    std::optional<uint32_t> left;
    bool left_is_sparse = false;
    for (uint32_t i = sparse.front() - (sparse.front() != 0); i < count && (left_is_sparse || i <= sparse.back());
         ++i) {
      if (std::ranges::binary_search(*removed, i)) continue;
      const bool is_sparse = std::ranges::binary_search(sparse, i);
      const bool is_joined = left && (left_is_sparse || is_sparse) && join(node(page), *left, i);
      if (is_joined) joined.push_back(i);
      else left = i;
      left_is_sparse = is_joined || is_sparse;
      // A newly split sibling stands between this child and the next.
      if (std::ranges::binary_search(added, i, {}, &Sibling::after)) left.reset();
    }
    const auto middle = removed->insert(removed->end(), joined.begin(), joined.end());
    std::inplace_merge(removed->begin(), middle, removed->end());
  }

  // Moves the cells of the parent's child `right` into its child `left`, if they fit.
  bool join(const TreeNode& parent, uint32_t left, uint32_t right) {
    const storage::PageNo kept = parent.value(left), gone = parent.value(right);
    const TreeNode a = node(kept), b = node(gone);
    if (a.page().size() + b.page().size() > kJoinedNodeBytes || a.count() == 0 || b.count() == 0) return false;
    if (is_short_leaf(a) && is_short_leaf(b) && !ShortLeaf(a).is_likely_to_fit_with(ShortLeaf(b))) return false;
    cells_.reset(a.leaf(), a.value_bytes());
    cells_.add(a, 0, a.count());
    if (!a.leaf()) cells_.add(parent.key(right), b.value(0));  // an inner node's first key says nothing
    cells_.add(b, a.leaf() ? 0 : 1, b.count());
    if (shortens_ && cells_.leaf()) {
      const ShortLeafShape shape = fill_short_leaf(0, cells_.count());
      if (shape.count() != cells_.count()) return false;
      write_short_leaf(kept, 0, shape);
    } else {
      if (cells_.page_bytes(0, cells_.count()) > kMaxNodeBytes) return false;
      cells_.write(fork_, table_, kept, 0, cells_.count());
    }
    fork_.erase(table_, gone);
    return true;
  }

  // The whole page will be copied, so it is fetched while the previous node is being merged.
  void prefetch(storage::PageNo page) const {
    constexpr size_t kLineBytes = 64;
    const storage::TableReader table = fork_.reader().table(table_);
    const uint64_t* entry = table.entry(page);
    const char* bytes = table.peek(entry);
    if (bytes == nullptr) return;
    const size_t size = std::min<size_t>(storage::slot_length_field(*entry), kMaxNodeBytes);
    for (size_t at = 0; at < size; at += kLineBytes) __builtin_prefetch(bytes + at);
  }

  // Writes cells_ to the page, and any overflow to new pages of equal size. A node that grew at its end is left full,
  // since an ascending load continues in the next node.
  bool write(storage::PageNo page, bool appends, std::vector<Sibling>* siblings) {
    const uint32_t count = cells_.count();
    if (count == 0) fork_.erase(table_, page);
    for (uint32_t from = 0, to = 0; from < count; from = to) {
      if (from != 0) {
        page = header_.next_page++;
        const std::string_view first = cells_.key(from);
        siblings->push_back(
            {std::string(cells_.leaf() ? shortest_separator(cells_.key(from - 1), first) : first), page});
      }
      if (shortens_ && cells_.leaf()) {
        const ShortLeafShape shape = next_short_leaf(from, appends);
        to = from + shape.count();
        write_short_leaf(page, from, shape);
      } else {
        to = end_of_node(from, appends);
        cells_.write(fork_, table_, page, from, to);
      }
    }
    return count != 0;
  }

  uint32_t end_of_node(uint32_t from, bool appends) const {
    const uint32_t count = cells_.count();
    const size_t left = cells_.page_bytes(from, count), nodes = (left + kMaxNodeBytes - 1) / kMaxNodeBytes;
    if (nodes == 1 || count - from < 2 * kMinSplitCells) return count;
    const size_t wanted = appends ? kMaxNodeBytes : left / nodes;
    uint32_t to = from + kMinSplitCells;
    while (to + kMinSplitCells < count && cells_.page_bytes(from, to + 1) <= wanted) ++to;
    return to;
  }

  // Takes cells from `from` on, until the leaf is full or `end` is reached.
  ShortLeafShape fill_short_leaf(uint32_t from, uint32_t end) const {
    const uint32_t least = end - from < 2 * kMinSplitCells ? end - from : kMinSplitCells;
    ShortLeafShape shape(cells_.key(from));
    uint32_t step = 16;
    while (from + shape.count() < end) {
      // Most keys are added in groups, because the test for room costs more than a key.
      ShortLeafShape grown = shape;
      while (grown.count() < std::min(shape.count() + step, end - from)) grown.add(cells_.key(from + grown.count()));
      if (grown.count() <= least || grown.fits()) shape = grown;
      else if (step == 1) break;
      else step = 1;
    }
    return shape;
  }

  ShortLeafShape next_short_leaf(uint32_t from, bool appends) const {
    const ShortLeafShape full = fill_short_leaf(from, cells_.count());
    const uint32_t left = cells_.count() - from, leaves = (left + full.count() - 1) / full.count();
    return appends || leaves == 1 ? full : fill_short_leaf(from, from + std::max(left / leaves, kMinSplitCells));
  }

  void write_short_leaf(storage::PageNo page, uint32_t from, const ShortLeafShape& shape) {
    short_leaf_.reset(shape);
    for (uint32_t i = 0; i < shape.count(); ++i) short_leaf_.add(cells_.key(from + i));
    short_leaf_.write(fork_, table_, page);
  }

  void grow_root(std::vector<Sibling>* siblings) {
    cells_.reset(false, 8);
    cells_.add({}, header_.root);
    for (const Sibling& sibling : *siblings) cells_.add(sibling.separator, sibling.page);
    siblings->clear();
    header_.root = header_.next_page++;
    ++header_.height;
    write(header_.root, true, siblings);
  }

  void shrink_root() {
    while (header_.height > 1) {
      const TreeNode root = node(header_.root);
      if (root.leaf() || root.count() != 1) return;
      const storage::PageNo child = root.value(0);
      fork_.erase(table_, header_.root);
      header_.root = child;
      --header_.height;
    }
  }

  storage::Fork& fork_;
  const storage::TableId table_;
  const uint32_t value_bytes_;
  const bool shortens_;
  TreeHeader header_;
  ShortLeafWriter short_leaf_;
  NodeCells cells_;  // the cells of the node being written; one buffer suffices, as parents wait for children
};

}  // namespace

void change_tree(storage::Fork& fork, storage::TableId table, bool values, std::span<TreeChange> changes) {
  if (!changes.empty()) TreeMerge(fork, table, values ? LeafForm::kKeysAndValues : LeafForm::kKeys).run(changes);
}

void change_short_tree(storage::Fork& fork, storage::TableId table, std::span<TreeChange> changes) {
  for (const TreeChange& change : changes) GRAFT_CHECK(change.key.size() >= kEntryIdBytes);
  if (!changes.empty()) TreeMerge(fork, table, LeafForm::kShort).run(changes);
}

std::string repack_short_tree(storage::Fork& fork, storage::TableId table, std::string_view from,
                              uint64_t max_entries) {
  constexpr size_t kMaxKeyBytesAtOnce = 1 << 20;
  IndexCursor cursor(fork.reader(), table);
  // The last leaf of the previous call may have room left.
  const std::string first(cursor.seek_before(from) ? cursor.key() : from);
  if (!cursor.seek(from)) return {};
  bool more = true;
  for (uint64_t entries = 1, bytes = 0; more && entries < max_entries && bytes < kMaxKeyBytesAtOnce; ++entries) {
    bytes += cursor.key_size();
    more = cursor.next();
  }
  if (!more && !cursor.seek_last()) return {};  // damaged, and reported by the store
  const std::string last(cursor.key());
  std::string next(cursor.next() ? cursor.key() : std::string_view());
  TreeMerge(fork, table, LeafForm::kShort).repack(first, last);
  return next;
}

}  // namespace graft::graph
