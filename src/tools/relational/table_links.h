#pragma once

// Finds the keys and links of tables that no foreign key declares: those of the conventions, which apply to a folder,
// and proposals, which only the user can accept.

#include <functional>
#include <map>

#include "tools/relational/schema.h"

namespace graft::tools {

struct KeyFacts {
  bool repeats = false, has_null = false;
};
struct LinkCounts {
  uint64_t values = 0, found = 0;
  bool has_null = false, has_text = false;
};

struct SurveyedLink {
  // How well the names agree, from worst to best.
  enum class Basis : uint8_t { kValues, kSimilar, kExact, kConvention, kDeclared };

  std::string table;
  ForeignKey key;
  Basis basis = Basis::kDeclared;
  LinkCounts counts;

  std::pair<std::string, ColumnNames> parent_key() const { return {key.parent, key.parent_columns}; }
};

// The questions that only the rows can answer. The keys to which the links refer are surveyed too.
struct LinkSurvey {
  using Key = std::pair<std::string, ColumnNames>;  // a table and its columns
  std::map<Key, KeyFacts> keys;
  std::vector<SurveyedLink> links;
};
using RunSurvey = std::function<Status(LinkSurvey* survey)>;

// For a folder, adds the conventional keys and links that the values do not refuse. Returns the proposals for other
// columns, of which at most one for a column is kExact. Without `run`, declared unique keys stand in for the values.
Result<std::vector<SurveyedLink>> find_undeclared_links(RelationalSchema* schema, const RunSurvey& run);

}  // namespace graft::tools
