#include "graph/pages/btree.h"

#include <algorithm>
#include <cstring>

#include "graph/pages/key_order.h"
#include "graph/pages/short_leaf.h"
#include "graph/pages/tree_changes.h"

namespace graft::graph {

TreeHeader read_tree_header(const storage::PageReader& reader, storage::TableId table) {
  TreeHeader header;
  storage::PageView page = reader.page(table, 0);
  if (page.data() != nullptr) std::memcpy(&header, page.data(), sizeof(header));
  return header;
}

void fetch_tree_paths(storage::PageBatch& batch, storage::TableId table, std::span<const std::string_view> keys) {
  const TreeHeader header = read_tree_header(batch.reader(), table);
  if (header.root == 0 || keys.empty()) return;
  const storage::TableReader pages = batch.reader().table(table);
  for (std::vector<storage::PageNo> level(keys.size(), header.root);;) {
    for (size_t i = 0; i < keys.size(); ++i) {
      const TreeNode node(pages.page(level[i]));
      if (node.page().data() == nullptr || node.leaf()) return;  // all leaves have the same depth
      level[i] = node.value(node.child_for(keys[i]));
      if (i == 0 || level[i] != level[i - 1]) batch.add(table, level[i]);
    }
    batch.fetch();
  }
}

uint32_t TreeNode::lower_bound(std::string_view key) const {
  // A leaf is seldom in the cache. So the cells that the next step may compare are fetched together with this one.
  constexpr size_t kLineBytes = 64, kOffsetLines = 4;
  for (size_t at = kLineBytes; at < std::min(page_.size(), kOffsetLines * kLineBytes); at += kLineBytes)
    __builtin_prefetch(page_.data() + at);
  __builtin_prefetch(page_.data() + page_.size() / 2);
  if (is_short_leaf(*this)) return ShortLeaf(*this).lower_bound(key);
  uint32_t low = 0, high = count();
  while (low < high) {
    uint32_t middle = (low + high) / 2;
    __builtin_prefetch(cells() + offsets()[(low + middle) / 2]);
    __builtin_prefetch(cells() + offsets()[(middle + 1 + high) / 2]);
    if (key_below(this->key(middle), key)) low = middle + 1;
    else high = middle;
  }
  return low;
}

uint32_t TreeNode::child_for(std::string_view key) const {
  uint32_t low = 1, high = count();  // first i >= 1 with key(i) > key
  while (low < high) {
    uint32_t middle = (low + high) / 2;
    if (!key_below(key, this->key(middle))) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

TreeCursor::TreeCursor(const storage::PageReader& reader, storage::TableId table) : table_(reader.table(table)) {
  TreeHeader header = read_tree_header(reader, table);
  root_ = header.root;
  height_ = static_cast<uint32_t>(header.height);
}

// A damaged page reads as absent (the store has reported it): the tree ends there.
bool TreeCursor::usable(const TreeNode& node) {
  if (node.page().data() != nullptr && depth_ < kMaxDepth) return true;
  depth_ = 0;
  root_ = 0;
  return false;
}

void TreeCursor::descend_to(std::string_view key, uint32_t from_depth) {
  depth_ = from_depth;
  storage::PageNo page = depth_ == 0 ? root_ : levels_[depth_ - 1].node.value(levels_[depth_ - 1].index);
  for (;;) {
    TreeNode node(table_.page(page));
    if (!usable(node)) return;
    Level& level = levels_[depth_++];
    level.node = node;
    if (node.leaf()) return;
    level.index = node.child_for(key);
    page = node.value(level.index);
  }
}

void TreeCursor::descend_edge(uint32_t from_depth, bool last) {
  depth_ = from_depth;
  storage::PageNo page = depth_ == 0 ? root_ : levels_[depth_ - 1].node.value(levels_[depth_ - 1].index);
  for (;;) {
    TreeNode node(table_.page(page));
    if (!usable(node)) return;
    Level& level = levels_[depth_++];
    level.node = node;
    level.index = last ? node.count() - 1 : 0;
    if (node.leaf()) return;
    page = node.value(level.index);
  }
}

bool TreeCursor::step_up(bool forward) {
  while (--depth_ > 0) {
    Level& level = levels_[depth_ - 1];
    if (forward ? level.index + 1 < level.node.count() : level.index > 0) {
      level.index += forward ? 1 : -1;
      descend_edge(depth_, !forward);
      return depth_ != 0;
    }
  }
  return false;
}

bool TreeCursor::seek(std::string_view key) {
  depth_ = 0;
  if (root_ == 0) return false;
  descend_to(key);
  if (depth_ == 0) return false;
  Level& level = levels_[depth_ - 1];
  level.index = level.node.lower_bound(key);
  if (level.index < level.node.count()) return true;
  return step_up(true);
}

bool TreeCursor::seek_ahead(std::string_view key) {
  if (depth_ == 0) return seek(key);
  // The path holds as far as the key is below the next separator.
  for (uint32_t depth = 0; depth + 1 < depth_; ++depth) {
    Level& level = levels_[depth];
    if (level.index + 1 == level.node.count() || key_below(key, level.node.key(level.index + 1))) continue;
    level.index = level.node.child_for(key);
    descend_to(key, depth + 1);
    if (depth_ == 0) return false;
    break;
  }
  Level& level = levels_[depth_ - 1];
  level.index = level.node.lower_bound(key);
  return level.index < level.node.count() || step_up(true);
}

bool TreeCursor::seek_before(std::string_view key) {
  depth_ = 0;
  if (root_ == 0) return false;
  descend_to(key);
  if (depth_ == 0) return false;
  Level& level = levels_[depth_ - 1];
  level.index = level.node.lower_bound(key);
  if (level.index > 0) {
    --level.index;
    return true;
  }
  return step_up(false);
}

bool TreeCursor::seek_floor(std::string_view key) {
  depth_ = 0;
  if (root_ == 0) return false;
  descend_to(key);
  if (depth_ == 0) return false;
  Level& level = levels_[depth_ - 1];
  level.index = level.node.lower_bound(key);
  if (level.index < level.node.count() && level.node.key(level.index) == key) return true;
  if (level.index > 0) {
    --level.index;
    return true;
  }
  return step_up(false);
}

bool TreeCursor::seek_first() {
  depth_ = 0;
  if (root_ == 0) return false;
  descend_edge(0, false);
  return depth_ != 0;
}

bool TreeCursor::seek_last() {
  depth_ = 0;
  if (root_ == 0) return false;
  descend_edge(0, true);
  return depth_ != 0;
}

bool TreeCursor::next() {
  Level& level = levels_[depth_ - 1];
  if (++level.index < level.node.count()) return true;
  return step_up(true);
}

bool TreeCursor::previous() {
  Level& level = levels_[depth_ - 1];
  if (level.index > 0) {
    --level.index;
    return true;
  }
  return step_up(false);
}

TreeWriter::TreeWriter(storage::Fork& fork, storage::TableId table, bool values)
    : fork_(fork), table_(table), value_bytes_(values ? 8 : 0) {}

TreeHeader* TreeWriter::edit_header() {
  if (fork_.reader().page(table_, 0).data() == nullptr) {
    TreeHeader header;
    fork_.put(table_, 0, std::string_view(reinterpret_cast<const char*>(&header), sizeof(header)));
  }
  return reinterpret_cast<TreeHeader*>(fork_.edit(table_, 0));
}

void TreeWriter::add_to_sum(const Sum128& item) { edit_header()->sum += item; }
void TreeWriter::subtract_from_sum(const Sum128& item) { edit_header()->sum -= item; }

bool TreeWriter::find(std::string_view key, uint64_t* value) const {
  TreeCursor cursor(fork_.reader(), table_);
  if (!cursor.seek(key) || cursor.key() != key) return false;
  *value = cursor.value();
  return true;
}

bool TreeWriter::insert(std::string_view key, uint64_t value) {
  TreeChange change{.key = key, .value = value};
  change_tree(fork_, table_, value_bytes_ != 0, {&change, 1});
  return change.done;
}

bool TreeWriter::erase(std::string_view key) {
  TreeChange change{.key = key, .add = false};
  change_tree(fork_, table_, value_bytes_ != 0, {&change, 1});
  return change.done;
}

}  // namespace graft::graph
