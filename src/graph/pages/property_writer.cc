#include "graph/pages/property_writer.h"

#include <algorithm>

#include "base/dcheck.h"
#include "graph/pages/column_format.h"
#include "graph/pages/column_keys.h"
#include "graph/pages/column_packing.h"
#include "graph/pages/row.h"

namespace graft::graph {

namespace {

constexpr size_t kInlineRowPageBytes = 48 << 10;  // as kInlinePageBytes

// Counting a key's values reads the neighbours' rows, so only one new value in 16 triggers a count.
bool is_counted(uint64_t id, PropertyKeyId key) { return ((id + key) * 0x9e3779b97f4a7c15) >> 60 == 0; }

}  // namespace

PropertyWriter::PropertyWriter(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key,
                               PagePacker* packer)
    : fork_(fork), generation_(generation), kind_(kind), key_(key), packer_(packer) {}

storage::PageView PropertyWriter::column(storage::PageNo no) const {
  return fork_.reader().page(column_table(generation_, kind_, key_), no);
}

void PropertyWriter::write(uint64_t id, const Value& value) {
  const storage::PageView page = column(column_page(id));
  // A key has its values for a range of entities in a column or in the sparse page, never in both.
  GRAFT_DCHECK(page.data() == nullptr ||
               SparsePage(fork_.reader(), sparse_table(generation_, kind_), id).count(column_page(id), key_) == 0);
  if (page.data() != nullptr) return write_in_column(page, id, value);
  const SparsePage sparse(fork_.reader(), sparse_table(generation_, kind_), id);
  if (sparse.find(id, key_)) return write_in_sparse(sparse, id, value);
  const size_t neighbours = value.is_null() ? 0 : sparse.count(column_page(id), key_);
  if (neighbours == 0) write_in_row(id, value);
  else if (neighbours < kCommonValues) write_in_sparse(sparse, id, value);
  else make_column({{id, value}});
}

void PropertyWriter::write_in_column(storage::PageView page, uint64_t id, const Value& value) {
  const bool may_pack = packer_ != nullptr;
  const ColumnChange change = write_column(fork_, generation_, kind_, key_, page, id, value, value_forms());
  if (change == ColumnChange::kErased) list_column(fork_, generation_, kind_, column_page(id), key_, false, may_pack);
  else if (change != ColumnChange::kSmall && may_pack)
    packer_->note_column(kind_, key_, column_page(id), change == ColumnChange::kThinned);
}

void PropertyWriter::write_in_sparse(const SparsePage& page, uint64_t id, const Value& value) {
  const storage::TableId table = sparse_table(generation_, kind_),
                         long_table = long_value_table(generation_, kind_, key_);
  const std::optional<std::string_view> old = page.find(id, key_);
  if (old && old->empty()) fork_.erase(long_table, id);
  if (value.is_null()) return write_sparse_cell(fork_, table, id, key_, std::nullopt);
  std::string encoded;
  encode_stored(value, packer_ != nullptr, &encoded);
  const bool is_long = encoded.size() > kMaxInlineBytes;
  const std::string_view cell = is_long ? std::string_view() : encoded;
  if (page.bytes().size() + sizeof(SparseEntry) + cell.size() > kMaxSparsePageBytes) {
    write_sparse_cell(fork_, table, id, key_, std::nullopt);
    return make_column({{id, value}});
  }
  if (is_long) fork_.put(long_table, id, encoded);
  write_sparse_cell(fork_, table, id, key_, cell);
}

void PropertyWriter::pack(storage::PageNo no, bool thinned) {
  const storage::PageView page = column(no);
  if (page.data() == nullptr || header_of(page)->is_divided()) return;
  if (thinned && header_of(page)->valid_count <= kFewValues && move_to_sparse(no, page)) return;
  const std::string packed = packed_column(page);
  if (!packed.empty()) fork_.put(column_table(generation_, kind_, key_), no, packed);
}

// Returns false if the sparse page has no room. Some room stays free, so that the page's values can grow.
bool PropertyWriter::move_to_sparse(storage::PageNo no, storage::PageView page) {
  const storage::TableId table = sparse_table(generation_, kind_);
  const uint64_t first = no << kColumnSlotBits;
  size_t bytes = fork_.reader().page(table, block_of(first)).size();
  std::vector<EncodedCell> cells;
  for_each_valid(header_of(page), [&](uint32_t slot) {
    const StoredValue value = column_cell(page, slot);
    cells.push_back({slot, std::string(value.encoded)});
    if (value.type != ValueType::kNull) encode_value(value.decode(), &cells.back().encoded);
    bytes += sizeof(SparseEntry) + cells.back().encoded.size();
  });
  if (bytes > kMaxSparsePageBytes / 4 * 3) return false;
  for (const EncodedCell& cell : cells) write_sparse_cell(fork_, table, first | cell.slot, key_, cell.encoded);
  fork_.erase(column_table(generation_, kind_, key_), no);
  list_column(fork_, generation_, kind_, no, key_, false, true);
  return true;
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
    encode_stored(value, packer_ != nullptr, &encoded);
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
  if (packer_ == nullptr) return true;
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
  std::vector<EncodedCell> moved = take_from_sparse(no);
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
  write_column_page(fork_, generation_, kind_, key_, values, moved, value_forms());
  list_column(fork_, generation_, kind_, no, key_, true, packer_ != nullptr);
  if (packer_ != nullptr) packer_->note_column(kind_, key_, no, false);
}

std::vector<EncodedCell> PropertyWriter::take_from_sparse(storage::PageNo no) {
  const storage::TableId table = sparse_table(generation_, kind_);
  const uint64_t first = no << kColumnSlotBits;
  const SparsePage page(fork_.reader(), table, first);
  std::vector<EncodedCell> cells;
  for (const SparseEntry& entry : page.from(first, 0)) {
    if (entry.slot() >= slot_of(first) + kColumnSlots) break;
    if (entry.key() == key_) cells.push_back({column_slot(entry.slot()), std::string(page.encoded(entry))});
  }
  for (const EncodedCell& cell : cells) write_sparse_cell(fork_, table, first | cell.slot, key_, std::nullopt);
  return cells;
}

ValueForms PropertyWriter::value_forms() const { return packer_ != nullptr ? packer_->forms : ValueForms::kPlain; }

}  // namespace graft::graph
