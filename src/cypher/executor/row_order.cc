#include "cypher/executor/row_order.h"

#include <algorithm>

namespace graft::cypher {

namespace {

// Null has the number of the greatest integer.
bool numbers_decide(const Column& column, uint32_t rows) {
  if (column.form() == Column::Form::kIntegers) return column.nulls().empty() && column.size() >= rows;
  return column.form() != Column::Form::kValues && column.form() != Column::Form::kStrings;
}

template <Column::Form kForm>
size_t words_up_to(uint64_t bound, const uint64_t* words, uint64_t flip, std::span<const uint32_t> rows,
                   uint32_t* out) {
  size_t kept = 0;
  for (const uint32_t row : rows) {
    if ((order_key(kForm, words[row]) ^ flip) <= bound) out[kept++] = row;
  }
  return kept;
}

}  // namespace

struct RowOrder::Before {
  const RowOrder& order;

  bool operator()(const Entry& a, const Entry& b) const {
    WorkMeter::steps(1);
    if (a.first != b.first) return a.first < b.first;
    if (a.second != b.second) return a.second < b.second;
    for (size_t k = order.decided_keys_; k < order.keys_.size(); ++k) {
      const auto [column, descending] = order.keys_[k];
      if (const int c = compare_cells(*column, a.row, *column, b.row)) return (c < 0) != descending;
    }
    return a.row < b.row;
  }
};

RowOrder::RowOrder(QueryContext& context, const Batch& rows, std::span<const SortKey> keys) : memory_(context) {
  for (const SortKey& key : keys) keys_.emplace_back(&rows.column(key.slot), key.descending);
  while (decided_keys_ < std::min<size_t>(2, keys.size()) && numbers_decide(*keys_[decided_keys_].first, rows.size))
    ++decided_keys_;
  const bool has_second = decided_keys_ > 0 && keys.size() > 1;
  static_assert(kBytesPerRow == sizeof(Entry) + sizeof(uint32_t));
  memory_.charge(rows.size * kBytesPerRow);
  entries_.reserve(rows.size);
  for (uint32_t row = 0; row < rows.size; ++row) {
    if (row % 64 == 0) QueryContext::tick();
    entries_.push_back({keys.empty() ? 0 : sort_number(*keys_[0].first, keys_[0].second, row),
                        has_second ? sort_number(*keys_[1].first, keys_[1].second, row) : 0, row});
  }
}

// Kept out of line for the same reason as QueryContext::tick().
[[gnu::noinline]] void RowOrder::partition(size_t begin, size_t middle, size_t end) {
  std::nth_element(entries_.data() + begin, entries_.data() + middle, entries_.data() + end, Before{*this});
}

[[gnu::noinline]] void RowOrder::sort(size_t begin, size_t end) {
  std::sort(entries_.data() + begin, entries_.data() + end, Before{*this});
}

std::vector<uint32_t> RowOrder::rows(size_t count) const {
  std::vector<uint32_t> rows(count);
  for (size_t i = 0; i < count; ++i) rows[i] = entries_[i].row;
  return rows;
}

size_t rows_up_to(uint64_t bound, const Column& column, bool descending, std::span<const uint32_t> rows,
                  uint32_t* out) {
  using enum Column::Form;
  const uint64_t flip = descending ? ~uint64_t{0} : 0;
  if (column.nulls().empty() && !rows.empty() && rows.back() < column.size()) {
    if (column.form() == kIntegers || column.form() == kDateTimes)
      return words_up_to<kIntegers>(bound, column.words(), flip, rows, out);
    if (column.form() == kFloats) return words_up_to<kFloats>(bound, column.words(), flip, rows, out);
  }
  const auto is_within = [&](uint32_t row) { return sort_number(column, descending, row) <= bound; };
  return static_cast<size_t>(std::copy_if(rows.begin(), rows.end(), out, is_within) - out);
}

}  // namespace graft::cypher
