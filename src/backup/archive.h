#pragma once

// The archived log: the committed entries after a backup, with which any later moment can be restored.

#include <optional>
#include <string>
#include <vector>

#include "backup/repository.h"
#include "backup/source.h"

namespace graft::backup {

// The last log index that the segments lead to from `start` without a gap.
raft::LogIndex reach_of(const std::vector<LogRange>& segments, const replication::Position& start);

// The highest log index of the cluster that can be restored; 0: it has no backup.
Result<raft::LogIndex> archive_end(Repository& repository, const std::string& cluster);

// Archives the entries after `end`, up to the source's version. Returns those that are lost because the member has
// removed them: only a new backup can bridge the gap. Needs no lease.
Result<std::optional<LogRange>> archive_log(const Source& source, Repository& repository, raft::LogIndex end);

// The entries that are missing between segments, or between a cluster's first segment and the backup before it.
std::vector<LogRange> find_gaps(const std::vector<Moment>& backups, const std::vector<LogRange>& segments);
std::string describe_gap(const LogRange& gap);

}  // namespace graft::backup
