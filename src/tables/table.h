#pragma once

// Files of rows, whatever their format. Readers are for one thread; a block may go to another.

#include <memory>
#include <string>
#include <vector>

#include "env/file.h"
#include "tables/column_type.h"
#include "tables/decimals.h"

namespace graft::tools {

enum class TableFormat : uint8_t { kCsv, kJsonLines, kParquet, kNetworkxEdges, kDatabase };

// The column with the internal ids of relationships, for which Neo4j's headers have no keyword.
inline constexpr std::string_view kRelationshipIdColumn = "id:IGNORE";

// CSV yields strings; other formats yield values. Missing fields are null.
struct TableRow {
  std::vector<std::string_view> texts;  // null: data() is nullptr
  std::vector<graph::Value> values;
  // A JSON object has only the values of its keys: these are their columns, in ascending order.
  bool sparse = false;
  std::vector<size_t> columns;
  uint64_t line = 0;        // where it begins, from 1; in Parquet the number of the row
  std::string_view source;  // the row's raw text
  std::string problem;      // not empty: the row is malformed
};

// Consecutive rows that have been read, but not yet parsed.
class TableBlock {
 public:
  virtual ~TableBlock() = default;
  // False at the end. Skips empty rows. The views live as long as the block.
  virtual bool next(TableRow* row) = 0;
};

class TableReader {
 public:
  virtual ~TableReader() = default;
  // The names of the columns. In CSV the fields of the first row, which the blocks include until skip_header().
  virtual const std::vector<std::string>& header() const = 0;
  virtual void skip_header() {}
  virtual Result<std::unique_ptr<TableBlock>> next() = 0;    // null at the end; blocks must not outlive the reader
  virtual uint64_t position() const = 0;                     // bytes of the file that have been read
  virtual LongDecimals long_decimals() const { return {}; }  // in what has been read
  // After the last block: the columns with values that could not be converted.
  virtual std::vector<std::string> column_warnings() const { return {}; }
  // Why the values of a column cannot be read, and the remedy; empty if they can.
  virtual std::string column_problem(size_t /*column*/) const { return ""; }
};

struct TextOptions {
  std::string delimiter;  // empty: detected from the first rows
  std::string encoding;   // empty: UTF-8, or that of a byte order mark
  uint64_t skip_lines = 0;
  bool trim = false;                // strip blanks around unquoted fields
  bool quotes = true;               // otherwise a quote is a character like any other
  std::vector<std::string> nulls;   // unquoted fields that count as empty
  bool detect_layout = true;        // the first row may be Excel's sep=, or show that fields are padded
  bool escaped_line_feeds = false;  // inside quotes, \n is one
  bool comments = false;            // lines that begin with # or % may precede the rows
  bool has_header = true;           // the last of those comments may therefore name the columns
  bool edge_list = false;           // blanks may divide the fields where no delimiter does
  bool bounded = false;             // a server reads it, and therefore limits the rows and the header
  // What the reader has detected.
  bool blank_runs = false;  // any run of spaces and tabs is one delimiter
  bool bipartite = false;   // KONECT's comment says that the starts and the ends are numbered separately
  uint64_t comment_lines = 0;
};

// By the first bytes if they tell, otherwise by the name. Refuses the formats of graphs, unless the user has said how
// to read the text as a table.
Result<TableFormat> detect_table_format(env::FileSystem& files, const std::string& path, bool is_table = false,
                                        const std::string& encoding = {});

// RFC 4180, with any delimiter and line ending. Updates *options with settings detected from the first rows.
Result<std::unique_ptr<TableReader>> read_csv(env::FileSystem& files, const std::string& path, TextOptions* options);
// The value of --delimiter.
Result<std::string> parse_delimiter(const std::string& option);

}  // namespace graft::tools
