#pragma once

// The indexes, constraints and typed schemas of a copy (graph_copy.h).

#include <string>
#include <vector>

#include <absl/functional/function_ref.h>

#include "graph/catalog/catalog_data.h"
#include "graph/write/transaction.h"

namespace graft::graph {

// With the constraints. The target is still empty, so everything is online at once, and is kept up to date from then
// on.
Status copy_indexes(const CatalogData& source, GraphTransaction& target);

// The constraints and indexes of the target for which the source has not checked all its data.
class UnprovenRules {
 public:
  UnprovenRules(const CatalogData& source, GraphTransaction& target);
  // Creates an entity, after dropping those of them that it violates.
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

// Puts it in force, whether or not the data fits, unless its primary key has been dropped.
Status copy_schema(const CatalogData& source, const LabelSchema& schema, GraphTransaction& target);
// For one that is validating: checks some entities, and copies it once all fit. Returns where to continue, or kNoId.
Result<uint64_t> copy_schema_if_it_fits(const CatalogData& source, const LabelSchema& schema, uint64_t from,
                                        uint64_t max_entities, GraphTransaction& target);

}  // namespace graft::graph
