#pragma once

// Restores one database into a running cluster (server/admin/restore_procedures.h). Each call is repeated after a
// change of leader.

#include <functional>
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
  // The own name of the database that will be replaced; empty: there is none.
  const std::string& replaced() const { return replaced_; }
  // scratch: holds the source, and gets a copy of it, whose change sets are sent.
  Status send(replication::SeedWriter& scratch, graph::DatabaseNo source);
  // A database that replaces none gets the options and states of `source`. Returns its name as stored.
  Result<std::string> finish(const graph::DatabaseRecord& source);
  // Instead: replaces the database in one transaction with `check`, which reads it through `client`.
  Status finish_if(Client& client, const std::function<Status()>& check);

 private:
  Status learn_names(const std::string& given);

  Client client_;
  const bool replace_;
  std::string unfinished_, replaced_;  // names
  graph::Value id_;                    // null: nothing is unfinished
};

}  // namespace graft::tools
