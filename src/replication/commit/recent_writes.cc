#include "replication/commit/recent_writes.h"

#include <algorithm>

#include "replication/commit/commit_errors.h"

namespace graft::replication {

void RecentWrites::seal_batch(storage::VersionNo version, env::Duration now) {
  MutexLock lock(mutex_);
  GRAFT_CHECK(sealed_.empty() || sealed_.back().version < version);
  uint64_t bytes = memory_.bytes();
  for (Commit& commit : batch_) {
    bytes += commit.write_set.heap_bytes();
    sealed_.push_back(Sealed{version, now, std::move(commit)});
  }
  batch_.clear();
  forget_locked(now, bytes);
}

void RecentWrites::forget_unneeded(env::Duration now) {
  MutexLock lock(mutex_);
  forget_locked(now, memory_.bytes());
}

// `bytes` is the memory of all sealed write sets.
void RecentWrites::forget_locked(env::Duration now, uint64_t bytes) {
  const storage::VersionNo oldest_base = forks_.oldest_base();
  const auto unneeded = [&](const Sealed& sealed) {
    return now - sealed.at > kAlwaysKept && sealed.version <= oldest_base;
  };
  while (!sealed_.empty() && (unneeded(sealed_.front()) || sealed_.size() > kMaxCommits || bytes > memory_.limit())) {
    const Commit& oldest = sealed_.front().commit;
    floors_[oldest.database] = sealed_.front().version;
    if (oldest.write_set.has_written_system_records()) records_floor_ = sealed_.front().version;
    bytes -= oldest.write_set.heap_bytes();
    sealed_.pop_front();
  }
  memory_.force(bytes);
}

Status RecentWrites::validate(const graph::ReadSet& read_set, storage::VersionNo base,
                              graph::DatabaseNo database) const {
  MutexLock lock(mutex_);
  const auto floor = floors_.find(database);
  const bool read_records = read_set.has_read_system_records();
  const auto is_in_the_way = [&](const Commit& commit) {
    if (commit.database == database) return conflicts(read_set, commit.write_set);
    return read_records && commit.write_set.has_written_system_records();
  };
  if (base < (floor == floors_.end() ? since_ : floor->second) || (read_records && base < records_floor_)) {
    return Error{ErrorCode::kConflict, "the transaction is too old to be checked against the writes since it began"};
  }
  auto later =
      std::upper_bound(sealed_.begin(), sealed_.end(), base,
                       [](storage::VersionNo version, const Sealed& sealed) { return version < sealed.version; });
  for (auto it = later; it != sealed_.end(); ++it) {
    if (is_in_the_way(it->commit)) return conflict_error();
  }
  if (std::ranges::any_of(batch_, is_in_the_way)) return conflict_error();
  return {};
}

bool RecentWrites::forgets_soon(storage::VersionNo base) const {
  MutexLock lock(mutex_);
  const auto later = static_cast<size_t>(sealed_.end() - std::ranges::upper_bound(sealed_, base, {}, &Sealed::version));
  return later > kMaxCommits / 2 || (later != 0 && memory_.bytes() / sealed_.size() * later > memory_.limit() / 2);
}

storage::VersionNo RecentWrites::collect(storage::VersionNo after, graph::DatabaseNo database,
                                         graph::WriteSet* all) const {
  MutexLock lock(mutex_);
  const auto add = [&](const Commit& commit) {
    if (commit.database == database) all->add(commit.write_set);
  };
  for (auto it = sealed_.rbegin(); it != sealed_.rend() && it->version > after; ++it) add(it->commit);
  std::ranges::for_each(batch_, add);
  return sealed_.empty() ? after : std::max(after, sealed_.back().version);
}

}  // namespace graft::replication
