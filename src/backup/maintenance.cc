#include "backup/maintenance.h"

#include <algorithm>
#include <map>
#include <unordered_set>

#include <fmt/format.h>

#include "backup/history_check.h"
#include "backup/lease.h"

namespace graft::backup {
namespace {

Result<std::vector<std::string>> unused_blobs(Repository& repository, const std::vector<Moment>& kept) {
  std::unordered_set<std::string> used;
  for (const Moment& backup : kept) {
    GRAFT_TRY_ASSIGN(const Manifest manifest, repository.manifest(backup));
    for (const Slice& slice : manifest.slices) {
      used.insert(slice.list);
      used.insert(slice.packs.begin(), slice.packs.end());
    }
  }
  GRAFT_TRY_ASSIGN(std::vector<std::string> blobs, repository.blobs());
  std::erase_if(blobs, [&](const std::string& blob) { return used.contains(blob); });
  return blobs;
}

Result<std::vector<LogRange>> unused_segments(Repository& repository, const std::vector<Moment>& kept) {
  GRAFT_TRY_ASSIGN(std::vector<LogRange> segments, repository.segments());
  std::erase_if(segments, [&](const LogRange& segment) {
    return std::ranges::any_of(kept, [&](const Moment& backup) {
      return backup.position.cluster == segment.cluster && backup.position.index < segment.last;
    });
  });
  return segments;
}

struct PageFault {
  std::string message;
  std::vector<Moment> backups;  // that need the file
  bool is_shared = false;       // the message does not name the backups
};

Result<std::vector<PageFault>> verify_pages(Repository& repository, const std::vector<Moment>& backups,
                                            const OnProgress& progress, HistoryCheck* history) {
  struct Shared {
    Slice slice;
    std::vector<Moment> backups;
  };
  std::vector<PageFault> faults;
  std::map<std::string, Shared> slices;  // each is read once
  uint64_t total = 0;
  for (const Moment& backup : backups) {
    const Result<Manifest> manifest = repository.manifest(backup);
    if (!manifest.ok()) {
      faults.push_back({manifest.error().message, {backup}});
      continue;
    }
    history->add_backup(*manifest);
    for (const Slice& slice : manifest->slices) {
      const auto [at, is_new] =
          slices.try_emplace(fmt::format("{}{}", slice.list, fmt::join(slice.packs, "")), Shared{slice});
      at->second.backups.push_back(backup);
      if (is_new) total += slice.bytes;
    }
  }
  for (const auto& [key, shared] : slices) {
    const Status read = repository.read_pages(shared.slice, [](const PageKey&, const PageOrLink&) { return Status(); });
    if (!read.ok()) faults.push_back({read.error().message, shared.backups, true});
    GRAFT_TRY(progress(shared.slice.bytes, total));
  }
  return faults;
}

bool has_backup(const ClusterFiles& files, const Moment& backup) {
  return std::ranges::count(files.backups, backup_name(backup), backup_name) != 0;
}

bool has_segment(const ClusterFiles& files, const LogRange& segment) {
  return std::ranges::any_of(files.segments, [&](const LogRange& other) {
    return other.first == segment.first && other.last == segment.last;
  });
}

// Pruning removes a backup's manifest before its other files.
void report_page_faults(const std::vector<PageFault>& faults, const ClusterFiles& afterwards,
                        std::vector<std::string>* problems) {
  for (const PageFault& fault : faults) {
    std::vector<std::string> affected;
    for (const Moment& backup : fault.backups) {
      if (has_backup(afterwards, backup)) affected.push_back(time_text(backup.time));
    }
    if (affected.empty()) continue;
    problems->push_back(fault.is_shared
                            ? fmt::format("{}; affected backups: {}", fault.message, fmt::join(affected, ", "))
                            : fault.message);
  }
}

// A listing that meets pruning or archiving may show a gap that never was. No later listing shows that gap again.
void report_gaps(const ClusterFiles& before, const ClusterFiles& afterwards, std::vector<std::string>* problems) {
  const std::vector<LogRange> earlier = before.gaps();
  for (const LogRange& gap : afterwards.gaps()) {
    const auto overlaps = [&](const LogRange& other) { return other.first <= gap.last && gap.first <= other.last; };
    if (std::ranges::any_of(earlier, overlaps)) problems->push_back(describe_gap(gap));
  }
}

}  // namespace

Result<size_t> prune(Repository& repository, const std::string& cluster, size_t keep, const env::Clock& clock,
                     env::Random& random, const OnProgress& progress) {
  GRAFT_CHECK(keep > 0);
  Lease lease(repository, Lease::Kind::kPrune, clock, random);
  GRAFT_TRY(lease.acquire());
  GRAFT_TRY_ASSIGN(std::vector<Moment> backups, repository.backups());
  // The newest first, by the log: a clock may have been wrong.
  std::ranges::sort(backups, std::greater(),
                    [](const Moment& backup) { return std::pair(backup.position.index, backup.time); });
  std::vector<Moment> kept, expired;
  size_t own = 0;
  for (const Moment& backup : backups)
    (backup.position.cluster == cluster && ++own > keep ? expired : kept).push_back(backup);
  GRAFT_TRY_ASSIGN(const std::vector<std::string> blobs, unused_blobs(repository, kept));
  GRAFT_TRY_ASSIGN(const std::vector<LogRange> segments, unused_segments(repository, kept));
  const auto remove_all = [&](const auto& files, auto remove) -> Status {
    for (const auto& file : files) {
      GRAFT_TRY(progress(0, 0));
      GRAFT_TRY(lease.renew());
      GRAFT_TRY((repository.*remove)(file));
    }
    return {};
  };
  GRAFT_TRY(remove_all(expired, &Repository::remove_backup));  // first, so that any listed backup is complete
  GRAFT_TRY(remove_all(blobs, &Repository::remove_blob));
  GRAFT_TRY(remove_all(segments, &Repository::remove_segment));
  return expired.size();
}

Result<std::vector<std::string>> verify(Repository& repository, ClusterFiles* files, const OnProgress& progress) {
  HistoryCheck history(files->cluster);
  GRAFT_TRY_ASSIGN(const std::vector<PageFault> faults, verify_pages(repository, files->backups, progress, &history));
  std::vector<std::pair<LogRange, std::string>> unreadable;
  Status one_history;
  for (const LogRange& segment : files->segments) {
    const Result<std::vector<raft::LogEntry>> entries = repository.entries(segment);
    if (!entries.ok()) {
      unreadable.emplace_back(segment, entries.error().message);
      continue;
    }
    for (const raft::LogEntry& entry : *entries) {
      if (one_history.ok()) one_history = history.add_entry(entry, segment);
    }
  }

  GRAFT_TRY_ASSIGN(const std::vector<ClusterFiles> clusters, list_clusters(repository));
  const ClusterFiles afterwards = files_of(clusters, files->cluster);
  if (afterwards.backups.empty() && !files->backups.empty())  // pruning always keeps one
    return std::vector<std::string>{"all backups were removed during the check"};
  std::vector<std::string> problems;
  report_page_faults(faults, afterwards, &problems);
  for (const auto& [segment, message] : unreadable) {
    if (has_segment(afterwards, segment)) problems.push_back(message);
  }
  if (!one_history.ok()) problems.push_back(one_history.error().message);
  report_gaps(*files, afterwards, &problems);
  std::erase_if(files->backups, [&](const Moment& backup) { return !has_backup(afterwards, backup); });
  return problems;
}

}  // namespace graft::backup
