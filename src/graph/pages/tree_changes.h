#pragma once

// Changes a B+tree (btree.h) by a sorted batch: each affected tree node is read and written once.

#include <span>
#include <string>
#include <string_view>

#include "storage/store.h"

namespace graft::graph {

struct TreeChange {
  std::string_view key;  // at most kMaxTreeKeyBytes
  uint64_t value = 0;
  bool add = true;    // false erases the key; adding a key that exists replaces its value
  bool done = false;  // the result: the key was added, or erased
};

// The keys must be ascending and distinct. values: whether the tree stores a value with each key.
void change_tree(storage::Fork& fork, storage::TableId table, bool values, std::span<TreeChange> changes);

// The same for a property index of format 7. The leaves that change become short (short_leaf.h).
void change_short_tree(storage::Fork& fork, storage::TableId table, std::span<TreeChange> changes);

// Rewrites the leaves of a property index that hold up to max_entries entries from `from` on, as full short leaves.
// Returns the key at which to continue, or "" at the end. That key depends only on the entries, not on their pages.
std::string repack_short_tree(storage::Fork& fork, storage::TableId table, std::string_view from, uint64_t max_entries);

}  // namespace graft::graph
