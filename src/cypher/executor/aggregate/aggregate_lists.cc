// The states of collect(). Growing a list for each of many groups would be dominated by allocation. Values are
// therefore appended to one log, which is sorted by group (a counting sort) before the values move into their lists.
// When memory is short, the lists so far become a run on disk, and finish() joins the pieces of each list.

#include <algorithm>
#include <numeric>

#include "cypher/executor/aggregate/aggregate_states.h"
#include "cypher/executor/spill/sorted_runs.h"
#include "cypher/expression/batch.h"
#include "cypher/functions/operators.h"
#include "cypher/runtime/held_values.h"

namespace graft::cypher {

namespace {

class ListStates final : public AggregateStates {
 public:
  explicit ListStates(QueryContext& context) : context_(context) {}
  ~ListStates() override { context_.memory().release(charged_); }
  size_t bytes_per_group() const override { return sizeof(graph::List) + sizeof(uint32_t); }
  void grow(uint32_t groups) override { groups_ = groups; }

  void add(const AggregatedRows& rows) override {
    rows_.clear();
    for (uint32_t row = 0; row < rows.count; ++row) {
      if (rows.arguments[0].is_null(row)) continue;
      for (int64_t times = rows.weight(row); times > 0; --times) {
        if (rows_.size() == kMaxBatchRows) add_chosen(rows);
        rows_.push_back(row);
      }
    }
    if (!rows_.empty()) add_chosen(rows);
  }

  graph::Value finish(uint32_t group) override {
    if (runs_ == nullptr) return make_list(take_list(group));
    graph::List list = spilled_items(group), last = take_list(group);
    std::ranges::move(last, std::back_inserter(list));
    if (group + 1 == groups_) runs_ = nullptr;
    return make_list(std::move(list));
  }

  // A single list must fit into memory anyway, and spilling very short lists would free little.
  void spill() override {
    if (groups_ < 2 || held_values_ < size_t{2} * groups_) return;
    if (runs_ == nullptr) runs_ = std::make_unique<SortedRuns>(context_, std::vector<SortedRuns::Key>(1));
    runs_->begin_run();
    Column number, piece;
    const ColumnRefs columns = {&number, &piece};
    for (uint32_t group = 0; group < groups_; ++group) {
      graph::List list = take_list(group);
      if (list.empty()) continue;
      number.set(0, graph::Value::integer(group));
      piece.set(0, graph::Value::list(std::move(list)));
      runs_->add(columns, identity_rows(1));
    }
    held_.clear();
  }

  void merge_into(AggregateStates&, const uint32_t*) override { GRAFT_CHECK(false); }  // morsels keep their rows

 private:
  // With more values per group, growing lists take less memory than the log, and are seldom reallocated.
  static constexpr size_t kLoggedPerGroup = 16, kMaxLogged = size_t{1} << 30;

  // Takes the part of a group's list that is in memory. Call for every group, in ascending order.
  graph::List take_list(uint32_t group) {
    if (!log_groups_.empty()) sort_log();
    graph::List list = group < lists_.size() ? std::move(lists_[group]) : graph::List();
    if (!order_.empty()) move_from_log(group, &list);
    if (group + 1 == groups_) {
      log_ = Column();
      order_ = std::vector<uint32_t>();
      ends_ = std::vector<uint32_t>();
      lists_ = std::vector<graph::List>();
    }
    // The operator that keeps the list charges its memory again.
    const size_t share = list.empty() ? 0 : charged_ / held_values_ * list.size();
    context_.memory().release(share);
    charged_ -= share;
    held_values_ -= list.size();
    return list;
  }

  graph::List spilled_items(uint32_t group) {
    if (group == 0) pieces_ = runs_->next();
    graph::List list;
    while (pieces_ != nullptr && pieces_->columns[0].words()[next_piece_] == group) {
      const std::span<const graph::Value> items = pieces_->columns[1].values()[next_piece_].items();
      context_.room_for((list.size() + items.size()) * sizeof(graph::Value));
      list.insert(list.end(), items.begin(), items.end());
      if (++next_piece_ < pieces_->size) continue;
      pieces_ = runs_->next();
      next_piece_ = 0;
    }
    return list;
  }

  void add_chosen(const AggregatedRows& rows) {
    QueryContext::tick();
    const Column& values = rows.arguments[0];
    charge(values);
    if (rows.groups == nullptr) {
      lists_.resize(1);
      for (const uint32_t row : rows_) lists_[0].push_back(values.get(row));
    } else {
      log_.append(values, rows_, static_cast<uint32_t>(log_groups_.size()));
      for (const uint32_t row : rows_) log_groups_.push_back(rows.groups[row]);
      if (log_groups_.size() > std::min(kLoggedPerGroup * groups_ + kBatchRows, kMaxLogged)) empty_log();
    }
    rows_.clear();
  }

  void charge(const Column& values) {
    size_t bytes = rows_.size() * sizeof(graph::Value);
    if (values.form() == Column::Form::kValues) {
      for (const uint32_t row : rows_) bytes += held_.add(values.values()[row]);
    } else if (values.form() == Column::Form::kStrings) {
      for (const uint32_t row : rows_) bytes += sizeof(graph::Value) + graph::word_string(values.words()[row]).size();
    }
    charged_ += bytes;
    held_values_ += rows_.size();
    context_.memory().charge(bytes);
  }

  void sort_log() {
    ends_.assign(groups_, 0);
    for (const uint32_t group : log_groups_) ++ends_[group];
    std::exclusive_scan(ends_.begin(), ends_.end(), ends_.begin(), uint32_t{0});
    order_.resize(log_groups_.size());
    for (uint32_t i = 0; i < order_.size(); ++i) {
      if (i % kBatchRows == 0) QueryContext::tick();
      order_[ends_[log_groups_[i]]++] = i;
    }
    log_groups_ = std::vector<uint32_t>();
  }

  void move_from_log(uint32_t group, graph::List* list) {
    QueryContext::tick();
    const uint32_t begin = group == 0 ? 0 : ends_[group - 1], end = ends_[group];
    if (const size_t size = list->size() + end - begin; size > list->capacity())
      list->reserve(std::max(size, list->capacity() * 3 / 2));
    for (uint32_t i = begin; i < end; ++i) list->push_back(log_.take(order_[i]));
  }

  void empty_log() {
    sort_log();
    lists_.resize(groups_);
    for (uint32_t group = 0; group < groups_; ++group) move_from_log(group, &lists_[group]);
    log_.clear();
    order_.clear();
  }

  QueryContext& context_;
  uint32_t groups_ = 0;
  std::vector<graph::List> lists_;  // by group: the values before those of the log
  Column log_;
  std::vector<uint32_t> log_groups_;    // for each row of the log, until it is sorted
  std::vector<uint32_t> order_, ends_;  // the log's rows by group, and where those of each group end
  std::vector<uint32_t> rows_;          // the chosen rows of the batch that is being added
  HeldValues held_;
  size_t charged_ = 0, held_values_ = 0;
  std::unique_ptr<SortedRuns> runs_;  // rows of a group's number and a piece of its list; null: none
  const SpillRows* pieces_ = nullptr;
  uint32_t next_piece_ = 0;
};

}  // namespace

std::unique_ptr<AggregateStates> make_list_states(QueryContext& context) {
  return std::make_unique<ListStates>(context);
}

}  // namespace graft::cypher
