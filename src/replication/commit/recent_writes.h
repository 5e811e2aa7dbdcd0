#pragma once

#include <deque>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "graph/read/read_set.h"
#include "replication/commit/open_forks.h"
#include "storage/types.h"

namespace graft::replication {

// Recent write sets, against which the read sets of committing transactions are validated. Lane role; one per
// leadership.
class RecentWrites {
 public:
  static constexpr env::Duration kAlwaysKept = std::chrono::seconds(5);  // for forks that are about to begin
  static constexpr size_t kMaxCommits = 200'000;
  static constexpr size_t kMaxBytes = 256 << 20;

  // forks: outlives this.
  RecentWrites(storage::VersionNo since, const OpenForks& forks) : forks_(forks), floor_(since) {}

  // Adds a commit of the current batch.
  void add(graph::WriteSet write_set) { batch_.push_back(std::move(write_set)); }
  void drop_batch() { batch_.clear(); }
  void seal_batch(storage::VersionNo version, env::Duration now);

  // kConflict: something in the read set, read from version `base`, has been written since.
  Status validate(const graph::ReadSet& read_set, storage::VersionNo base) const;

 private:
  struct Sealed {
    storage::VersionNo version;
    env::Duration at;
    graph::WriteSet write_set;
  };
  const OpenForks& forks_;
  storage::VersionNo floor_;  // all writes after this version are here
  std::deque<Sealed> sealed_;
  size_t sealed_bytes_ = 0;
  std::vector<graph::WriteSet> batch_;
};

}  // namespace graft::replication
