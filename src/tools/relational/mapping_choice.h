#pragma once

// Turns a schema and the user's options into the mapping that an import follows.

#include <functional>
#include <optional>

#include "tools/relational/mapping.h"
#include "tools/relational/table_links.h"

namespace graft::tools {

struct MappingOptions {
  std::optional<Mapping> given;  // replaces the proposed mapping
  std::vector<std::string> schemas, tables, skipped_schemas, skipped_tables, skipped_columns;
  std::vector<std::string> links, keys;  // the values of --link and --key
  Decimals decimals;
  bool accept_proposals = false, uuids_as_strings = false, nested = false;
  bool skips_dangling = false, allows_row_security = false;
};

struct MappingChoice {
  Mapping mapping;  // has yet to pass check_mapping()
  std::vector<std::string> warnings;
  std::vector<SurveyedLink> proposals;  // the links that the mapping lacks
};

// Fails if an option names a schema, a table or a column that does not exist.
Status check_mapping_options(const RelationalSchema& schema, const MappingOptions& options);
// Fails if the mapping would silently lack a table, rows or links. Without `survey`, no values are consulted.
Result<MappingChoice> choose_mapping(RelationalSchema schema, const MappingOptions& options,
                                     const RunSurvey& survey = {});

// Whether the options that choose and skip tables and schemas leave the table in.
bool is_table_chosen(const RelationalTable& table, const MappingOptions& options);

// These tell whether the values of an option name a table or a column.
bool is_table_among(const RelationalTable& table, const std::vector<std::string>& names);
bool is_column_among(const std::string& table, const RelationalColumn& column, const std::vector<std::string>& names);

}  // namespace graft::tools
