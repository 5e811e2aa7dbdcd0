#pragma once

// Guesses which columns of a plain header are a node's id or a relationship's ends. Errors do not name the file.

#include "tables/id_space.h"
#include "tables/source.h"

namespace graft::tools {

// Names a first column that has no name, unless it only numbers the rows.
void keep_unnamed_column(ImportSource* source);

// Returns null if the nodes get no id. `needs_ids`: relationships will refer to the nodes. Sets ImportSource::rival_id.
SourceColumn* guess_id_column(ImportSource* source, bool needs_ids);

// Guesses from the column names alone. Sets ImportSource::guess.
void guess_end_columns(ImportSource* source);
// Checks the guess once the nodes are known, and fails if the first rows contradict the guess. Returns true if those
// rows show that other columns are the ends; ImportSource::end_columns then names these columns.
Result<bool> review_end_columns(ImportSource* source, const IdSpace& starts, const IdSpace& ends);
// Returns a warning if an edge list's header could as well be its first edge, or if no header tells the ends from
// further columns. Otherwise the result is empty.
std::string doubt_header_of_edges(const ImportSource& source);

// Whether the file suggests that its starts and its ends are different kinds of nodes, as userId and movieId do.
bool has_two_kinds_of_ends(const ImportSource& source);
// For a file whose starts and ends are looked up among the same nodes. Fails if that would probably merge two kinds of
// nodes, and returns a warning if it might.
Result<std::string> review_shared_ids(const ImportSource& source);

}  // namespace graft::tools
