#pragma once

// Changes a B+tree (btree.h) by a sorted batch: each affected tree node is read and written once.

#include <span>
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

}  // namespace graft::graph
