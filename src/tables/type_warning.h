#pragma once

#include <span>

#include "tables/column_survey.h"

namespace graft::tools {

// Returns a warning about the type that was inferred for a column, or an empty string. `paths` is indexed by
// Example::file.
std::string type_warning(const ColumnSurvey& survey, const std::string& column, ColumnType type,
                         std::span<const std::string> paths);

}  // namespace graft::tools
