#pragma once

// Restores one database into a running cluster (server/admin/restore_procedures.h). Each call is repeated after a
// change of leader.

#include <functional>
#include <string>

#include "graph/access/database_records.h"
#include "graph/erasure/origins.h"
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
  // Completes the restore, and returns the database's name as stored. Unless the database replaces another, it gets the
  // options and states of `source`. It inherits `denials` (graph::encode_denials), and the denials that a database with
  // the name of `source` has in the cluster.
  Result<std::string> finish(const graph::DatabaseRecord& source, const graph::Lineage& lineage,
                             const std::string& denials);
  // An alternative to finish(): runs `check` and replaces the database in one transaction. `check` reads the old
  // database through `client`.
  Status finish_if(Client& client, const std::function<Status()>& check);

 private:
  Status learn_names(const std::string& given);

  Client client_;
  const bool replace_;
  std::string unfinished_, replaced_;  // names
  graph::Value id_;                    // identifies the restore in progress; null if there is none
};

}  // namespace graft::tools
