#include "cypher/paths/path_shortcuts.h"

#include <algorithm>

#include "cypher/expression/data_error.h"

namespace graft::cypher {

namespace {

bool has_signed_tests(const SearchPattern& pattern) {
  return std::ranges::any_of(pattern.folds, [](const PathFold& fold) { return !fold.signed_tests.empty(); });
}

}  // namespace

bool PathShortcuts::are_planned(const SearchPattern& forward, const SearchPattern& backward,
                                const PathSummary* summary) {
  return summary != nullptr || has_signed_tests(forward) || has_signed_tests(backward);
}

PathShortcuts::PathShortcuts(PathAutomaton* forward, PathAutomaton* backward, const PathSummary* summary, Slot end,
                             const Limits& limits)
    : summary_(summary),
      automaton_(summary != nullptr && summary->backward ? *backward : *forward),
      end_(end),
      limits_(limits),
      signs_backward_(has_signed_tests(backward->pattern())) {
  GRAFT_CHECK(!signs_backward_ || !has_signed_tests(forward->pattern()));
  if (signs_backward_ || has_signed_tests(forward->pattern())) signs_.emplace(signs_backward_ ? backward : forward);
}

void PathShortcuts::start(const Task& task) {
  task_ = task;
  answered_by_ = Mechanism::kNone;
  enter(Phase::kSigns);
  if (signs_) signs_->start(signs_backward_ ? task.to : task.from);
}

void PathShortcuts::clear() {
  rows_ = {};
  roll_up_.reset();
  graph_.reset();
  reach_.reset();
  best_first_.reset();
  space_.reset();
}

bool PathShortcuts::is_planned(Phase phase) const {
  if (phase == Phase::kSigns) return signs_.has_value();
  if (phase == Phase::kOver) return true;
  if (summary_ == nullptr) return false;
  if (phase == Phase::kBestFirst) return summary_->tries_best_first;
  if (phase == Phase::kStateGraph) return summary_->tries_state_graph;
  // Positions, and folds that read the elements, cost the whole length of each listed path, even in a tree.
  const auto is_length = [](const PathFold& fold) {
    return std::ranges::all_of(fold.inputs,
                               [](const FoldInput& input) { return input.value->kind == ExprKind::kLiteral; });
  };
  return summary_->tries_state_graph && task_.to == graph::kNoId && automaton_.step_count() == 1 &&
         std::ranges::all_of(summary_->folds, is_length) && summary_->positions.empty();
}

// Enters the first planned phase from this one on.
void PathShortcuts::enter(Phase phase) {
  clear();
  for (phase_ = phase; !is_planned(phase_);) phase_ = static_cast<Phase>(static_cast<int>(phase_) + 1);
}

void PathShortcuts::run(uint64_t until) {
  while (is_working()) {
    bool has_ended = true;
    try {
      // The statement may never have met the values on which an expression fails here. The listing knows.
      if (!HeldError().attempt([&] { has_ended = run_phase(until); })) answered_by_ = Mechanism::kNone;
    } catch (const NoSummary&) {
      answered_by_ = Mechanism::kNone;
    }
    if (!has_ended) return;
    state_count_ += (best_first_ ? best_first_->state_count() : 0) + (graph_ ? graph_->state_count() : 0);
    if (answered_by_ != Mechanism::kNone) phase_ = Phase::kOver;
    else enter(is_working() ? static_cast<Phase>(static_cast<int>(phase_) + 1) : Phase::kOver);
  }
}

StateSpace* PathShortcuts::space() {
  const bool backward = summary_->backward;
  return &space_.emplace(&automaton_, *summary_, backward ? task_.to : task_.from, backward ? task_.from : task_.to,
                         limits_.state_bytes);
}

// Returns false if the phase has only paused.
bool PathShortcuts::run_phase(uint64_t until) {
  if (phase_ == Phase::kSigns) return signs_->run(until);
  if (phase_ == Phase::kTreeTest) return run_tree_test(until);
  if (phase_ == Phase::kStateGraph) return run_state_graph(until);
  if (!best_first_) best_first_.emplace(space(), limits_.remembered_relationships, task_.round_trips);
  if (!best_first_->run(until)) return false;
  best_first_->write_rows(&rows_);
  answered_by_ = Mechanism::kBestFirst;
  return true;
}

// A tree has one path for each node, and listing them costs far less than their states. Reach counts a unit of work for
// each node that it expands and for each relationship, of which a tree has one for each node. It treats every lower
// bound as 1, which suits this test, because the listing has to walk the shorter paths too.
bool PathShortcuts::run_tree_test(uint64_t until) {
  const uint64_t& work = automaton_.search().work;
  if (!reach_) {
    reach_.emplace(&automaton_).start(task_.from);
    reached_nodes_ = reach_work_ = 0;
  }
  const uint64_t before = work;
  SearchProgress progress = SearchProgress::kPaused;
  for (Reach::End end; progress != SearchProgress::kDone && work < until;) {
    progress = reach_->next(&end);
    reached_nodes_ += progress == SearchProgress::kFound ? 1 : 0;
  }
  reach_work_ += work - before;
  if (progress != SearchProgress::kDone) return false;
  if (reach_work_ <= 2 * reached_nodes_ + 1) phase_ = Phase::kOver;
  return true;
}

bool PathShortcuts::run_state_graph(uint64_t until) {
  if (!graph_) graph_.emplace(space(), limits_.remembered_relationships);
  if (!graph_->build(until)) return false;
  if (summary_->positions.empty()) roll_up_.emplace(&*space_, *graph_, end_).write_rows(&rows_);
  else write_positions(&*space_, *graph_, &rows_);
  answered_by_ = Mechanism::kStateGraph;
  return true;
}

void PathShortcuts::bind_witness(uint32_t witness, const std::vector<bool>& wanted) {
  if (best_first_) best_first_->trace(witness, &route_);
  else roll_up_->trace(witness, &route_);
  bind_results(automaton_.pattern(), route_, wanted, automaton_.search().frame.locals);
}

}  // namespace graft::cypher
