#pragma once

// A chain of expansions, filters and pattern predicates of a plan, taken apart so that a worst-case-optimal (multiway)
// join can match it in another order: see plan/multiway_join.h.

#include <map>
#include <set>
#include <vector>

#include "cypher/plan/multiway_join.h"
#include "cypher/plan/plan_slots.h"

namespace graft::cypher {

struct PatternEdge {
  Slot from = kNoSlot, to = kNoSlot, slot = kNoSlot;
  graph::Direction direction = graph::Direction::kBoth;  // from `from`
  std::vector<Token> types;
  std::vector<int> unique_with;    // other edges; symmetric
  std::vector<Slot> unique_slots;  // relationships from outside
  bool read = false;               // the relationship is read
};
struct PatternTest {  // (NOT) EXISTS { (from)--(to) }
  Slot from = kNoSlot, to = kNoSlot;
  graph::Direction direction = graph::Direction::kBoth;
  std::vector<Token> types;
  bool negated = false;
};
struct PatternPredicate {
  Expr* expression = nullptr;
  SlotSet needs;
};

struct MultiwayPattern {
  PlanNode* bottom = nullptr;  // the chain's input
  std::vector<Slot> input;     // slots of the rows that it starts from
  std::vector<Slot> nodes;     // bound by the chain, in its order
  std::vector<PatternEdge> edges;
  std::map<Slot, std::vector<Token>> labels;
  std::vector<std::pair<Slot, Slot>> differs;
  std::vector<PatternTest> tests;
  std::vector<PatternPredicate> predicates;
  std::vector<Expr*> rechecked;  // the predicates of the chain's rechecks (deferred_errors.h)
  double rows = 0;               // the highest estimate of an operator in the chain

  bool binds(Slot slot) const;  // a node or relationship of the chain
  bool binds_node(Slot slot) const;
};

bool is_chain_operator(const PlanNode& node);
// False: the join cannot do something in the chain. with_scan: takes the scan at the bottom into the pattern, so that
// the join may start from any node (bottom is null then); false if there is no scan.
bool take_pattern_apart(PlanNode* top, bool with_scan, MultiwayPattern* out);

// In which order nodes are bound; the others are counted in branches.
struct MultiwayOrder {
  std::vector<Slot> nodes;  // all nodes of the pattern, each with an edge to an earlier one or to the input
  std::vector<bool> bound;  // by position in nodes; false: only counted
};

// The positions in `nodes` at which what the predicate reads gets its value: a relationship with its later end. Without
// the input's slots.
std::set<size_t> positions_read(const MultiwayPattern& pattern, const std::vector<Slot>& nodes,
                                const PatternPredicate& predicate);
// Counts every node that is not needed, as far as branches allow.
MultiwayOrder order_multiway(const MultiwayPattern& pattern, const std::vector<Slot>& nodes, const SlotSet& needed);
void build_multiway(const MultiwayPattern& pattern, const MultiwayOrder& order, const SlotSet& needed,
                    PlanMultiwayJoin* out);

}  // namespace graft::cypher
