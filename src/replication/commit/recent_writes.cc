#include "replication/commit/recent_writes.h"

#include <algorithm>

namespace graft::replication {
namespace {

Error conflict_error() {
  return Error{ErrorCode::kConflict,
               "the transaction read what another one has changed since; it was rolled back and may be run again"};
}

}  // namespace

void RecentWrites::seal_batch(storage::VersionNo version, env::Duration now) {
  GRAFT_CHECK(sealed_.empty() || sealed_.back().version < version);
  for (graph::WriteSet& write_set : batch_) {
    sealed_bytes_ += write_set.heap_bytes();
    sealed_.push_back(Sealed{version, now, std::move(write_set)});
  }
  batch_.clear();
  const storage::VersionNo oldest_base = forks_.oldest_base();
  const auto unneeded = [&](const Sealed& sealed) {
    return now - sealed.at > kAlwaysKept && sealed.version <= oldest_base;
  };
  while (!sealed_.empty() && (unneeded(sealed_.front()) || sealed_.size() > kMaxCommits || sealed_bytes_ > kMaxBytes)) {
    floor_ = sealed_.front().version;
    sealed_bytes_ -= sealed_.front().write_set.heap_bytes();
    sealed_.pop_front();
  }
}

Status RecentWrites::validate(const graph::ReadSet& read_set, storage::VersionNo base) const {
  if (base < floor_) {
    return Error{ErrorCode::kConflict,
                 "the transaction is too old to be checked against the writes since it began; it was rolled back and "
                 "may be run again"};
  }
  auto later =
      std::upper_bound(sealed_.begin(), sealed_.end(), base,
                       [](storage::VersionNo version, const Sealed& sealed) { return version < sealed.version; });
  for (auto it = later; it != sealed_.end(); ++it) {
    if (conflicts(read_set, it->write_set)) return conflict_error();
  }
  for (const graph::WriteSet& write_set : batch_) {
    if (conflicts(read_set, write_set)) return conflict_error();
  }
  return {};
}

}  // namespace graft::replication
