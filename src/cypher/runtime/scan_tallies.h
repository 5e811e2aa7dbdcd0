#pragma once

// How many rows statements have read and thrown away for lack of an index. The planner marks such scans
// (planner/index_candidates.h), and the server turns the tallies into advice.

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "graph/catalog/catalog.h"

namespace graft::cypher {

// An index that could have replaced a scan.
struct IndexCandidate {
  graph::EntityKind entity = graph::EntityKind::kNode;
  std::string label_or_type;
  graph::IndexKind kind = graph::IndexKind::kRange;
  // The keys tested for equality, sorted. For an index with computed keys: its property, and then the inner keys.
  std::vector<std::string> equal_keys;
  std::string last_key;           // a key used for a range, ordering, substring or spatial test; may be empty
  bool other_conditions = false;  // the scan also filtered on predicates that the index would not cover

  auto operator<=>(const IndexCandidate&) const = default;
};

// Thread-safe.
class ScanTallies {
 public:
  static constexpr size_t kMaxTallies = 2000, kMaxStatements = 8;

  struct Counts {
    std::atomic<uint64_t> scanned{0}, kept{0};
  };
  // The first kMaxStatements pairs of a user's identity and a statement's shape.
  using Statements = std::set<std::pair<std::string, std::string>>;
  struct Tally {
    IndexCandidate candidate;
    uint64_t scanned = 0, kept = 0;
    Statements statements;
  };

  std::shared_ptr<Counts> counts_for(graph::DatabaseNo database, const IndexCandidate& candidate, std::string_view user,
                                     std::string_view shape);
  std::vector<Tally> of(graph::DatabaseNo database) const;
  void clear(graph::DatabaseNo database);

 private:
  struct Entry {
    std::shared_ptr<Counts> counts = std::make_shared<Counts>();
    Statements statements;
  };

  void drop_smallest() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::map<std::pair<graph::DatabaseNo, IndexCandidate>, Entry> entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::cypher
