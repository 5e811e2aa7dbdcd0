#pragma once

#include <functional>
#include <memory>
#include <string>

#include "graph/write/transaction.h"
#include "replication/commit/envelope.h"

namespace graft::replication {

// Writes to any of the databases of one fork, through a GraphTransaction for one of them at a time.
class ForkWriter {
 public:
  // Returns an allocator that outlives this writer.
  using Ids = std::function<graph::IdAllocator&(graph::DatabaseNo)>;
  ForkWriter(std::unique_ptr<storage::Fork> fork, Ids ids);
  // For changes that assign no ids, such as those of replay().
  explicit ForkWriter(std::unique_ptr<storage::Fork> fork);

  // Ends the transaction of another database, with its savepoints.
  graph::GraphTransaction& in(graph::DatabaseNo database);
  const graph::GraphTransaction* current() const { return transaction_.get(); }  // null: there is none yet
  const storage::Fork& fork() const { return fork_; }

  // Applies an entry's change sets, each to its database, without checks. Discard the writer after an error.
  Status replay(const Envelope& envelope);
  std::unique_ptr<storage::Fork> release_fork();

 private:
  const storage::Fork& fork_;
  std::unique_ptr<graph::IdAllocator> unused_ids_;
  Ids ids_;
  std::unique_ptr<storage::Fork> idle_;  // unless the transaction has it
  std::unique_ptr<graph::GraphTransaction> transaction_;
};

}  // namespace graft::replication
