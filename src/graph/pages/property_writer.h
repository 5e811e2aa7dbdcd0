#pragma once

// Puts each property's value into a column page (column.h) or a row page (row.h).
//
// Among the 256 entities of a column page a key is in one form only. It gets a column when it is common among them or
// the 256 before; its values then move there from the rows. While neither of the two groups has rows, the first few
// keys get a column at once, so that most graphs have no rows at all. A column stays until it is empty.

#include "graph/pages/column_values.h"
#include "graph/pages/layout.h"

namespace graft::graph {

inline constexpr size_t kFreeColumns = 24;  // "the first few"
inline constexpr size_t kCommonValues = 32;

// Writes one key.
class PropertyWriter {
 public:
  PropertyWriter(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key, bool may_write_rows);

  void write(uint64_t id, const Value& value);  // null removes
  void insert(const ColumnValues& values);      // of entities that do not have the key

 private:
  storage::PageView column(storage::PageNo no) const;
  void write_in_row(uint64_t id, const Value& value);
  bool deserves_column(uint64_t id, const storage::TableReader& rows) const;
  size_t count_in_rows(const storage::TableReader& rows, uint64_t first, uint32_t entities) const;
  void make_column(const ColumnValues& values);
  void list_column(storage::PageNo no, bool exists);

  storage::Fork& fork_;
  const uint32_t generation_;
  const EntityKind kind_;
  const PropertyKeyId key_;
  const bool may_write_rows_;
};

}  // namespace graft::graph
