#pragma once

// The one vocabulary from which keys are guessed, for single files, folders and databases alike. Any thread.

#include "tables/source.h"

namespace graft::tools {

using NameWords = std::vector<std::string>;

// billing_address_id has the subject "billing address" and the suffix "id".
struct KeyName {
  NameWords subject;
  std::string suffix;  // empty: the name does not suggest a key
};
KeyName split_key_name(const std::string& column);

// The hints that a column's name gives about the column's role.
struct NameHint {
  size_t column = 0;
  bool start = false, end = false;
  bool certain = false;   // the column's name says only "start" or "end"
  bool id = false;        // the name suggests an id of any entity
  bool own_id = false;    // the name suggests the row's own id
  bool property = false;  // a usual one
};
NameHint hint_of_name(const std::string& name, size_t column);

// Splits a name into words in lower case.
std::vector<std::string> words_of_name(std::string_view name);
// Tests whether a column is named after the nodes' label, their id or both, as in User, userId or User.email.
bool is_named_after(const std::string& name, const EndNodes& nodes);
bool suggests_reference(const std::string& name);  // such as owner_id, boss or reports_to
bool suggests_measure(const std::string& name);    // such as weight or age
bool suggests_row_number(const std::string& name);

// Strips digits and words such as "id" and "from" from a name: "fromUser_id2" becomes "user".
std::string noun_of_name(std::string name);
bool is_noun_or_plural(const std::string& noun, const std::string& name);
bool are_akin(const std::string& first, const std::string& second);           // such as follower and followed
bool name_different_kinds(const std::string& start, const std::string& end);  // such as userId and movieId

}  // namespace graft::tools
