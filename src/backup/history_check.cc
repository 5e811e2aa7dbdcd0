#include "backup/history_check.h"

#include <algorithm>

#include <fmt/format.h>

#include "backup/log_entry.h"

namespace graft::backup {
namespace {

// Returns 0 if the member cannot read the entry from its log.
uint64_t checksum_on_member(const Source& source, raft::LogIndex index) {
  const Result<std::vector<raft::LogEntry>> entries = source.log(index);
  return entries.ok() && !entries->empty() ? entry_checksum(entries->front()) : 0;
}

// Returns 0 if no readable segment has the entry.
uint64_t checksum_in_archive(Repository& repository, const ClusterFiles& files, raft::LogIndex index) {
  for (const LogRange& segment : files.segments) {
    if (index < segment.first || index > segment.last) continue;
    const Result<std::vector<raft::LogEntry>> entries = repository.entries(segment);
    if (entries.ok()) return entry_checksum((*entries)[index - segment.first]);
  }
  return 0;
}

bool checksums_differ(uint64_t a, uint64_t b) { return a != 0 && b != 0 && a != b; }

bool has_diverged(const Source& source, Repository& repository, const ClusterFiles& files) {
  const Manifest& pinned = source.header();
  const raft::LogIndex index = pinned.moment.position.index;
  if (pinned.unconfirmed == 0 && index < files.end()) return true;
  const Result<Manifest> backup = repository.manifest(*files.furthest_backup());
  if (backup.ok() && backup->moment.position.index <= index) {
    if (backup->mark > pinned.mark || (backup->moment.position.index == index && backup->sums != pinned.sums))
      return true;
    if (checksums_differ(checksum_on_member(source, backup->moment.position.index), backup->last_entry)) return true;
  }
  const raft::LogIndex shared = std::min(index, files.end());
  const uint64_t archived = checksum_in_archive(repository, files, shared);
  return archived != 0 && checksums_differ(checksum_on_member(source, shared), archived);
}

}  // namespace

Status check_same_history(const Source& source, Repository& repository, const ClusterFiles& files) {
  if (files.backups.empty() || !has_diverged(source, repository, files)) return {};
  return Error{ErrorCode::kInvalidArgument,
               fmt::format("{} holds another history of cluster {} than this server has: a data directory was copied, "
                           "or set back to an older state. Back this server up to a new repository",
                           repository.store().location(), files.cluster)};
}

bool HistoryCheck::agrees(const raft::LogEntry& entry, uint64_t checksum) const {
  if (const auto same = entries_.find(entry.index); same != entries_.end()) return same->second.checksum == checksum;
  if (const auto backup = backups_.find(entry.index); backup != backups_.end()) {
    if (checksums_differ(backup->second.last_entry, checksum)) return false;
  }
  if (const auto backup = backups_.find(entry.index - 1); backup != backups_.end()) {
    if (entry.term < backup->second.mark.term) return false;
  }
  // Terms only grow, and each begins with Raft's own entry.
  const auto before = entries_.find(entry.index - 1);
  if (before == entries_.end() || before->second.term == entry.term) return true;
  return before->second.term < entry.term && envelope_bytes(entry).empty();
}

Status HistoryCheck::add_entry(const raft::LogEntry& entry, const LogRange& segment) {
  while (!entries_.empty() && entries_.begin()->first + 1 < segment.first) entries_.erase(entries_.begin());
  const uint64_t checksum = entry_checksum(entry);
  if (!agrees(entry, checksum)) {
    return Error{ErrorCode::kCorruption,
                 fmt::format("two histories of cluster {} are mixed from log entry {} on: a server on a copy or an "
                             "older state of a data directory has written to this repository. Each backup is whole: "
                             "give its time as --at",
                             cluster_, entry.index)};
  }
  entries_[entry.index] = {entry.term, checksum};
  return {};
}

}  // namespace graft::backup
