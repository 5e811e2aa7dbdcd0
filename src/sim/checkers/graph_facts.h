#pragma once

// Converts graphs and change events to the Facts of mirror.h. Entities are named by kind and numeric id, so a copy of a
// database has the same facts as the original.

#include <string_view>

#include "graph/read/view.h"
#include "sim/checkers/mirror.h"

namespace graft::sim {

// Returns the whole graph in one row.
inline constexpr std::string_view kGraphFactsQuery =
    "RETURN COLLECT { MATCH (n) RETURN {elementId: elementId(n), labels: labels(n), properties: properties(n)} } + "
    "COLLECT { MATCH (a)-[r]->(b) RETURN {elementId: elementId(r), type: type(r), properties: properties(r), "
    "start: {elementId: elementId(a)}, end: {elementId: elementId(b)}} }";
GraphFacts facts_of_row(const graph::List& row);
GraphFacts facts_of_view(const graph::GraphView& view);

// `event` is the value of the column `event` of db.cdc.query.
StreamedChange streamed_change(int64_t tx, int64_t seq, const graph::Value& event);

}  // namespace graft::sim
