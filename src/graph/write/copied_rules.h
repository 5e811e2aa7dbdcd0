#pragma once

// Copies indexes, constraints and typed schemas as part of a graph copy (graph_copy.h).

#include <string>
#include <vector>

#include <absl/functional/function_ref.h>

#include "graph/catalog/catalog_data.h"
#include "graph/write/transaction.h"

namespace graft::graph {

// Creates the source's indexes and constraints in the target. The target is still empty, so they are online at once,
// and are maintained as the data arrives.
Status copy_indexes(const CatalogData& source, GraphTransaction& target);
// Creates the source's proven shape rules, which copy_indexes() leaves out. The target must have all the data by now.
Status copy_shape_rules(const CatalogData& source, GraphTransaction& target);

// The copied constraints and indexes that the source is still validating or building. The data may violate them.
class UnprovenRules {
 public:
  UnprovenRules(const CatalogData& source, GraphTransaction& target);
  // Calls `create` to create an entity. If the entity violates unproven rules, drops those rules and tries again.
  Status admit(absl::FunctionRef<Status()> create);

 private:
  struct Rule {
    std::string name;
    bool is_constraint = false;
  };
  Status drop(const Rule& rule);
  Status create_checked(absl::FunctionRef<Status()> create);
  Result<bool> violates(const Rule& rule, absl::FunctionRef<Status()> create);

  GraphTransaction& target_;
  std::vector<Rule> rules_;
};

// Copies a typed schema without validating the data. Does nothing if the target has dropped the schema's primary key.
Status copy_schema(const CatalogData& source, const LabelSchema& schema, GraphTransaction& target);
// For a schema that the source is still validating: checks up to max_entities entities, and copies the schema once all
// entities have passed. Returns the id at which to continue, or kNoId when finished.
Result<uint64_t> copy_schema_if_it_fits(const CatalogData& source, const LabelSchema& schema, uint64_t from,
                                        uint64_t max_entities, GraphTransaction& target);

}  // namespace graft::graph
