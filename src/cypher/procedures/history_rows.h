#pragma once

// Helpers that db.history.* and db.undo.* share.

#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"
#include "graph/access/access_rights.h"
#include "graph/history/event.h"

namespace graft::cypher {

inline graph::Value history_number(uint64_t n) { return graph::Value::integer(static_cast<int64_t>(n)); }

inline graph::Value tx_or_null(graph::TxId tx) { return tx == 0 ? graph::Value() : history_number(tx); }

inline Row counts_row(const graph::EventCounts& counts, std::initializer_list<graph::EventType> types) {
  Row row;
  for (const graph::EventType type : types) row.push_back(history_number(counts[static_cast<size_t>(type)]));
  return row;
}

// Counts, conflicts and old values would all reveal data that the user's read privileges hide.
inline const graph::GraphView& unrestricted_graph(const ProcedureCall& call) {
  const graph::GraphView& view = call.query.view();
  if (view.access() == nullptr) return view;
  throw_error(ErrorCode::kForbidden, "The history is only for users who may read the whole graph.");
}

// For an undo and its preview. An undo shows the old values too, even in a transaction that is then rolled back.
inline const graph::GraphView& whole_graph(const ProcedureCall& call) {
  const graph::GraphView& view = unrestricted_graph(call);
  if (call.caller.rights != nullptr) unwrap(call.caller.rights->check_history(view));
  return view;
}

inline std::vector<ProcedureOutput> integer_outputs(std::vector<ProcedureOutput> outputs,
                                                    std::initializer_list<const char*> names) {
  for (const char* name : names) outputs.push_back({name, "INTEGER"});
  return outputs;
}

}  // namespace graft::cypher
