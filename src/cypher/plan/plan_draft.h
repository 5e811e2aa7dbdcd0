#pragma once

// A plan under construction: state shared by the parts of the planner.

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cypher/plan/plan.h"
#include "cypher/plan/planner_options.h"
#include "cypher/plan/slots_of.h"

namespace graft::cypher {

// A chain of operators under construction. top is null while there is nothing but the argument row.
struct PlanStream {
  PlanLink top;
  SlotSet bound;
  double rows = 1;
  double runs = 1;                  // how often it runs: once per row outside
  const PlanNode* outer = nullptr;  // the operator that returns the rows outside, if that is known
};

class PlanDraft {
 public:
  // slots: those of the analysed statement. The draft adds its own.
  PlanDraft(std::shared_ptr<Arena> arena, std::vector<SlotInfo> slots, const graph::Catalog& catalog,
            PlannerOptions options);

  Plan& plan() { return *plan_; }
  Arena* arena() const { return plan_->arena.get(); }
  const graph::Catalog& catalog() const { return catalog_; }
  bool uses(Optimisation optimisation) const { return options_.uses(optimisation); }
  // Whether to apply an optimisation that the estimates call for, or not. Tests with random costs overrule the
  // estimates.
  bool chooses(Optimisation optimisation, bool pays) const {
    return uses(optimisation) && (pays || (options_.shake != 0 && (options_.shake + made_.size()) % 3 != 0));
  }
  Slot new_slot(SlotKind kind);
  // A MATCH gives the length of each path and list of relationships in a slot of its own, so that length() and size()
  // need not have them built. kNoSlot: there is none.
  void note_length(Slot of, Slot length) { lengths_[of] = length; }
  Slot length_of(Slot slot) const;
  // Of a node or relationship in MATCH clauses that are planned as one: which of them binds it. 0: the first.
  void note_clause(Slot entity, int clause) { clauses_[entity] = clause; }
  int clause_of(Slot entity) const { return clauses_.contains(entity) ? clauses_.at(entity) : 0; }
  // Of a predicate in such a clause: see GraphPredicate::guard. An equality is known by its right side, because each
  // query graph makes new equalities of a pattern's maps.
  void note_guard(const Expr* e, const SlotSet& guard) { guards_[e] = guard; }
  SlotSet guard_of(const Expr* e) const { return guards_.contains(e) ? guards_.at(e) : SlotSet(); }
  Token label_token(const std::string& name) const;
  std::vector<Token> type_tokens(const std::vector<std::string>& names) const;

  // An operator that is not part of the plan yet.
  template <class T, class... Args>
  T* node(Args&&... args) {
    return arena()->make<T>(std::forward<Args>(args)...);
  }
  // Puts an operator on top of the stream, as the parent of the current top.
  void push(PlanStream* s, PlanNode* n, double rows);
  // The same for an operator whose children are set.
  void place(PlanStream* s, PlanNode* n, double rows);
  // Puts a leaf on the stream: below an Apply, unless the stream is empty.
  void push_leaf(PlanStream* s, PlanNode* leaf, double rows);
  // The stream's top; an Argument if there was none.
  PlanNode* leaf_or_top(PlanStream* s);
  // Puts `by`, with `left` below it, where *link points.
  void replace(PlanLink* link, PlanNode* by, PlanNode* left, std::vector<Slot> available, double rows);

  // Enclose the planning of an expression's subquery; end_subplan returns its top. A subplan runs on top of the stack
  // of the plan around it, so their depths count together.
  void begin_subplan() { subplan_depths_.push_back(0); }
  PlanNode* end_subplan(PlanStream* s);

  size_t operators_made() const { return made_.size(); }
  // Numbers the operators. Called once, when the tree is complete.
  std::shared_ptr<const Plan> finish();

 private:
  void add(PlanNode* n);

  std::shared_ptr<Plan> plan_;
  const graph::Catalog& catalog_;
  PlannerOptions options_;
  std::map<Slot, Slot> lengths_;
  std::map<Slot, int> clauses_;
  std::map<const Expr*, SlotSet> guards_;
  std::vector<PlanNode*> made_;         // all operators, also those that a rewrite has dropped
  std::vector<int> subplan_depths_{0};  // for each plan that is being made: its deepest subplan, with those inside that
};

}  // namespace graft::cypher
