#pragma once

// Builds new indexes and validates new rules over large existing data, in the background. The leader proposes the work
// in slices. The catalog and the index's progress record the remaining work, so a leader change, checkpoint or snapshot
// midway needs no special handling.
//
//   index:  built in slices on the lane, each a change set "the next n entities". Every replica builds the same part at
//           the same log position, with the same outcome: online or failed. n adapts to the lane time per slice.
//           An outdated full-text index is rebuilt in the same way (graph/search/analysis_version.h).
//   rule:   enforced for writes from its own log position on. So a scan of any version from then on, beside the lane,
//           shows whether the existing data satisfies it. The verdict is a change set.

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/role_handle.h"
#include "graph/write/transaction.h"
#include "replication/commit/chain.h"
#include "replication/commit/requests.h"
#include "replication/commit/stepped/slice_driver.h"

namespace graft::replication {

class SchemaBuilder {
 public:
  static constexpr uint64_t kCheckedAtOnce = 4096;
  static constexpr env::Duration kForever = env::Duration::max();

  SchemaBuilder(Chain& chain, Lane& lane, SliceDriver& slices, env::RoleHandle background, const env::Clock& clock,
                uint64_t max_in_slice);

  // Apply role; whenever `applied` has moved.
  void on_applied(const AppliedPoint& point);
  // Calls back when all tasks have succeeded in the state that this member has applied, when one has failed, or at the
  // deadline (monotonic time; kForever). `interruption` (may be null) is polled: an error ends the wait with its code,
  // and the leader drops the schema objects that the waiter has created, unless another statement has joined their
  // builds. The tasks are of one database. Any role.
  void await(std::vector<graph::SchemaTask> tasks, env::Duration deadline, Requester::Interruption interruption,
             std::function<void(Status)> done);
  void on_tick();                    // any role
  void abandon(const Error& error);  // the node stops

 private:
  class Build;
  struct Waiter {
    std::vector<graph::SchemaTask> tasks;
    env::Duration deadline;
    Requester::Interruption interruption;
    std::function<void(Status)> done;
  };
  void drop(const std::vector<graph::SchemaTask>& tasks);
  bool look_at(const graph::GraphView& records, const storage::VersionRef& version, bool anyway);
  void start_builds();
  void remember_failure(const graph::SchemaTask& task, std::string why);
  // Returns nullopt while some tasks are still running.
  std::optional<Status> outcome_locked(const storage::VersionRef& version,
                                       const std::vector<graph::SchemaTask>& tasks) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool is_joined_locked(const graph::SchemaTask& task) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void settle(const storage::VersionRef& version);

  Chain& chain_;
  Lane& lane_;
  SliceDriver& slices_;
  env::RoleHandle background_;
  const env::Clock& clock_;
  const uint64_t max_in_slice_;

  // apply role
  storage::RootMap seen_roots_;
  std::unordered_map<graph::DatabaseNo, Sum128> seen_catalogs_;  // their hashes; absent: an empty one
  std::string seen_analysis_;                                    // the records on which rebuilds depend

  mutable Mutex mutex_;
  std::set<graph::DatabaseNo> with_work_ ABSL_GUARDED_BY(mutex_);
  std::vector<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, std::string> failures_ ABSL_GUARDED_BY(mutex_);  // reason per failed task, if seen here
  std::optional<Error> abandoned_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
