#pragma once

// Puts each property's value into a column page (column.h), a row page (row.h) or a sparse page (sparse.h).
//
// Within the group of 256 entities that a column page covers, a key is stored in one form only. A key gets a column
// once it is common in this group or the previous one, and its values then move out of the row pages. While neither
// group has row pages, the first kFreeColumns keys get a column at once, so most graphs have no row pages. When
// removals leave few values in a column, the values move to the sparse page. New values go there too, until the key is
// common again.

#include "graph/pages/column_values.h"
#include "graph/pages/layout.h"
#include "graph/pages/page_packer.h"
#include "graph/pages/sparse.h"

namespace graft::graph {

inline constexpr size_t kFreeColumns = 24;  // keys that get a column without being common
inline constexpr size_t kCommonValues = 32;

// Writes the values of one property key.
class PropertyWriter {
 public:
  // packer: null while the cluster's format allows only plain columns.
  PropertyWriter(storage::Fork& fork, uint32_t generation, EntityKind kind, PropertyKeyId key, PagePacker* packer);

  void write(uint64_t id, const Value& value);  // null removes
  void insert(const ColumnValues& values);      // the entities must not have the key yet
  void pack(storage::PageNo no, bool thinned);  // for PagePacker

 private:
  ValueForms value_forms() const;
  storage::PageView column(storage::PageNo no) const;
  void write_in_column(storage::PageView page, uint64_t id, const Value& value);
  void write_in_sparse(const SparsePage& page, uint64_t id, const Value& value);
  bool move_to_sparse(storage::PageNo no, storage::PageView page);
  void write_in_row(uint64_t id, const Value& value);
  bool deserves_column(uint64_t id, const storage::TableReader& rows) const;
  size_t count_in_rows(const storage::TableReader& rows, uint64_t first, uint32_t entities) const;
  void make_column(const ColumnValues& values);
  std::vector<EncodedCell> take_from_sparse(storage::PageNo no);

  storage::Fork& fork_;
  const uint32_t generation_;
  const EntityKind kind_;
  const PropertyKeyId key_;
  PagePacker* const packer_;
};

}  // namespace graft::graph
