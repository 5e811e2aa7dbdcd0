#pragma once

// Rows, stored by column. A Batch has one Column per slot of the plan; columns that nothing has set read as null. An
// operator returns a batch to its parent, which may add columns and narrow the selection until it asks for the next
// one.

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "cypher/expression/column.h"
#include "cypher/parser/ast.h"

namespace graft::cypher {

inline constexpr uint32_t kBatchRows = 1024;     // the usual size
inline constexpr uint32_t kMaxBatchRows = 2048;  // the limit

class Batch {
 public:
  explicit Batch(size_t slots) : chunks_((slots + kChunkColumns - 1) / kChunkColumns) {}

  uint32_t size = 0;      // rows stored
  bool selected = false;  // only the rows in `selection` count
  std::vector<uint32_t> selection;

  // The reference is valid as long as the batch.
  Column& column(Slot slot) {
    std::unique_ptr<Chunk>& chunk = chunks_[chunk_of(slot)];
    if (!chunk) [[unlikely]]
      chunk = std::make_unique<Chunk>();
    return (*chunk)[static_cast<size_t>(slot) % kChunkColumns];
  }
  const Column& column(Slot slot) const {
    const std::unique_ptr<Chunk>& chunk = chunks_[chunk_of(slot)];
    return chunk ? (*chunk)[static_cast<size_t>(slot) % kChunkColumns] : unset();
  }
  uint32_t count() const { return selected ? static_cast<uint32_t>(selection.size()) : size; }
  std::span<const uint32_t> rows() const;        // the rows that count, ascending
  void select(std::span<const uint32_t> rows) {  // not a part of `selection`
    selection.assign(rows.begin(), rows.end());
    selected = true;
  }
  void clear(std::span<const Slot> used);  // the columns named become unset; no rows
  void clear_all();
  // Appends rows of another batch: the columns of `slots`.
  void append(const Batch& from, std::span<const uint32_t> rows, std::span<const Slot> slots);
  void append_repeated(const Batch& from, uint32_t row, uint32_t times, std::span<const Slot> slots);
  Batch empty_copy() const { return Batch(chunks_.size() * kChunkColumns); }

 private:
  // A statement of a thousand clauses has thousands of slots and batches, but each batch uses only a few columns.
  static constexpr size_t kChunkColumns = 8;
  using Chunk = std::array<Column, kChunkColumns>;
  static const Column& unset();
  size_t chunk_of(Slot slot) const {
    const size_t chunk = static_cast<size_t>(slot) / kChunkColumns;
    GRAFT_CHECK(chunk < chunks_.size());
    return chunk;
  }

  std::vector<std::unique_ptr<Chunk>> chunks_;  // null: none of its columns was ever set
};

std::span<const uint32_t> identity_rows(uint32_t n);  // 0, 1, ... n - 1; n <= kMaxBatchRows

struct Morsel;  // executor/parallel/morsels.h

// The row that the right side of an Apply, or a subquery expression, starts from.
struct Argument {
  const Batch* batch = nullptr;
  uint32_t row = 0;
  const Morsel* morsel = nullptr;  // the part of its scan that a pipeline reads; null: all
  bool all_rows = false;           // start from all rows of the batch (PlanOptional::argument_row)
};

}  // namespace graft::cypher
