#pragma once

// Finds the reservations that may conflict with a footprint, in a time that does not grow with the number of other
// reservations. The index may name too many holders, but never too few. Not thread-safe.

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include "replication/commit/contention/footprint.h"

namespace graft::replication {

class HolderIndex {
 public:
  using Holder = uint64_t;
  // All writers wait while the index changes. A holder of more words is therefore named for every footprint instead.
  static constexpr size_t kMaxWords = 512;

  static bool is_small(const Footprint& footprint) {
    return footprint.width == Footprint::Width::kExact && is_small(footprint.read.terms()) &&
           is_small(footprint.written.terms());
  }

  void add(Holder holder, const Footprint& footprint) {
    std::vector<uint64_t>& keys = keys_of_[holder];
    if (keys.size() > kMaxWords || !is_small(footprint)) return static_cast<void>(unindexed_.insert(holder));
    keys.reserve(kUsualWords);
    const auto add_word = [&](uint64_t key, uint64_t bits) {
      Shares& shares = shares_[key];
      auto own = std::ranges::lower_bound(shares, holder, {}, &Share::holder);
      if (own == shares.end() || own->holder != holder) {
        own = shares.insert(own, {.holder = holder});
        keys.push_back(key);
      }
      own->bits |= bits;
    };
    footprint.read.for_each_word(add_word);
    const auto add_written = [&](uint64_t key, uint64_t bits) { add_word(key | kWritten, bits); };
    footprint.written.terms().for_each_word(add_written);
    footprint.incremented.for_each_word(add_written);
  }

  void remove(Holder holder) {
    const auto removed = keys_of_.extract(holder);
    if (!removed) return;
    for (const uint64_t key : removed.mapped()) {
      const auto word = shares_.find(key);
      Shares& shares = word->second;
      if (shares.size() == 1) shares_.erase(word);
      else shares.erase(std::ranges::lower_bound(shares, holder, {}, &Share::holder));
    }
    unindexed_.erase(holder);
  }

  // Both add the possible conflicts to *found.
  void find(const graph::WriteSet& written, absl::btree_set<Holder>* found) const {
    if (!is_small(written.terms())) return find_all(found);
    found->insert(unindexed_.begin(), unindexed_.end());
    written.terms().for_each_word([&](uint64_t key, uint64_t bits) { find_word(key, bits, found); });
  }
  void find(const Footprint& footprint, absl::btree_set<Holder>* found) const {
    if (!is_small(footprint)) return find_all(found);
    find(footprint.written, found);
    footprint.incremented.for_each_word([&](uint64_t key, uint64_t bits) { find_word(key, bits, found); });
    footprint.read.for_each_word([&](uint64_t key, uint64_t bits) { find_word(key | kWritten, bits, found); });
  }

  bool empty() const { return keys_of_.empty(); }

 private:
  static constexpr uint64_t kWritten = uint64_t{1} << 63;  // a word's key leaves its highest bits unused
  static constexpr size_t kUsualWords = 32;

  struct Share {
    Holder holder = 0;
    uint64_t bits = 0;
  };
  using Shares = absl::InlinedVector<Share, 1>;  // of one word, sorted by holder

  static bool is_small(const graph::TermSet& terms) { return terms.words() <= kMaxWords && !terms.is_everything(); }
  void find_all(absl::btree_set<Holder>* found) const {
    for (const auto& [holder, keys] : keys_of_) found->insert(holder);
  }
  void find_word(uint64_t key, uint64_t bits, absl::btree_set<Holder>* found) const {
    const auto word = shares_.find(key);
    if (word == shares_.end()) return;
    for (const Share& share : word->second)
      if ((share.bits & bits) != 0) found->insert(share.holder);
  }

  absl::flat_hash_map<uint64_t, Shares> shares_;  // by the word's key
  absl::flat_hash_map<Holder, std::vector<uint64_t>> keys_of_;
  absl::btree_set<Holder> unindexed_;
};

}  // namespace graft::replication
