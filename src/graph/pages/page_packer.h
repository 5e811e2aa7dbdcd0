#pragma once

// Remembers the pages of a fork that have filled up, thinned out or been unpacked, and gives each its shortest form at
// the end. Writers note only such events, so neither a page that is still filling nor one with small changes is packed
// for each commit. A note is a hint: the page may have changed again, or be gone.

#include <map>
#include <set>
#include <tuple>

#include "graph/pages/column_values.h"
#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

class PagePacker {
 public:
  // thinned: the page has lost values. If few are left, they move to the block's sparse page.
  void note_column(EntityKind kind, PropertyKeyId key, storage::PageNo no, bool thinned) {
    columns_[{kind, no, key}] |= thinned;
  }
  void note_columns(EntityKind kind, storage::PageNo no) { all_columns_.emplace(kind, no); }  // for all keys
  void note_ends(uint64_t block) { ends_.insert(block); }

  // Views of the fork's pages become invalid.
  void pack(storage::Fork& fork, uint32_t generation);

  ValueForms forms = ValueForms::kPackedLists;
  bool frees_symbol_tables = false;

 private:
  std::map<std::tuple<EntityKind, storage::PageNo, PropertyKeyId>, bool> columns_;
  std::set<std::pair<EntityKind, storage::PageNo>> all_columns_;
  std::set<uint64_t> ends_;
};

}  // namespace graft::graph
