#pragma once

// A MATCH as a graph: nodes, relationships, and predicates with the slots that they need.

#include <string>
#include <vector>

#include "cypher/paths/search_pattern.h"
#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

struct QueryGraph;

// kSelected: a whole path with a selector or inside shortestPath(), seen from outside as one edge between its ends.
enum class EdgeKind : uint8_t { kSimple, kVarLength, kQuantified, kSelected };

struct GraphEdge {
  EdgeKind kind = EdgeKind::kSimple;
  Slot from = kNoSlot, to = kNoSlot;  // as written, left to right
  Slot slot = kNoSlot;                // relationship, or list of them
  bool bound = false;                 // the relationship was bound by an earlier clause
  graph::Direction direction = graph::Direction::kBoth;
  std::vector<std::string> types;  // empty: any
  Quantifier length;               // kQuantified: in rounds
  std::vector<RoundLimit> limits;
  Slot length_slot = kNoSlot;  // kVarLength, kQuantified: the number of relationships
  Slot step = kNoSlot;         // kVarLength: the step's relationship in step_predicates
  std::vector<Expr*> step_predicates;
  const PatternPart* quantified = nullptr;
  const PathPattern* path = nullptr;  // kSelected
  QueryGraph* inner = nullptr;        // kQuantified: one round. kSelected: the path, whose edges are in order
  std::vector<Slot> binds;            // besides `slot` and the ends
  SlotSet needs;                      // of other parts of the pattern: its steps read them, so those come first
  bool needs_both_ends = false;       // it is searched from both, so each is found by itself first
  bool unique = true;                 // takes part in relationship uniqueness
  int clause = 0;                     // of MATCH clauses that are planned as one: uniqueness holds within each
  bool read = false;                  // kSimple: it has a variable or properties, so these are probably read

  const PathPattern* acyclic_path = nullptr;  // the ACYCLIC pattern that it is a part of
};

// Whether the edge stands for paths that lead beyond the neighbours of a node's neighbours.
inline bool is_long_path(const GraphEdge& e) { return e.kind != EdgeKind::kSimple && e.length.max.value_or(3) > 2; }

struct GraphPredicate {
  Expr* expression = nullptr;
  SlotSet needs;  // of the match's slots and those bound before
  // Of a predicate that may fail, in MATCH clauses that are planned as one: the slots by which the earlier clauses
  // select rows. Until these are bound, the predicate meets rows that it would not have seen, and must defer its
  // errors.
  SlotSet guard = {};

  bool is_early(const SlotSet& bound) const { return !all_bound(guard, bound); }
};

struct NamedPath {
  Slot slot = kNoSlot;
  Expr* expression = nullptr;  // kPath
  size_t first_edge = 0, edges = 0;
  Slot length = kNoSlot;
};

struct QueryGraph {
  std::vector<Slot> nodes;  // each once, in order of appearance
  std::vector<GraphEdge> edges;
  // Selected paths whose conditions read other patterns of the MATCH. They are searched after everything else.
  std::vector<GraphEdge> last_edges;
  std::vector<GraphPredicate> predicates;
  // Those that are not deterministic. They are evaluated once for each whole match, and so serve no seek or join.
  std::vector<Expr*> last_predicates;
  const Expr* relevant_if = nullptr;  // the next clause ignores matches for which this is not true
  std::vector<NamedPath> paths;
  SlotSet introduced;  // everything that the match binds
};

QueryGraph make_query_graph(const std::vector<PathPattern*>& patterns, Expr* where, bool unique, const SlotSet& bound,
                            PlanDraft* draft);

// Planning puts the plans of subqueries into their expressions, so a second plan for a pattern needs a copy of them.
QueryGraph copy_graph(const QueryGraph& g, Arena* arena);

// Whether a predicate fails on no entity.
bool never_fails(const Expr* e, const std::vector<SlotInfo>& slots);
// Whether a predicate tests one of the node's properties for equality.
bool has_property_equality(const QueryGraph& g, Slot node);

// Whether the pattern has only single, unbound relationships, and predicates that fail on no entity. Then it may be
// matched before the clauses that precede it, although it meets entities that those would have excluded.
bool may_be_matched_early(const QueryGraph& g, const std::vector<SlotInfo>& slots);

// The slots that are read while the edge is searched: those that the patterns and predicates inside it mention.
SlotSet read_by_steps(const GraphEdge& e);
bool is_path_function(const PathPattern& path);  // shortestPath() or allShortestPaths()
bool selects_groups(const PathPattern& path);    // all paths of some lengths, instead of a given number of paths

// Takes the equalities that tie the two sides: (expression of the left side, expression of the right one). They are
// marked as done. A join cannot defer errors, so an equality that is early on both sides remains a filter.
std::vector<std::pair<Expr*, Expr*>> take_equalities(const QueryGraph& g, const SlotSet& left, const SlotSet& right,
                                                     std::vector<bool>* predicate_done);

// Helpers that make expressions.
Expr* variable_of(Slot slot, Arena* arena);
Expr* make_expr(ExprKind kind, std::vector<Expr*> children, Arena* arena);
Expr* literal_of(graph::Value value, Arena* arena);
Expr* integer_literal(int64_t value, Arena* arena);
Expr* call_of(const char* function, Expr* argument, Arena* arena);
void split_conjunction(Expr* e, std::vector<Expr*>* out);
// The names, if the expression is a name or an alternative of names; false for anything else.
bool plain_alternatives(const LabelExpr* labels, std::vector<std::string>* names);

}  // namespace graft::cypher
