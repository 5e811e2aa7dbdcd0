#pragma once

// Tracks the database copies in progress on this member. A copy runs on the leader and ends with its statement, so an
// unfinished copy that the leader is not tracking was abandoned, and is dropped. Restores are exempt, because they
// continue under the next leader.

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "graph/access/database_records.h"
#include "graph/write/databases/database_description.h"
#include "graph/write/databases/graph_copy.h"
#include "graph/write/databases/templates.h"

namespace graft::replication {
class ClientWrite;
}

namespace graft::server {

struct SharedServices;

// One copy in progress. The copy counts as running until this object is destroyed or given_up is set.
struct RunningCopy {
  graph::DatabaseNo root = 0;                                     // of the source, which is a database or a snapshot
  std::shared_ptr<const graph::GraphView> source;                 // its past state; null for a copy that shares pages
  std::shared_ptr<const graph::DatabaseDescription> description;  // once the target exists
  std::shared_ptr<const graph::TemplateState> template_state;     // the same; null unless the source is a template
  graph::ReceiptFilter receipts;
  graph::DatabaseNo first_possible_target = 0;
  std::atomic<graph::DatabaseNo> target = 0;  // 0: not known yet
  std::atomic<bool> given_up = false;
};

// Thread-safe.
class RunningCopies : public std::enable_shared_from_this<RunningCopies> {
 public:
  void add(const std::shared_ptr<RunningCopy>& copy);  // call before creating the target database
  // Returns a write that drops all abandoned copies, without checking privileges.
  std::shared_ptr<replication::ClientWrite> cleanup();
  // Submits cleanup() if this member is the leader and a copy was abandoned. Call periodically.
  void sweep(const SharedServices& services);

 private:
  class Cleanup;
  bool fills(graph::DatabaseNo database);
  std::vector<graph::DatabaseRecord> unfinished_copies(const graph::GraphView& view);

  Mutex mutex_;
  std::vector<std::weak_ptr<RunningCopy>> copies_ ABSL_GUARDED_BY(mutex_);
  // No database up to this number is an unfinished copy. Unknown until the leader's first sweep.
  std::optional<graph::DatabaseNo> finished_up_to_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
