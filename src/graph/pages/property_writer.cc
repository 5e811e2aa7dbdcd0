#include "graph/pages/property_writer.h"

#include <algorithm>

#include "graph/pages/column_format.h"
#include "graph/pages/row.h"

namespace graft::graph {

namespace {

constexpr size_t kInlineRowPageBytes = 48 << 10;  // as kInlinePageBytes

// To count a key means to read the neighbours' rows, so only one new value in 16 does it.
bool is_counted(uint64_t id, PropertyKeyId key) { return ((id + key) * 0x9e3779b97f4a7c15) >> 60 == 0; }

}  // namespace

PropertyWriter::PropertyWriter(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key,
                               bool may_write_rows)
    : fork_(fork), generation_(generation), kind_(kind), key_(key), may_write_rows_(may_write_rows) {}

storage::PageView PropertyWriter::column(storage::PageNo no) const {
  return fork_.reader().page(column_table(generation_, kind_, key_), no);
}

void PropertyWriter::write(uint64_t id, const Value& value) {
  const storage::PageView page = column(column_page(id));
  if (page.data() == nullptr) write_in_row(id, value);
  else if (!write_column(fork_, generation_, kind_, key_, page, id, value)) list_column(column_page(id), false);
}

void PropertyWriter::insert(const ColumnValues& values) {
  const uint64_t first = values.front().first;
  if (column(column_page(first)).data() == nullptr &&
      (values.size() >= kCommonValues || deserves_column(first, fork_.reader().table(row_table(generation_, kind_)))))
    return make_column(values);
  for (const auto& [id, value] : values) write(id, value);
}

void PropertyWriter::write_in_row(uint64_t id, const Value& value) {
  const storage::TableId table = row_table(generation_, kind_), long_table = long_value_table(generation_, kind_, key_);
  const storage::TableReader rows = fork_.reader().table(table);
  const storage::PageView page = rows.page(row_page(id));
  const std::optional<std::string_view> old = find_in_row(page, id, key_);
  if (!old && value.is_null()) return;
  if (!old && deserves_column(id, rows)) return make_column({{id, value}});
  if (old && old->empty()) fork_.erase(long_table, id);
  if (!value.is_null()) {
    std::string encoded;
    encode_value(value, &encoded);
    const bool is_long = encoded.size() > (page.size() < kInlineRowPageBytes ? kMaxInlineBytes : kAlwaysInlineBytes);
    if (write_row_cell(fork_, table, page, id, key_, is_long ? std::string_view() : encoded)) {
      if (is_long) fork_.put(long_table, id, encoded);
      return;
    }
  }
  if (old) write_row_cell(fork_, table, page, id, key_, std::nullopt);
  if (!value.is_null()) make_column({{id, value}});  // the row page is full
}

bool PropertyWriter::deserves_column(uint64_t id, const storage::TableReader& rows) const {
  if (!may_write_rows_) return true;
  const storage::PageNo no = column_page(id);
  const bool near_rows = has_rows(rows, no) || (no != 0 && has_rows(rows, no - 1));
  if (!near_rows && column_keys(fork_.reader(), generation_, kind_, no).size() < kFreeColumns) return true;
  // A table of many keys that all entities have would otherwise begin each page in rows.
  const storage::PageView before = no == 0 ? storage::PageView() : column(no - 1);
  if (before.data() != nullptr && header_of(before)->valid_count >= kCommonValues) return true;
  return is_counted(id, key_) && count_in_rows(rows, id - row_slot(id), kRowSlots) != 0 &&
         count_in_rows(rows, id - column_slot(id), kColumnSlots) >= kCommonValues;
}

size_t PropertyWriter::count_in_rows(const storage::TableReader& rows, uint64_t first, uint32_t entities) const {
  size_t count = 0;
  for (uint64_t id = first; id < first + entities; ++id) count += RowCursor(rows.page(row_page(id)), id).seek(key_);
  return count;
}

void PropertyWriter::make_column(const ColumnValues& values) {
  const storage::TableId table = row_table(generation_, kind_);
  const storage::PageNo no = column_page(values.front().first);
  std::vector<EncodedCell> moved;
  storage::TableReader rows = fork_.reader().table(table);
  for (uint32_t first = 0; first < kColumnSlots && !rows.empty(); first += kRowSlots) {
    const uint64_t base = no << kColumnSlotBits | first;
    storage::PageView page = rows.page(row_page(base));
    for (uint64_t id = base; id < base + kRowSlots && page.data() != nullptr; ++id) {
      const std::optional<std::string_view> cell = find_in_row(page, id, key_);
      if (!cell) continue;
      moved.push_back({column_slot(id), std::string(*cell)});
      write_row_cell(fork_, table, page, id, key_, std::nullopt);
      rows = fork_.reader().table(table);
      page = rows.page(row_page(base));
    }
  }
  write_column_page(fork_, generation_, kind_, key_, values, moved);
  list_column(no, true);
}

void PropertyWriter::list_column(storage::PageNo no, bool exists) {
  const storage::TableId table = column_keys_table(generation_, kind_);
  const std::span<const PropertyKeyId> listed = column_keys(fork_.reader(), generation_, kind_, no);
  if (exists && (listed.empty() || listed.back() < key_)) {  // as for all new keys
    fork_.append(table, no, {reinterpret_cast<const char*>(&key_), sizeof(key_)});
    return;
  }
  std::vector<PropertyKeyId> keys(listed.begin(), listed.end());
  const auto at = std::ranges::lower_bound(keys, key_);
  if (exists) keys.insert(at, key_);
  else if (at != keys.end()) keys.erase(at);
  if (keys.empty()) fork_.erase(table, no);
  else fork_.put(table, no, {reinterpret_cast<const char*>(keys.data()), keys.size() * sizeof(key_)});
}

}  // namespace graft::graph
