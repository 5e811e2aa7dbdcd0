#pragma once

// The procedures of Graph Data Science (gds.*), as the rest of the program sees them: ADR 0023.

#include <functional>
#include <memory>
#include <optional>

#include "cypher/procedures/registry.h"

namespace graft::cypher::gds {

void add_procedures(ProcedureRegistry& registry);

// A member's projections and running algorithms, for ExecutionOptions::projections. Thread-safe.
std::shared_ptr<Catalog> make_catalog();
bool has_projections(const Catalog& catalog);
// Drops the projections whose user or database is gone, or whose user has other rights to read. It may take long.
// newest: the newest applied version, if there is one.
void drop_orphans(Catalog& catalog, const std::function<std::optional<graph::GraphView>()>& newest);

}  // namespace graft::cypher::gds
