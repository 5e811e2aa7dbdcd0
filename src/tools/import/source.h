#pragma once

// Describes the input of an import.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "graph/catalog/catalog_data.h"
#include "tools/formats/table.h"

namespace graft::tools {

struct SourceColumn {
  enum class Role : uint8_t { kProperty, kId, kStart, kEnd, kLabel, kType, kIgnore };
  Role role = Role::kProperty;
  // The property. An id without a name is not stored. For an endpoint: the property of the node, if known.
  std::string name;
  std::string space;  // ids and ends: the id space, in which ids are unique
  ColumnType type;
  std::optional<graph::SchemaField> field;  // the typed schema's requirements

  bool stored() const { return role == Role::kProperty || (role == Role::kId && !name.empty()); }
  bool is_end() const { return role == Role::kStart || role == Role::kEnd; }
};

// Files with the same columns.
struct ImportSource {
  enum class Header : uint8_t {
    kInFile,      // in the first file; the others may repeat it
    kNone,        // the id or the endpoints come first
    kConfigured,  // `header` has TuGraph's column names
    kExported,    // as lgraph_export writes it
  };
  graph::EntityKind entity = graph::EntityKind::kNode;
  std::vector<std::string> names;  // labels, or the type
  std::string start, end;          // the endpoints: LABEL or LABEL.PROPERTY; empty: taken from the header
  std::vector<std::string> paths;
  TableFormat format = TableFormat::kCsv;
  TextOptions text;
  char array_delimiter = kArrayDelimiter;
  bool integer_ids = false;  // for :ID columns
  Header header_kind = Header::kInFile;

  // Determined before the rows are read.
  std::vector<std::string> header;
  std::vector<SourceColumn> columns;
  bool plain = false;  // the header has no :ID, :START_ID or :END_ID: roles and types are inferred

  bool nodes() const { return entity == graph::EntityKind::kNode; }
  const SourceColumn* column(SourceColumn::Role role) const {
    for (const SourceColumn& column : columns)
      if (column.role == role) return &column;
    return nullptr;
  }
};

struct ImportPlan {
  std::vector<std::string> schema;  // statements that come first
  std::vector<ImportSource> sources;
  // For an exact copy of an export; otherwise null and empty.
  std::shared_ptr<const graph::CatalogData> catalog;
  std::string state_sums;
};

}  // namespace graft::tools
