#pragma once

// All properties of an entity, from its columns, its row and its sparse page, without copying them.

#include <absl/container/inlined_vector.h>

#include "graph/pages/column_format.h"
#include "graph/pages/column_keys.h"
#include "graph/pages/property_writer.h"
#include "graph/pages/row.h"
#include "graph/pages/symbol_table.h"

namespace graft::graph {

// Caches the column pages of the last id, so that nearby ids need no page lookups. Invalid once the fork changes.
class EntityCells {
 public:
  EntityCells(const storage::PageReader& reader, uint32_t generation, EntityKind kind)
      : reader_(reader), generation_(generation), kind_(kind), rows_(reader.table(row_table(generation, kind))) {}

  // Calls visit(key, StoredValue) in the order of the keys.
  template <class F>
  void for_each(uint64_t id, const F& visit) {
    for_each_cell(id, [&](PropertyKeyId key, StoredValue value) {
      if (value.empty() || CompressedValue::is_one(value.encoded))
        value = ColumnReader(reader_, generation_, kind_, key).stored(id);
      if (!value.empty()) visit(key, value);  // an empty value means damage, which the store reports
    });
  }

  // Like for_each(), but reads no part, long value or symbol table, so the values cannot be decoded.
  template <class F>
  void for_each_cell(uint64_t id, const F& visit) {
    if (column_page(id) != page_no_) load(column_page(id));
    RowCursor row(rows_.page(row_page(id)), id);
    const auto visit_row_below = [&](PropertyKeyId end) {
      for (; !row.done() && row.key() < end; row.next()) visit(row.key(), StoredValue{row.encoded()});
    };
    std::span<const SparseEntry> sparse = sparse_.from(id, 0);
    const auto visit_others_below = [&](PropertyKeyId end) {
      for (; !sparse.empty() && sparse[0].cell < sparse_cell(id, end); sparse = sparse.subspan(1)) {
        visit_row_below(sparse[0].key());
        visit(sparse[0].key(), StoredValue{sparse_.encoded(sparse[0])});
      }
      visit_row_below(end);
    };
    for (const Column& column : columns_) {
      if (!header_of(column.page)->test(column_slot(id))) continue;
      visit_others_below(column.key);
      visit(column.key, column_cell(column.page, column_slot(id)));
    }
    visit_others_below(kMaxPropertyKeys);
  }

 private:
  struct Column {
    PropertyKeyId key;
    storage::PageView page;
  };

  void load(storage::PageNo no) {
    page_no_ = no;
    sparse_ = SparsePage(reader_, sparse_table(generation_, kind_), no << kColumnSlotBits);
    columns_.resize(0);  // clear() would free the memory
    for (const PropertyKeyId key : column_keys(reader_, generation_, kind_, no)) {
      const storage::PageView page = reader_.page(column_table(generation_, kind_, key), no);
      __builtin_prefetch(page.data());
      if (page.data() != nullptr) columns_.push_back({key, page});
    }
  }

  const storage::PageReader reader_;
  const uint32_t generation_;
  const EntityKind kind_;
  const storage::TableReader rows_;
  storage::PageNo page_no_ = ~storage::PageNo{0};
  SparsePage sparse_;
  absl::InlinedVector<Column, 2 * kFreeColumns> columns_;
};

}  // namespace graft::graph
