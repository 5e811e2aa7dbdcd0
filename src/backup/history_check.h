#pragma once

// A server that starts on a copy of a data directory, or on an older state of it, keeps its cluster's id but commits
// other entries under the same log indexes. The backup of one such history and the log of the other would give a state
// that never existed. So the second history is refused when it is written, and a mixture when it is read.

#include <map>
#include <string>

#include "backup/archive.h"

namespace graft::backup {

// Call before writing to a repository. `files` must have been listed before the source's version was confirmed and
// pinned. Fails with kInvalidArgument if the source's history contradicts the files. Damaged files prove nothing, and
// do not prevent a backup.
Status check_same_history(const Source& source, Repository& repository, const ClusterFiles& files);

// Detects mixed histories while a repository is read. Add the backups first, then the segments' entries in the order of
// ClusterFiles.
class HistoryCheck {
 public:
  explicit HistoryCheck(std::string cluster) : cluster_(std::move(cluster)) {}

  void add_backup(const Manifest& backup) { backups_[backup.moment.position.index] = {backup.mark, backup.last_entry}; }
  Status add_entry(const raft::LogEntry& entry, const LogRange& segment);  // kCorruption: the histories differ

 private:
  struct BackupEnd {
    replication::ChainMark mark;
    uint64_t last_entry = 0;
  };
  struct SeenEntry {
    raft::Term term = 0;
    uint64_t checksum = 0;
  };
  bool agrees(const raft::LogEntry& entry, uint64_t checksum) const;

  const std::string cluster_;
  std::map<raft::LogIndex, BackupEnd> backups_;
  std::map<raft::LogIndex, SeenEntry> entries_;  // the entries that a later segment may repeat or follow
};

}  // namespace graft::backup
