#pragma once

// Restores one database into a running cluster (server/admin/restore_procedures.h). Each call is repeated after a
// change of leader.

#include <functional>
#include <string>

#include "graph/erasure/origins.h"
#include "graph/write/databases/database_description.h"
#include "replication/recovery/seed.h"
#include "tools/client/client.h"

namespace graft::tools {

class DatabaseRestore {
 public:
  DatabaseRestore(Client client, bool replace) : client_(std::move(client)), replace_(replace) {}
  ~DatabaseRestore();  // drops the partly restored database, if there is one
  DatabaseRestore(const DatabaseRestore&) = delete;
  DatabaseRestore& operator=(const DatabaseRestore&) = delete;

  Status begin(const std::string& name);
  // The name (never an alias) of the database that will be replaced. Empty if no database is replaced.
  const std::string& replaced() const { return replaced_; }
  // Copies the database `source` within `scratch`, and sends the change sets of that copy to the cluster.
  Status send(replication::SeedWriter& scratch, graph::DatabaseNo source);
  // Makes a database that replaces no other read-only or stopped, if `source` is so.
  Status copy_state(const graph::DatabaseRecord& source);
  // Completes the restore, and returns the database's name as stored. A database that replaces another keeps the
  // options of that one. Besides the description's denials, it inherits those that the description's source has in the
  // cluster. `check` may read the replaced database through `session`, in the transaction that replaces it.
  Result<std::string> finish(const graph::DatabaseDescription& description, const graph::Lineage& lineage,
                             Client* session = nullptr, const std::function<Status()>& check = nullptr);

 private:
  Status learn_names(const std::string& given);

  Client client_;
  const bool replace_;
  std::string unfinished_, replaced_;  // names
  graph::Value id_;                    // identifies the restore in progress; null if there is none
};

}  // namespace graft::tools
