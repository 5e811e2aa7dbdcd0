#pragma once

// Tells an operator that holds rows when to spill. The gauge measures the growth of the statement's memory since the
// operator's first rows, because the operators' own charges leave out nested values and spare capacity.

#include <algorithm>
#include <span>

#include "cypher/runtime/query_context.h"
#include "cypher/runtime/spill_space.h"

namespace graft::cypher {

class SpillGauge {
 public:
  explicit SpillGauge(QueryContext& context) : context_(context) {}

  // Call when the operator holds no rows. Growth counts from `base`, or by default from the arrival of the next rows,
  // so that tables which the input builds first are not counted.
  void reset(size_t base = SIZE_MAX) {
    base_ = base;
    rows_ = expected_ = 0;
  }
  size_t base() { return base_ = std::min(base_, context_.memory().used()); }
  void expect(size_t bytes) { expected_ = bytes; }  // memory that the operator will need in addition

  // Call after adding rows. Returns true if the operator's memory could not double again, as arrays and tables do, and
  // is large enough to be worth spilling. Always false if the statement cannot spill.
  bool is_full(size_t added_rows, size_t coming_bytes = 0) {
    const ExecutionOptions& options = context_.options();
    if (options.spill == nullptr) return false;
    rows_ += added_rows;
    if (options.spill->test_rows() > 0 && rows_ >= options.spill->test_rows()) return true;
    const size_t used = context_.memory().used();
    base_ = std::min(base_, used);
    const size_t growth = used - base_ + expected_ + coming_bytes;
    return !context_.memory().can_grow(growth) && growth >= context_.memory().budget() / 16;
  }

  // Calls add() with the rows, and spill() when the gauge is full.
  template <class Add, class Spill>
  void fill(std::span<const uint32_t> rows, const Add& add, const Spill& spill) {
    const SpillSpace* const space = context_.options().spill;
    const size_t most = space == nullptr || space->test_rows() == 0 ? rows.size() : space->test_rows();
    for (size_t at = 0; at < rows.size(); at += most) {
      const std::span<const uint32_t> piece = rows.subspan(at, std::min(most, rows.size() - at));
      add(piece);
      if (!is_full(piece.size())) continue;
      spill();
      reset(context_.memory().used());
    }
  }

 private:
  QueryContext& context_;
  size_t base_ = SIZE_MAX, rows_ = 0, expected_ = 0;
};

}  // namespace graft::cypher
