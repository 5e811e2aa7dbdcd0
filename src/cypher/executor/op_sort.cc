// Sort and Top. Sort holds all rows. Top holds at most twice its limit plus a batch, takes no row that comes after the
// last one it would return, and does not order skipped rows. When memory is short, the rows so far become a sorted run
// on disk. PartialSort does the same for one portion of its input after another, and ends each portion where the keys
// change by which that input is in order.

#include <algorithm>
#include <optional>

#include "cypher/executor/executor.h"
#include "cypher/executor/operators.h"
#include "cypher/executor/parallel/pipeline_breaker.h"
#include "cypher/executor/parallel/team.h"
#include "cypher/executor/row_buffer.h"
#include "cypher/executor/row_count.h"
#include "cypher/executor/row_order.h"
#include "cypher/executor/spill/sorted_runs.h"
#include "cypher/plan/plan_writes.h"

namespace graft::cypher {

namespace {

class Sort final : public PipelineBreaker {
 public:
  Sort(Executor& executor, const PlanNode& plan)
      : PipelineBreaker(executor, plan),
        sort_(plan.as<PlanSort>()),
        limit_expression_(compile_expression(sort_.limit)),
        skip_expression_(compile_expression(sort_.skip)),
        out_(make_batch()),
        buffer_(context(), executor.slot_count(), kept_slots(plan, sort_)) {}

 private:
  struct Rows final : Partial {
    explicit Rows(Batch all) : rows(std::move(all)) { count = rows.size; }
    Batch rows;
  };

  static std::vector<Slot> kept_slots(const PlanNode& plan, const PlanSort& sort) {
    std::vector<Slot> kept = plan.available;
    for (const SortKey& key : sort.keys) {
      if (std::find(kept.begin(), kept.end(), key.slot) == kept.end()) kept.push_back(key.slot);
    }
    return kept;
  }

  void start() override {
    limit_ = limit_expression_ == nullptr ? UINT64_MAX : row_count(*limit_expression_, argument_frame(), "LIMIT");
    skip_ = skip_expression_ == nullptr || limit_ == 0 ? 0 : row_count(*skip_expression_, argument_frame(), "SKIP");
    limit_ += skip_;
    left().open(argument());
    forget_rows();
    if (!reads_morsel()) bound_.form = Column::Form::kUnset;  // the rows of earlier morsels still count
    sorted_ = false;
    unread_ = {};
    growth_.reset();
  }

  void forget_rows() {
    buffer_.clear();
    order_.clear();
    unsorted_.reset();
    runs_ = nullptr;
    given_ = 0;
  }

  Batch* next() override {
    if (sort_.op == PlanOp::kPartialSort) {
      Batch* batch = next_sorted();
      for (; batch == nullptr && !sorted_; batch = next_sorted()) sort_next_portion();
      return batch;
    }
    if (!std::exchange(sorted_, true) && needs_input()) {
      read_input();
      sort_buffer();
    }
    return next_sorted();
  }

  bool needs_input() const { return limit_ > 0 || has_side_effects(*plan_node_.left); }

  void sort_buffer() {
    if (runs_ != nullptr) spill();
    else if (sort_.on_demand && sort_.op == PlanOp::kSort) unsorted_.emplace(context(), buffer_.rows(), sort_.keys);
    else sort(skip_);
  }

  void sort_next_portion() {
    limit_ -= given_;
    skip_ -= std::min<uint64_t>(skip_, given_);
    forget_rows();
    bound_.form = Column::Form::kUnset;
    gauge_.reset();
    sorted_ = !needs_input() || !read_portion();
    if (buffer_.size() > 0 || runs_ != nullptr) sort_buffer();
  }

  // Returns false at the end of the input. Otherwise unread_ begins with the first row of the next portion.
  bool read_portion() {
    std::vector<graph::Value> last;  // of the rows that have been taken
    for (size_t tied_rows = 0; !sort_.waits_briefly || tied_rows <= kBatchRows;) {
      if (unread_.empty()) {
        input_ = left().pull();
        if (input_ == nullptr) return false;
        unread_ = input_->rows();
      }
      const std::span<const uint32_t> rows = unread_;
      std::vector<graph::Value> keys;
      for (size_t k = 0; k < sort_.ordered_keys; ++k)
        keys.push_back(input_->column(sort_.keys[k].slot).get(rows.back()));
      const auto comes_before = [&](uint32_t row) { return !has_keys(row, keys); };
      const auto complete = static_cast<size_t>(std::ranges::partition_point(rows, comes_before) - rows.begin());
      const bool ends = complete > 0 || (!last.empty() && !has_keys(rows.back(), last));
      const size_t taken = ends ? complete : rows.size();
      if (taken > 0) take(*input_, rows.first(taken));
      unread_ = rows.subspan(taken);
      if (ends) return true;
      last = std::move(keys);
      tied_rows += taken;
    }
    return true;
  }

  bool has_keys(uint32_t row, const std::vector<graph::Value>& keys) const {
    for (size_t k = 0; k < keys.size(); ++k) {
      if (compare_order(input_->column(sort_.keys[k].slot).get(row), keys[k]) != 0) return false;
    }
    return true;
  }

  Batch* next_sorted() {
    if (unsorted_ && given_ == order_.size()) sort_further_rows();
    if (runs_ != nullptr) return next_merged();
    if (given_ >= order_.size()) return nullptr;
    const size_t n = std::min<size_t>(sort_.on_demand ? growth_.next() : kBatchRows, order_.size() - given_);
    out_.clear_all();
    out_.append(buffer_.rows(), std::span(order_).subspan(given_, n), buffer_.kept());
    given_ += n;
    return &out_;
  }

  Batch* next_merged() {
    SpillRows* const rows = given_ < limit_ ? runs_->next() : nullptr;
    if (rows == nullptr) {
      runs_ = nullptr;
      return nullptr;
    }
    rows->move_to(buffer_.kept(), &out_);
    if (out_.size > limit_ - given_) out_.select(identity_rows(static_cast<uint32_t>(limit_ - given_)));
    given_ += out_.count();
    return &out_;
  }

  void spill() override {
    if (runs_ == nullptr) {
      std::vector<SortedRuns::Key> keys;
      for (const SortKey& key : sort_.keys) {
        const auto column = std::ranges::find(buffer_.kept(), key.slot) - buffer_.kept().begin();
        keys.push_back({static_cast<size_t>(column), key.descending});
      }
      runs_ = std::make_unique<SortedRuns>(context(), std::move(keys));
    }
    sort(0);
    const std::vector<uint32_t> order = std::exchange(order_, {});
    const Batch rows = buffer_.take_rows();
    const ColumnRefs columns = columns_of(rows, buffer_.kept());
    runs_->begin_run();
    for (size_t at = 0; at < order.size(); at += kBatchRows)
      runs_->add(columns, std::span(order).subspan(at, std::min<size_t>(kBatchRows, order.size() - at)));
  }

  void add(const Batch& batch, std::span<const uint32_t> rows) override {
    if (limit_ == 0) return;
    buffer_.add(batch, within_bound(batch, rows));
    if (limit_ < UINT64_MAX / 4 && buffer_.size() > 2 * limit_ + (sort_.shares_bound ? 0 : kBatchRows)) drop_surplus();
    gauge_.expect(buffer_.size() * RowOrder::kBytesPerRow);
  }

  std::span<const uint32_t> within_bound(const Batch& batch, std::span<const uint32_t> rows) {
    if (bound_.form == Column::Form::kUnset || batch.column(sort_.keys[0].slot).form() != bound_.form) return rows;
    within_.resize(rows.size());
    within_.resize(
        rows_up_to(bound_.key, batch.column(sort_.keys[0].slot), sort_.keys[0].descending, rows, within_.data()));
    return within_;
  }

  // Keeps the first limit_ rows, in the order of the input.
  void drop_surplus() {
    if (buffer_.size() <= limit_) return;
    RowOrder order(context(), buffer_.rows(), sort_.keys);
    order.partition(0, limit_ - 1, order.size());
    bound_.form = buffer_.rows().column(sort_.keys[0].slot).form();
    if (bound_.form == Column::Form::kValues) bound_.form = Column::Form::kUnset;
    bound_.key = order.first_key(limit_ - 1);
    std::vector<uint32_t> rows = order.rows(limit_);
    std::sort(rows.begin(), rows.end());
    buffer_.retain(rows);
  }

  std::unique_ptr<Partial> take_partial() override {
    drop_surplus();
    return std::make_unique<Rows>(buffer_.take_rows());
  }

  void merge(Partial& partial) override {
    const Batch& later = static_cast<Rows&>(partial).rows;
    std::vector<uint32_t> rows;
    for (uint32_t row = 0; row < later.size;) {
      context().check();
      for (rows.clear(); row < later.size && rows.size() < kBatchRows; ++row) rows.push_back(row);
      add(later, rows);
    }
  }

  void sort(uint64_t skipped) {
    RowOrder order(context(), buffer_.rows(), sort_.keys);
    const size_t end = std::min<uint64_t>(limit_, order.size()), begin = std::min<uint64_t>(skipped, end);
    order.partition(0, end, order.size());
    if (begin > 0) order.partition(0, begin, end);
    const size_t piece = context().options().morsel_rows;
    if (end - begin < 2 * piece || !context().reads_one_version()) order.sort(begin, end);
    else sort_in_pieces(&order, begin, end, (end - begin) / piece);
    order_ = order.rows(end);
  }

  // Each portion takes one pass over the remaining rows, so the portions grow quickly.
  void sort_further_rows() {
    constexpr size_t kGrowth = 32;
    const size_t end = std::min(unsorted_->size(), std::max<size_t>(kBatchRows, kGrowth * given_));
    unsorted_->partition(given_, end, unsorted_->size());
    unsorted_->sort(given_, end);
    order_ = unsorted_->rows(end);
    if (end == unsorted_->size()) unsorted_.reset();
  }

  // Halves the rows at their median until there is a piece for each thread.
  void sort_in_pieces(RowOrder* order, size_t begin, size_t end, size_t most) {
    Team team(executor_, plan_node_);
    std::vector<size_t> cuts = {begin, end};
    const auto for_each_piece = [&](const auto& work) {
      team.run(cuts.size() - 1, [&](size_t, size_t i) { work(cuts[i], cuts[i + 1]); }, [](size_t) { return true; });
    };
    while (cuts.size() - 1 < std::min(most, team.size())) {
      for_each_piece([&](size_t from, size_t to) { order->partition(from, (from + to) / 2, to); });
      for (size_t i = cuts.size() - 1; i > 0; --i)
        cuts.insert(cuts.begin() + static_cast<ptrdiff_t>(i), (cuts[i - 1] + cuts[i]) / 2);
    }
    for_each_piece([&](size_t from, size_t to) { order->sort(from, to); });
  }

  const PlanSort& sort_;
  EvaluatorPtr limit_expression_, skip_expression_;
  Batch out_;
  RowBuffer buffer_;
  std::unique_ptr<SortedRuns> runs_;  // null: all rows are in the buffer
  std::optional<RowOrder> unsorted_;  // PlanSort::on_demand: the rows behind order_ have yet to be sorted
  std::vector<uint32_t> order_, within_;
  uint64_t limit_ = UINT64_MAX, skip_ = 0;  // limit_ includes skipped rows
  SortBound own_bound_;
  SortBound& bound_ = sort_.shares_bound ? executor_.bound_of(sort_) : own_bound_;
  size_t given_ = 0;
  BatchGrowth growth_{BatchGrowth::kSlow};  // PlanSort::on_demand
  bool sorted_ = false;                     // all of the input
  const Batch* input_ = nullptr;            // PartialSort: the last batch
  std::span<const uint32_t> unread_;        // of input_
};

}  // namespace

OperatorPtr make_sort(Executor& executor, const PlanNode& plan) { return std::make_unique<Sort>(executor, plan); }

}  // namespace graft::cypher
