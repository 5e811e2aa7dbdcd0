#include "cypher/expression/batch.h"

#include <array>

#include "base/check.h"

namespace graft::cypher {

namespace {

constexpr auto kIdentity = [] {
  std::array<uint32_t, kMaxBatchRows> rows{};
  for (uint32_t i = 0; i < kMaxBatchRows; ++i) rows[i] = i;
  return rows;
}();

}  // namespace

std::span<const uint32_t> identity_rows(uint32_t n) {
  GRAFT_CHECK(n <= kMaxBatchRows);
  return {kIdentity.data(), n};
}

std::span<const uint32_t> Batch::rows() const {
  if (selected) return selection;
  return identity_rows(size);
}

void Batch::clear(std::span<const Slot> used) {
  for (Slot slot : used) column(slot).clear();
  size = 0;
  selected = false;
  selection.clear();
}

const Column& Batch::unset() {
  static const Column column;
  return column;
}

void Batch::clear_all() {
  for (std::unique_ptr<Chunk>& chunk : chunks_) {
    if (!chunk) continue;
    for (Column& column : *chunk) column.clear();
  }
  size = 0;
  selected = false;
  selection.clear();
}

void Batch::append(const Batch& from, std::span<const uint32_t> rows, std::span<const Slot> slots) {
  for (Slot slot : slots) column(slot).append(from.column(slot), rows, size);
  size += static_cast<uint32_t>(rows.size());
}

void Batch::append_repeated(const Batch& from, uint32_t row, uint32_t times, std::span<const Slot> slots) {
  for (Slot slot : slots) column(slot).append_repeated(from.column(slot), row, times, size);
  size += times;
}

}  // namespace graft::cypher
