#pragma once

// Compares related graphs, to decide which of them an erasure's report has to list (ADR 0031).

#include "graph/erasure/erasure_records.h"

namespace graft::graph {

// Whether rewrites of the two graphs would hold the same entities, and the same texts and parameters of statements.
bool has_same_values(const GraphView& a, const GraphView& b);

// Whether a rewrite of `copy` is known to lack the values of another database's erasure: the copy is empty, or equals a
// relative that the erasure does not list.
bool is_evidently_clean(const GraphView& records, const GraphView& copy, const Erasure& erasure);

// Whether `relative` has the text or the parameters of a stored statement that a rewrite of `source` would lack.
bool has_other_statements(const GraphView& relative, const GraphView& source);

// Whether a rewrite would keep the parameters of a trigger or job.
bool keeps_parameters(const GraphView& view);

}  // namespace graft::graph
