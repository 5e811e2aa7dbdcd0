#pragma once

#include "graph/value/ids.h"

namespace graft::graph {

// A pseudo-label for read and write sets, which is written when an existing node gains or loses `label`.
//
// A plan records this read when it omits a label check because all relationships of a type lead to the label. New and
// deleted nodes cannot change such a plan's result, except through relationships whose reads are recorded anyway.
constexpr LabelId relabelling_of(LabelId label) { return label | LabelId{1} << 31; }

}  // namespace graft::graph
