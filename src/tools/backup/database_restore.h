#pragma once

// Restores one database into a running cluster (server/admin/restore_procedures.h). Each call is repeated after a
// change of leader.

#include <string>

#include "graph/access/database_records.h"
#include "replication/recovery/seed.h"
#include "tools/client/client.h"

namespace graft::tools {

class DatabaseRestore {
 public:
  DatabaseRestore(Client client, bool replace) : client_(std::move(client)), replace_(replace) {}
  ~DatabaseRestore();  // drops what is unfinished
  DatabaseRestore(const DatabaseRestore&) = delete;
  DatabaseRestore& operator=(const DatabaseRestore&) = delete;

  Status begin(const std::string& name);
  // scratch: holds the source, and gets a copy of it, whose change sets are sent.
  Status send(replication::SeedWriter& scratch, graph::DatabaseNo source);
  // options: for a database that replaces none. Returns its name as stored.
  Result<std::string> finish(const graph::DatabaseOptions& options);

 private:
  Client client_;
  const bool replace_;
  std::string name_;
  graph::Value id_;  // null: nothing is unfinished
};

}  // namespace graft::tools
