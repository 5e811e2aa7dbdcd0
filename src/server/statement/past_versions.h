#pragma once

// Versions of databases as they were (docs/history.md). Making one takes time in proportion to all that has changed
// since, so they are kept for a while. Their pages count as memory of their database's queries. Thread-safe.

#include <memory>
#include <vector>

#include "base/mutex.h"
#include "env/clock.h"
#include "graph/read/view.h"

namespace graft::server {

struct Statement;
struct StatementSetting;
class PastVersion;

class PastVersions {
 public:
  using View = std::shared_ptr<const graph::GraphView>;  // unrestricted

  // The setting's database at its moment. present: bound to that database. On a worker, under the statement's limits.
  Result<View> at(const StatementSetting& setting, const Statement& statement, const storage::VersionRef& present);

  // These return what is no longer kept, which may take long to free. Unused are also those in a pool that is half
  // full: running statements need the room more.
  std::vector<View> take_unused(env::Duration now);
  std::vector<View> close();  // nothing is kept from now on

 private:
  static constexpr size_t kMaxKept = 4;
  static constexpr env::Duration kKeptFor = std::chrono::seconds(30);

  struct Key {
    graph::DatabaseNo database;
    uint64_t tx;  // of a snapshot: the number of its root
    bool snapshot;
    Sum128 system;  // a version shows the users and databases of the one that it was made from
    size_t labels;  // and knows its labels, by which rules may hide nodes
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

// What the setting's user may see of a view. Keeps it alive. A view of the past must be a result of PastVersions::at,
// or a copy of that pointer.
PastVersions::View visible_part(PastVersions::View all, const StatementSetting& setting);

// The setting's moment of the history, for one thread at a time. Unlike PastVersions::at, this spills to disk.
Result<PastVersions::View> past_for_copy(const StatementSetting& setting, const Statement& statement,
                                         const storage::VersionRef& present);

}  // namespace graft::server
