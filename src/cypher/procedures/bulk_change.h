#pragma once

// A change of a label or relationship type that affects every entity with it. A server runs it as a series of short
// transactions, so that others do not have to wait. In an explicit transaction it is part of that. The series may end
// after any of them, so the same call must be able to finish the work from every state in between.

#include <cstdint>
#include <memory>
#include <vector>

#include "base/result.h"
#include "graph/value/value.h"
#include "graph/write/mutations.h"

namespace graft::cypher {

class BulkChange {
 public:
  virtual ~BulkChange() = default;
  // Each phase begins with a change of the schema and may then visit every entity. All throw QueryError.
  virtual size_t phases() const = 0;
  virtual bool begin(size_t phase, graph::GraphMutations& transaction) const = 0;               // true: visits follow
  virtual bool visit(size_t phase, graph::GraphMutations& transaction, uint64_t id) const = 0;  // true: changed
  // Called after a visit has failed: undoes changes of the schema that should not stay.
  virtual void give_up(graph::GraphMutations&) const {}
  virtual uint64_t entities_at_once() const { return 1000; }

  graph::EntityKind entity = graph::EntityKind::kNode;
  uint32_t label_or_type = graph::kNoToken;
};

struct BulkPosition {
  size_t phase = 0;
  bool visiting = false;
  uint64_t next = 0;  // entity
  int64_t affected = 0;
  bool done = false;
};

// Runs one short transaction's share of the change, starting at `at`. Returns the new position.
Result<BulkPosition> bulk_change_step(const BulkChange& change, const BulkPosition& at,
                                      graph::GraphMutations& transaction);
// Calls give_up() and returns its error.
Status give_up_bulk_change(const BulkChange& change, graph::GraphMutations& transaction);
// Runs the whole change in one transaction. Returns the number of affected entities. Throws QueryError.
int64_t run_at_once(const BulkChange& change, graph::GraphMutations& transaction);

}  // namespace graft::cypher
