#include "cypher/executor/spill/sorted_runs.h"

#include <algorithm>

#include "cypher/executor/row_order.h"

namespace graft::cypher {

// A tournament tree over the first rows of the runs.
class SortedRuns::Merge {
 public:
  Merge(const std::vector<Key>& keys, std::span<SpillRun> runs)
      : keys_(keys), heads_(runs.size()), tree_(2 * runs.size()) {
    const auto count = static_cast<uint32_t>(runs.size());
    for (uint32_t run = 0; run < count; ++run) {
      cursors_.push_back({std::move(runs[run])});
      load(run);
      tree_[count + run] = run;
    }
    for (size_t node = count; node-- > 1;) play(node);
  }

  // Rows are chosen first and copied afterwards, column by column. A batch therefore ends when any run's block ends.
  SpillRows* next() {
    chosen_.clear();
    bool block_ended = false;
    while (!tree_.empty() && !block_ended && chosen_.size() < kBatchRows && !heads_[tree_[1]].ended) {
      const uint32_t run = tree_[1];
      Cursor& cursor = cursors_[run];
      chosen_.emplace_back(run, cursor.row - cursor.copied);
      block_ended = ++cursor.row == cursor.rows.size;
      if (!block_ended) replay(run);
    }
    if (chosen_.empty()) return nullptr;
    copy_chosen();
    if (block_ended) {
      load(chosen_.back().first);
      replay(chosen_.back().first);
    }
    return &out_;
  }

 private:
  struct Cursor {
    SpillRun run;
    size_t next_block = 0;
    SpillRows rows;
    uint32_t row = 0, copied = 0;
    uint32_t staged_at = 0;
  };
  // The sort number of a run's next row. Two different numbers of the same form decide a comparison.
  struct Head {
    uint64_t number = 0;
    Column::Form form = Column::Form::kUnset;
    bool ended = false;
  };

  void load(uint32_t run) {
    Cursor& cursor = cursors_[run];
    cursor.row = cursor.copied = 0;
    heads_[run].ended = cursor.next_block == cursor.run.blocks();
    if (heads_[run].ended) cursor.rows = SpillRows();
    else cursor.run.read(cursor.next_block++, &cursor.rows);
    look(run);
  }

  void look(uint32_t run) {
    Head& head = heads_[run];
    if (head.ended) head.number = ~uint64_t{0};  // last, whatever the form
    if (head.ended || keys_.empty()) return;
    const Column& column = cursors_[run].rows.columns[keys_[0].column];
    head.form = column.form();
    head.number = sort_number(column, keys_[0].descending, cursors_[run].row);
  }

  bool is_before(uint32_t a, uint32_t b) const {
    if (heads_[a].form == heads_[b].form && heads_[a].number != heads_[b].number) [[likely]]
      return heads_[a].number < heads_[b].number;
    if (heads_[a].ended || heads_[b].ended) return heads_[b].ended;
    const Cursor &left = cursors_[a], &right = cursors_[b];
    for (const auto [column, descending] : keys_) {
      if (const int c = compare_cells(left.rows.columns[column], left.row, right.rows.columns[column], right.row))
        return (c < 0) != descending;
    }
    return a < b;
  }

  void play(size_t node) { tree_[node] = tree_[2 * node + (is_before(tree_[2 * node], tree_[2 * node + 1]) ? 0 : 1)]; }

  void replay(uint32_t run) {
    look(run);
    for (size_t node = (cursors_.size() + run) / 2; node > 0; node /= 2) play(node);
  }

  void copy_chosen() {
    staged_.clear(staged_.columns.size());
    for (Cursor& cursor : cursors_) {
      cursor.staged_at = staged_.size;
      if (cursor.row > cursor.copied)
        staged_.append_range(cursor.rows.refs(), cursor.copied, cursor.row - cursor.copied);
      cursor.copied = cursor.row;
    }
    order_.clear();
    for (const auto& [run, row] : chosen_) order_.push_back(cursors_[run].staged_at + row);
    out_.clear(staged_.columns.size());
    out_.append(staged_.refs(), order_);
  }

  const std::vector<Key>& keys_;
  std::vector<Cursor> cursors_;
  std::vector<Head> heads_;
  std::vector<uint32_t> tree_;  // the winner of each node's children; the root is at 1, the runs are the second half
  std::vector<std::pair<uint32_t, uint32_t>> chosen_;  // a run, and which of its chosen rows
  std::vector<uint32_t> order_;
  SpillRows staged_, out_;
};

SortedRuns::SortedRuns(QueryContext& context, std::vector<Key> keys)
    : context_(context), keys_(std::move(keys)), file_(std::make_shared<SpillFile>(context)) {}

SortedRuns::~SortedRuns() = default;

void SortedRuns::begin_run() {
  GRAFT_CHECK(merge_ == nullptr);
  if (!runs_.empty()) runs_.back().finish();
  runs_.emplace_back(file_);
}

// Merges neighbours until a block of each run fits into an eighth of the memory.
void SortedRuns::merge_to_fewer_runs() {
  const size_t room = context_.memory().budget() / 8;
  const size_t most_runs = context_.options().spill->test_rows() > 0 ? 8 : 256;
  const auto weight = [&](const SpillRun& run) { return std::max(run.largest_block(), room / most_runs); };
  size_t total = 0;
  for (const SpillRun& run : runs_) total += weight(run);
  while (total > room && runs_.size() > 2) {
    std::vector<SpillRun> longer = std::exchange(runs_, {});
    std::span<SpillRun> rest = longer;
    const auto file = std::make_shared<SpillFile>(context_);
    while (total > room && rest.size() > 1) {
      size_t count = 0, bytes = 0;
      while (count < rest.size() && (count < 2 || bytes + weight(rest[count]) <= room)) bytes += weight(rest[count++]);
      Merge merge(keys_, rest.first(count));
      rest = rest.subspan(count);
      SpillRun& run = runs_.emplace_back(file);
      while (const SpillRows* rows = merge.next()) run.add(rows->refs(), identity_rows(rows->size));
      run.finish();
      total = total - bytes + weight(run);
    }
    std::ranges::move(rest, std::back_inserter(runs_));
  }
}

SpillRows* SortedRuns::next() {
  if (merge_ == nullptr) {
    if (!runs_.empty()) runs_.back().finish();
    file_ = nullptr;
    std::erase_if(runs_, [](const SpillRun& run) { return run.rows() == 0; });
    merge_to_fewer_runs();
    merge_ = std::make_unique<Merge>(keys_, runs_);
  }
  context_.check();
  return merge_->next();
}

}  // namespace graft::cypher
