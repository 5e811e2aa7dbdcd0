#pragma once

// Helpers that db.history.*, db.diff and db.undo.* share.

#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"
#include "graph/access/access_rights.h"
#include "graph/history/event.h"

namespace graft::cypher {

void add_difference_procedures(ProcedureRegistry& registry);  // db.diff, db.history.entity
void add_undo_previews(ProcedureRegistry& registry);

inline graph::Value history_number(uint64_t n) { return graph::Value::integer(static_cast<int64_t>(n)); }

inline graph::Value tx_or_null(graph::TxId tx) { return tx == 0 ? graph::Value() : history_number(tx); }

inline graph::Value entity_kind_value(graph::EntityRef entity) {
  return graph::Value::string(entity.is_node() ? "node" : "relationship");
}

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

// For all that shows old values. An undo does so too, even in a transaction that is then rolled back.
inline const graph::GraphView& whole_graph(const ProcedureCall& call) {
  const graph::GraphView& view = unrestricted_graph(call);
  if (call.caller.rights != nullptr) unwrap(call.caller.rights->check_history());
  return view;
}

inline bool may_see_commits_of(const ProcedureContext& caller, std::string_view user) {
  return caller.rights == nullptr || user == caller.user ||
         caller.rights->allows(graph::PrivilegeAction::kShowTransaction, user);
}

// Whether the caller may know a commit's users and metadata. A dropped user of the caller's name is another user.
inline bool may_see_author(const ProcedureContext& caller, const graph::CommitAuthor& author) {
  const auto is_caller = [&](const std::string& name, uint64_t identity_hash) {
    return identity_hash == 0 ? name == caller.user : identity_hash == checksum64(caller.rights->identity());
  };
  return caller.rights == nullptr || is_caller(author.user, author.identity_hash) ||
         is_caller(author.impersonator, author.impersonator_hash) ||
         caller.rights->allows(graph::PrivilegeAction::kShowTransaction, author.user);
}

inline std::vector<ProcedureOutput> integer_outputs(std::vector<ProcedureOutput> outputs,
                                                    std::initializer_list<const char*> names) {
  for (const char* name : names) outputs.push_back({name, "INTEGER"});
  return outputs;
}

}  // namespace graft::cypher
