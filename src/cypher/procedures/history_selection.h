#pragma once

// The arguments of db.undo, db.undo.statement, db.undo.commits and their previews.

#include <optional>

#include "cypher/procedures/registry.h"
#include "graph/catalog/catalog_data.h"
#include "graph/write/selection_undo.h"

namespace graft::cypher {

// What the first argument of a procedure selects.
enum class UndoForm : uint8_t { kCommit, kStatement, kSelection };
enum class AfterTriggers : uint8_t { kNotChosen, kFire, kSkip };

struct UndoRequest {
  graph::SelectedCommits selected;
  graph::OnConflict on_conflict = graph::OnConflict::kFail;
  AfterTriggers after_triggers = AfterTriggers::kNotChosen;
  // Records where the selection ends, so that a repeated call selects no newer commits. The first commit of the undo
  // stores it. Absent if the selection cannot grow.
  std::optional<graph::Receipt> end_receipt;
  graph::HistoryHold hold;  // for as long as that receipt lasts
};

// The `after` triggers that will see a commit, now or when they are resumed.
graph::CatalogData::StoredStatements after_triggers_of(const graph::GraphView& view);

// Checks the user's privileges, and selects in the statement's view. Throws QueryError.
UndoRequest undo_request(const ProcedureCall& call, UndoForm form);

std::string undo_procedure_name(UndoForm form);
std::vector<ProcedureInput> undo_inputs(UndoForm form);

}  // namespace graft::cypher
