// A block is: the number of its columns and the form of each; the cells of boxed columns and of computed strings, row
// by row; and for each column its mask of nulls and its words. Only the process that wrote it reads it.

#include "cypher/executor/spill/spill_file.h"

#include <algorithm>
#include <numeric>

#include "base/checksum.h"
#include "cypher/executor/spill/spill_codec.h"

namespace graft::cypher {

namespace {

bool is_written_by_cell(const Column& column) { return column.form() == Column::Form::kValues || column.owns_text(); }
bool is_of_words(const Column& column) {
  return column.form() != Column::Form::kValues && column.form() != Column::Form::kUnset;
}

// Estimates the memory of the rows from `first` on, without looking into nested values.
size_t memory_of_rows(const SpillRows& rows, uint32_t first) {
  size_t bytes = (rows.size - first) * rows.columns.size() * sizeof(uint64_t);
  for (const Column& column : rows.columns) {
    if (!is_written_by_cell(column)) continue;
    for (uint32_t row = first; row < rows.size; ++row) {
      bytes += column.form() == Column::Form::kValues ? sizeof(uint64_t) + column.values()[row].heap_bytes()
                                                      : graph::word_string(column.words()[row]).size();
    }
  }
  return bytes;
}

SpillSpace& spill_space_of(const QueryContext& context) {
  GRAFT_CHECK(context.options().spill != nullptr);
  return *context.options().spill;
}

uint32_t rows_for_a_block(const SpillSpace& space) {
  return space.test_rows() == 0 ? kBatchRows : std::min(space.test_rows(), kBatchRows / 4) * 4;
}

}  // namespace

ColumnRefs columns_of(const Batch& batch, std::span<const Slot> slots) {
  ColumnRefs columns;
  for (const Slot slot : slots) columns.push_back(&batch.column(slot));
  return columns;
}

ColumnRefs SpillRows::refs() const {
  ColumnRefs all;
  for (const Column& column : columns) all.push_back(&column);
  return all;
}

void SpillRows::clear(size_t column_count) {
  columns.resize(column_count);
  for (Column& column : columns) column.clear();
  size = 0;
}

void SpillRows::append(const ColumnRefs& from, std::span<const uint32_t> rows) {
  columns.resize(from.size());
  for (size_t c = 0; c < from.size(); ++c) columns[c].append(*from[c], rows, size);
  size += static_cast<uint32_t>(rows.size());
}

void SpillRows::append_range(const ColumnRefs& from, uint32_t first, uint32_t count) {
  columns.resize(from.size());
  for (size_t c = 0; c < from.size(); ++c) columns[c].append_range(*from[c], first, count, size);
  size += count;
}

void SpillRows::add_positions(uint64_t* next) {
  uint64_t* const positions = columns.emplace_back().set_words(Column::Form::kIntegers, size);
  std::iota(positions, positions + size, *next);
  *next += size;
}

void SpillRows::move_to(std::span<const Slot> slots, Batch* out) {
  out->clear_all();
  for (size_t c = 0; c < slots.size(); ++c) std::swap(out->column(slots[c]), columns[c]);
  out->size = size;
}

// A merge holds a block of each of its runs, so the block size scales with the memory budget.
SpillFile::SpillFile(QueryContext& context)
    : context_(context),
      block_rows_(rows_for_a_block(spill_space_of(context))),
      block_bytes_(std::clamp<size_t>(context.memory().budget() / 1024, 8 << 10, 256 << 10)),
      file_(spill_space_of(context), spill_owner(context.options())) {}

SpillFile::Block SpillFile::write(const SpillRows& rows, uint32_t first, size_t* memory) {
  context_.refuse_briefly();
  context_.check();
  SpillEncoder out(&kept_);
  ColumnRefs by_cell;
  out.put(static_cast<uint32_t>(rows.columns.size()));
  for (const Column& column : rows.columns) {
    GRAFT_CHECK(column.form() == Column::Form::kUnset || column.size() == rows.size);
    out.put(column.form());
    out.put(is_written_by_cell(column));
    if (is_written_by_cell(column)) by_cell.push_back(&column);
  }
  const size_t row_bytes = std::max<size_t>(rows.columns.size(), 1) * sizeof(uint64_t);
  auto count = static_cast<uint32_t>(
      std::min<size_t>({rows.size - first, size_t{2} * block_rows_, 2 * block_bytes_ / row_bytes + 1}));
  size_t of_first_row = 0;  // does not end the block: the next rows may share its values
  for (uint32_t i = 0; i < count && !by_cell.empty(); ++i) {
    for (const Column* column : by_cell) {
      if (column->form() == Column::Form::kValues) out.value(column->values()[first + i], file_.size() == 0 && i == 0);
      else out.text(graph::word_string(column->words()[first + i]));
    }
    if (i == 0) of_first_row = out.memory();
    if (out.memory() - of_first_row > 2 * block_bytes_) count = i + 1;
  }
  for (const Column& column : rows.columns) {
    if (!is_of_words(column)) continue;
    out.put(!column.nulls().empty());
    if (!column.nulls().empty()) out.put_all(column.nulls().data() + first, count);
    if (!column.owns_text()) out.put_all(column.words() + first, count);
  }
  const Block block{file_.size(), out.bytes().size(), checksum64(out.bytes()), count};
  unwrap(file_.append(out.bytes()));
  context_.note_spilled(block.bytes);
  *memory = count * row_bytes + out.memory();
  return block;
}

void SpillFile::read(const Block& block, SpillRows* rows) const {
  const auto bytes = std::make_unique_for_overwrite<char[]>(block.bytes);
  unwrap(file_.read_at(block.offset, bytes.get(), block.bytes));
  if (checksum64({bytes.get(), block.bytes}) != block.checksum) SpillDecoder::throw_damaged();
  SpillDecoder in({bytes.get(), block.bytes}, kept_);
  rows->clear(in.take<uint32_t>());
  rows->size = block.rows;
  std::vector<Column*> by_cell;
  for (Column& column : rows->columns) {
    const auto form = in.take<Column::Form>();
    if (form == Column::Form::kValues) column.set_values().reserve(block.rows);
    else if (form != Column::Form::kUnset) column.set_words(form, block.rows);
    if (in.take<bool>()) by_cell.push_back(&column);
  }
  for (uint32_t row = 0; row < block.rows && !by_cell.empty(); ++row) {
    for (Column* column : by_cell) {
      if (column->form() == Column::Form::kValues) column->box().push_back(in.value());
      else column->words()[row] = graph::string_word(column->texts().copy(in.text()));
    }
  }
  auto next_by_cell = by_cell.begin();
  for (Column& column : rows->columns) {
    const bool is_read = next_by_cell != by_cell.end() && *next_by_cell == &column;
    if (is_read) ++next_by_cell;
    if (!is_of_words(column)) continue;
    if (in.take<bool>()) {
      column.nulls().resize(block.rows);
      in.take_all(column.nulls().data(), block.rows);
    }
    if (!is_read) in.take_all(column.words(), block.rows);
  }
}

void SpillRun::add(const ColumnRefs& columns, std::span<const uint32_t> rows) {
  const uint32_t before = pending_.size;
  pending_.append(columns, rows);
  pending_bytes_ += memory_of_rows(pending_, before);
  rows_ += rows.size();
  if (pending_.size >= file_->block_rows() || pending_bytes_ >= file_->block_bytes()) flush();
}

void SpillRun::flush() {
  for (uint32_t first = 0; first < pending_.size; first += blocks_.back().rows) {
    size_t memory = 0;
    blocks_.push_back(file_->write(pending_, first, &memory));
    largest_block_ = std::max(largest_block_, memory);
  }
  pending_.clear(pending_.columns.size());
  pending_bytes_ = 0;
}

void SpillRun::finish() {
  flush();
  pending_ = SpillRows();
}

}  // namespace graft::cypher
