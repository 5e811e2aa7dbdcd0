#pragma once

// The parts of a column's name in Neo4j's form: name:word(space){options}, where the word is a type or a role.

#include "tables/source.h"

namespace graft::tools {

struct HeaderField {
  std::string name, word, space, options;  // without a colon all are empty
  bool has_colon = false;
  std::optional<SourceColumn::Role> role;
};

// With `exact`, blanks around the name are kept as a part of the name.
HeaderField split_header_field(std::string_view field, bool exact = false);
const char* role_word(SourceColumn::Role role);  // "START_ID"; empty for a property

}  // namespace graft::tools
