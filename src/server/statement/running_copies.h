#pragma once

// The copies of databases that this member is making. A copy runs on the leader and ends with its statement, so an
// unfinished one that the leader does not know is abandoned, and is dropped. A restore is none of these: it goes on
// with the next leader.

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "graph/access/database_records.h"
#include "graph/write/graph_copy.h"

namespace graft::replication {
class ClientWrite;
}

namespace graft::server {

struct SharedServices;

// Counts as running for as long as it exists.
struct RunningCopy {
  std::shared_ptr<const graph::GraphView> source;
  std::optional<graph::DatabaseNo> root;  // in place of that: see cypher::DatabaseCopy
  std::string source_name;
  graph::ReceiptFilter receipts;
  graph::DatabaseNo first_possible_target = 0;
  std::atomic<graph::DatabaseNo> target = 0;  // 0: not known yet
  std::atomic<bool> given_up = false;
};

// Thread-safe.
class RunningCopies : public std::enable_shared_from_this<RunningCopies> {
 public:
  void add(const std::shared_ptr<RunningCopy>& copy);  // before its target is created
  // Drops all abandoned copies, whoever may drop databases.
  std::shared_ptr<replication::ClientWrite> cleanup();
  // Submits a cleanup if this member leads and there is need. Call periodically.
  void sweep(const SharedServices& services);

 private:
  class Cleanup;
  bool fills(graph::DatabaseNo database);

  Mutex mutex_;
  std::vector<std::weak_ptr<RunningCopy>> copies_ ABSL_GUARDED_BY(mutex_);
  std::optional<Sum128> clean_records_ ABSL_GUARDED_BY(mutex_);  // the sum of system records with no unfinished copy
};

}  // namespace graft::server
