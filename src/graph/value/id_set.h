#pragma once

#include <bit>
#include <cstdint>
#include <utility>

#include <absl/container/flat_hash_map.h>

namespace graft::graph {

// A set of ids, stored as a sparse bitmap in which 64 consecutive ids share a word. Ids are allocated in blocks, so
// most sets need only a few bits for each id.
class IdSet {
 public:
  void insert(uint64_t id) { words_[id / kWordBits] |= bit_of(id); }
  // Inserts the id, and returns whether it is new.
  bool add(uint64_t id) {
    uint64_t& word = words_[id / kWordBits];
    return (std::exchange(word, word | bit_of(id)) & bit_of(id)) == 0;
  }
  bool contains(uint64_t id) const {
    const auto word = words_.find(id / kWordBits);
    return word != words_.end() && (word->second & bit_of(id)) != 0;
  }
  bool empty() const { return words_.empty(); }

  // Visits the ids in no particular order.
  template <class F>
  void for_each(F visit) const {
    for (auto [word, bits] : words_)
      for (; bits != 0; bits &= bits - 1) visit(word * kWordBits + static_cast<uint64_t>(std::countr_zero(bits)));
  }

 private:
  static constexpr uint64_t kWordBits = 64;
  static uint64_t bit_of(uint64_t id) { return uint64_t{1} << (id % kWordBits); }

  absl::flat_hash_map<uint64_t, uint64_t> words_;
};

}  // namespace graft::graph
