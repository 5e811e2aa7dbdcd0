#pragma once

#include <span>

#include "tools/formats/column_survey.h"

namespace graft::tools {

// What the user should know about the type that a column of text gets; empty if nothing. paths: by Example::file.
// decimal_commas: the file has signs of them.
std::string type_warning(const ColumnSurvey& survey, const std::string& column, ColumnType type,
                         std::span<const std::string> paths, bool decimal_commas);

}  // namespace graft::tools
