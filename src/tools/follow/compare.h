#pragma once

#include <deque>

#include "tools/follow/spool.h"
#include "tools/follow/statements.h"

namespace graft::tools::follow {

struct TableDifference {
  std::deque<uint64_t> inserts, updates, deletes;  // handles of spooled rows
};

// Makes the mapped part of the graph equal to the tables that `reader` sees, whatever the graph holds, and prints the
// counts. Writes only the differences. Memory grows with the graph's rows of the largest table.
class Comparison {
 public:
  Comparison(const Model& model, env::SqlConnection& reader, std::string scratch)
      : model_(model), reader_(reader), scratch_(std::move(scratch)) {}

  // After a rollback, a further call reuses the differences. The server would not make other writers wait for a
  // transaction that pauses to read the source.
  Status repair(const RunStatement& run);

 private:
  Status write(const FollowedTable& table, const TableDifference& difference, const RunStatement& run);

  const Model& model_;
  env::SqlConnection& reader_;
  const std::string scratch_;
  std::unique_ptr<Spool> spool_;
  std::map<const FollowedTable*, TableDifference> differences_;
};

}  // namespace graft::tools::follow
