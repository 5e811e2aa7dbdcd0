#pragma once

// Rows, stored by column. A Batch has one Column per slot of the plan; columns that nothing has set read as null. An
// operator returns a batch to its parent, which may add columns and narrow the selection until it asks for the next
// one.

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "cypher/parser/ast.h"
#include "graph/value/value.h"

namespace graft::cypher {

inline constexpr uint32_t kBatchRows = 1024;     // the usual size
inline constexpr uint32_t kMaxBatchRows = 2048;  // the limit

class Column {
 public:
  enum class Form : uint8_t { kUnset, kNodes, kRelationships, kValues };
  Form form() const { return form_; }
  void clear() {
    form_ = Form::kUnset;
    ids_.clear();
    values_.clear();
  }

  graph::Value get(uint32_t row) const;
  bool is_null(uint32_t row) const;
  // The id of a node or relationship; kNoId for null. Throws kType for anything else.
  graph::NodeId node(uint32_t row) const;
  graph::RelationshipId relationship(uint32_t row) const;

  // Clears the column and makes it one of ids, to append to.
  std::vector<uint64_t>& set_ids(Form form);
  std::vector<graph::Value>& set_values();
  // Only for a column of that form.
  const std::vector<uint64_t>& ids() const { return ids_; }
  const std::vector<graph::Value>& values() const { return values_; }

  // Sets the value at `row`. Rows between the column's size and `row` become null.
  void set(uint32_t row, graph::Value value);
  // Appends these rows of `from`. `size`: the rows that the batch has already.
  void append(const Column& from, std::span<const uint32_t> rows, uint32_t size);
  void append_repeated(const Column& from, uint32_t row, uint32_t times, uint32_t size);
  void append_null(uint32_t times, uint32_t size);

 private:
  void adopt(const Column& from, uint32_t size);  // changes to a form that can also hold the rows of `from`
  void to_values();
  void pad(uint32_t size);

  Form form_ = Form::kUnset;
  std::vector<uint64_t> ids_;
  std::vector<graph::Value> values_;
};

class Batch {
 public:
  explicit Batch(size_t slots) : chunks_((slots + kChunkColumns - 1) / kChunkColumns) {}

  uint32_t size = 0;      // rows stored
  bool selected = false;  // only the rows in `selection` count
  std::vector<uint32_t> selection;

  // The reference is valid as long as the batch.
  Column& column(Slot slot) {
    std::unique_ptr<Chunk>& chunk = chunks_[static_cast<size_t>(slot) / kChunkColumns];
    if (!chunk) [[unlikely]]
      chunk = std::make_unique<Chunk>();
    return (*chunk)[static_cast<size_t>(slot) % kChunkColumns];
  }
  const Column& column(Slot slot) const {
    const std::unique_ptr<Chunk>& chunk = chunks_[static_cast<size_t>(slot) / kChunkColumns];
    return chunk ? (*chunk)[static_cast<size_t>(slot) % kChunkColumns] : unset();
  }
  uint32_t count() const { return selected ? static_cast<uint32_t>(selection.size()) : size; }
  std::span<const uint32_t> rows() const;  // the rows that count, ascending
  void select(std::vector<uint32_t> rows) {
    selection = std::move(rows);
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

  std::vector<std::unique_ptr<Chunk>> chunks_;  // null: none of its columns was ever set
};

std::span<const uint32_t> identity_rows(uint32_t n);  // 0, 1, ... n - 1; n <= kMaxBatchRows

// The row that the right side of an Apply, or a subquery expression, starts from.
struct Argument {
  const Batch* batch = nullptr;
  uint32_t row = 0;
};

}  // namespace graft::cypher
