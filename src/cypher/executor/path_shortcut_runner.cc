#include "cypher/executor/path_shortcut_runner.h"

#include <algorithm>
#include <string>

namespace graft::cypher {

using graph::Value;

void describe_path_mechanisms(const OperatorCounters& counters, PlanDescription* description) {
  if (counters.path_states == 0 && counters.by_best_first + counters.by_state_graph == 0) return;
  std::string mechanisms;
  for (const auto& [name, rows] :
       {std::pair("components", counters.by_components), std::pair("best first", counters.by_best_first),
        std::pair("state graph", counters.by_state_graph)}) {
    if (rows > 0) mechanisms += (mechanisms.empty() ? "" : ", ") + std::string(name);
  }
  if (mechanisms.empty()) mechanisms = "listing";
  for (auto& [name, value] : description->arguments) {
    if (name != "Details") continue;
    value = Value::string(std::string(value.as_string()) + "; answered by " + mechanisms + " after " +
                          std::to_string(counters.path_states) + " states");
  }
  description->arguments.emplace_back("PathMechanism", Value::string(mechanisms));
  description->arguments.emplace_back("PathStates", Value::integer(static_cast<int64_t>(counters.path_states)));
}

PathShortcutRunner::PathShortcutRunner(Executor* executor, const PlanPathSearch& plan, PathSearch* search)
    : executor_(*executor),
      plan_(plan),
      search_(*search),
      shared_(search->forward()->search()),
      is_planned_(PathShortcuts::are_planned(plan.pattern, plan.backward, plan.summary)),
      has_long_paths_(plan.pattern.max_length() > plan.budgets.short_length) {
  GRAFT_CHECK(plan.budgets.held_rows <= kMaxBatchRows - kBatchRows);
}

// A statement that may end early must not read much more than its listing does. Short paths are few, and a search from
// both of their ends may be far cheaper than any search from one.
uint64_t PathShortcutRunner::share_of(uint64_t listing_work) const {
  constexpr uint64_t kEarlyDivisor = 16, kShortDivisor = 2;
  if (listing_work < plan_.budgets.listing_work) return 0;
  const uint64_t share = (listing_work - plan_.budgets.listing_work + 1) * plan_.budgets.work_per_listing;
  return share / (plan_.may_end_early ? kEarlyDivisor : has_long_paths_ ? 1 : kShortDivisor);
}

void PathShortcutRunner::begin_row(graph::NodeId from, graph::NodeId to, const PathSelection& selection,
                                   bool reads_path) {
  task_ = {from, to, selection.round_trips};
  work_before_ = listing_clock();
  shortcut_work_ = 0;
  shared_.signs_hold = false;
  holds_rows_ = plan_.summary != nullptr && plan_.summary->excludes_listed_paths();
  next_turn_ = work_before_ + plan_.budgets.listing_work;
  if (plan_.shares_cycles) answer_by_components(selection, reads_path);
}

void PathShortcutRunner::end_row() {
  if (std::exchange(has_started_, false)) shortcuts_->clear();
  if (std::exchange(is_long_listing_, false)) --executor_.long_listings();
  has_answer_ = holds_rows_ = false;
  next_turn_ = kUnbounded;
}

void PathShortcutRunner::answer_by_components(const PathSelection& selection, bool reads_path) {
  const uint64_t before = shared_.work, share = share_of(before);
  if (share == 0) return;
  if (cycles_ == nullptr || !cycles_->is_current()) cycles_ = std::make_unique<CycleIndex>(search_.forward());
  const size_t known = cycles_->size();
  const std::optional<bool> is_on_cycle =
      cycles_->is_on_cycle(task_.from, before + share - std::min(share, cycle_work_));
  const uint64_t work = std::exchange(shared_.work, before) - before;
  cycle_work_ += work;
  work_to_report_ += work;
  const bool one_path_is_enough = selection.kind == PathSelection::kShortest && selection.count == 1 &&
                                  selection.round_trips && !reads_path && plan_.summary == nullptr;
  if (is_on_cycle == false) answer({});
  else if (is_on_cycle == true && one_path_is_enough && CycleIndex::decides(plan_.pattern)) answer({&closed_trail_, 1});
  if (!executor_.profiling()) return;
  executor_.counters(plan_).path_states += cycles_->size() - std::min(known, cycles_->size());
  executor_.counters(plan_).by_components += has_answer_ ? 1 : 0;
}

void PathShortcutRunner::answer(std::span<const SummaryRows::Row> rows) {
  answer_ = rows;
  position_ = 0;
  has_answer_ = true;
  holds_rows_ = false;
  next_turn_ = kUnbounded;
}

bool PathShortcutRunner::take_turn(bool must_decide) {
  constexpr uint64_t kTurnsPerBudget = 16, kLongListing = uint64_t{1} << 16;
  const uint64_t listing_work = listing_clock() - work_before_;
  if (is_planned_ && (!has_started_ || shortcuts_->is_working())) {
    const bool held_rows = holds_rows_;
    const uint64_t share = must_decide ? kUnbounded / 2 : share_of(listing_work);
    if (share > shortcut_work_) run_shortcuts(share - shortcut_work_);
    if (has_answer_) return held_rows;
    next_turn_ = listing_clock() + plan_.budgets.listing_work / kTurnsPerBudget;
    return false;
  }
  const bool lists = plan_.selection.kind == PathSelection::kAll || !plan_.pattern.has_local_conditions_only();
  next_turn_ = lists && listing_work < kLongListing ? work_before_ + kLongListing : kUnbounded;
  if (lists && listing_work >= kLongListing && !std::exchange(is_long_listing_, true)) ++executor_.long_listings();
  return false;
}

// The listing decides by SearchContext::work when to look for dead ends, so this work is kept out of it.
void PathShortcutRunner::run_shortcuts(uint64_t work) {
  if (shortcuts_ == nullptr) {
    const PathShortcuts::Limits limits{plan_.budgets.remembered_relationships, plan_.budgets.state_bytes};
    shortcuts_ = std::make_unique<PathShortcuts>(search_.forward(), search_.backward(), plan_.summary,
                                                 plan_.to_is_bound ? kNoSlot : plan_.to, limits);
  }
  if (!std::exchange(has_started_, true)) shortcuts_->start(task_);
  const uint64_t before = shared_.work;
  shortcuts_->run(before + work);
  const uint64_t done = std::exchange(shared_.work, before) - before;
  shortcut_work_ += done;
  work_to_report_ += done;
  holds_rows_ &= shortcuts_->is_working();
  const PathShortcuts::Mechanism mechanism = shortcuts_->answered_by();
  if (mechanism != PathShortcuts::Mechanism::kNone) answer(shortcuts_->rows().rows);
  if (!executor_.profiling()) return;
  OperatorCounters& counters = executor_.counters(plan_);
  counters.path_states += shortcuts_->take_state_count();
  counters.by_best_first += mechanism == PathShortcuts::Mechanism::kBestFirst ? 1 : 0;
  counters.by_state_graph += mechanism == PathShortcuts::Mechanism::kStateGraph ? 1 : 0;
}

SearchProgress PathShortcutRunner::next() {
  if (position_ == answer_.size()) return SearchProgress::kDone;
  ++position_;
  return SearchProgress::kFound;
}

bool PathShortcutRunner::bind_witness(const std::vector<bool>& wanted) {
  if (row().witness != kNoIndex) shortcuts_->bind_witness(row().witness, wanted);
  return row().witness != kNoIndex || &row() == &closed_trail_;
}

SummaryColumns::SummaryColumns(const PlanPathSearch& plan) : summary_(plan.summary) {
  if (summary_ == nullptr || summary_->wants_witness) return;
  cell_slots_ = summary_slots(*summary_);
  for (Slot& slot : cell_slots_) {
    if (!std::ranges::contains(plan.available, slot)) slot = kNoSlot;
  }
  slots_ = cell_slots_;
  slots_.insert(slots_.end(), {summary_->summarised, summary_->weight});
  std::erase(slots_, kNoSlot);
}

void SummaryColumns::set(uint32_t row, const PathShortcutRunner& runner, Batch* out) {
  const std::span<const Value> cells = runner.cells();
  for (size_t i = 0; i < cell_slots_.size(); ++i) {
    if (cell_slots_[i] != kNoSlot) out->column(cell_slots_[i]).set(row, cells[i]);
  }
  weights_.emplace_back(row, runner.row().weight);
}

void SummaryColumns::complete(Batch* out) {
  if (slots_.empty()) return;
  for (const Slot slot : slots_) out->column(slot).resize(out->size);
  if (summary_->summarised != kNoSlot) {
    uint64_t* flags = out->column(summary_->summarised).set_words(Column::Form::kBooleans, out->size);
    std::fill_n(flags, out->size, 0);
    for (const auto& [row, weight] : weights_) flags[row] = 1;
  }
  if (summary_->weight != kNoSlot) {
    uint64_t* weights = out->column(summary_->weight).set_words(Column::Form::kIntegers, out->size);
    std::fill_n(weights, out->size, 1);
    for (const auto& [row, weight] : weights_) weights[row] = weight;
  }
  weights_.clear();
}

}  // namespace graft::cypher
