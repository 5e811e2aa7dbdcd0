#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "replication/members/status_board.h"
#include "replication/recovery/checkpointer.h"
#include "replication/snapshot/snapshot_exchange.h"

namespace graft::replication {

// The second half of an erasure (ADR 0031): removes deleted data from this member's files. Every member takes these
// steps after applying the commit that orders the erasure:
//
//   the log begins a new segment ─► readers of older versions end, and the log archive catches up ─► a checkpoint frees
//   the older pages and log ─► the free space of the page file is overwritten ─► former stores and other leftover files
//   are removed ─► the file `erased` records the erasure
//
// A restart, a received snapshot or an error makes the member begin again. Background role.
class FileEraser {
 public:
  struct Dependencies {
    Chain& chain;
    raft::LogFile& log;
    Checkpointer& checkpointer;
    SnapshotExchange& snapshots;
    StatusBoard& board;
    env::FileSystem& files;
    const env::Clock& clock;
    env::RoleHandle background, log_role;
  };
  FileEraser(Dependencies dependencies, const std::string& directory)
      : deps_(std::move(dependencies)), directory_(directory), path_(directory + "/erased") {}

  void poll();  // call periodically
  // The log must be discarded up to this index, even if a follower then needs a snapshot. Any role.
  raft::LogIndex log_to_drop() const { return log_to_drop_; }

 private:
  void publish();
  bool is_archived(raft::LogIndex index) const;
  void await_readers(raft::LogIndex last_old_entry);
  void wipe(uint64_t segment);
  void finish(const Status& wiped);
  Status record();
  bool must_begin_again();

  const Dependencies deps_;
  const std::string directory_, path_;
  std::optional<uint64_t> finished_;  // the last finished erasure; nullopt until the file `erased` is read
  std::atomic<raft::LogIndex> log_to_drop_{0};
  // The state of the erasure in progress.
  uint64_t erasure_ = 0;  // 0: none
  std::weak_ptr<storage::Store> store_;
  storage::VersionNo version_ = 0;
};

}  // namespace graft::replication
