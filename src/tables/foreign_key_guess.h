#pragma once

// Checks the ends of relationships that come from a table's foreign key. Tables number their rows from 1, so a wrong
// column finds nodes too. Values can therefore rule a column out, but never choose it. Errors do not name the file.

#include "tables/role_guess.h"

namespace graft::tools {

// Fails if the columns have two readings. Returns true if RoleGuess::end_columns now names the ends.
Result<bool> review_foreign_key(const ImportSource& source, RoleGuess* roles, const IdSpace& starts,
                                const IdSpace& ends);

// For a file that also supplies the nodes of an end: leaves its other columns out if the user has asked for that.
// Otherwise returns a warning about those columns, if there are any.
std::string drop_or_warn_about_copied_columns(ImportSource* source);

}  // namespace graft::tools
