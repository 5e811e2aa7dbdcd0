#pragma once

#include <map>
#include <span>

#include "tables/header_check.h"
#include "tables/id_space.h"
#include "tables/source.h"

namespace graft::tools {

// The nodes or relationships of one block of a file.
struct ImportBatch {
  struct Row {
    uint64_t line = 0;
    uint32_t place = 0;      // in the block: rows may share a line
    uint32_t first_key = 0;  // in row_keys
    std::string_view source;
    uint32_t names = 0, first_value = 0, value_count = 0;  // offsets into the batch
    graph::Value key;                                      // its id in the input, if any
    graph::NodeId node = graph::kNoId;                     // the sink sets it
    uint64_t stored = graph::kNoId;                        // the entity that the row updates
    graph::NodeId start = graph::kNoId, end = graph::kNoId;
  };
  struct BadRow {
    uint64_t line;
    std::string_view source;
    std::string reason;
  };

  std::unique_ptr<TableBlock> block;                     // owns the rows' sources
  std::shared_ptr<const std::vector<std::string>> keys;  // of the properties; the batches of a file share them
  std::vector<std::vector<std::string>> names;           // distinct lists of labels, or types
  std::vector<Row> rows;
  std::vector<graph::Value> values;             // none is null
  std::vector<uint32_t> value_keys;             // for each value its place in `keys`
  std::map<uint32_t, BadRow> bad;               // by place
  uint64_t without_end = 0;                     // rows that are left out because an end is empty
  bool text_starts = false, text_ends = false;  // whether any end was a string in a format that has types
  bool has_true_nulls = false;  // the rows come from a database, so an update removes the properties that they lack
  std::vector<graph::Value> row_keys;  // each relationship's start and end; for mapped nodes, see row_keys.h

  std::span<graph::Value> properties(const Row& row) {
    return std::span(values).subspan(row.first_value, row.value_count);
  }
  graph::Value property(const Row& row, const std::string& key) const {  // null if the row has none
    for (size_t at = row.first_value; at < row.first_value + row.value_count; ++at)
      if ((*keys)[value_keys[at]] == key) return values[at];
    return {};
  }
  void reject(const Row& row, std::string reason) {
    bad.emplace(row.place, BadRow{row.line, row.source, std::move(reason)});
  }
};

// The ids of the other rows are reserved until the sink has made their nodes.
void reject_duplicate_ids(const SourceColumn& id, IdSpace* space, ImportBatch* batch);

// Converts and checks the rows of one file. Any thread.
class RowParser {
 public:
  RowParser(const ImportSource& source, const std::string& path);
  // Bad rows are in `bad` only.
  ImportBatch parse(std::unique_ptr<TableBlock> block) const;

  // Whether the row is well-formed, with a field for each column and only empty ones beyond.
  static Status check_shape(const TableRow& row, size_t columns);

 private:
  struct Parts {  // of a row, until they are looked up
    graph::Value start, end;
    std::vector<std::string> names;
  };
  struct Field {
    size_t column;
    std::string_view text;                // of CSV; null: data() is nullptr
    const graph::Value* value = nullptr;  // of other formats
  };
  Result<graph::Value> convert(const Field& field, ColumnType type) const;
  Result<graph::Value> convert_json_text(std::string_view text, const SourceColumn& column, ColumnType type) const;
  static void add_ends(Parts parts, uint32_t* place, ImportBatch* batch);
  Status parse_names(const Field& field, Parts* parts) const;
  Status parse_column(const Field& field, ImportBatch* batch, Parts* parts) const;
  Status parse_row(const TableRow& in, ImportBatch* batch, Parts* parts) const;

  const ImportSource& source_;
  const HeaderNames names_;
  std::shared_ptr<const std::vector<std::string>> keys_;
  std::vector<uint32_t> key_of_column_;
  std::vector<bool> key_is_shared_;                           // a property may have a column for each of its types
  std::vector<size_t> required_;                              // columns that must not be empty
  std::vector<std::pair<uint32_t, graph::Value>> partition_;  // properties of all rows
};

}  // namespace graft::tools
