#include "backup/archive.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "backup/history_check.h"
#include "backup/log_entry.h"

namespace graft::backup {

raft::LogIndex ClusterFiles::reach(raft::LogIndex start) const {
  for (const LogRange& segment : segments) {
    if (segment.first <= start + 1) start = std::max(start, segment.last);
  }
  return start;
}

const Moment* ClusterFiles::furthest_backup() const {
  const Moment* furthest = nullptr;
  for (const Moment& backup : backups) {
    if (furthest == nullptr || furthest->position.index <= backup.position.index) furthest = &backup;
  }
  return furthest;
}

raft::LogIndex ClusterFiles::end() const { return backups.empty() ? 0 : reach(furthest_backup()->position.index); }

std::vector<LogRange> ClusterFiles::gaps() const {
  raft::LogIndex covered = 0;
  for (const Moment& backup : backups) {
    if (!segments.empty() && backup.position.index < segments.front().first)
      covered = std::max(covered, backup.position.index);
  }
  std::vector<LogRange> gaps;
  for (const LogRange& segment : segments) {
    if (covered != 0 && segment.first > covered + 1) gaps.push_back({cluster, covered + 1, segment.first - 1});
    covered = std::max(covered, segment.last);
  }
  return gaps;
}

Result<std::vector<ClusterFiles>> list_clusters(Repository& repository) {
  GRAFT_TRY_ASSIGN(const std::vector<Moment> backups, repository.backups());
  GRAFT_TRY_ASSIGN(const std::vector<LogRange> segments, repository.segments());
  std::map<std::string, ClusterFiles> by_id;
  for (const Moment& backup : backups) by_id[backup.position.cluster].backups.push_back(backup);
  for (const LogRange& segment : segments) by_id[segment.cluster].segments.push_back(segment);
  std::vector<ClusterFiles> clusters;
  for (auto& [id, files] : by_id) {
    files.cluster = id;
    clusters.push_back(std::move(files));
  }
  std::ranges::stable_sort(clusters, {}, [](const ClusterFiles& files) {
    return files.backups.empty() ? env::Duration::min() : files.backups.back().time;
  });
  return clusters;
}

ClusterFiles files_of(const std::vector<ClusterFiles>& clusters, const std::string& cluster) {
  const auto found = std::ranges::find(clusters, cluster, &ClusterFiles::cluster);
  return found == clusters.end() ? ClusterFiles{cluster} : *found;
}

std::string describe_gap(const LogRange& gap) {
  return fmt::format("the archived log has a gap: entries {} to {} of cluster {} are missing", gap.first, gap.last,
                     gap.cluster);
}

Result<std::optional<LogRange>> archive_log(const Source& source, Repository& repository, raft::LogIndex end) {
  const replication::Position& pinned = source.header().moment.position;
  while (end < pinned.index) {
    GRAFT_TRY_ASSIGN(const std::vector<raft::LogEntry> entries, source.log(end + 1));
    if (entries.empty()) return std::optional(LogRange{pinned.cluster, end + 1, pinned.index});
    GRAFT_TRY(repository.add_segment(pinned.cluster, entries));
    end = entries.back().index;
  }
  return std::optional<LogRange>();
}

// Segments that only repeat entries are read too: if they differ, the log is ambiguous. Their damage does no harm.
Status read_archive(Repository& repository, const ClusterFiles& files, const Manifest& backup, raft::LogIndex last,
                    const EntryVisitor& visit) {
  const raft::LogIndex start = backup.moment.position.index;
  HistoryCheck check(files.cluster);
  check.add_backup(backup);
  raft::LogIndex visited = start;
  Error missing{ErrorCode::kNotFound, describe_gap({files.cluster, start + 1, last})};
  for (const LogRange& segment : files.segments) {
    if (last == start || segment.first > std::min(last, visited + 1)) break;
    if (segment.last < start) continue;
    const Result<std::vector<raft::LogEntry>> entries = repository.entries(segment);
    if (!entries.ok()) {
      if (segment.last > visited) missing = entries.error();
      continue;
    }
    for (const raft::LogEntry& entry : *entries) {
      if (entry.index < start || entry.index > last) continue;
      GRAFT_TRY(check.add_entry(entry, segment));
      if (entry.index <= visited) continue;
      visited = entry.index;
      GRAFT_TRY_ASSIGN(const bool more, visit(entry));
      if (!more) last = visited;
    }
  }
  return visited == last ? Status() : missing;
}

Result<std::optional<env::Duration>> archived_time(Repository& repository, const ClusterFiles& files,
                                                   raft::LogIndex index) {
  std::optional<env::Duration> time;
  const auto segment = std::ranges::find_if(
      files.segments, [&](const LogRange& range) { return range.first <= index && index <= range.last; });
  if (segment == files.segments.end()) return time;
  GRAFT_TRY_ASSIGN(const std::vector<raft::LogEntry> entries, repository.entries(*segment));
  for (auto entry = entries.rbegin(); entry != entries.rend() && !time; ++entry) {
    if (entry->index <= index) time = time_of(*entry);
  }
  return time;
}

}  // namespace graft::backup
