#pragma once

// Extracts the keys of a mapped table's rows. Any thread.

#include "tables/source.h"

namespace graft::tools {

// Appends a value for each of the source's column keys, and then for each of its references. The value is null if a
// column is null. Otherwise it is an integer or a string for IdSpace, which two rows share only if their keys are
// equal. A reference whose column holds a list gets a list of such values.
void append_row_keys(const ImportSource& source, const TableRow& row, std::vector<graph::Value>* keys);

// Returns the items of a CSV field such as ["a", "b"] or {1,2} as strings, or null if the field is no such list.
graph::Value items_of_text(std::string_view text);
// Returns the keys of a list's items, without empty ones.
graph::Value keys_of_items(const graph::Value& list);

// Formats such a value for a message.
std::string describe_row_key(const graph::Value& key);

}  // namespace graft::tools
