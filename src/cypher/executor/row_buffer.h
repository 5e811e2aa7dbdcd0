#pragma once

// Any number of rows, held by Sort, Eager, joins and products. Charged to the statement's memory.

#include <vector>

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
    for (Slot slot : kept_) {
      for (uint32_t row : rows) bytes += bytes_of(batch.column(slot), row);
    }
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
    for (Slot slot : kept_) {
      for (uint32_t row = 0; row < rows_.size; ++row) bytes += bytes_of(rows_.column(slot), row);
    }
    memory_.charge(bytes);
  }

  uint32_t size() const { return rows_.size; }
  Batch& rows() { return rows_; }  // do not call its rows(): it may exceed a batch
  const std::vector<Slot>& kept() const { return kept_; }

 private:
  size_t bytes_of(const Column& column, uint32_t row) {
    if (column.form() != Column::Form::kValues) return sizeof(uint64_t);
    return sizeof(graph::Value) + (row < column.values().size() ? held_.add(column.values()[row]) : 0);
  }

  Batch rows_;
  HeldValues held_;
  std::vector<Slot> kept_;
  MemoryAccount memory_;
};

}  // namespace graft::cypher
