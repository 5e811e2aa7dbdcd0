#pragma once

// A part is a subquery, or an arm of a UNION, that begins with USE and only reads. Each part runs as a statement of its
// own: it is planned from its text in its own database, and has its own QueryContext. The statement around the part
// sees it as the call of a procedure (docs/internals/adr/0039-parts.md).

#include <string>
#include <vector>

#include "cypher/parser/ast.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {

struct GraphPart {
  GraphPart() = default;
  GraphPart(const GraphPart&) = delete;  // `procedure` points to its part
  GraphPart& operator=(const GraphPart&) = delete;

  UsedDatabase graph;
  QueryMode mode = QueryMode::kNormal;  // the statement's, which `text` repeats
  std::string text;
  std::vector<std::string> imports;  // the parameters of `text` that stand for imported variables
  // Takes the graph's name if that is computed, and then the imports. Has the part's columns as its outputs.
  ProcedureInfo procedure;
};

// Starts the part for one row of the statement around it.
std::unique_ptr<ProcedureRows> call_part(const GraphPart& part, const ProcedureCall& call);

// For EXPLAIN and PROFILE: appends the part's plan to the children of *description, with ids from *next_id on. The
// counters are the sums over all runs that had the first run's plan. Returns the hits of the other runs.
uint64_t describe_part(QueryContext& context, const GraphPart& part, int64_t* next_id, PlanDescription* description);

}  // namespace graft::cypher
