#pragma once

// A pair-unique index is a range index on one property of relationships, which allows each value once between a start
// and an end node. Its entries are those of any range index; only its options tell it apart.

#include "graph/read/view.h"

namespace graft::graph {

bool is_pair_unique(const IndexDefinition& index);
void make_pair_unique(IndexDefinition* index);

// A relationship from start to end that has this value, other than `except`; kNoId if there is none. While the index is
// being built, relationships that the build has not reached may be missed.
RelationshipId find_in_pair(const GraphView& view, const IndexDefinition& index, NodeId start, NodeId end,
                            const Value& value, RelationshipId except = kNoId);

}  // namespace graft::graph
