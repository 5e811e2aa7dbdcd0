#pragma once

// A trigger is an orphan if its owner cannot run it. An orphaned `before` trigger refuses all writes, so the command
// that makes an orphan has to say so.

#include <map>

#include "graph/catalog/stored_statement.h"
#include "server/statement/statement.h"

namespace graft::server {

// Knows the triggers of all graphs, so that a command need not read each graph's catalog. Thread-safe.
class OrphanWatch {
 public:
  using Triggers = std::map<graph::DatabaseNo, std::vector<graph::StoredStatementPtr>>;

  // Keeps the version's roots alive: call regularly while this member leads, and forget() afterwards.
  void follow(const storage::VersionRef& version);
  void forget();
  Triggers triggers_in(const storage::VersionRef& version) const;  // without stopped ones

 private:
  struct Index {
    storage::RootMap roots;
    Triggers triggers;
    void update(const storage::VersionRef& version);
  };
  mutable Mutex mutex_;
  Index index_ ABSL_GUARDED_BY(mutex_);
};

// Call after a write. Tells the client and the log of the orphans that the transaction of the view has made.
void warn_of_orphans(const StatementSetting& setting, const Statement& statement, const cypher::PreparedQuery& query,
                     const graph::GraphView& written);
// The same for the committed databases with a number above `last_old`.
void warn_of_copied_orphans(const StatementSetting& setting, const Statement& statement, graph::DatabaseNo last_old);

}  // namespace graft::server
