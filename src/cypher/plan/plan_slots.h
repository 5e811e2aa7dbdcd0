#pragma once

// Which slots the operators of a plan read. Other slots can be dropped from rows, and patterns need not bind them.

#include <functional>

#include "cypher/plan/plan.h"
#include "cypher/plan/slots_of.h"

namespace graft::cypher {

// Slots that the operator itself reads from its input or argument row.
void add_reads(const PlanNode& node, SlotSet* out);
void add_reads(const Expr* e, SlotSet* out);
// Those that it reads outside of its expressions. May add kNoSlot.
void add_structural_reads(const PlanNode& node, SlotSet* out);
// The same over a whole tree.
void add_reads_of_tree(const PlanNode* node, SlotSet* out);
// The slots that a Merge binds itself. It takes all others from its left side.
SlotSet created_slots(const PlanMerge& merge);
// Calls visit for each expression that the operator evaluates.
void each_expression(const PlanNode& node, const std::function<void(Expr*)>& visit);

}  // namespace graft::cypher
