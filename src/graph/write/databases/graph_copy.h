#pragma once

// Copies a graph into an empty database in many short transactions, preserving ids.
//
// Typed schemas are copied last and without validation, because existing data may violate them: a node may have lost a
// label that a relationship's schema requires, or a change of fields may be half done. A constraint, index or schema
// that the source is still building is completed in the copy if the data satisfies it. Otherwise it is omitted, just as
// the source would drop it.

#include <cstdint>
#include <functional>

#include "graph/catalog/stored_statement.h"
#include "graph/write/transaction.h"

namespace graft::graph {

struct CopyPosition {
  enum class Phase : uint8_t {
    kLabels,
    kTypes,
    kKeys,
    kIndexes,  // indexes, constraints and stored statements
    kNodes,
    kRelationships,
    kReceipts,
    kSchemas,
    kUnfinishedSchemas,
    kDone
  };
  Phase phase = Phase::kLabels;
  uint64_t next = 0;  // the next token id or entity id to copy
  size_t schema = 0;  // in kUnfinishedSchemas: the index of the schema being validated
  std::optional<Receipt> last_receipt;
};

// copy_step() copies the next batch of entities, and returns the position at which to continue. `source` must be the
// same unrestricted view in all steps. Errors of writes to `target` are passed on.
using ReceiptFilter = std::function<bool(Receipt*)>;  // may change the receipt; false leaves it out
using StatementFilter = StoredStatementPtr (*)(const GraphView& source, const StoredStatementPtr&);
Result<CopyPosition> copy_step(const GraphView& source, CopyPosition from, GraphTransaction& target,
                               const ReceiptFilter& filter = nullptr, StatementFilter statement_filter = nullptr);

}  // namespace graft::graph
