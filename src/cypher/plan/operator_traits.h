#pragma once

// One table with the properties of each kind of operator, for the planner's passes.

#include <cstdint>
#include <string_view>

#include "cypher/plan/plan.h"

namespace graft::cypher {

struct OperatorTraits {
  enum Flag : uint16_t {
    kPerRow = 1 << 0,       // handles each input row by itself, in their order
    kKeepsOrder = 1 << 1,   // if its left input is ordered by a property, so is its output
    kMapsRows = 1 << 2,     // its output for a row depends only on the slots that it reads
    kNoRepeat = 1 << 3,     // returns each input row at most once
    kDrains = 1 << 4,       // has read all of its input, or as a leaf all of its data, when it returns its first row
    kNarrows = 1 << 5,      // returns no slots of its input beyond `available`, and reads none beyond add_reads()
    kRowsOnly = 1 << 6,     // needs the graph for nothing but its expressions
    kSideEffects = 1 << 7,  // runs for its effects and not only for its rows: an update or a unit subquery
    kExternal = 1 << 8,     // depends on more than the graph: files, the server, a procedure
    kIndependent = 1 << 9,  // both sides start from the same argument, and run once
    kParallel = 1 << 10,    // threads may share out the rows of its left input, or of the right input of a hash join
  };
  std::string_view name;  // in EXPLAIN; empty: it depends on the operator's fields
  int flags = 0;
};

OperatorTraits traits_of(PlanOp op);
// Whether the operator has any of the flags.
inline bool has_trait(const PlanNode& node, int flags) { return (traits_of(node.op).flags & flags) != 0; }
// Whether the rows are in an order that the statement has given them, and that its author will rely on.
bool has_given_order(const PlanNode* n);

}  // namespace graft::cypher
