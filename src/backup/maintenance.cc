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

Status verify_pages(Repository& repository, const std::vector<Moment>& backups, const OnProgress& progress,
                    HistoryCheck* history, std::vector<std::string>* problems) {
  struct Shared {
    Slice slice;
    std::vector<std::string> backups;  // their times
  };
  std::map<std::string, Shared> slices;  // each is read once
  uint64_t total = 0;
  for (const Moment& backup : backups) {
    const Result<Manifest> manifest = repository.manifest(backup);
    if (!manifest.ok()) {
      problems->push_back(manifest.error().message);
      continue;
    }
    history->add_backup(*manifest);
    for (const Slice& slice : manifest->slices) {
      const auto [at, is_new] =
          slices.try_emplace(fmt::format("{}{}", slice.list, fmt::join(slice.packs, "")), Shared{slice});
      at->second.backups.push_back(time_text(backup.time));
      if (is_new) total += slice.bytes;
    }
  }
  for (const auto& [key, shared] : slices) {
    const Status read = repository.read_pages(shared.slice, [](const PageKey&, const PageOrLink&) { return Status(); });
    if (!read.ok())
      problems->push_back(
          fmt::format("{}; affected backups: {}", read.error().message, fmt::join(shared.backups, ", ")));
    GRAFT_TRY(progress(shared.slice.bytes, total));
  }
  return {};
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

Result<std::vector<std::string>> verify(Repository& repository, const ClusterFiles& files, const OnProgress& progress) {
  std::vector<std::string> problems;
  HistoryCheck history(files.cluster);
  GRAFT_TRY(verify_pages(repository, files.backups, progress, &history, &problems));
  Status one_history;
  for (const LogRange& segment : files.segments) {
    const Result<std::vector<raft::LogEntry>> entries = repository.entries(segment);
    if (!entries.ok()) {
      problems.push_back(entries.error().message);
      continue;
    }
    for (const raft::LogEntry& entry : *entries) {
      if (one_history.ok()) one_history = history.add_entry(entry, segment);
    }
  }
  if (!one_history.ok()) problems.push_back(one_history.error().message);
  for (const LogRange& gap : files.gaps()) problems.push_back(describe_gap(gap));
  return problems;
}

}  // namespace graft::backup
