#pragma once

// Turns a schema and the user's options into the mapping that an import follows.

#include <functional>
#include <optional>

#include "tools/relational/mapping.h"

namespace graft::tools {

struct MappingOptions {
  std::optional<Mapping> given;  // replaces the proposed mapping
  std::vector<std::string> schemas, tables, skipped_schemas, skipped_tables, skipped_columns;
  bool accept_proposals = false, uuids_as_strings = false, nested = false;
};

struct MappingChoice {
  Mapping mapping;  // has yet to pass check_mapping()
  std::vector<std::string> warnings;
  std::vector<std::string> ambiguities;  // the foreign keys of files between whose readings the user has to choose
};

// Fails if an option names a schema, a table or a column that does not exist.
Status check_mapping_options(const RelationalSchema& schema, const MappingOptions& options);
// `review` may withdraw guessed keys before the mapping uses them.
using ReviewKeys = std::function<void(RelationalSchema* guessed)>;
MappingChoice choose_mapping(RelationalSchema schema, const MappingOptions& options, const ReviewKeys& review = {});

// Whether the options that choose and skip tables and schemas leave the table in.
bool is_table_chosen(const RelationalTable& table, const MappingOptions& options);

// These tell whether the values of an option name a table or a column.
bool is_table_among(const RelationalTable& table, const std::vector<std::string>& names);
bool is_column_among(const std::string& table, const RelationalColumn& column, const std::vector<std::string>& names);

}  // namespace graft::tools
