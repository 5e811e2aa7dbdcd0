#pragma once

// The mechanisms that may make the listing of one row's paths unnecessary, or cheaper: the check of signs, the
// best-first search and the state graph. Nobody knows beforehand whether they pay, so they run beside the listing, one
// after another, on a multiple of its work. A listing that ends soon never meets them.

#include <memory>
#include <optional>
#include <vector>

#include "cypher/paths/best_first.h"
#include "cypher/paths/path_selection.h"
#include "cypher/paths/reach.h"
#include "cypher/paths/state_passes.h"

namespace graft::cypher {

class PathShortcuts {
 public:
  struct Task {
    graph::NodeId from = graph::kNoId;
    graph::NodeId to = graph::kNoId;  // kNoId: any
    bool round_trips = true;
  };
  struct Limits {
    uint32_t remembered_relationships = 0;  // at most 64
    uint64_t state_bytes = 0;
  };
  enum class Mechanism : uint8_t { kNone, kBestFirst, kStateGraph };

  // The automata are those of the pattern and of its mirror image. `summary` may be null. `end` is the slot of an open
  // end, or kNoSlot.
  PathShortcuts(PathAutomaton* forward, PathAutomaton* backward, const PathSummary* summary, Slot end,
                const Limits& limits);
  // Whether a search has anything for this class to do.
  static bool are_planned(const SearchPattern& forward, const SearchPattern& backward, const PathSummary* summary);

  void start(const Task& task);
  void clear();  // frees the memory of the last row
  // Goes on until SearchContext::work reaches `until`, or until nothing is left to try.
  void run(uint64_t until);
  bool is_working() const { return phase_ != Phase::kOver; }
  Mechanism answered_by() const { return answered_by_; }
  uint64_t take_state_count() { return std::exchange(state_count_, 0); }

  // These require an answer.
  const SummaryRows& rows() const { return rows_; }
  // Puts the wanted results of a row's witness into the locals.
  void bind_witness(uint32_t witness, const std::vector<bool>& wanted);

 private:
  enum class Phase : uint8_t { kSigns, kBestFirst, kTreeTest, kStateGraph, kOver };
  bool is_planned(Phase phase) const;
  void enter(Phase phase);
  bool run_phase(uint64_t until);
  bool run_tree_test(uint64_t until);
  bool run_state_graph(uint64_t until);
  StateSpace* space();

  const PathSummary* summary_;
  PathAutomaton& automaton_;  // in the direction of the summary
  const Slot end_;
  const Limits limits_;
  std::optional<SignCheck> signs_;
  bool signs_backward_ = false;

  Task task_;
  Phase phase_ = Phase::kOver;
  Mechanism answered_by_ = Mechanism::kNone;
  uint64_t state_count_ = 0;
  std::optional<StateSpace> space_;
  std::optional<BestFirst> best_first_;
  std::optional<Reach> reach_;
  uint64_t reached_nodes_ = 0, reach_work_ = 0;
  std::optional<StateGraph> graph_;
  std::optional<RollUp> roll_up_;
  SummaryRows rows_;
  Route route_;
};

}  // namespace graft::cypher
