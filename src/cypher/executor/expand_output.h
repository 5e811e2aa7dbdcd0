#pragma once

// Shared by Expand(All) and Expand(Into): their output slots and the rows of their optional forms.

#include <initializer_list>
#include <span>
#include <vector>

#include "cypher/expression/evaluator.h"
#include "cypher/plan/plan.h"

namespace graft::cypher {

// The slots that an expansion copies from its input: all but `own`, which it sets itself. Predicates may read slots
// that nothing above needs, so with predicates every slot is copied.
std::vector<Slot> slots_kept(const PlanExpand& expand, std::initializer_list<Slot> own);

// Selects the rows that an optional expansion returns. In `out` the candidates of each input row are followed by a row
// of nulls (null_rows, ascending), which is returned only if no candidate passes the predicate. The candidates of one
// input row may continue in the next batch: *matched says whether the input row that is being expanded has matched so
// far.
void select_optional(std::span<const uint32_t> null_rows, const Predicate& predicate, const Frame& frame, bool* matched,
                     Batch* out);

}  // namespace graft::cypher
