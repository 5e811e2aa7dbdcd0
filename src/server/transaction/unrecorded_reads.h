#pragma once

// Defers read-set tracking for the large reads of a transaction that may write but has not written yet. Most such
// transactions never write, and then need no read set. The reads therefore run directly on the transaction's base
// version, untracked and in parallel. Before the first write, record() repeats them inside the transaction. The graph
// is still unchanged and the reads are deterministic, so this yields the read set that they would have produced.

#include <memory>
#include <vector>

#include "server/statement/result.h"

namespace graft::server {

// Used by one thread at a time, like its transaction.
class UnrecordedReads {
 public:
  bool empty() const { return entries_.empty(); }
  // Returns false if keeping the statement would take too much memory.
  bool has_room_for(const Statement& statement, const cypher::PreparedQuery& prepared) const;
  void add(const StatementSetting& setting, std::shared_ptr<const Statement> statement, const StatementResult& result);
  // Repeats each read up to the row that it had reached, under the time limit and canceller of `write`. No result may
  // still be running. After an error the transaction must be rolled back.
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
