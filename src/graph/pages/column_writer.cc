#include <vector>

#include "graph/pages/column_format.h"
#include "graph/pages/column_packing.h"
#include "graph/pages/column_parts.h"
#include "graph/pages/column_values.h"
#include "graph/pages/symbol_table.h"

#include "base/check.h"
#include "graph/value/date_time_word.h"

namespace graft::graph {

void widen_range(ColumnHeader* h, uint64_t bits) {
  if (h->ranged == 0) {
    h->ranged = 1;
    h->minimum = h->maximum = bits;
    return;
  }
  if (h->type == ValueType::kFloat) {
    double low, high, v;
    std::memcpy(&low, &h->minimum, 8);
    std::memcpy(&high, &h->maximum, 8);
    std::memcpy(&v, &bits, 8);
    if (!(v >= low)) h->minimum = bits;  // a NaN makes the range NaN, which bounds nothing
    if (!(v <= high)) h->maximum = bits;
    return;
  }
  if (static_cast<int64_t>(bits) < static_cast<int64_t>(h->minimum)) h->minimum = bits;
  if (static_cast<int64_t>(bits) > static_cast<int64_t>(h->maximum)) h->maximum = bits;
}

namespace {

// Changes one column page. Small changes are made in place; others rebuild the page from a list of its values.
class ColumnWriter {
 public:
  ColumnWriter(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key, uint64_t id,
               ValueForms forms)
      : fork_(fork),
        column_{generation, kind, key},
        table_(column_.pages()),
        long_table_(column_.long_values()),
        id_(id),
        page_no_(column_page(id)),
        slot_(column_slot(id)),
        forms_(forms) {}

  ColumnChange write(storage::PageView page, const Value& value) {
    const ColumnHeader* h = header_of(page);
    const bool was = h->test(slot_);
    const bool stray = was && h->exceptions != 0 && column_cell(page, slot_).type == ValueType::kNull;
    const uint32_t count = h->valid_count + (value.is_null() ? 0 : 1) - (was ? 1 : 0);  // afterwards
    symbol_table_ = h->symbol_table();
    if (symbol_table_ != 0 && !value.is_null()) load_compressor();
    if (h->is_divided()) {
      if (write_in_part(fork_, column_, *h, id_, value.is_null() ? std::string() : encode(value))) loosened_ = true;
    } else if (value.is_null() && !stray) {
      if (was) remove(page);
    } else if (h->variable != 0) {
      write_variable(value, page, was);
    } else if (!stray && value.type() == h->type && is_fixed(value)) {
      if (h->width != 0) write_packed(value.word(), page, was);
      else write_fixed(value.word(), page, was);
    } else {
      rebuild(page, value);
    }
    if (count == 0) return ColumnChange::kErased;
    if (value.is_null() && was && (count <= kFewValues || std::has_single_bit(count))) return ColumnChange::kThinned;
    return loosened_ || (!was && count == kColumnSlots) ? ColumnChange::kLoosened : ColumnChange::kSmall;
  }

  void fill(const ColumnValues& values, const std::vector<EncodedCell>& cells) {
    if (forms_ == ValueForms::kCompactTexts && page_no_ != 0 && !is_fixed(values.front().second)) {
      const ColumnHeader* const previous = header_of(fork_.reader().page(table_, page_no_ - 1));
      if (previous != nullptr) symbol_table_ = previous->symbol_table();  // PagePacker corrects a bad guess
      load_compressor();
    }
    std::vector<Item> items;
    items.reserve(values.size() + cells.size());
    for (const auto& [id, value] : values) items.push_back(item_of(column_slot(id), value));
    for (const auto& [slot, encoded] : cells) {
      const bool stays_encoded = encoded.empty() || CompressedValue::is_one(encoded);
      items.push_back(stays_encoded ? Item{slot, false, ValueType::kNull, 0, encoded}
                                    : item_of(slot, StoredValue{encoded}.decode()));
    }
    build(items, items.front().fixed ? items.front().type : ValueType::kNull);
  }

 private:
  struct Item {  // one value of the page
    uint32_t slot;
    bool fixed;
    ValueType type;       // fixed page
    uint64_t bits;        // fixed page
    std::string encoded;  // variable page; empty: a long value in its own page
  };

  void load_compressor() {
    if (const SymbolTable* const symbols = find_symbol_table(fork_.reader(), column_, symbol_table_))
      compressor_.emplace(*symbols);
  }

  std::string encode(const Value& value) {
    std::string encoded;
    encode_stored(value, forms_ != ValueForms::kPlain, &encoded);
    if (compressor_) compressor_->try_compress(&encoded);
    // Updates may bring other texts into a page that never fills up again. A sample of the texts that stay plain lets
    // PagePacker look for a better table.
    constexpr uint64_t kOneIn = 64;
    if (forms_ == ValueForms::kCompactTexts && encoded.size() > kAlwaysInlineBytes)
      loosened_ |= !compressible_bytes(encoded).empty() && checksum64(encoded, id_) % kOneIn == 0;
    return encoded;
  }

  Item item_of(uint32_t slot, const Value& value) {
    const bool fixed = is_fixed(value) && (forms_ >= ValueForms::kDateTimeWords || !is_date_time(value.type()));
    Item item{slot, fixed, value.type(), 0, {}};
    if (item.fixed) item.bits = value.word();
    else item.encoded = encode(value);
    return item;
  }

  char* edit(const char* page) { return fork_.edit_viewed(table_, page_no_, page); }

  // Returns the whole page for editing. The page grows first: the other order would copy a shared page twice.
  char* grow(storage::PageView page, std::string_view more) {
    return edit(fork_.append(table_, page_no_, more) - page.size());
  }

  void write_fixed(uint64_t bits, storage::PageView page, bool was) {
    static constexpr char kZeros[8 * kColumnSlots] = {};
    if (was && fixed_slots(header_of(page))[slot_] == bits) return;
    const size_t slots = header_of(page)->slots, end = sizeof(ColumnHeader) + 8 * slots;
    const size_t grown = (slot_ < 16 ? slot_ : slot_ | 7) + 1;  // a page that keeps filling grows by several slots
    const size_t more = slot_ < slots ? 0 : 8 * (grown - slots);
    char* p = more != 0 ? grow(page, {kZeros, more}) : edit(page.data());
    auto* h = reinterpret_cast<ColumnHeader*>(p);
    if (more != 0) {
      if (h->exceptions != 0) std::memmove(p + end + more, p + end, page.size() - end);
      h->slots = static_cast<uint16_t>(grown);
    }
    mark(h, was);
    widen_range(h, bits);
    std::memcpy(p + sizeof(ColumnHeader) + 8 * size_t{slot_}, &bits, 8);
  }

  // A ranked page that gains a value is likely to gain more, so it is left plain.
  void write_packed(uint64_t bits, storage::PageView page, bool was) {
    const ColumnHeader* h = header_of(page);
    const bool has_word = was || h->ranked == 0;
    if (has_word && packed_words(h).holds(bits)) {
      auto* edited = reinterpret_cast<ColumnHeader*>(edit(page.data()));
      mark(edited, was);
      return packed_words(edited).set(edited->position(slot_), bits);
    }
    loosened_ = has_word;
    fork_.put(table_, page_no_, unpacked_column(page));
    write_fixed(bits, fork_.reader().page(table_, page_no_), was);
  }

  void write_variable(const Value& value, storage::PageView page, bool was) {
    if (!was && header_of(page)->ranked != 0) return build(collect(page, value), ValueType::kNull);  // as above
    std::string cell = encode(value);
    cell.insert(0, 2, '\0');
    const std::string_view encoded = std::string_view(cell).substr(2);
    const auto length = static_cast<uint16_t>(encoded.size());  // not used for a long value
    std::memcpy(cell.data(), &length, 2);
    const std::string_view old = was ? column_cell(page, slot_).encoded : std::string_view();
    if (old == encoded) return;
    if (encoded.size() <= old.size() && header_of(page)->shared == 0)
      return overwrite(edit(page.data()), cell, cell_offset(header_of(page), slot_), 2 + old.size());
    const bool is_long = !fits(encoded.size(), page.size());
    if (was && old.empty()) {
      if (fork_.reader().page(long_table_, id_) == encoded) return;
      fork_.erase(long_table_, id_);
    }
    const size_t garbage = header_of(page)->garbage + (old.empty() ? 0 : 2 + old.size());
    if (!is_long && needs_rebuild(page.size() + encoded.size(), garbage)) return rebuild(page, value);
    if (is_long) fork_.put(long_table_, id_, encoded);
    char* p = is_long ? edit(page.data()) : grow(page, cell);
    auto* h = reinterpret_cast<ColumnHeader*>(p);
    mark(h, was);
    h->garbage = static_cast<uint32_t>(garbage);
    const uint16_t offset = is_long ? kLongCell : static_cast<uint16_t>(page.size());
    std::memcpy(p + sizeof(ColumnHeader) + 2 * size_t{h->position(slot_)}, &offset, 2);
  }

  static void overwrite(char* p, std::string_view cell, uint16_t offset, size_t old_bytes) {
    std::memcpy(p + offset, cell.data(), cell.size());
    reinterpret_cast<ColumnHeader*>(p)->garbage += static_cast<uint32_t>(old_bytes - cell.size());
  }

  void remove(storage::PageView page) {
    const ColumnHeader* h = header_of(page);
    uint32_t freed = 0;
    if (h->variable != 0) {
      uint16_t old = cell_offset(h, slot_);
      if (old == kLongCell) fork_.erase(long_table_, id_);
      else freed = 2 + cell_length(page, old);
    }
    if (h->valid_count == 1) return fork_.erase(table_, page_no_);
    auto* edited = reinterpret_cast<ColumnHeader*>(edit(page.data()));
    if (edited->ranked != 0) close_gap(edited);
    edited->valid[slot_ >> 6] &= ~(uint64_t{1} << (slot_ & 63));
    --edited->valid_count;
    edited->garbage += freed;
  }

  // The values behind the slot each lose one rank.
  void close_gap(ColumnHeader* h) const {
    auto* offsets = reinterpret_cast<uint16_t*>(h + 1);
    for (uint32_t i = h->position(slot_); i + 1 < h->valid_count; ++i) {
      if (h->variable != 0) offsets[i] = offsets[i + 1];
      else packed_words(h).set(i, packed_words(h)[i + 1]);
    }
  }

  void mark(ColumnHeader* h, bool was) {
    if (was) return;
    h->valid[slot_ >> 6] |= uint64_t{1} << (slot_ & 63);
    ++h->valid_count;
  }

  static uint32_t cell_length(storage::PageView page, uint16_t offset) {
    uint16_t length;
    std::memcpy(&length, page.data() + offset, 2);
    return length;
  }
  bool needs_rebuild(size_t page_bytes, size_t garbage) const {
    // Compressed values seldom fit the cells that they replace, so their pages tolerate less garbage.
    const size_t weight = symbol_table_ != 0 ? 4 : 2;
    return weight * garbage + kVariableCells > 2048 + page_bytes ||
           page_bytes > (forms_ == ValueForms::kCompactTexts ? kMaxGrownBytes : 0xfff0);
  }
  bool fits(size_t bytes, size_t page_bytes) const {
    if (forms_ == ValueForms::kCompactTexts) return bytes <= kMaxInlineBytes;
    return bytes <= kAlwaysInlineBytes || (bytes <= kMaxInlineBytes && page_bytes + bytes <= kInlinePageBytes);
  }

  // All values but the one being written, then that one.
  std::vector<Item> collect(storage::PageView page, const Value& value) {
    std::vector<Item> items;
    items.reserve(header_of(page)->valid_count + 1);
    if (header_of(page)->variable != 0) collect_variable(page, &items);
    else collect_fixed(page, &items);
    if (!value.is_null()) items.push_back(item_of(slot_, value));
    return items;
  }

  void collect_variable(storage::PageView page, std::vector<Item>* items) {
    const ColumnHeader* h = header_of(page);
    for (uint32_t slot = 0; slot < kColumnSlots; ++slot) {
      if (slot == slot_ || !h->test(slot)) continue;
      uint16_t offset = cell_offset(h, slot);
      Item item{slot, false, ValueType::kNull, 0, {}};
      if (offset != kLongCell) item.encoded = page.substr(size_t{offset} + 2, cell_length(page, offset));
      items->push_back(std::move(item));
    }
  }

  void collect_fixed(storage::PageView page, std::vector<Item>* items) {
    const ColumnHeader* h = header_of(page);
    uint64_t stray[kColumnSlots / 64] = {};
    for_each_exception(page, [&](const Exception& e) {
      stray[e.slot >> 6] |= uint64_t{1} << (e.slot & 63);
      if (e.slot == slot_) {
        if (e.length == kLongException) fork_.erase(long_table_, id_);
        return;
      }
      items->push_back(Item{e.slot, false, ValueType::kNull, 0, std::string(e.encoded)});
    });
    for (uint32_t slot = 0; slot < kColumnSlots; ++slot) {
      if (slot == slot_ || !h->test(slot) || ((stray[slot >> 6] >> (slot & 63)) & 1) != 0) continue;
      items->push_back(Item{slot, true, h->type, fixed_word(h, slot), {}});
    }
  }

  void rebuild(storage::PageView page, const Value& value) {
    const ValueType type = header_of(page)->variable != 0 ? ValueType::kNull : header_of(page)->type;
    std::vector<Item> items = collect(page, value);
    if (items.empty()) return fork_.erase(table_, page_no_);
    loosened_ = true;
    build(items, type);
  }

  // A fixed page of `type` if the items allow it, else a variable one.
  void build(const std::vector<Item>& items, ValueType type) {
    uint32_t strays = 0;
    for (const Item& item : items) strays += !(item.fixed && item.type == type);
    if (type == ValueType::kNull || strays > kMaxExceptions) build_variable(items);
    else build_fixed(items, type);
  }

  void build_fixed(const std::vector<Item>& items, ValueType type) {
    ColumnHeader header;
    header.type = type;
    std::vector<uint64_t> slots;
    std::string strays;
    for (const Item& item : items) {
      header.valid[item.slot >> 6] |= uint64_t{1} << (item.slot & 63);
      ++header.valid_count;
      if (item.fixed && item.type == type) {
        if (slots.size() <= item.slot) slots.resize(item.slot + 1);
        slots[item.slot] = item.bits;
        widen_range(&header, item.bits);
      } else {
        ++header.exceptions;
        add_exception(item, &strays);
      }
    }
    header.slots = static_cast<uint16_t>(slots.size());
    char* p = fork_.put(table_, page_no_, sizeof(header) + 8 * slots.size() + strays.size());
    std::memcpy(p, &header, sizeof(header));
    if (!slots.empty()) std::memcpy(p + sizeof(header), slots.data(), 8 * slots.size());
    std::memcpy(p + sizeof(header) + 8 * slots.size(), strays.data(), strays.size());
  }

  std::string encoded_of(const Item& item) const {
    std::string out = item.encoded;
    if (item.fixed) encode_value(Value::from_word(item.type, item.bits), &out);
    return out;
  }

  void add_exception(const Item& item, std::string* strays) {
    std::string encoded = encoded_of(item);
    bool is_long = encoded.size() > kAlwaysInlineBytes || encoded.empty();
    if (is_long && !encoded.empty()) fork_.put(long_table_, (page_no_ << kColumnSlotBits) | item.slot, encoded);
    uint16_t slot = static_cast<uint16_t>(item.slot);
    uint16_t length = is_long ? kLongException : static_cast<uint16_t>(encoded.size());
    strays->append(reinterpret_cast<const char*>(&slot), 2);
    strays->append(reinterpret_cast<const char*>(&length), 2);
    if (!is_long) *strays += encoded;
  }

  void build_variable(const std::vector<Item>& items) {
    if (forms_ != ValueForms::kCompactTexts) return build_variable_without_parts(items);
    std::vector<EncodedCell> cells;
    cells.reserve(items.size());
    for (const Item& item : items) cells.push_back({item.slot, encoded_of(item)});
    put_variable_column(fork_, column_, page_no_, symbol_table_, cells);
  }

  void build_variable_without_parts(const std::vector<Item>& items) {
    ColumnHeader header;
    header.variable = 1;
    uint16_t offsets[kColumnSlots] = {};
    std::string cells;
    for (const Item& item : items) {
      header.valid[item.slot >> 6] |= uint64_t{1} << (item.slot & 63);
      ++header.valid_count;
      std::string encoded = encoded_of(item);
      if (encoded.empty()) {
        offsets[item.slot] = kLongCell;
      } else if (!fits(encoded.size(), kVariableCells + cells.size())) {
        fork_.put(long_table_, (page_no_ << kColumnSlotBits) | item.slot, encoded);
        offsets[item.slot] = kLongCell;
      } else {
        offsets[item.slot] = static_cast<uint16_t>(kVariableCells + cells.size());
        uint16_t length = static_cast<uint16_t>(encoded.size());
        cells.append(reinterpret_cast<const char*>(&length), 2);
        cells += encoded;
      }
    }
    char* p = fork_.put(table_, page_no_, kVariableCells + cells.size());
    std::memcpy(p, &header, sizeof(header));
    std::memcpy(p + sizeof(header), offsets, sizeof(offsets));
    std::memcpy(p + kVariableCells, cells.data(), cells.size());
  }

  storage::Fork& fork_;
  ColumnId column_;
  storage::TableId table_, long_table_;
  uint64_t id_;
  storage::PageNo page_no_;
  uint32_t slot_;
  ValueForms forms_;
  uint32_t symbol_table_ = 0;
  std::optional<ValueCompressor> compressor_;
  bool loosened_ = false;
};

}  // namespace

ColumnChange write_column(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key,
                          storage::PageView page, uint64_t id, const Value& value, ValueForms forms) {
  return ColumnWriter(fork, generation, kind, key, id, forms).write(page, value);
}

void write_column_page(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key,
                       const ColumnValues& values, const std::vector<EncodedCell>& cells, ValueForms forms) {
  ColumnWriter(fork, generation, kind, key, values.front().first, forms).fill(values, cells);
}

}  // namespace graft::graph
