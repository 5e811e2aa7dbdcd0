#pragma once

// The conventions by which a plain header names a key and the ends of relationships. Only names choose; values can only
// refuse. docs/reference/import-formats.md states the conventions. Errors do not name the file. Any thread.

#include <array>

#include "tables/source.h"

namespace graft::tools {

// Returns `id`, or else the label's name with id, or else the empty string.
std::string conventional_key(const std::vector<std::string>& names, const std::string& label);
// Makes the column with that name the id of the nodes, if there is one.
void set_id_column(ImportSource* source, const std::string& name);

// What the command says about one end of relationships.
struct KnownEnd {
  EndNodes nodes;
  bool is_own_row = false;  // the file is also the table of these nodes
  std::string own_key;      // the key of that table, if it has one
};
struct EndColumns {
  std::array<size_t, 2> places{};
  bool by_position = false;
};
// Returns nothing if neither --ends nor a convention names the columns.
std::optional<EndColumns> find_end_columns(const ImportSource& source, const std::array<KnownEnd, 2>& ends);
void set_end_columns(ImportSource* source, const EndColumns& ends);
bool is_word_for_end(const std::string& column);  // such as from or target

// For ends that only their position names. Fails if the first row may be data, or if other columns may be the ends.
Status check_first_columns(const ImportSource& source, const std::function<bool(const std::string&)>& is_node);
// Whether the file suggests that its starts and its ends are different kinds of nodes, as userId and movieId do.
bool has_two_kinds_of_ends(const ImportSource& source);

}  // namespace graft::tools
