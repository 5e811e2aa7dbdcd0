#pragma once

// Distinct tuples of values, numbered from 0 in the order of their first appearance. Equality is Cypher's equivalence.

#include <span>
#include <vector>

#include "cypher/expression/column.h"
#include "cypher/runtime/held_values.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

class GroupTable {
 public:
  static constexpr uint32_t kNone = ~uint32_t{0};
  using Keys = std::span<const Column>;           // the same number in all calls
  using Outline = std::pair<uint64_t, uint64_t>;  // the first and last bytes of a string

  explicit GroupTable(QueryContext& context) : memory_(context) {}
  static void hash(Keys keys, uint32_t count, uint64_t* hashes);  // the same for equivalent tuples
  void clear();
  void release();  // clears, and keeps no memory for the next use
  // groups[i] := the number of row i's tuple. Each column has `count` rows.
  void find_or_add(Keys keys, uint32_t count, uint32_t* groups);
  void find(Keys keys, uint32_t count, uint32_t* groups) const;  // kNone: absent. Several threads may call it at once
  void reserve(size_t groups);
  uint32_t size() const { return size_; }
  const std::vector<Column>& keys() const { return keys_; }  // a row for each group; no columns if there is none
  std::vector<Column> take_keys();                           // and clears

 private:
  struct Entry {
    uint32_t hash = 0, group = kNone;
  };

  template <class Missing>
  void look_up(Keys keys, uint32_t first, uint32_t count, uint32_t* groups, const Missing& missing) const;
  template <class Same, class Missing>
  void probe(const uint64_t* hashes, uint32_t first, uint32_t count, uint32_t* groups, const Same& same,
             const Missing& missing) const;
  bool has_plain_words(Keys keys) const;
  bool add_by_hashes(Keys keys, uint32_t first, uint32_t count, uint32_t* groups);
  size_t add_key(Keys keys, uint32_t row, bool plain);

  uint32_t size_ = 0;
  std::vector<Column> keys_;
  std::vector<std::vector<Outline>> outlines_;  // of columns of strings, which lie all over the pages
  std::vector<Entry> entries_;  // open addressing, at most half full; an entry's home is the upper bits of its hash
  int shift_ = 0;
  bool is_growing_ = false;  // the last rows had a new key
  HeldValues held_;
  MemoryAccount memory_;
};

}  // namespace graft::cypher
