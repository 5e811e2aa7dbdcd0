#pragma once

#include <map>
#include <span>

#include "tools/import/id_space.h"
#include "tools/import/source.h"

namespace graft::tools {

// The nodes or relationships of one block of a file.
struct ImportBatch {
  struct Row {
    uint64_t line = 0;
    std::string_view source;
    uint32_t names = 0, first_value = 0;  // offsets into the batch
    graph::Value key;                     // its id in the input, if any
    graph::NodeId node = graph::kNoId;    // the sink sets it
    graph::NodeId start = graph::kNoId, end = graph::kNoId;
  };
  struct BadRow {
    std::string_view source;
    std::string reason;
  };

  std::unique_ptr<TableBlock> block;            // owns the rows' sources
  std::vector<std::string> keys;                // of the properties
  std::vector<std::vector<std::string>> names;  // distinct lists of labels, or types
  std::vector<Row> rows;
  std::vector<graph::Value> values;
  std::map<uint64_t, BadRow> bad;  // by line

  std::span<graph::Value> properties(const Row& row) { return std::span(values).subspan(row.first_value, keys.size()); }
  void reject(const Row& row, std::string reason) { bad.emplace(row.line, BadRow{row.source, std::move(reason)}); }
};

// Converts and checks the rows of one source. Any thread.
class RowParser {
 public:
  // starts, ends: null for nodes.
  RowParser(const ImportSource& source, const IdSpace* starts, const IdSpace* ends);
  // Bad rows are in `bad` only.
  ImportBatch parse(std::unique_ptr<TableBlock> block) const;

  // Whether the row is well-formed, with a field for each column and only empty ones beyond.
  static Status check_shape(const TableRow& row, size_t columns);

 private:
  struct Parts {  // of a row, until they are looked up
    graph::Value start, end;
    std::vector<std::string> names;
  };
  Result<graph::Value> field(const TableRow& in, size_t i, ColumnType type) const;
  Status parse_column(const TableRow& in, size_t i, ImportBatch* batch, Parts* parts) const;
  Status parse_row(const TableRow& in, ImportBatch* batch, Parts* parts) const;
  void find_ends(const std::vector<graph::Value>& keys, ImportBatch* batch) const;

  const ImportSource& source_;
  const IdSpace *const starts_, *const ends_;
  std::vector<std::string> keys_;
  std::vector<size_t> key_of_column_;  // a property may have a column for each of its types
};

}  // namespace graft::tools
