#pragma once

#include <string>
#include <string_view>

#include "graph/pages/btree.h"
#include "graph/pages/short_leaf.h"

namespace graft::graph {

// A TreeCursor for the tree of an index, whose leaves may be short. Only key() assembles an entry from its pieces.
class IndexCursor : private TreeCursor {
 public:
  IndexCursor(const storage::PageReader& reader, storage::TableId table) : TreeCursor(reader, table) {}

  using TreeCursor::next;
  using TreeCursor::previous;
  using TreeCursor::seek;
  using TreeCursor::seek_ahead;
  using TreeCursor::seek_before;
  using TreeCursor::seek_first;
  using TreeCursor::seek_last;
  using TreeCursor::valid;

  uint64_t id() const { return is_short() ? ShortLeaf(leaf()).id(place()) : id_of_entry(TreeCursor::key()); }
  size_t key_size() const { return is_short() ? ShortLeaf(leaf()).key_size(place()) : TreeCursor::key().size(); }
  bool starts_with(std::string_view start) const {
    return is_short() ? ShortLeaf(leaf()).compare_start(place(), start) == 0 : TreeCursor::key().starts_with(start);
  }
  bool is_below(std::string_view bound) const {
    return is_short() ? ShortLeaf(leaf()).compare_start(place(), bound) < 0 : TreeCursor::key() < bound;
  }
  // How many steps stay within this leaf and the bound. The current entry must be within the bound; "" is no bound.
  uint32_t steps_up_to(std::string_view high) const {
    return (high.empty() ? leaf().count() : leaf().lower_bound(high)) - place() - 1;
  }
  uint32_t steps_down_to(std::string_view low) const { return place() - leaf().lower_bound(low); }
  // Valid until the next call of key(), or the tree's next mutation.
  std::string_view key() {
    if (!is_short()) return TreeCursor::key();
    key_.resize(key_size());
    ShortLeaf(leaf()).copy_key(place(), key_.data());
    return key_;
  }

 private:
  bool is_short() const { return is_short_leaf(leaf()); }

  std::string key_;
};

}  // namespace graft::graph
