#pragma once

// The expressions of a fold, compiled for one execution. All methods may throw the errors of those expressions.

#include <optional>
#include <span>
#include <vector>

#include "cypher/paths/automaton.h"
#include "cypher/paths/fold.h"

namespace graft::cypher {

// The accumulator of a fold with an opening, until it meets its first element.
inline graph::Value unopened() { return graph::Value::relationship(graph::kNoId); }
inline bool is_unopened(const graph::Value& value) {
  return value.type() == graph::ValueType::kRelationship && value.word() == graph::kNoId;
}

// The element that a hop adds to a list. The source must not be kNothing.
graph::Value element_of(PathElements::Source source, graph::NodeId from, graph::RelationshipId relationship,
                        graph::NodeId to);

class FoldSteps {
 public:
  FoldSteps(SearchContext* search, const PathFold& fold);

  const PathFold& fold() const { return *fold_; }
  graph::Value start() const { return opening_ != nullptr ? unopened() : initial(); }
  graph::Value initial() const { return initial_->eval(search_->frame); }
  // Takes one element, given by the values of the fold's inputs. Returns false if no path with this prefix can match.
  bool advance(graph::Value* accumulator, const graph::Value* inputs) const;
  // The same without any test.
  graph::Value step(graph::Value accumulator, const graph::Value* inputs) const;
  graph::Value result(const graph::Value& accumulator) const {
    return opening_ != nullptr && is_unopened(accumulator) ? initial() : accumulator;
  }
  bool accepts(const graph::Value& accumulator) const;  // for a complete path

 private:
  void bind(graph::Value accumulator, const graph::Value* inputs) const;
  bool all_hold(const std::vector<EvaluatorPtr>& tests) const;

  SearchContext* search_;
  const PathFold* fold_;
  EvaluatorPtr initial_, step_, opening_, guard_;
  std::vector<EvaluatorPtr> step_tests_, signed_tests_, final_tests_;
};

// Evaluates the inputs of a fold for many elements at once.
class InputReader {
 public:
  InputReader(SearchContext* search, const PathFold& fold);
  // Returns a column for each input, valid until the next call. There may be at most kBatchRows ids.
  const std::vector<Column>& read(PathElements::Source source, std::span<const uint64_t> ids);

 private:
  SearchContext* search_;
  Slot element_;
  std::vector<Slot> row_slots_;
  std::vector<EvaluatorPtr> inputs_;
  Batch batch_;
  std::vector<Column> columns_;
};

// Prunes a depth-first search by the folds of its pattern. It keeps their accumulators for each level of the stack.
class FoldStack {
 public:
  explicit FoldStack(const PathAutomaton& automaton) : automaton_(automaton) {}
  bool empty() const { return automaton_.pattern().folds.empty(); }
  // Computes a level from the one below. `step` is set if the route's last move took a relationship by that step.
  // Returns false if no path that begins with the route can match.
  bool advance(size_t level, const Route& route, std::optional<uint32_t> step);

 private:
  struct Fold {
    FoldSteps steps;
    std::vector<EvaluatorPtr> inputs;
  };
  void compile_folds();
  bool add(const Fold& fold, graph::Value element, graph::Value* accumulator);

  const PathAutomaton& automaton_;
  std::vector<Fold> folds_;
  std::vector<std::optional<graph::Value>> values_;  // by level and fold; none: an expression has failed on the way
  std::vector<graph::Value> inputs_;
};

}  // namespace graft::cypher
