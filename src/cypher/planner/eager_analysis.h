#pragma once

// Barriers. A clause must see the graph as the clause before it left it, after all of its rows. But operators pass rows
// on in batches, so the operators of several clauses run at the same time. Where one of them could see another's
// changes too early or too late, an Eager between them lets the lower one finish first.
// Updates that only overwrite each other get no barrier. As in Neo4j they run row by row, so the last row wins.
// The same holds for a "sequence": neighbouring updates of which at least one is a procedure that is not eager, and the
// reads before them that are marked with PlanNode::before_procedure. Such a procedure may touch anything, so barriers
// separate the whole sequence from all other reads.
//
// This is the last pass over a plan, after every rewrite: it considers the operators that will run, not the clauses
// they came from, so no rewrite can lose a barrier. See docs/internals/adr/0012-barriers.md.

#include <memory>

#include "cypher/plan/graph_access.h"

namespace graft::cypher {

class EagerAnalysis {
 public:
  // Uses the plan's slots and allocates barriers in its arena. entity_parameters: as in PlannerOptions.
  EagerAnalysis(Plan* plan, bool entity_parameters) : plan_(*plan), access_(plan->slots, entity_parameters) {}
  // Inserts the barriers. Costs next to nothing for a plan that only reads.
  void run();

 private:
  // The rows of a part of the plan, and what that part may still do to the graph after it has returned some of them.
  struct Stream {
    GraphAccess running;
    // An entity that appears in only one row, and the accesses to it while that row is produced. Accesses further up
    // through the same slot cannot come too early or too late.
    Slot entity = kNoSlot;
    GraphAccess running_on_entity;
    bool entity_once = false;                  // still true of the rows returned
    bool one_row = false;                      // at most one
    bool in_batches = false;                   // CALL { } IN TRANSACTIONS is still running
    bool in_sequence = false;                  // procedures cause no barriers
    const PlanNode* batched_update = nullptr;  // the lowest running update that may still take several rows at once
    // All accesses of a run. On the right side of an Apply, `entity` may be the outer one; accesses to that are kept
    // apart.
    GraphAccess all, all_on_outer_entity;
    bool entity_is_outer = false;
    void add_to_all(const OperatorAccess& access);
  };

  std::unique_ptr<Stream> stream_of(PlanNode* top, Slot outer_entity);
  void start(const PlanNode& leaf, Slot outer_entity, Stream* s);
  void put_on(PlanNode* op, const Stream* right, Stream* s);
  void put_set_on(PlanSet* set, Stream* s);
  void put_join_on(PlanNode* op, const Stream& right, Stream* s);
  void note_running(const PlanNode& op, const OperatorAccess& access, const Stream* right, Stream* s);
  static const char* barrier_reason(const OperatorAccess& access, const Stream& s);
  void keep_apart(PlanNode* op, const OperatorAccess& access, Stream* s);
  void begin_sequence(PlanNode* first, Stream* s);
  void end_sequence(PlanNode* last, const PlanNode* input, Stream* s);
  void feed_single_rows(PlanNode* op);
  void run_row_by_row(PlanNode* top, const PlanNode* lowest);
  void add_barrier(PlanNode* op, const char* reason, Stream* s);

  Plan& plan_;
  AccessReader access_;
};

}  // namespace graft::cypher
