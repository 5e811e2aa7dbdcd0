#pragma once

// Builds and caches past states of databases (docs/develop/history.md). Building a state takes time proportional to all
// changes since then. A state's pages are charged to its database's query memory. Thread-safe.

#include <memory>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "env/memory/memory_pool.h"
#include "graph/read/view.h"

namespace graft::server {

struct Statement;
struct StatementSetting;
class PastVersion;

class PastVersions {
 public:
  using View = std::shared_ptr<const graph::GraphView>;  // unrestricted

  // Returns setting.database as of the chosen moment. `present` must be bound to that database. Call on a worker; the
  // statement's limits apply. A relative moment counts from `now`.
  Result<View> at(const StatementSetting& setting, const Statement& statement, const storage::VersionRef& present,
                  env::Duration now);

  // Evicts states that have been idle for kKeptFor, or whose memory pool is more than half full. Returns the evicted
  // states, because freeing them may take long.
  std::vector<View> take_unused(env::Duration now);
  std::vector<View> close();  // evicts all states, and disables the cache

 private:
  static constexpr size_t kMaxKept = 4;
  static constexpr env::Duration kKeptFor = std::chrono::seconds(30);

  struct Key {
    graph::DatabaseNo database;
    uint64_t tx;  // the txId; for a snapshot, its root number
    bool snapshot;
    Sum128 system;  // the checksum of the system records, which a past state takes from the present
    size_t labels;  // the number of labels, which a past state also takes from the present, for access rules
    bool operator==(const Key&) const = default;
  };
  struct Kept {
    Key key;
    std::shared_ptr<PastVersion> past;
    env::Duration used;
  };
  std::shared_ptr<PastVersion> find(const Key& key, env::Duration now);
  void keep(Kept made);

  Mutex mutex_;
  std::vector<Kept> kept_ ABSL_GUARDED_BY(mutex_);
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

// Whether the memory pool of a database, or the pool of all statements, has no room for past states that nobody reads.
bool is_half_full(const env::MemoryPool& pool);

// Restricts `all` to the data that the setting's user may see. The result keeps `all` alive. A view of the past must be
// the pointer that PastVersions::at returned, or a copy of that pointer.
PastVersions::View visible_part(PastVersions::View all, const StatementSetting& setting);

// Like PastVersions::at, but can spill to disk. The returned view is not thread-safe.
Result<PastVersions::View> past_for_copy(const StatementSetting& setting, const Statement& statement,
                                         const storage::VersionRef& present);

}  // namespace graft::server
