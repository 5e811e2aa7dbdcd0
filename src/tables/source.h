#pragma once

// Describes the input of an import.

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "graph/catalog/catalog_data.h"
#include "tables/table.h"

namespace graft::tools {

struct SourceColumn {
  enum class Role : uint8_t { kProperty, kId, kStart, kEnd, kLabel, kType, kIgnore };
  Role role = Role::kProperty;
  // The property. An id without a name is not stored. For an endpoint: the property of the node, if known.
  std::string name;
  std::string space;  // ids and ends: the id space, in which ids are unique
  ColumnType type;
  std::optional<graph::SchemaField> field;                         // the typed schema's requirements
  Result<graph::Value> (*parse)(std::string_view text) = nullptr;  // for CSV in a spelling that no type has
  ColumnType stored_type;  // the type that the property has in the database, if the rows are to update that

  bool stored() const { return role == Role::kProperty || (role == Role::kId && !name.empty()); }
  bool is_end() const { return role == Role::kStart || role == Role::kEnd; }
};

// The first rows of data, whose values can refuse a header.
struct RowSample {
  std::vector<std::string> first_row;             // of a CSV file, however many fields it has
  size_t rows = 0;                                // well-formed ones
  bool all_quoted = true;                         // even their numbers and empty fields
  std::vector<std::vector<std::string>> columns;  // their fields that are not empty
};

// The nodes at one end of relationships, as far as they are known.
struct EndNodes {
  std::string label, key;
  bool operator==(const EndNodes&) const = default;

  static EndNodes parse(const std::string& text) {  // LABEL or LABEL.PROPERTY
    const size_t dot = text.find('.');
    return {text.substr(0, dot), dot == std::string::npos ? "" : text.substr(dot + 1)};
  }
};

inline std::string key_title(const EndNodes& nodes) {
  return nodes.label.empty() ? nodes.key : nodes.label + '.' + nodes.key;
}

// Identifies the index that finds nodes by one key.
struct IndexName {
  enum class Kind : uint8_t { kId, kProperty, kColumns };
  Kind kind = Kind::kId;
  std::string owner;               // the id space, the label or the mapped table
  std::vector<std::string> parts;  // nothing, the property or the columns
  auto operator<=>(const IndexName&) const = default;
};

// A key that a source's nodes have.
struct SourceKey {
  IndexName name;
  std::vector<size_t> columns;  // only for Kind::kColumns
};

// A foreign key of nodes, or one end of relationships.
struct SourceReference {
  IndexName key;
  std::vector<size_t> columns;          // only for Kind::kColumns
  std::vector<size_t> matched_columns;  // none, or the referenced key as the database has looked it up
  std::string type;                     // empty for the ends of relationships
  bool reverse = false;
  bool lenient = false;             // the text "2.0" also finds the key 2
  std::string title, parent_title;  // for messages
  // How a foreign key's parent is stored: its label, and the property for each of `columns`.
  std::string parent_label;
  std::vector<std::string> parent_properties;
};

// Tells the linker how a source's rows connect. Mapping files, options and headers all end in this form.
struct KeyMapping {
  std::vector<SourceKey> keys;
  std::vector<SourceReference> references;  // of relationships: the start and the end
  bool of_table = false;       // the keys and references list their columns; otherwise the columns' roles tell them
  bool optional_ends = false;  // the rows are nodes with a foreign key, so an empty end means no relationship
};

// Files with the same columns, or a table of a database.
struct ImportSource {
  enum class Header : uint8_t {
    kInFile,      // in the first file; the others may repeat it
    kNone,        // the id or the endpoints come first
    kConfigured,  // `header` has TuGraph's column names
    kExported,    // as lgraph_export writes it
    kDeclared,    // the plan has set `header` and `columns`
  };
  graph::EntityKind entity = graph::EntityKind::kNode;
  std::vector<std::string> names;        // labels, or the type
  std::string start, end;                // the endpoints: LABEL or LABEL.PROPERTY; empty: taken from the header
  std::vector<std::string> end_columns;  // none, or the names of the start and the end, for headers that have them
  std::string argument;                  // the value of its --relationships
  std::vector<std::string> paths;
  std::map<std::string, graph::Map> partitions;  // by path: the properties that folders KEY=VALUE give its rows
  TableFormat format = TableFormat::kCsv;
  TextOptions text;
  char array_delimiter = kArrayDelimiter;
  bool integer_ids = false;  // for :ID columns
  bool ignore_empty_strings = false, trim_strings = false;
  std::string label_column, type_column;            // or empty; for the files that have them
  std::string default_label, default_type, id_key;  // or empty; for a whole graph
  std::vector<std::string> skipped_columns;
  bool create_nodes = false;  // for unknown ends
  Header header_kind = Header::kInFile;
  bool trust_header = false;               // whatever the rows say against it
  bool shares_ends = false;                // one --ends serves several --relationships
  bool nested = false;                     // JSON's objects and mixed lists become nested values
  bool keys_only = true;                   // relationships from a table of nodes get no properties
  std::vector<std::string> row_lists;      // the members of a JSON object that may hold the rows
  std::vector<std::string> inner_columns;  // members of nested values, such as user.id, that the command names
  std::vector<std::string> key;            // the columns that identify a row, if the command or a mapping declares them
  Decimals decimals;

  // Determined before the rows are read.
  std::vector<std::string> header;
  RowSample sample;
  std::vector<SourceColumn> columns;
  bool plain = false;    // the header has no :ID, :START_ID or :END_ID: roles and types are inferred
  bool of_apoc = false;  // it is laid out as by APOC's bulkImport, which gives lists no type
  KeyMapping mapping;

  // For TableFormat::kDatabase, where `paths` has the table's name.
  std::function<Result<std::unique_ptr<TableReader>>()> open_rows;
  uint64_t estimated_rows = 0;

  bool nodes() const { return entity == graph::EntityKind::kNode; }
  bool skips(const std::string& name) const { return std::ranges::count(skipped_columns, name) != 0; }
  bool has_invented_names() const { return format == TableFormat::kCsv && header_kind == Header::kNone; }
  bool doubts_header() const { return format == TableFormat::kCsv && header_kind == Header::kInFile && !trust_header; }
  const SourceColumn* column(SourceColumn::Role role) const {
    for (const SourceColumn& column : columns)
      if (column.role == role) return &column;
    return nullptr;
  }
  size_t place_of(SourceColumn::Role role) const {
    return static_cast<size_t>(std::ranges::find(columns, role, &SourceColumn::role) - columns.begin());
  }
  std::vector<std::string> stored_names() const {
    std::vector<std::string> found;
    for (const SourceColumn& column : columns)
      if (column.stored()) found.push_back(column.name);
    return found;
  }
};

}  // namespace graft::tools
