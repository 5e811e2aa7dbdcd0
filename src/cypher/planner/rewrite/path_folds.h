#pragma once

// Restates the expressions that read a path as folds (paths/fold.h), without changing them. Each call makes new folds.

#include <optional>
#include <vector>

#include "cypher/planner/rewrite/path_lists.h"

namespace graft::cypher {

class FoldMaker {
 public:
  FoldMaker(const PathLists& lists, PlanDraft* draft) : lists_(lists), draft_(*draft), arena_(draft->arena()) {}

  // The fold whose result is the value of the expression: reduce(), all(), any(), none(), IN, a length, the extreme of
  // a list, or a function of a list's first or last item. If the fold is mirrored, the caller has to see to it that the
  // order does not matter.
  std::optional<PathFold> fold_of(Expr* e);
  // Folds that all accept a path if and only if the predicate is true for it. Empty if there are none.
  std::vector<PathFold> tests_of(Expr* predicate);
  // The folds whose results are the number of these elements, and the last of them.
  PathFold length_of(const PathElements& elements);
  PathFold last_of(const PathElements& elements);

 private:
  PathFold begin_fold();
  Expr* accumulator_of(const PathFold& fold) const;
  Expr* with_inputs(PathFold* fold, Expr* e);
  std::optional<PathFold> finish(PathFold fold, const PathList& list, Expr* initial, Expr* step);

  PathFold fold_of_count(const PathCount& count);
  std::optional<PathFold> fold_of_size(Expr* list);
  std::optional<PathFold> fold_of_reduce(Expr* e);
  std::optional<PathFold> fold_of_quantifier(Expr* e);
  std::optional<PathFold> fold_of_extreme(Expr* e, bool least);
  std::optional<PathFold> fold_of_end_item(Expr* e);
  Expr* list_with_end_item(Expr* e, bool* is_last) const;

  std::optional<PathFold> test_of_one_fold(Expr* predicate);
  std::vector<PathFold> tests_of_neighbours(Expr* e);
  std::optional<PathFold> test_of_neighbours(Expr* comparison, const PathList& list, Slot earlier, Slot later);

  const PathLists& lists_;
  PlanDraft& draft_;
  Arena* arena_;
  // All folds share these slots, because no two of them are evaluated at once.
  Slot element_ = kNoSlot, accumulator_ = kNoSlot;
};

}  // namespace graft::cypher
