// Runs the path search for each input row.

#include <algorithm>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/path_levels.h"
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
        plan_(static_cast<const PlanPathSearch&>(plan)),
        out_(make_batch()),
        count_(compile_expression(plan_.count)),
        shared_{frame(out_), &executor, executor.slot_count(), {}, 0},
        wanted_(wanted_results()),
        keep_(kept_slots()),
        search_(&shared_, plan_.pattern, plan_.backward, wanted_) {}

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
    if (!plan_.to_is_bound) own.push_back(plan_.to);
    return slots_but(own);
  }

  void start() override {
    left().open(argument());
    in_ = nullptr;
    searching_ = false;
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
    uint64_t hops = 0;  // in the results, whose lists take memory
    while (position_ < rows.size() && sources_.size() < most) {
      if (!sources_.empty() && shared_.work - before + hops / 16 > kWorkPerBatch) break;
      if (!searching_) searching_ = begin(rows[position_]);
      const SearchProgress progress = searching_ ? search_.next() : SearchProgress::kDone;
      if (progress == SearchProgress::kDone) {
        searching_ = false;
        ++position_;
        if (--rows_to_search_singly_ <= 0 && plan_.in_batches) break;
      } else if (progress == SearchProgress::kFound) {
        if (ends != nullptr) ends->push_back(search_.end());
        if (!results_.empty()) hops += set_results();
        sources_.push_back(rows[position_]);
      }
    }
    hit(shared_.work - before);
    out_.append(*in_, sources_, keep_);
  }

  // Returns the length of the lists.
  uint64_t set_results() {
    search_.bind();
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
    search_.start(from, to, selection);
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
  const std::vector<Slot> keep_;
  PathSearch search_;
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
