#pragma once

// Tells which expressions above a path search are lists, or lengths, that grow with its path.

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "cypher/plan/path_search.h"
#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

// Returns `e` with each outermost part replaced for which `replacement` returns an expression. It copies the nodes on
// the way to those parts, and changes none.
Expr* substitute(Expr* e, const std::function<Expr*(Expr*)>& replacement, Arena* arena);
Expr* substitute(Expr* e, Slot variable, Expr* value, Arena* arena);
// The argument, if the expression calls this built-in function with one. Else null.
Expr* sole_argument(const Expr* e, const char* function);
std::optional<int64_t> small_integer(const Expr* e);  // of a literal that fits into 32 bits

struct PathList {
  PathElements elements;
  bool reversed = false;   // the search meets the last item first
  Expr* item = nullptr;    // as an expression of the element
  Expr* filter = nullptr;  // if set, the list has only the items of the elements that pass it
};

// The number of times that a path takes certain steps, plus a constant.
struct PathCount {
  std::vector<bool> steps;
  int64_t plus = 0;

  bool operator==(const PathCount&) const = default;
};

class PathLists {
 public:
  // `pattern` is the search's pattern or its mirror image, and determines the order of the search.
  PathLists(const PlanPathSearch& search, const SearchPattern& pattern, PlanDraft* draft);

  const SearchPattern& pattern() const { return pattern_; }
  // Call for the items of the projections above the search, from the bottom up.
  void define(Slot slot, Expr* value);
  Expr* definition(Slot slot) const;  // null unless define() has been called, and the value depends on the path
  Expr* resolve(Expr* e) const;       // follows the definitions of variables

  // Whether the value may differ between two paths with the same ends.
  bool depends_on_path(Slot slot) const { return own_.contains(slot); }
  bool depends_on_path(const Expr* e) const;
  // Whether the search can evaluate the expression if it has values for these variables, besides its input row.
  bool reads_only(const Expr* e, SlotSet variables) const;

  // `element` is the variable that the list's item and filter are to read.
  std::optional<PathList> list_of(Expr* e, Slot element) const;
  std::optional<PathCount> count_of(Expr* e) const;
  PathCount size_of(const PathElements& elements) const;
  // Each step of the segments from `first` to `last` gives an element.
  PathElements elements_of(size_t first, size_t last, PathElements::Source source) const;

 private:
  std::optional<bool> is_reversed_path(Expr* e) const;  // none: it is not the path of the whole search
  std::optional<PathList> list_of_variable(Slot slot) const;
  std::optional<PathList> list_of_slice(Expr* e, Slot element) const;
  std::optional<PathList> list_of_comprehension(Expr* e, Slot element) const;

  const SearchPattern& pattern_;
  Arena* arena_;
  SlotSet row_, own_;
  std::vector<size_t> segment_of_step_;
  std::map<Slot, Expr*> definitions_;
};

}  // namespace graft::cypher
