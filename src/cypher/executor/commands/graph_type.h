#pragma once

// The graph type is a view of the constraints, as in Neo4j. An element type stands for the dependent constraints of its
// label or type, and a command changes the difference between the present constraints and the wanted ones. The primary
// keys of TuGraph's typed schemas are no part of it.

#include <string>

#include <absl/functional/function_ref.h>

#include "cypher/parser/graph_type_command.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// These two take the proven constraints.
ElementTypes element_types(const graph::Catalog& catalog);
std::vector<graph::ConstraintDefinition> independent_constraints(const graph::Catalog& catalog);

// As SHOW CURRENT GRAPH TYPE prints them. ALTER CURRENT GRAPH TYPE SET takes the whole text.
std::string element_text(const ElementName& name, const ElementTypes& all);
std::string graph_type_text(const graph::Catalog& catalog);

// Throws if the constraint declares the existence or the type of a property beside the element type that has to.
void check_independent(const graph::Catalog& catalog, const graph::ConstraintDefinition& constraint,
                       const ElementTypes& elements);

using DefinitionOf = absl::FunctionRef<graph::ConstraintDefinition(const CreateConstraintCommand&)>;
void alter_graph_type(QueryContext& context, const GraphTypeCommand& command, DefinitionOf definition_of);

}  // namespace graft::cypher
