#pragma once

// The archived log: the committed entries after a backup, with which any later moment can be restored.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "backup/repository.h"
#include "backup/source.h"

namespace graft::backup {

// What a repository holds of one cluster. Log indexes mean nothing across clusters, so everything that compares them
// works on one of these.
struct ClusterFiles {
  std::string cluster;
  std::vector<Moment> backups;     // the oldest first
  std::vector<LogRange> segments;  // by first entry

  // The last log index that the segments lead to from `start` without a gap.
  raft::LogIndex reach(raft::LogIndex start) const;
  const Moment* furthest_backup() const;  // the one with the highest log index; null: there is none
  raft::LogIndex end() const;             // the highest log index that can be restored; 0: there is no backup
  // The entries that are missing between segments, or between the first segment and the backup before it.
  std::vector<LogRange> gaps() const;
};

// Ordered by the time of their newest backups. First come those of which only some log is left.
Result<std::vector<ClusterFiles>> list_clusters(Repository& repository);
ClusterFiles files_of(const std::vector<ClusterFiles>& clusters, const std::string& cluster);  // perhaps none

std::string describe_gap(const LogRange& gap);

// Archives the entries after `end`, up to the source's version. Returns those that are lost because the member has
// removed them: only a new backup can bridge the gap. Needs no lease.
Result<std::optional<LogRange>> archive_log(const Source& source, Repository& repository, raft::LogIndex end);

// Visits each entry after the backup once, up to `last`, until the visitor returns false. `last` is within the backup's
// reach. kCorruption: a segment is damaged, or the log does not continue the backup (history_check.h).
using EntryVisitor = std::function<Result<bool>(const raft::LogEntry&)>;
Status read_archive(Repository& repository, const ClusterFiles& files, const Manifest& backup, raft::LogIndex last,
                    const EntryVisitor& visit);

// The time of the last entry up to `index` that has one, if the segment that holds `index` tells it.
Result<std::optional<env::Duration>> archived_time(Repository& repository, const ClusterFiles& files,
                                                   raft::LogIndex index);

}  // namespace graft::backup
