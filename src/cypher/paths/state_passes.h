#pragma once

// The passes that read a summary off a complete state graph. They throw NoSummary.

#include <vector>

#include "cypher/paths/state_graph.h"

namespace graft::cypher {

// Writes a row for each combination of the summary's positions and a class. Some rows may repeat.
void write_positions(StateSpace* space, const StateGraph& graph, SummaryRows* out);

// Computes the counts and the measures of all classes, in topological order.
class RollUp {
 public:
  // `end` is the slot in which a measure's factor reads an open end, or kNoSlot.
  RollUp(StateSpace* space, const StateGraph& graph, Slot end);
  void write_rows(SummaryRows* out);
  void trace(uint32_t witness, Route* route) const;

 private:
  // The sum of a fold over the paths to one state.
  struct Total {
    unsigned __int128 integer = 0;  // modulo 2^128
    double number = 0;
    double largest = 0;  // a bound for the integers that the fold computes along one path
    bool is_float = false;
    bool has_negative = false;
  };
  struct Parent {
    uint32_t state = kNoIndex;
    uint32_t arc = kNoIndex;
  };
  struct Cells {
    graph::Value first;   // in the row that stands for one path
    graph::Value others;  // in the row that stands for all other paths
  };

  void count_paths();
  std::vector<graph::Value> find_best(const PathMeasure& measure);
  std::vector<Total> add_up(const PathMeasure& measure);
  static Total extended(Total total, const graph::Value& amount, bool multiplies, uint64_t paths);
  Cells cells_of_total(size_t measure, uint32_t final);
  void write_class(uint32_t final, SummaryRows* out);

  StateSpace& space_;
  const PathSummary& summary_;
  const StateGraph& graph_;
  const Slot end_;
  const std::vector<uint32_t> order_;
  std::vector<uint64_t> counts_;                 // by state; they stop at 2^63
  std::vector<Parent> parents_;                  // by state: of the best path by the last measure that has one
  std::vector<std::vector<graph::Value>> best_;  // by measure and state
  std::vector<std::vector<Total>> totals_;       // by measure and state
  std::vector<EvaluatorPtr> factors_;            // by measure
};

}  // namespace graft::cypher
