#pragma once

// The writers of tables, and the readers of formats other than CSV. Each is for one thread.

#include <span>

#include "tables/source.h"
#include "tools/formats/compressed_file.h"

namespace graft::tools {

// What the writers of CSV files do about cells that a spreadsheet would take for formulas.
struct Formulas {
  bool escape = false;  // with a leading apostrophe; the file also gets a byte order mark
  uint64_t count = 0;
  std::string first;
};

struct TableColumn {
  std::string name;  // as the header has it
  ColumnType type;
  bool native = false;  // the format has a type for all of the values; otherwise they are written as text
};

class TableWriter {
 public:
  virtual ~TableWriter() = default;
  virtual Status write(std::span<const graph::Value> row) = 0;  // for each column a value of its type, or null
  virtual Status close() = 0;
};

Result<std::unique_ptr<TableWriter>> write_csv(OutputFile file, std::vector<TableColumn> columns, Formulas* formulas);
void append_csv_field(std::string_view text, std::string* out);

// A line is an object, whose keys name the columns, or an array. Objects may also span lines, and stand in one array.
// A file that is one object may hold the rows in a list. Unless `source` has a header, opening reads the whole file to
// find the keys. Without ImportSource::nested, each member of an inner object is a column of its own.
Result<std::unique_ptr<TableReader>> read_json_lines(env::FileSystem& files, const std::string& path,
                                                     const ImportSource& source);
Result<std::unique_ptr<TableWriter>> write_json_lines(OutputFile file, std::vector<TableColumn> columns);
// Whether JSON has the value's type. Otherwise it is written as text, and its column's name has to declare the type.
bool is_native_to_json(const graph::Value& storable);
void append_json_value(const graph::Value& value, std::string* out);

// NetworkX's write_edgelist: each line has two ends and a Python dictionary, whose keys become columns.
Result<std::unique_ptr<TableReader>> read_networkx_edges(env::FileSystem& files, const std::string& path,
                                                         const TextOptions& options);

// Columns of simple types, and lists of them. With ImportSource::nested, also structs, maps and JSON.
Result<std::unique_ptr<TableReader>> read_parquet(env::FileSystem& files, const std::string& path,
                                                  const ImportSource& source);
Result<std::unique_ptr<TableWriter>> write_parquet(OutputFile file, std::vector<TableColumn> columns);
bool is_native_to_parquet(const graph::Value& storable);

}  // namespace graft::tools
