#include "cypher/executor/join/spilled_join.h"

#include "cypher/executor/spill/spill_gauge.h"

namespace graft::cypher {

namespace {

std::vector<Slot> slots_of_result(const SpilledJoin::Slots& slots) {
  GRAFT_CHECK(slots.weight == kNoSlot || slots.other.empty());
  std::vector<Slot> all = slots.leading;
  all.insert(all.end(), slots.other.begin(), slots.other.end());
  if (slots.weight != kNoSlot) all.push_back(slots.weight);
  return all;
}

}  // namespace

SpilledJoin::SpilledJoin(QueryContext& context, size_t keys, Slots slots)
    : context_(context),
      keys_(keys),
      slots_(std::move(slots)),
      result_slots_(slots_of_result(slots_)),
      leading_(context, keys, 0),
      other_(context, keys, 0),
      results_(context, {{result_slots_.size(), false}}) {}

void SpilledJoin::add(bool leads, GroupTable::Keys keys, const Batch& rows, uint32_t first, uint32_t count) {
  GRAFT_CHECK(!joined_ && keys.size() == keys_);
  SpillRows all{{keys.begin(), keys.end()}, count};
  for (const Slot slot : leads ? slots_.leading : slots_.other)
    all.columns.emplace_back().append_range(rows.column(slot), first, count, 0);
  if (leads) all.add_positions(&position_);
  (leads ? leading_ : other_).add(all, identity_rows(count));
}

void SpilledJoin::add_pairs(HashPartitions& leading, HashPartitions& other, uint32_t level) {
  std::vector<SpillRun> leading_runs = leading.finish(), other_runs = other.finish();
  uint64_t rows = 0;
  for (const SpillRun& run : other_runs) rows += run.rows();
  for (size_t i = 0; i < HashPartitions::kCount; ++i) {
    if (leading_runs[i].rows() > 0 && other_runs[i].rows() > 0)
      waiting_.push_back({std::move(leading_runs[i]), std::move(other_runs[i]), level, rows});
  }
}

bool SpilledJoin::next(Batch* out) {
  if (!std::exchange(joined_, true)) add_pairs(leading_, other_, 1);
  while (!waiting_.empty()) {
    const Pair pair = std::move(waiting_.back());
    waiting_.pop_back();
    if (!join(pair)) split(pair);
  }
  SpillRows* const rows = results_.next();
  if (rows != nullptr) rows->move_to(result_slots_, out);
  return rows != nullptr;
}

// Loads the other side in parts that fit into memory, and reads the leading side once for each part. Returns false if
// there would be many parts and partitioning again is likely to help. Partitioning does not help if most rows share one
// key.
bool SpilledJoin::join(const Pair& pair) {
  constexpr size_t kFewParts = 4;
  for (size_t block = 0; block < pair.other.blocks();) {
    const bool is_first = block == 0;
    JoinTable table(context_);
    SpillGauge gauge(context_);
    SpillRows held, rows;
    do {
      context_.check();
      pair.other.read(block++, &rows);
      table.add(std::span(rows.columns).first(keys_), rows.size);
      const ColumnRefs columns = rows.refs();
      held.append_range({columns.begin() + static_cast<ptrdiff_t>(keys_), columns.end()}, 0, rows.size);
      gauge.expect(table.bytes_to_finish());
    } while (block < pair.other.blocks() && !gauge.is_full(rows.size));
    if (is_first && block * kFewParts < pair.other.blocks() && pair.other.rows() <= pair.rows_before / 2) return false;
    table.finish(slots_.weight == kNoSlot);
    probe(pair.leading, table, held);
  }
  return true;
}

void SpilledJoin::probe(const SpillRun& leading, const JoinTable& table, const SpillRows& other) {
  results_.begin_run();
  SpillRows rows, out;
  std::vector<uint32_t> groups, leading_rows, other_rows;  // the last are counts, if there is a weight
  const auto write = [&] {
    out.clear(result_slots_.size() + 1);
    auto column = out.columns.begin();
    for (size_t c = keys_; c + 1 < rows.columns.size(); ++c) (column++)->append(rows.columns[c], leading_rows, 0);
    for (const Column& from : other.columns) (column++)->append(from, other_rows, 0);
    if (slots_.weight != kNoSlot)
      std::ranges::copy(other_rows, (column++)->set_words(Column::Form::kIntegers, other_rows.size()));
    column->append(rows.columns.back(), leading_rows, 0);
    results_.add(out.refs(), identity_rows(static_cast<uint32_t>(leading_rows.size())));
    leading_rows.clear();
    other_rows.clear();
  };
  const auto pair_up = [&](uint32_t row, uint32_t other_row) {
    leading_rows.push_back(row);
    other_rows.push_back(other_row);
    if (leading_rows.size() == kBatchRows) write();
  };
  for (size_t block = 0; block < leading.blocks(); ++block) {
    context_.check();
    leading.read(block, &rows);
    groups.resize(rows.size);
    table.find(std::span(rows.columns).first(keys_), rows.size, groups.data());
    for (uint32_t row = 0; row < rows.size; ++row) {
      if (groups[row] == GroupTable::kNone) continue;
      if (slots_.weight != kNoSlot) {
        pair_up(row, table.rows().count(groups[row]));
        continue;
      }
      for (const uint32_t member : table.rows().members(groups[row])) pair_up(row, member);
    }
    if (!leading_rows.empty()) write();
  }
}

void SpilledJoin::split(const Pair& pair) {
  HashPartitions leading(context_, keys_, pair.level), other(context_, keys_, pair.level);
  const auto copy = [](const SpillRun& from, HashPartitions* to) {
    SpillRows rows;
    for (size_t block = 0; block < from.blocks(); ++block) {
      from.read(block, &rows);
      to->add(rows, identity_rows(rows.size));
    }
  };
  copy(pair.leading, &leading);
  copy(pair.other, &other);
  add_pairs(leading, other, pair.level + 1);
}

}  // namespace graft::cypher
