#pragma once

#include <functional>
#include <memory>
#include <string>

#include "graph/write/transaction.h"
#include "replication/commit/envelope.h"

namespace graft::replication {

// Writes to several databases in one fork. Only one database has an open GraphTransaction at a time.
class ForkWriter {
 public:
  // Returns an allocator that outlives this writer.
  using Ids = std::function<graph::IdAllocator&(graph::DatabaseNo)>;
  ForkWriter(std::unique_ptr<storage::Fork> fork, Ids ids);
  // For changes that assign no ids, such as those of replay().
  explicit ForkWriter(std::unique_ptr<storage::Fork> fork);

  // Returns the transaction for `database`. Switching databases ends the previous transaction and its savepoints.
  graph::GraphTransaction& in(graph::DatabaseNo database);
  const graph::GraphTransaction* current() const { return transaction_.get(); }  // null before the first in()
  const storage::Fork& fork() const { return fork_; }

  // Applies an entry's change sets, each to its database, without checks. Discard the writer after an error.
  Status replay(const Envelope& envelope);
  std::unique_ptr<storage::Fork> release_fork();

 private:
  const storage::Fork& fork_;
  std::unique_ptr<graph::IdAllocator> unused_ids_;
  Ids ids_;
  std::unique_ptr<storage::Fork> idle_;  // owns the fork while there is no transaction
  std::unique_ptr<graph::GraphTransaction> transaction_;
};

}  // namespace graft::replication
