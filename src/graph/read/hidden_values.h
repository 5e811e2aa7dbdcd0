#pragma once

// A new constraint, schema or unique index is checked against all data, and the reason for its failure quotes values.

#include <string>

#include "base/error.h"

namespace graft::graph {

inline constexpr const char* kHiddenReason =
    "Existing data does not fit the new rule. Only a user who may read the whole graph is told which.";

// Removes quoted values from the error, for a user who may not read the whole graph.
inline Error without_stored_values(Error error) {
  if (error.code == ErrorCode::kConstraintCreationFailed) error.message = kHiddenReason;
  return error;
}

}  // namespace graft::graph
