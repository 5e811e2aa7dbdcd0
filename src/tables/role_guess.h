#pragma once

// Guesses which columns of a plain header are a node's id or a relationship's ends. Errors do not name the file.

#include <array>

#include "tables/id_space.h"
#include "tables/source.h"

namespace graft::tools {

// What is uncertain about the ends of a plain header. Columns are given by their places.
struct EndGuess {
  bool by_position = false;
  bool weighted_list = false;  // there is no header, and further columns follow two of whole numbers
  std::vector<size_t> rivals;  // none, or another start and end that the names suggest
  std::vector<size_t> others;  // if the names speak against the ends and suggest no better: the remaining columns
  std::vector<size_t> later;   // if position alone decides: the columns whose names could as well be those of ends
  std::array<std::string, 2> names;  // of the chosen columns
};

// The evidence and the doubts about one file. Neither the row parser nor the linker sees these.
struct RoleGuess {
  // The import's other files give this evidence. Arrays have the start and then the end.
  bool needs_ids = false;  // relationships will refer to the nodes
  std::string wanted_id;   // the property by which those relationships refer to the nodes, if they name one
  std::array<EndNodes, 2> nodes;
  std::array<std::string, 2> own_keys;                    // the key of those nodes, if this file is their table
  std::set<std::string> all_labels;                       // also those of a running database
  bool supplies_nodes = false, has_several_keys = false;  // other options read nodes, or relationships, from this file

  std::vector<std::string> end_columns;  // none, or the start and the end that the user or a review has named
  EndGuess ends;
  std::string rival_id;  // another column that may be the id, if the first column was taken for want of a better one
};

// Names a first column that has no name, unless it only numbers the rows.
void keep_unnamed_column(ImportSource* source);

// Returns null if the nodes get no id.
SourceColumn* guess_id_column(ImportSource* source, RoleGuess* roles);

// Guesses from the column names alone.
void guess_end_columns(ImportSource* source, RoleGuess* roles);
// Checks the guess once the nodes are known, and fails if the first rows contradict the guess. Returns true if those
// rows show that other columns are the ends; RoleGuess::end_columns then names these columns.
Result<bool> review_end_columns(const ImportSource& source, RoleGuess* roles, const IdSpace& starts,
                                const IdSpace& ends);
// Returns a warning if an edge list's header could as well be its first edge, or if no header tells the ends from
// further columns. Otherwise the result is empty.
std::string doubt_header_of_edges(const ImportSource& source, const EndGuess& guess);

// Whether the file suggests that its starts and its ends are different kinds of nodes, as userId and movieId do.
bool has_two_kinds_of_ends(const ImportSource& source);
// For a file whose starts and ends are looked up among the same nodes. Fails if that would probably merge two kinds of
// nodes, and returns a warning if it might.
Result<std::string> review_shared_ids(const ImportSource& source);

}  // namespace graft::tools
