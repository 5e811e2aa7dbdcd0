#pragma once

// An expression that reads a path, restated as a value that a search updates with each relationship that it takes.
// planner/rewrite/path_folds.h makes folds, and fold_steps.h evaluates them.

#include <cstdint>
#include <vector>

#include "cypher/parser/ast.h"

namespace graft::cypher {

// Which of two accumulators is at least as good for every continuation of a path.
enum class Preference : uint8_t { kNone, kLess, kGreater, kEither };

// The elements of a list that grows with the path, in the order of the search.
struct PathElements {
  enum Source : uint8_t { kNothing, kRelationship, kFrom, kTo };
  std::vector<Source> by_step;  // the steps are counted over all segments
  bool with_origin = false;     // the node at which the search starts is the first element

  bool operator==(const PathElements&) const = default;
};

// A part of a fold that reads the element and the row, but not the accumulator.
struct FoldInput {
  enum Role : uint8_t { kOther, kCompared, kTerm, kFactor, kDivisor };
  Slot slot = kNoSlot;
  Expr* value = nullptr;
  Role role = kOther;
};

// What the operators in a step guarantee (planner/rewrite/fold_shape.h).
struct FoldShape {
  // The orders that the step preserves, provided that terms are numbers and that factors are not negative.
  Preference keeps = Preference::kNone;
  // The accumulator never falls, or never rises. If `computes` is set, this depends on the signs (sign_check.h).
  bool rises = false;
  bool falls = false;
  bool keeps_null = false;  // a null accumulator stays null
  bool computes = true;     // it may have infinitely many values; otherwise these are inputs or truth values
  bool adds = false;        // the step adds an amount that does not depend on the accumulator
  bool multiplies = false;  // the same for a factor
  bool commutes = false;    // for integers, the order of the elements does not matter
};

struct PathFold {
  PathElements elements;
  Slot element = kNoSlot;      // read by the inputs
  Slot accumulator = kNoSlot;  // read by the step, the guard and the tests, together with the inputs
  std::vector<FoldInput> inputs;
  Expr* initial = nullptr;
  Expr* step = nullptr;
  Expr* opening = nullptr;  // if set, replaces both the step and the guard for the first element
  Expr* guard = nullptr;    // if set, must be true before each step

  std::vector<Expr*> step_tests;    // must be true after each step
  std::vector<Expr*> signed_tests;  // final tests that act as step tests once the signs have been checked
  std::vector<Expr*> final_tests;   // must be true for the complete path

  FoldShape shape;
  bool mirrored = false;                 // the search meets the elements against their written order
  Preference order = Preference::kNone;  // kLess or kGreater: a better value can stand for a worse one
  bool null_is_worst = false;            // in that order; otherwise null has no place in it
  Slot result = kNoSlot;                 // if set, the operators above read the value there

  bool prunes() const { return guard != nullptr || !step_tests.empty() || !signed_tests.empty(); }
  // Whether two paths with different values may differ for the statement in more than a measure.
  bool tells_paths_apart() const { return prunes() || !final_tests.empty() || result != kNoSlot; }
};

}  // namespace graft::cypher
