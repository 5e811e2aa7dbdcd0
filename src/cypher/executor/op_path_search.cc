// Runs the path search for each input row.

#include <algorithm>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/path_levels.h"
#include "cypher/executor/path_shortcut_runner.h"
#include "cypher/paths/path_search.h"
#include "cypher/plan/path_search.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

class PathSearchOperator final : public Operator {
 public:
  PathSearchOperator(Executor& executor, const PlanNode& plan)
      : Operator(executor, plan),
        plan_(plan.as<PlanPathSearch>()),
        out_(make_batch()),
        count_(compile_expression(plan_.count)),
        shared_{frame(out_), &executor, executor.slot_count(), {}, 0},
        wanted_(wanted_results()),
        summary_columns_(plan_),
        keep_(kept_slots()),
        search_(&shared_, plan_.pattern, plan_.backward, wanted_),
        shortcuts_(&executor, plan_, &search_) {}

 private:
  // Rows are passed on after this much work even if there are few, since a LIMIT may need no more.
  static constexpr uint64_t kWorkPerBatch = uint64_t{16} * kBatchRows;
  static constexpr uint32_t kFirstBackoffRows = 4;

  std::vector<bool> wanted_results() {
    std::vector<Slot> own = plan_.pattern.variables();
    std::sort(own.begin(), own.end());
    std::vector<bool> wanted(executor_.slot_count());
    for (Slot slot : plan_.available) {
      if (slot == plan_.from || slot == plan_.to || !std::binary_search(own.begin(), own.end(), slot)) continue;
      wanted[static_cast<size_t>(slot)] = true;
      results_.push_back(slot);
    }
    return wanted;
  }

  std::vector<Slot> kept_slots() const {
    std::vector<Slot> own = results_;
    own.append_range(summary_columns_.slots());
    if (!plan_.to_is_bound) own.push_back(plan_.to);
    return slots_but(own);
  }

  void start() override {
    left().open(argument());
    in_ = nullptr;
    searching_ = false;
    shortcuts_.end_row();
    growth_.reset();
    if (levels_) levels_->clear();
    rows_to_search_singly_ = 0;
    backoff_rows_ = kFirstBackoffRows;
    rows_at_once_ = PathLevels::kMaxRows;
  }

  Batch* next() override {
    while (true) {
      if (in_ == nullptr) {
        in_ = left().pull();
        if (in_ == nullptr) return nullptr;
        search_.resolve();
        position_ = 0;
      }
      if (has_listed_paths() || list_in_levels()) fill_from_levels();
      else fill();
      if (position_ == in_->count() && !has_listed_paths()) in_ = nullptr;
      if (out_.count() > 0) return &out_;
    }
  }

  bool has_listed_paths() const { return levels_ && levels_->has_paths(); }

  // Each failed attempt in a row doubles the number of rows that are searched singly before the next attempt.
  bool list_in_levels() {
    auto rows = in_->rows().subspan(position_, std::min(rows_at_once_, in_->count() - position_));
    if (!plan_.in_batches || searching_ || rows_to_search_singly_ > 0 || in_->count() < 2) return false;
    if (!levels_) {
      levels_ = std::make_unique<PathLevels>(context(), plan_);
      end_conditions_ = Predicate(&executor_, context(), plan_.pattern.junctions.back().conditions);
    }
    bool listed = levels_->search(*in_, rows);
    while (!listed && rows.size() > 1) {
      rows = rows.first((rows.size() + 7) / 8);
      listed = levels_->search(*in_, rows);
    }
    hit(levels_->work());
    rows_at_once_ = std::min(PathLevels::kMaxRows, static_cast<uint32_t>(rows.size() + rows_at_once_ / 2 + 1));
    if (listed) position_ += static_cast<uint32_t>(rows.size());
    else rows_to_search_singly_ = backoff_rows_;
    backoff_rows_ = listed ? kFirstBackoffRows : 2 * backoff_rows_;
    return listed;
  }

  void fill_from_levels() {
    out_.clear_all();
    levels_->next(&out_, &sources_);
    out_.append(*in_, sources_,
                plan_.pattern.reads_row
                    ? slots_only_in(plan_.left->available, {plan_.to, plan_.pattern.segments[0].length})
                    : keep_);
    summary_columns_.complete(&out_);
    if (end_conditions_.empty()) return;
    out_.select(identity_rows(out_.size));
    end_conditions_.filter(frame(out_), &out_.selection);
  }

  void fill() {
    out_.clear_all();
    sources_.clear();
    std::vector<uint64_t>* ends = plan_.to_is_bound ? nullptr : &out_.column(plan_.to).set_ids(Column::Form::kNodes);
    const auto rows = in_->rows();
    const uint32_t most = growth_.next();
    const uint64_t before = shared_.work;
    uint64_t counted = before;
    uint64_t hops = 0;          // in the results, whose lists take memory
    uint32_t first_of_row = 0;  // the results from here on belong to the present input row, if they are held back
    while (position_ < rows.size()) {
      const bool is_full = sources_.size() >= most || shared_.work - before + hops / 16 > kWorkPerBatch;
      if (is_full && !sources_.empty() && !shortcuts_.holds_rows()) break;
      if (!searching_) {
        searching_ = begin(rows[position_]);
        first_of_row = static_cast<uint32_t>(sources_.size());
      }
      if (searching_ && shortcuts_.keep_up(sources_.size() - first_of_row, hops)) drop_results(first_of_row, ends);
      const SearchProgress progress = !searching_               ? SearchProgress::kDone
                                      : shortcuts_.has_answer() ? shortcuts_.next()
                                                                : search_.next();
      if (progress == SearchProgress::kDone) {
        searching_ = false;
        shortcuts_.end_row();
        ++position_;
        if (--rows_to_search_singly_ <= 0 && plan_.in_batches) break;
      } else if (progress == SearchProgress::kFound) {
        if (ends != nullptr) ends->push_back(shortcuts_.has_answer() ? shortcuts_.row().end : search_.end());
        const uint64_t items = add_result();
        hops += items;
        shortcuts_.note_items(items);
        sources_.push_back(rows[position_]);
      }
      hit(shared_.work - std::exchange(counted, shared_.work) + shortcuts_.take_work());
      executor_.check_turn();
    }
    hit(shared_.work - counted + shortcuts_.take_work());
    out_.append(*in_, sources_, keep_);
    if (plan_.summary == nullptr) return;
    for (Slot slot : results_) out_.column(slot).resize(out_.size);
    summary_columns_.complete(&out_);
  }

  // The summary replaces the paths that have been listed for its row.
  void drop_results(uint32_t first, std::vector<uint64_t>* ends) {
    sources_.resize(first);
    if (ends != nullptr) ends->resize(first);
    for (Slot slot : results_) out_.column(slot).resize(first);
  }

  // Returns the length of the lists.
  uint64_t add_result() {
    if (!shortcuts_.has_answer()) {
      if (results_.empty()) return 0;
      search_.bind();
      return set_results();
    }
    if (shortcuts_.bind_witness(wanted_)) return set_results();
    summary_columns_.set(static_cast<uint32_t>(sources_.size()), shortcuts_, &out_);
    return 0;
  }

  uint64_t set_results() {
    uint64_t items = 0;
    for (Slot slot : results_) {
      Value value = std::exchange(executor_.locals()[slot], Value());
      if (value.type() == ValueType::kList) items += value.as_list().size();
      out_.column(slot).set(static_cast<uint32_t>(sources_.size()), std::move(value));
    }
    return items;
  }

  // Returns false if an end of the path is null.
  bool begin(uint32_t row) {
    const graph::NodeId from = in_->column(plan_.from).node(row);
    const graph::NodeId to = plan_.to_is_bound ? in_->column(plan_.to).node(row) : graph::kNoId;
    if (from == graph::kNoId || (plan_.to_is_bound && to == graph::kNoId)) return false;
    shared_.frame.batch = in_;
    shared_.frame.row = row;
    exclude(row);
    PathSelection selection = plan_.selection;
    if (count_ != nullptr) selection.count = path_count(count_->eval(shared_.frame));
    shortcuts_.begin_row(from, to, selection, !results_.empty());
    if (!shortcuts_.has_answer()) search_.start(from, to, selection);
    return true;
  }

  void exclude(uint32_t row) {
    std::vector<graph::RelationshipId>& excluded = shared_.excluded;
    excluded.clear();
    for (Slot slot : plan_.unique_with) {
      const Value value = in_->column(slot).get(row);
      if (value.type() == ValueType::kRelationship) excluded.push_back(graph::entity_id(value));
      if (value.type() != ValueType::kList) continue;
      for (const Value& item : value.as_list()) {
        if (item.type() == ValueType::kRelationship) excluded.push_back(graph::entity_id(item));
      }
    }
    std::sort(excluded.begin(), excluded.end());
  }

  static uint64_t path_count(const Value& value) {
    if (value.type() != ValueType::kInteger || value.as_integer() < 0)
      throw_error(ErrorCode::kArgument, "The path count must be a positive integer, not " + graph::to_text(value));
    return static_cast<uint64_t>(value.as_integer());
  }

  const PlanPathSearch& plan_;
  Batch out_;
  EvaluatorPtr count_;
  SearchContext shared_;
  std::vector<Slot> results_;  // without `to`
  const std::vector<bool> wanted_;
  SummaryColumns summary_columns_;
  const std::vector<Slot> keep_;
  PathSearch search_;
  PathShortcutRunner shortcuts_;
  std::unique_ptr<PathLevels> levels_;
  Predicate end_conditions_;  // of the paths from levels_
  int64_t rows_to_search_singly_ = 0, backoff_rows_ = 0;
  uint32_t rows_at_once_ = 0;
  BatchGrowth growth_;
  Batch* in_ = nullptr;
  uint32_t position_ = 0;
  bool searching_ = false;
  std::vector<uint32_t> sources_;
};

}  // namespace

OperatorPtr make_path_search(Executor& executor, const PlanNode& plan) {
  return std::make_unique<PathSearchOperator>(executor, plan);
}

}  // namespace graft::cypher
