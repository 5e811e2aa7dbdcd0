#include "cypher/executor/aggregate/group_overflow.h"

#include <algorithm>

namespace graft::cypher {

GroupOverflow::GroupOverflow(QueryContext& context, size_t keys)
    : context_(context), keys_(keys), overflow_(std::in_place, context, keys, 0), results_(context, {{0, false}}) {}

void GroupOverflow::add(SpillRows* from, std::span<const uint32_t> rows) {
  from->add_positions(&position_);
  overflow_.value().add(*from, rows);
  from->columns.pop_back();
}

void GroupOverflow::divert(const GroupTable& table, SpillRows* rows, std::vector<uint32_t>* groups) {
  rows->add_positions(&position_);
  set_aside(table, rows, groups);
  rows->columns.pop_back();
}

void GroupOverflow::set_aside(const GroupTable& table, SpillRows* rows, std::vector<uint32_t>* groups) {
  groups->resize(rows->size);
  table.find(std::span(rows->columns).first(keys_), rows->size, groups->data());
  absent_.clear();
  present_.clear();
  for (uint32_t row = 0; row < rows->size; ++row)
    ((*groups)[row] == GroupTable::kNone ? absent_ : present_).push_back(row);
  if (absent_.empty()) return;
  overflow_.value().add(*rows, absent_);
  std::erase(*groups, GroupTable::kNone);
  staying_.clear(rows->columns.size());
  staying_.append(rows->refs(), present_);
  std::swap(*rows, staying_);
}

void GroupOverflow::end_overflow(uint32_t level) {
  if (!overflow_) return;
  for (SpillRun& run : overflow_->finish()) {
    if (run.rows() > 0) waiting_.push_back({std::move(run), level});
  }
  overflow_.reset();
}

void GroupOverflow::reduce(Reducer* reducer) {
  end_overflow(1);
  while (!waiting_.empty()) {
    const Partition partition = std::move(waiting_.back());
    waiting_.pop_back();
    reduce_partition(partition, reducer);
  }
}

// The table takes at least the keys of the first block, so each level has fewer keys and the partitioning ends.
void GroupOverflow::reduce_partition(const Partition& partition, Reducer* reducer) {
  if (reducer != nullptr) reducer->begin_partition();
  results_.begin_run();
  GroupTable table(context_);
  SpillGauge gauge(context_);
  SpillRows rows;
  std::vector<uint32_t> groups, first_rows;
  std::vector<uint64_t> positions;  // by group, for the reducer's results
  for (size_t block = 0; block < partition.rows.blocks(); ++block) {
    context_.check();
    partition.rows.read(block, &rows);
    uint32_t next_new = table.size();
    groups.resize(rows.size);
    if (overflow_) set_aside(table, &rows, &groups);
    else table.find_or_add(std::span(rows.columns).first(keys_), rows.size, groups.data());
    first_rows.clear();
    for (uint32_t row = 0; row < rows.size; ++row) {
      if (groups[row] != next_new) continue;
      ++next_new;
      if (reducer != nullptr) positions.push_back(rows.columns.back().words()[row]);
      else first_rows.push_back(row);
    }
    if (!first_rows.empty()) write_results(rows, first_rows);
    if (reducer != nullptr && rows.size > 0) reducer->reduce(rows, groups.data(), table.size());
    if (!gauge.is_full(rows.size)) continue;
    if (!overflow_) overflow_.emplace(context_, keys_, partition.level);
    if (reducer != nullptr) reducer->spill_states();
    gauge.reset(context_.memory().used());
  }
  end_overflow(partition.level + 1);
  if (reducer != nullptr) write_groups(table, positions, *reducer);
}

void GroupOverflow::write_groups(const GroupTable& table, std::span<const uint64_t> positions, Reducer& reducer) {
  for (SpillRows rows; reducer.next_groups(table, &rows); positions = positions.subspan(rows.size)) {
    GRAFT_CHECK(rows.size <= positions.size());
    std::copy_n(positions.begin(), rows.size,
                rows.columns.emplace_back().set_words(Column::Form::kIntegers, rows.size));
    write_results(rows, identity_rows(rows.size));
  }
}

void GroupOverflow::write_results(const SpillRows& from, std::span<const uint32_t> rows) {
  ColumnRefs columns = from.refs();
  std::rotate(columns.begin(), columns.end() - 1, columns.end());
  results_.add(columns, rows);
}

SpillRows* GroupOverflow::next() {
  SpillRows* const rows = results_.next();
  if (rows != nullptr) std::rotate(rows->columns.begin(), rows->columns.begin() + 1, rows->columns.end());
  return rows;
}

}  // namespace graft::cypher
