#include "graph/pages/column_format.h"

#include "graph/pages/column_parts.h"
#include "graph/pages/row.h"
#include "graph/pages/symbol_table.h"

namespace graft::graph {

ColumnReader::ColumnReader(const storage::PageReader& reader, uint32_t generation, EntityKind kind, PropertyKeyId key)
    : reader_(reader),
      columns_(reader.table(column_table(generation, kind, key))),
      column_{generation, kind, key},
      row_table_(row_table(generation, kind)),
      sparse_table_(sparse_table(generation, kind)) {}

const ColumnHeader* ColumnReader::load(uint64_t id) {
  storage::PageNo no = column_page(id);
  if (no != page_no_) {
    page_ = columns_.page(no);
    page_no_ = no;
    if (page_.data() == nullptr) sparse_ = SparsePage(reader_, sparse_table_, id);
  }
  return page_.data() == nullptr ? nullptr : header_of(page_);
}

void ColumnReader::prefetch(std::span<const uint64_t> ids) const {
  const uint64_t* entries[kPrefetchIds];
  uint32_t slots[kPrefetchIds];
  size_t count = 0;
  storage::PageNo last = page_no_;
  ids = ids.first(std::min(ids.size(), kPrefetchIds));
  for (uint64_t id : ids) {
    const storage::PageNo no = column_page(id);
    if (no == last || id > kMaxEntityId) continue;
    slots[count] = column_slot(id);
    entries[count++] = columns_.entry(no);
    last = no;
  }
  bool any_absent = false, any_bare_header = false;
  for (size_t i = 0; i < count; ++i) {
    any_absent |= entries[i] == nullptr || *entries[i] == 0;
    any_bare_header |= entries[i] != nullptr && storage::slot_length_field(*entries[i]) == sizeof(ColumnHeader);
    if (const char* const page = columns_.peek(entries[i]); page != nullptr) {
      __builtin_prefetch(page);
      // The cell lies here if the page is full of words. Checking that would mean waiting for the page's header.
      const size_t bytes = storage::slot_length_field(*entries[i]) - sizeof(ColumnHeader);
      __builtin_prefetch(page + sizeof(ColumnHeader) + slots[i] * bytes / kColumnSlots);
    }
  }
  if (any_absent) {
    prefetch_rows(ids);
    prefetch_sparse(ids);
  }
  if (any_bare_header) prefetch_parts(ids);
  prefetch_long_values(ids);
}

// Waits for the column pages, which have all been requested, because only they know the borders of their parts.
void ColumnReader::prefetch_parts(std::span<const uint64_t> ids) const {
  const storage::TableReader parts = reader_.table(column_.parts());
  for (size_t i = 0; i < ids.size(); ++i) {
    if (ids[i] > kMaxEntityId || (i > 0 && ids[i] / kSlotsPerBorder == ids[i - 1] / kSlotsPerBorder)) continue;
    const ColumnHeader* const header = header_of(columns_.page(column_page(ids[i])));
    if (header != nullptr && header->is_divided())
      parts.fetch(parts.entry(part_page(column_, part_of(header, ids[i]).first_id)));
  }
}

void ColumnReader::prefetch_rows(std::span<const uint64_t> ids) const {
  const storage::TableReader rows = reader_.table(row_table_);
  if (rows.empty()) return;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i == 0 || row_page(ids[i]) != row_page(ids[i - 1])) rows.fetch(rows.entry(row_page(ids[i])));
  }
}

// The whole of a short page: where a value lies is only known from the page's entries.
void ColumnReader::prefetch_sparse(std::span<const uint64_t> ids) const {
  constexpr size_t kMostBytes = 768;
  const storage::TableReader sparse = reader_.table(sparse_table_);
  if (sparse.empty()) return;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i > 0 && block_of(ids[i]) == block_of(ids[i - 1])) continue;
    const uint64_t* const entry = sparse.entry(block_of(ids[i]));
    const char* const page = sparse.peek(entry);
    const size_t size = page == nullptr ? 0 : std::min<size_t>(storage::slot_length_field(*entry), kMostBytes);
    for (size_t offset = 0; offset < size; offset += 64) __builtin_prefetch(page + offset);
  }
}

// Each is a page of its own. Those of consecutive ids lie together, and are read ahead.
void ColumnReader::prefetch_long_values(std::span<const uint64_t> ids) const {
  const storage::TableReader long_values = reader_.table(column_.long_values());
  if (long_values.empty()) return;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i == 0 || ids[i] - ids[i - 1] > 1) long_values.fetch(long_values.entry(ids[i]));
  }
}

std::optional<std::string_view> ColumnReader::other_cell(uint64_t id) const {
  if (const std::optional<std::string_view> cell = sparse_.find(id, column_.key)) return cell;
  return find_in_row(reader_.page(row_table_, row_page(id)), id, column_.key);
}

bool ColumnReader::has(uint64_t id) {
  const ColumnHeader* h = load(id);
  return h != nullptr ? h->test(column_slot(id)) : other_cell(id).has_value();
}

std::string_view ColumnReader::cell_in_part(const ColumnHeader* header, uint64_t id) {
  if (id < part_first_id_ || id >= part_end_id_) {
    const PartRange range = part_of(header, id);
    part_ = reader_.page(column_.parts(), part_page(column_, range.first_id));
    part_first_id_ = range.first_id;
    part_end_id_ = range.end_id;
  }
  return part_cell(part_, id - part_first_id_);
}

const SymbolTable* ColumnReader::symbol_table(uint32_t number) {
  if (symbols_ == nullptr || symbols_->number != number) symbols_ = find_symbol_table(reader_, column_, number);
  return symbols_;
}

// A part, long value or symbol table that is absent is damaged, and has been reported by the store.
StoredValue ColumnReader::stored(uint64_t id) {
  const ColumnHeader* h = load(id);
  StoredValue value;
  if (h != nullptr) {
    if (!h->test(column_slot(id))) return {};
    value = h->is_divided() ? StoredValue{cell_in_part(h, id)} : column_cell(page_, column_slot(id));
  } else {
    const std::optional<std::string_view> cell = other_cell(id);
    if (!cell) return {};
    value.encoded = *cell;
  }
  if (value.empty()) value.encoded = reader_.page(column_.long_values(), id);
  if (!CompressedValue::is_one(value.encoded)) return value;
  value.symbols = symbol_table(CompressedValue(value.encoded).table_number());
  return value.symbols != nullptr ? value : StoredValue();
}

Value ColumnReader::get(uint64_t id) {
  const ColumnHeader* h = load(id);
  if (h == nullptr || h->variable != 0 || h->exceptions != 0) return stored(id).decode();
  return h->test(column_slot(id)) ? Value::from_word(h->type, fixed_word(h, column_slot(id))) : Value();
}

}  // namespace graft::graph
