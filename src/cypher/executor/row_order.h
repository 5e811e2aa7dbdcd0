#pragma once

// A permutation of rows that is being sorted. The order is stable. Each row carries numbers that stand for its first
// two keys, so that most comparisons touch no column.

#include <span>
#include <vector>

#include "cypher/expression/batch.h"
#include "cypher/plan/plan.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// A number that ascends with the sort order of a column's rows. All boxed values get 0.
inline uint64_t sort_number(const Column& column, bool descending, uint32_t row) {
  if (column.form() == Column::Form::kValues) return 0;
  const uint64_t number = column.is_null(row) ? ~uint64_t{0} : order_key(column.form(), column.words()[row]);
  return descending ? ~number : number;
}

class RowOrder {
 public:
  static constexpr size_t kBytesPerRow = 28;  // includes the memory for the result of rows()
  RowOrder(QueryContext& context, const Batch& rows, std::span<const SortKey> keys);
  size_t size() const { return entries_.size(); }

  // Several threads may work on ranges that do not overlap.
  void partition(size_t begin, size_t middle, size_t end);  // as std::nth_element
  void sort(size_t begin, size_t end);

  uint64_t first_key(size_t place) const { return entries_[place].first; }
  std::vector<uint32_t> rows(size_t count) const;  // the first `count` rows of the permutation

 private:
  struct Entry {
    uint64_t first = 0, second = 0;
    uint32_t row = 0;
  };
  struct Before;

  std::vector<std::pair<const Column*, bool>> keys_;  // each key's column, and whether the order is descending
  size_t decided_keys_ = 0;  // the number of leading keys that are equal whenever the entries' numbers are
  MemoryAccount memory_;
  std::vector<Entry> entries_;
};

// Copies the rows whose RowOrder::first_key() would be at most `bound`, and returns their number.
size_t rows_up_to(uint64_t bound, const Column& column, bool descending, std::span<const uint32_t> rows, uint32_t* out);

}  // namespace graft::cypher
