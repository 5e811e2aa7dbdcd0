#pragma once

// The part of the path operator that gives the mechanisms of paths/path_shortcuts.h and paths/cycle_index.h their share
// of the work, and hands out their answers.

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "cypher/executor/executor.h"
#include "cypher/paths/cycle_index.h"
#include "cypher/paths/path_search.h"
#include "cypher/paths/path_shortcuts.h"
#include "cypher/plan/path_search.h"

namespace graft::cypher {

// Appended to the error of a statement that times out during a long listing.
inline constexpr std::string_view kTooManyPathsAdvice =
    ". It was listing the paths of a pattern, whose number can grow exponentially with their length. Give the pattern "
    "a direction and an upper bound, such as *1..6, or return only DISTINCT ends. For what lies between two nodes, or "
    "for their common ancestors, write two MATCH clauses. See "
    "docs/cypher/paths.md#questions-that-stay-hard on the server's HTTP port";

// For PROFILE: adds the mechanisms that have answered, and the number of their states.
void describe_path_mechanisms(const OperatorCounters& counters, PlanDescription* description);

class PathShortcutRunner {
 public:
  PathShortcutRunner(Executor* executor, const PlanPathSearch& plan, PathSearch* search);

  // Call before the search starts. The answer may then be known already.
  void begin_row(graph::NodeId from, graph::NodeId to, const PathSelection& selection, bool reads_path);
  void end_row();
  // Whether a summary may still replace the paths that have been listed for the row, so that they must not be passed
  // on.
  bool holds_rows() const { return holds_rows_; }
  // Call before each step of the listing, with the rows that are held and the total length of their lists. Returns true
  // if those rows have to be dropped now.
  bool keep_up(size_t held_rows, uint64_t held_items) {
    const bool must_decide = holds_rows_ && (held_rows >= plan_.budgets.held_rows || held_items > kMostHeldItems);
    return (listing_clock() >= next_turn_ || must_decide) && take_turn(must_decide);
  }
  // Long lists cost the operators above more than the search. Those of a statement that ends early may never be read.
  void note_items(uint64_t items) { items_ += plan_.may_end_early ? 0 : items; }
  uint64_t take_work() { return std::exchange(work_to_report_, 0); }  // which SearchContext::work leaves out

  // Once there is an answer, its rows take the place of the listing.
  bool has_answer() const { return has_answer_; }
  SearchProgress next();
  const SummaryRows::Row& row() const { return answer_[position_ - 1]; }
  std::span<const graph::Value> cells() const { return std::span(shortcuts_->rows().cells).subspan(row().first_cell); }
  // If the row is an ordinary path, puts its wanted results into the locals and returns true.
  bool bind_witness(const std::vector<bool>& wanted);

 private:
  static constexpr uint64_t kMostHeldItems = uint64_t{1} << 18;
  uint64_t listing_clock() const { return shared_.work + items_ / 4; }
  uint64_t share_of(uint64_t listing_work) const;
  bool take_turn(bool must_decide);
  void run_shortcuts(uint64_t work);
  void answer_by_components(const PathSelection& selection, bool reads_path);
  void answer(std::span<const SummaryRows::Row> rows);

  Executor& executor_;
  const PlanPathSearch& plan_;
  PathSearch& search_;
  SearchContext& shared_;
  const bool is_planned_;
  const bool has_long_paths_;
  std::unique_ptr<PathShortcuts> shortcuts_;  // made when a row first needs them
  std::unique_ptr<CycleIndex> cycles_;
  uint64_t items_ = 0;
  uint64_t cycle_work_ = 0;
  uint64_t work_to_report_ = 0;

  // The present row.
  PathShortcuts::Task task_;
  uint64_t work_before_ = 0;
  uint64_t shortcut_work_ = 0;
  uint64_t next_turn_ = kUnbounded;  // by listing_clock()
  bool has_started_ = false;
  bool holds_rows_ = false;
  bool is_long_listing_ = false;
  bool has_answer_ = false;
  SummaryRows::Row closed_trail_;
  std::span<const SummaryRows::Row> answer_;
  size_t position_ = 0;
};

// The columns that a search with a summary adds to its rows.
class SummaryColumns {
 public:
  explicit SummaryColumns(const PlanPathSearch& plan);
  const std::vector<Slot>& slots() const { return slots_; }
  void set(uint32_t row, const PathShortcutRunner& runner, Batch* out);  // to the runner's present row
  // Call when the batch has its size. The other rows are listed paths.
  void complete(Batch* out);

 private:
  const PathSummary* summary_;
  std::vector<Slot> cell_slots_;  // kNoSlot: nothing reads that cell
  std::vector<Slot> slots_;
  std::vector<std::pair<uint32_t, uint64_t>> weights_;  // of the summarised rows in the batch
};

}  // namespace graft::cypher
