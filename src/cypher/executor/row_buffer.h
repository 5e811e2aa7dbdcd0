#pragma once

// Any number of rows, held by Sort, Eager, joins and products. Charged to the statement's memory.

#include <utility>
#include <vector>

#include "cypher/executor/owned_text.h"
#include "cypher/expression/batch.h"
#include "cypher/runtime/held_values.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

class RowBuffer {
 public:
  RowBuffer(QueryContext& context, size_t slots, std::vector<Slot> kept)
      : rows_(slots), kept_(std::move(kept)), memory_(context) {}

  void clear() {
    rows_.clear(kept_);
    held_.clear();
    memory_.reset();
  }
  // Adds the selected rows.
  void add(const Batch& batch) { add(batch, batch.rows()); }
  void add(const Batch& batch, std::span<const uint32_t> rows) {
    rows_.append(batch, rows, kept_);
    size_t bytes = 0;
    for (Slot slot : kept_) bytes += bytes_from(rows_.size - static_cast<uint32_t>(rows.size()), rows_.column(slot));
    memory_.charge(bytes);
  }
  // Keeps only these, in this order.
  void retain(std::span<const uint32_t> rows) {
    Batch next = rows_.empty_copy();
    next.append(rows_, rows, kept_);
    rows_ = std::move(next);
    held_.clear();
    memory_.reset();
    size_t bytes = 0;
    for (Slot slot : kept_) bytes += bytes_from(0, rows_.column(slot));
    memory_.charge(bytes);
  }
  Batch take_rows() {
    Batch taken = std::exchange(rows_, rows_.empty_copy());
    clear();
    return taken;
  }

  uint32_t size() const { return rows_.size; }
  const Batch& rows() const { return rows_; }
  Batch& rows() { return rows_; }  // do not call its rows(): it may exceed a batch
  const std::vector<Slot>& kept() const { return kept_; }

 private:
  size_t bytes_from(uint32_t first, const Column& column) {
    if (column.form() != Column::Form::kValues)
      return (rows_.size - first) * sizeof(uint64_t) + owned_text_bytes(column, first);
    size_t bytes = 0;
    for (uint32_t row = first; row < column.size(); ++row)
      bytes += sizeof(graph::Value) + held_.add(column.values()[row]);
    return bytes;
  }

  Batch rows_;
  HeldValues held_;
  std::vector<Slot> kept_;
  MemoryAccount memory_;
};

}  // namespace graft::cypher
