#include "graph/pages/column_format.h"

#include "base/check.h"

namespace graft::graph {

namespace {

Value decode(std::string_view bytes) {
  Value value;
  GRAFT_CHECK(decode_value(&bytes, &value));
  return value;
}

}  // namespace

ColumnReader::ColumnReader(const storage::PageReader& reader, uint32_t generation, EntityKind kind, PropertyKeyId key)
    : reader_(reader),
      columns_(reader.table(column_table(generation, kind, key))),
      long_table_(long_value_table(generation, kind, key)) {}

const ColumnHeader* ColumnReader::load(uint64_t id) {
  storage::PageNo no = column_page(id);
  if (no != page_no_) {
    page_ = columns_.page(no);
    page_no_ = no;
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
  for (size_t i = 0; i < count; ++i) {
    columns_.fetch(entries[i]);
    // Where the cell lies if the page holds words. To find that out would be to wait for the page.
    if (const char* const page = columns_.peek(entries[i]))
      __builtin_prefetch(page + sizeof(ColumnHeader) + slots[i] * sizeof(uint64_t));
  }
  prefetch_long_values(ids);
}

// Each is a page of its own. Those of consecutive ids lie together, and are read ahead.
void ColumnReader::prefetch_long_values(std::span<const uint64_t> ids) const {
  const storage::TableReader long_values = reader_.table(long_table_);
  if (long_values.empty()) return;
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i == 0 || ids[i] - ids[i - 1] > 1) long_values.fetch(long_values.entry(ids[i]));
  }
}

bool ColumnReader::has(uint64_t id) {
  const ColumnHeader* h = load(id);
  return h != nullptr && h->test(column_slot(id));
}

size_t ColumnReader::long_value_bytes(uint64_t id) {
  const ColumnHeader* h = load(id);
  const uint32_t slot = column_slot(id);
  if (h == nullptr || !h->test(slot)) return 0;
  const bool may_be_long = h->variable != 0 ? cell_offsets(h)[slot] == kLongCell : h->exceptions != 0;
  return may_be_long ? reader_.page(long_table_, id).size() : 0;
}

Value ColumnReader::get(uint64_t id) {
  const ColumnHeader* h = load(id);
  uint32_t slot = column_slot(id);
  if (h == nullptr || !h->test(slot)) return Value();
  if (h->variable != 0) return variable_value(slot, id);
  if (h->exceptions != 0) {
    Value stray = exception_value(slot, id);
    if (!stray.is_null()) return stray;
  }
  return fixed_value(h->type, fixed_slots(h)[slot]);
}

Value ColumnReader::variable_value(uint32_t slot, uint64_t id) const {
  uint16_t offset = cell_offsets(header_of(page_))[slot];
  if (offset == kLongCell) return long_value(id);
  uint16_t length;
  std::memcpy(&length, page_.data() + offset, 2);
  return decode(page_.substr(size_t{offset} + 2, length));
}

Value ColumnReader::exception_value(uint32_t slot, uint64_t id) const {
  Value value;
  for_each_exception(page_, [&](const Exception& e) {
    if (e.slot == slot) value = e.length == kLongException ? long_value(id) : decode(e.encoded);
  });
  return value;
}

Value ColumnReader::long_value(uint64_t id) const {
  storage::PageView page = reader_.page(long_table_, id);
  return page.data() == nullptr ? Value() : decode(page);  // absent: damaged, and reported by the store
}

const ColumnHeader* column_header(const storage::PageReader& reader, uint32_t generation, EntityKind kind,
                                  PropertyKeyId key, storage::PageNo page) {
  storage::PageView view = reader.page(column_table(generation, kind, key), page);
  return view.data() == nullptr ? nullptr : header_of(view);
}

}  // namespace graft::graph
