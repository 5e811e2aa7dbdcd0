#pragma once

// Prepared statements, keyed by text, database, catalog, procedures and the user's read access: notifications and the
// indexes in a plan must not reveal hidden data to other users. A statement may have several plans, for rare and for
// common values of its parameters. Evicts the least recently used statement first. Thread-safe.

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "cypher/query.h"

namespace graft::cypher {

// A plan's dependencies other than its text.
struct PlanBasis {
  uint64_t catalog = 0;                                  // Catalog::version()
  uint64_t procedures = 0;                               // ProcedureRegistry::version()
  uint64_t access = 0;                                   // ReadAccess::id(); 0: no restriction
  uint64_t owner = 0;                                    // the database
  LanguageVersion language = LanguageVersion::kCypher5;  // the default of the database
  bool entity_parameters = false;                        // see PlannerOptions
  uint64_t part = 0;                                     // GraphPart::id; 0: a whole statement

  // Whether a statement's names mean the same on both bases.
  bool has_same_names(const PlanBasis& other) const {
    return catalog == other.catalog && procedures == other.procedures && language == other.language;
  }
  // Databases with equal catalogs and languages share a statement's first plan, for as long as it suits their counts.
  PlanBasis shared() const {
    PlanBasis basis = *this;
    basis.owner = (catalog + static_cast<uint64_t>(language)) | uint64_t{1} << 63;
    return basis;
  }
};

class PlanCache {
 public:
  static constexpr size_t kMaxPlans = 50'000;
  static constexpr size_t kMaxTextBytes = 64 << 10;  // longer statements are not kept

  // Keeps to the pool's limit. Null: no limit.
  explicit PlanCache(MemoryPool* pool = nullptr)
      : memory_(pool), max_bytes_(memory_.limit()), max_plan_bytes_(max_bytes_ / 8) {}

  static constexpr size_t kMaxVariants = 16;
  using Variants = std::vector<std::shared_ptr<const PreparedQuery>>;  // the newest first

  // The statement's newest plan, or null.
  std::shared_ptr<const PreparedQuery> find(std::string_view text, const PlanBasis& now);
  Variants variants(std::string_view text, const PlanBasis& now);
  // Replaces the statement's plans by `query` and as many of the others as fit.
  void put(std::string_view text, const PlanBasis& basis, std::shared_ptr<const PreparedQuery> query,
           const Variants& others = {});
  size_t clear();  // returns the number of plans removed

 private:
  using Key = std::tuple<std::string_view, uint64_t, uint64_t, bool, uint64_t>;
  static Key key_of(std::string_view text, const PlanBasis& basis) {
    return {text, basis.access, basis.owner, basis.entity_parameters, basis.part};
  }
  struct Entry {
    std::string text;
    PlanBasis basis;
    Variants variants;
    uint64_t bytes = 0;
  };
  const Entry* use(std::string_view text, const PlanBasis& now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Moves the entry to *removed, so that it is freed outside the lock.
  void remove(std::list<Entry>::iterator entry, std::list<Entry>* removed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Mutex mutex_;
  MemoryShare memory_ ABSL_GUARDED_BY(mutex_);
  const uint64_t max_bytes_, max_plan_bytes_;
  std::list<Entry> entries_ ABSL_GUARDED_BY(mutex_);  // most recently used first
  absl::flat_hash_map<Key, std::list<Entry>::iterator> by_key_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::cypher
