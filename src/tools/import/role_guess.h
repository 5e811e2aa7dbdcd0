#pragma once

// Which columns of a plain header are a node's id or a relationship's ends. Errors do not name the file.

#include "tools/import/id_space.h"
#include "tools/import/source.h"

namespace graft::tools {

// Names a first column that has no name, unless it only numbers the rows.
void keep_unnamed_column(ImportSource* source);

// Null: the nodes get none. needs_ids: relationships will refer to them. Sets ImportSource::rival_id.
SourceColumn* guess_id_column(ImportSource* source, bool needs_ids);

// By the names alone. Sets ImportSource::guess.
void guess_end_columns(ImportSource* source);
// Once the nodes are known: fails if the first rows speak against the guess. True: they show other columns to be the
// ends, and ImportSource::end_columns names those.
Result<bool> review_end_columns(ImportSource* source, const IdSpace& starts, const IdSpace& ends);

}  // namespace graft::tools
