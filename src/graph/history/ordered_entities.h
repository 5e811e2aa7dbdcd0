#pragma once

#include <bit>
#include <optional>

#include <absl/container/btree_map.h>

#include "graph/history/event.h"

namespace graft::graph {

// A set of entities in the order of EntityRef. It is a sparse bitmap, so dense ids take about two bits each.
class OrderedEntities {
 public:
  void insert(EntityRef entity) { words_[first_of_word(entity)] |= bit_of(entity); }
  bool contains(EntityRef entity) const {
    const auto word = words_.find(first_of_word(entity));
    return word != words_.end() && (word->second & bit_of(entity)) != 0;
  }
  bool empty() const { return words_.empty(); }

  // The set must not be empty.
  EntityRef front() const {
    const auto& [first, bits] = *words_.begin();
    return {first.kind(), first.id() + static_cast<uint64_t>(std::countr_zero(bits))};
  }
  void pop_front() {
    uint64_t& bits = words_.begin()->second;
    bits &= bits - 1;
    if (bits == 0) words_.erase(words_.begin());
  }

 private:
  static constexpr uint64_t kWordBits = 64;
  static EntityRef first_of_word(EntityRef entity) { return {entity.kind(), entity.id() / kWordBits * kWordBits}; }
  static uint64_t bit_of(EntityRef entity) { return uint64_t{1} << (entity.id() % kWordBits); }

  absl::btree_map<EntityRef, uint64_t> words_;  // no word is zero
};

}  // namespace graft::graph
