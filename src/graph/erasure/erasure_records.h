#pragma once

// The last erasure of each database, in the replicated state (ADR 0031). N is the database's number:
//
//   cluster/erasure/N        orders every member to wipe its files
//   cluster/erasure-scope/N  says which data the erasure concerns; programs of format 5 ignore this record
//   cluster/erasure-open/N   says what the erasure has not reached; older programs ignore this record

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "graph/erasure/origins.h"

namespace graft::graph {

// Times are since 1970.
struct Erasure {
  uint64_t time_ms = 0;  // of the order; strictly increasing across erasures
  // Roots that have held the erased values. If such a root no longer exists, its pages have been freed but not wiped.
  // From format 6 on, a root is added only when it is removed.
  std::set<DatabaseNo> holders;

  // ---- the scope. The defaults describe an erasure by an older program.
  Lineage lineage{Lineage::kUnrecorded};
  uint64_t begun_ms = 0;
  // Related graphs need an erasure that began at this time or later. An erasure that had nothing new to erase keeps its
  // predecessor's time, so that two copies do not ask each other for erasures without end.
  uint64_t required_ms = 0;
  std::optional<uint64_t> tx;  // the last commit that the erasure covers
  // The commit times of tx - 1, tx - 2 and so on, as far back as no event follows. Cursors there have missed nothing.
  std::vector<uint64_t> current_cursors_us;

  // ---- what the erasure has not reached
  bool kept_parameters = false;  // of a trigger or an unfinished job
  // The begun_ms of later erasures in relatives that may not have deleted the values first. Such an erasure clears
  // neither its database nor the copies and snapshots that inherit its time.
  std::set<uint64_t> unconfirmed_ms;

  bool concerns(const Origin& origin) const {
    return (origin.erased_ms < required_ms || unconfirmed_ms.contains(origin.erased_ms)) &&
           origin.lineage.may_overlap(lineage);
  }
};

std::optional<Erasure> last_erasure(const GraphView& records, DatabaseNo database);
std::map<DatabaseNo, Erasure> last_erasures(const GraphView& records);
uint64_t newest_erasure(const GraphView& records);  // the time_ms of the cluster's latest erasure, or 0

// Stores the records through `set`.
void put_erasure(DatabaseNo database, const Erasure& erasure,
                 absl::FunctionRef<void(std::string_view key, std::string_view value)> set);

// The databases, snapshots and dropped databases that may hold erased values now, including those that were made after
// the erasure.
std::set<DatabaseNo> possible_holders(const GraphView& records, const Erasure& erasure);
bool root_exists(const GraphView& records, DatabaseNo root);
// Whether a holder has been removed since the cluster's last erasure, so that free space may contain erased values.
bool has_freed_holder(const GraphView& records, const Erasure& erasure);

}  // namespace graft::graph
