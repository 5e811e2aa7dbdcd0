#pragma once

// Collects what the operators above one path search read of its paths, and makes a PathSummary of it. The plan is
// changed only by finish(), and only if that succeeds.

#include <map>
#include <span>
#include <vector>

#include "cypher/planner/rewrite/path_folds.h"

namespace graft::cypher {

class SummaryBuilder {
 public:
  // `pattern` is the search's pattern or its mirror image.
  SummaryBuilder(PlanPathSearch* search, const SearchPattern& pattern, PlanDraft* draft);

  // Call for each operator between the search and the consumer of its rows, from the bottom up.
  void pass(PlanNode* n);
  // Then call one of these. `needed` has the slots that are read further up.
  void consume(PlanAggregation* aggregation);
  void consume(PlanDistinct* distinct);
  void consume_first(const PlanSort& top, const SlotSet& needed);
  void consume_distinct(const SlotSet& observed, const SlotSet& needed);
  void consume_count() { summary_.wants_counts = true; }
  void select_shortest();  // instead of all of the above: the search's own selector, with its conditions

  // Returns null if the statement needs the paths themselves, or if the search has a better method for it.
  const PathSummary* finish();
  const std::vector<Slot>& new_slots() const { return new_slots_; }  // the operators up to the consumer must keep these
  const std::vector<PathFold>& tests() const { return tests_; }      // of the filters, also if finish() fails

 private:
  Slot new_result();
  Expr* unless_summarised(Expr* original, Expr* summarised);
  void replace(Expr** place, Expr* by) { replacements_[place] = by; }
  void read(Slot slot);
  void read_pattern_variable(Slot slot);
  Expr* read(Expr* e);
  Expr* as_counts(const Expr* single);
  void filter(Expr** predicate);
  void unwind(Expr** list);
  void aggregate(Expr** call);
  Expr* best_of(Expr* e, PathMeasure::Kind kind, bool nulls_lose, bool is_operand = false);
  Expr* total_of(Expr* e);
  Expr* add_measure(PathFold fold, PathMeasure measure);
  void keep_witness_for(const SlotSet& needed, const SlotSet& known);

  bool is_weighted() const;
  bool has_better_method() const;
  void place_positions();
  void choose_mechanisms();

  PlanPathSearch& search_;
  PlanDraft& draft_;
  Arena* arena_;
  PathLists lists_;
  FoldMaker maker_;
  PathSummary summary_;
  bool is_possible_ = true;
  bool measures_only_least_length_ = true;
  std::vector<PathFold> tests_;
  std::map<Slot, Expr**> items_;        // the projected values that depend on the path
  std::vector<Expr**> fallible_items_;  // those of them that may fail if the path is null
  SlotSet read_;
  std::map<Expr**, Expr*> replacements_;
  std::vector<Slot> new_slots_;
  PlanAggregation* aggregation_ = nullptr;
};

}  // namespace graft::cypher
