#include "cypher/procedures/bulk_change.h"

#include "cypher/parser/position.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

BulkPosition advance(const BulkChange& change, BulkPosition at, graph::GraphMutations& transaction) {
  if (!at.visiting) {
    at.visiting = change.begin(at.phase, transaction);
    at.next = 0;
  } else {
    std::vector<uint64_t> ids;
    at.next = transaction.view().everything().scan_from(change.entity, change.label_or_type, at.next,
                                                        change.entities_at_once(), &ids);
    for (uint64_t id : ids) at.affected += change.visit(at.phase, transaction, id) ? 1 : 0;
    at.visiting = at.next != graph::kNoId;
  }
  if (at.visiting) return at;
  ++at.phase;
  at.done = at.phase == change.phases();
  return at;
}

}  // namespace

Result<BulkPosition> bulk_change_step(const BulkChange& change, const BulkPosition& at,
                                      graph::GraphMutations& transaction) {
  try {
    return advance(change, at, transaction);
  } catch (const QueryError& error) {
    return error.error();
  }
}

Status give_up_bulk_change(const BulkChange& change, graph::GraphMutations& transaction) {
  try {
    change.give_up(transaction);
    return {};
  } catch (const QueryError& error) {
    return error.error();
  }
}

int64_t run_at_once(const BulkChange& change, graph::GraphMutations& transaction) {
  BulkPosition at;
  while (!at.done) at = advance(change, at, transaction);
  return at.affected;
}

}  // namespace graft::cypher
