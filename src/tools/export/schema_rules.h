#pragma once

// The indexes, constraints and typed schemas of a Graft, or of a Neo4j from 4.4 on, in one form.

#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "graph/catalog/catalog_data.h"

namespace graft::tools {

struct SchemaRule {
  std::string title;       // "index `name`"
  std::string name;        // empty: the source has none, so the copy may have any
  std::string definition;  // without the name and the settings; the same for every server that has the rule
  graph::Map settings;     // the settings of a full-text or vector index that affect answers
  std::string statement;   // creates the rule in Graft
  std::string needless;    // the reason why a copy does not need the rule; empty if the rule is needed

  bool is_met_by(const SchemaRule& copy) const;  // `copy` may have further settings
};

SchemaRule typed_schema_rule(const std::string& name, const graph::LabelSchema& schema);

using AskNamedRows = std::function<Result<graph::List>(const std::string& statement)>;  // as Client::named_rows

// Returns the rules in an order in which they can be created. `catalog` is the source's catalog if the source is Graft,
// and null for Neo4j. Neo4j's token lookup indexes are omitted, since Graft needs none.
Result<std::vector<SchemaRule>> read_schema_rules(const AskNamedRows& ask, const graph::CatalogData* catalog);

}  // namespace graft::tools
