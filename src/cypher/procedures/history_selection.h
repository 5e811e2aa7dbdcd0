#pragma once

// The arguments of db.undo.commits, db.undo.statement and their previews.

#include <optional>

#include "cypher/procedures/registry.h"
#include "graph/write/selection_undo.h"

namespace graft::cypher {

struct UndoRequest {
  graph::SelectedCommits selected;
  graph::OnConflict on_conflict = graph::OnConflict::kFail;
  // Records where the selection ends, so that a repeated call selects no newer commits. The first commit of the undo
  // stores it. Absent if the selection cannot grow.
  std::optional<graph::Receipt> end_receipt;
};

// Both check the user's privileges, and select in the statement's view. They throw QueryError.
UndoRequest request_for_commits(const ProcedureCall& call);    // the arguments are those of selection_inputs()
UndoRequest request_for_statement(const ProcedureCall& call);  // the argument is a txId

std::vector<ProcedureInput> selection_inputs();

}  // namespace graft::cypher
