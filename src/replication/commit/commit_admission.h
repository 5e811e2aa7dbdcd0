#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>

#include "graph/access/database_records.h"
#include "graph/write/transaction.h"
#include "replication/disk/disk_room.h"
#include "replication/members/status_board.h"

namespace graft::replication {

// The one gate of all commits, and of every step of a commit: the changes are within their limits, the database exists,
// is online and writable, stays within its maxSize, and the disks have room. Privileges are checked where the changes
// are made (graph/write/privileges). Only the leader judges sizes, since the members' pages differ.
class CommitAdmission {
 public:
  enum class Origin : uint8_t {
    kCluster,     // cluster maintenance or clean-up; never refused
    kBackground,  // needs free disk space, but may change a read-only database
    kClient,
  };
  struct Limits {
    uint64_t transaction_bytes = 0;
    // With txLogEnrichment, a commit's history record can be far larger than the transaction itself, and every member
    // builds the record in memory.
    uint64_t record_bytes = 0;
  };
  struct Write {
    Origin origin;
    graph::DatabaseNo database;
    const graph::WriteCounters& counters;  // the counters of the whole commit, not only of this step
    uint64_t log_bytes = 0;
    bool replaces_graph = false;                 // the commit replaces or drops a whole graph
    const storage::Fork* after = nullptr;        // the database after the commit; null for a step before the last
    uint64_t growth = 0;                         // an upper bound on the growth of the database's pages, in bytes
    graph::GraphTransaction* changes = nullptr;  // null if they have passed admit_fork()
    uint64_t later_bytes = 0;                    // the disk space that the later steps of the commit will take
  };

  CommitAdmission(Limits limits, const StatusBoard& board, const DiskRoom& room)
      : limits_(limits), board_(board), room_(room) {}

  // records: a view with the current system records. checkpoint_bytes: of the next checkpoint, with this write's pages.
  Status admit(const graph::GraphView& records, const Write& write, uint64_t checkpoint_bytes);
  // Does the costly part of admit() before a transaction on a fork goes to the lane. One that is sent in steps gets the
  // whole check, which saves sending it in vain. Returns the change set, which is empty for a huge transaction. `head`
  // is bound to the transaction's database. Any thread.
  Result<std::string> admit_fork(graph::GraphTransaction& fork, const storage::VersionRef& head,
                                 uint64_t large_bytes) const;
  // The disk space that a huge commit takes. `record_bytes` is the size of its record for the history.
  static uint64_t disk_bytes_of_huge(uint64_t change_bytes, uint64_t page_bytes, uint64_t record_bytes);
  // Whether a huge commit should wait for a checkpoint, so that the log stays within the space that was demanded for
  // it.
  bool must_cut_log(uint64_t log_bytes) const;
  void forget_sizes() { bounds_.clear(); }  // call when a new leadership begins

 private:
  Status check_changes(graph::GraphTransaction& changes, const graph::DatabaseRecord& database) const;
  Status check_room(const Write& write, uint64_t checkpoint_bytes) const;
  Status check_size(const graph::DatabaseRecord& database, const storage::Fork& fork, uint64_t new_catalog_bytes);

  const Limits limits_;
  const StatusBoard& board_;
  const DiskRoom& room_;
  // An upper bound on the size of each database that has a maxSize. The real size is measured only when the bound
  // exceeds maxSize.
  std::unordered_map<graph::DatabaseNo, uint64_t> bounds_;
};

}  // namespace graft::replication
