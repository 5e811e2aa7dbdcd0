#pragma once

#include <cstdint>
#include <unordered_map>

#include "graph/access/database_records.h"
#include "graph/write/transaction.h"
#include "replication/disk/disk_room.h"
#include "replication/members/status_board.h"

namespace graft::replication {

// The one check that every commit, and every step of a commit, passes on the lane: its database exists, is online and
// writable, stays within its maxSize, and the disks have room. Privileges are checked where the changes are made
// (graph/write/transaction_rights.cc). Only the leader judges sizes, since the members' pages differ.
class CommitAdmission {
 public:
  enum class Origin : uint8_t {
    kCluster,     // keeps the cluster alive or cleans up, and is never refused
    kBackground,  // needs space, but may change a read-only database
    kClient,
  };
  struct Write {
    Origin origin;
    graph::DatabaseNo database;
    const graph::WriteCounters& counters;  // of the whole commit
    uint64_t log_bytes = 0;
    bool replaces_graph = false;           // or drops it
    const storage::Fork* after = nullptr;  // the database after the commit; null for a step before the last
    uint64_t growth = 0;                   // an upper bound for the database's pages
  };

  CommitAdmission(const StatusBoard& board, const DiskRoom& room) : board_(board), room_(room) {}

  // records: a view with the current system records.
  Status admit(const graph::GraphView& records, const Write& write);
  void forget_sizes() { bounds_.clear(); }  // for a new leadership

 private:
  Status check_room(const Write& write) const;
  Status check_size(const graph::DatabaseRecord& database, const storage::Fork& fork, uint64_t new_catalog_bytes);

  const StatusBoard& board_;
  const DiskRoom& room_;
  // Of databases with a limit: an upper bound of the size. It is measured again when the bound passes the limit.
  std::unordered_map<graph::DatabaseNo, uint64_t> bounds_;
};

// With enrichment a commit's record may be far larger than all that its transaction holds, and every member makes it in
// memory. kQueryMemory: it exceeds max_bytes, or the database's queryMemory.
Status check_record_size(graph::GraphTransaction& transaction, uint64_t max_bytes);

}  // namespace graft::replication
