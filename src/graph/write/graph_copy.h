#pragma once

// Copies a graph into an empty database, with its ids, in many short transactions.
//
// Data need not fit its typed schemas: a node may lose a label that a relationship's schema asks for, and a change of
// fields may be half done. So these come last, and are not checked. A constraint, index or schema that the source has
// not finished is finished in the copy if the data fits it, and otherwise left out, as the source would drop it.

#include <cstdint>
#include <functional>

#include "graph/write/transaction.h"

namespace graft::graph {

struct CopyPosition {
  enum class Phase : uint8_t {
    kLabels,
    kTypes,
    kKeys,
    kIndexes,  // and constraints
    kNodes,
    kRelationships,
    kReceipts,
    kSchemas,
    kUnfinishedSchemas,
    kDone
  };
  Phase phase = Phase::kLabels;
  uint64_t next = 0;  // token or entity
  size_t schema = 0;  // kUnfinishedSchemas: the one that `next` belongs to
  std::optional<Receipt> last_receipt;
};

// Copies the next few hundred entities, and returns where to continue. source: the same in all steps, unrestricted.
// Errors: those of the changes.
using ReceiptFilter = std::function<bool(Receipt*)>;  // may change the receipt; false leaves it out
Result<CopyPosition> copy_step(const GraphView& source, CopyPosition from, GraphTransaction& target,
                               const ReceiptFilter& filter = nullptr);

}  // namespace graft::graph
