#pragma once

// The pairs of group and value that DISTINCT has seen in an aggregation. Both are numbers that count from 0.

#include <cstdint>
#include <vector>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

class PairSet {
 public:
  explicit PairSet(QueryContext& context) : memory_(context) {}
  // Adds (groups[i], values[i]), and sets is_new[i] to 1 if the pair was absent, else to 0. All values are below
  // `limit`.
  void add(const uint32_t* groups, const uint32_t* values, uint32_t count, uint32_t limit, uint8_t* is_new);
  bool contains(uint32_t group, uint32_t value);

 private:
  static constexpr uint32_t kNone = ~uint32_t{0};
  // 32 consecutive values of a group. The frequent values have the first numbers, so most pairs share an entry.
  struct Entry {
    uint32_t group = kNone, word = 0, bits = 0;
  };
  size_t home(uint32_t group, uint32_t word) const;
  Entry& find(uint32_t group, uint32_t word);  // returns the free entry to fill if there is no match
  void add_to_masks(const uint32_t* groups, const uint32_t* values, uint32_t count, uint32_t limit, uint8_t* is_new);
  void move_masks_to_table(uint32_t limit);
  void reserve(size_t entries);

  // By value: the first group seen with the value. That pair needs no Entry, and many values occur in one group only.
  // While there are at most kMaskedGroups groups, each value has a bit for each group, and the other members are empty.
  static constexpr uint32_t kMaskedGroups = 64;
  std::vector<uint64_t> masks_;
  std::vector<uint32_t> first_groups_;
  std::vector<Entry> entries_;  // open addressing
  size_t used_ = 0;
  int shift_ = 0;
  MemoryAccount memory_;
};

}  // namespace graft::cypher
