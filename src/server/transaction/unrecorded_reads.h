#pragma once

// Large reads of a transaction that may write, but has not yet. Most such transactions never do, and then nobody looks
// at their read set. So these reads go to the version on which the transaction began, where they record nothing and may
// use all processors. Before its first write they are run again in the transaction, whose graph is still that version.
// They are deterministic, so the read set is then the one that they would have left.

#include <memory>
#include <vector>

#include "server/statement/result.h"

namespace graft::server {

// Used by one thread at a time, like its transaction.
class UnrecordedReads {
 public:
  // False: keeping the statement would take too much memory.
  bool has_room_for(const Statement& statement, const cypher::PreparedQuery& prepared) const;
  void add(const StatementSetting& setting, std::shared_ptr<const Statement> statement, const StatementResult& result);
  // Runs each as far as it has run, under the time limit and the canceller of `write`. No result may still be running.
  // Error: the transaction has to be rolled back.
  Status record(const graph::GraphTransaction& transaction, const Statement& write);

 private:
  struct Entry {
    StatementSetting setting;  // with the rights that the user had then
    std::shared_ptr<const Statement> statement;
    Prepared prepared;
    std::shared_ptr<const Told> told;
  };
  std::vector<Entry> entries_;
  size_t bytes_ = 0;
};

}  // namespace graft::server
