#pragma once

// Counts the readers and writers of each term among the small reservations. Most claims conflict with none of those,
// and learn so here in a time that does not grow with the number of open transactions. Not thread-safe.

#include <cstdint>

#include <absl/container/flat_hash_map.h>

#include "base/check.h"
#include "replication/commit/conflict_memory.h"

namespace graft::replication {

class ReservedTerms {
 public:
  static constexpr size_t kMaxTerms = 128;

  // Whether the footprint is small, and its terms describe all of its conflicts.
  static bool can_count(const Footprint& footprint) {
    return can_count(footprint.read.terms()) && can_count(footprint.written.terms()) && footprint.read.has_only_terms();
  }

  void add(const Footprint& footprint) {
    footprint.read.terms().for_each([&](uint64_t term) { ++readers_[term]; });
    footprint.written.terms().for_each([&](uint64_t term) { ++writers_[term]; });
  }
  void remove(const Footprint& footprint) {
    remove(footprint.read.terms(), &readers_);
    remove(footprint.written.terms(), &writers_);
  }

  bool may_conflict(const graph::WriteSet& written) const { return may_meet(written.terms(), readers_); }
  bool may_conflict(const Footprint& footprint) const {
    return !footprint.read.has_only_terms() || may_meet(footprint.read.terms(), writers_) ||
           may_conflict(footprint.written);
  }

 private:
  using Counts = absl::flat_hash_map<uint64_t, uint32_t>;

  static bool can_count(const graph::TermSet& terms) { return terms.size() <= kMaxTerms && !terms.is_everything(); }
  static void remove(const graph::TermSet& terms, Counts* counts) {
    terms.for_each([&](uint64_t term) {
      const auto found = counts->find(term);
      GRAFT_CHECK(found != counts->end());
      if (--found->second == 0) counts->erase(found);
    });
  }
  static bool may_meet(const graph::TermSet& terms, const Counts& counts) {
    bool meets = !can_count(terms);
    if (!meets) terms.for_each([&](uint64_t term) { meets |= counts.contains(term); });
    return meets;
  }

  Counts readers_, writers_;
};

}  // namespace graft::replication
