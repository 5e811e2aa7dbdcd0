#pragma once

#include <unordered_map>

#include "graph/write/transaction.h"

namespace graft::replication {

// The last check of a client's commit, on the lane: its database is still there, online and writable, and within its
// maxSize. Only the leader judges the size, since the members' pages differ. One per leadership.
class DatabaseGuard {
 public:
  // fork: bound to the database, with the commit's changes. records: a view with the current system records.
  Status admit(const graph::GraphView& records, const storage::Fork& fork, const graph::WriteCounters& written);
  // The same for the cluster's own work, which only the size restricts.
  Status check_size(const graph::GraphView& records, const storage::Fork& fork);
  // Call for each job, before admit(): the database's pages have grown by at most this much.
  void note_growth(graph::DatabaseNo database, uint64_t bytes);
  void forget_size(graph::DatabaseNo database) { bounds_.erase(database); }

 private:
  Status check_size(const graph::DatabaseRecord& database, const storage::Fork& fork, uint64_t new_catalog_bytes);

  // Of databases with a limit: an upper bound of the size. It is measured again when the bound passes the limit.
  std::unordered_map<graph::DatabaseNo, uint64_t> bounds_;
};

// With enrichment a commit's record may be far larger than all that its transaction holds, and every member makes it in
// memory. kQueryMemory: it exceeds max_bytes, or the database's queryMemory.
Status check_record_size(graph::GraphTransaction& transaction, uint64_t max_bytes);

}  // namespace graft::replication
