#pragma once

// Reads comma-separated values for LOAD CSV, row by row, so that files may be of any size. RFC 4180 with Neo4j's
// additions: inside quotes a backslash escapes a quote or a backslash, blank lines are skipped, and an empty field
// without quotes is null. UTF-8, with or without a byte order mark, plain or packed as env::InputFile reads it.
// Throws QueryError with the line number.

#include <memory>
#include <string>
#include <vector>

#include "env/input/input_file.h"
#include "graph/value/value.h"

namespace graft::cypher {

// The defaults are those of LOAD CSV.
struct CsvDialect {
  static constexpr int kNoCharacter = 256;
  std::string_view reader = "LOAD CSV";  // a literal, for messages
  int quote = '"', escape = '\\';
  // The rules of Apache Commons CSV, which APOC uses. Escapes also work outside quotes, and also stand for delimiters
  // and control characters. Blanks may follow a closing quote.
  bool commons_csv = false;
};

class CsvReader {
 public:
  static constexpr size_t kMaxFieldBytes = size_t{16} << 20;

  // name: for messages. delimiter: a short text that is not empty.
  CsvReader(std::unique_ptr<env::File> file, std::string name, std::string delimiter, CsvDialect dialect = {});

  // False at the end. Strings and nulls.
  bool next_row(std::vector<graph::Value>* fields);
  // False at the end. A map by the names in the file's first row: missing fields are null, and further ones are
  // ignored. Of two columns with one name the last counts.
  bool next_record(graph::Value* record);
  // The line on which the last row began, from 1.
  uint64_t line() const { return row_line_; }
  // A usual delimiter that the first row contains, if that row is one field without quotes. Otherwise 0.
  char unused_delimiter() const { return unused_delimiter_; }

 private:
  static constexpr int kEnd = -1;
  int peek();
  int take();
  void fill();
  bool take_text(std::string_view text);
  void read_header();
  bool skip_blank_lines();
  // True: the row has another field.
  bool read_field(graph::Value* field);
  void read_escaped(std::string* text);
  void read_quoted(std::string* text);
  void add(std::string* text, int c) const;
  [[noreturn]] void fail(const std::string& what, uint64_t line) const;

  std::unique_ptr<env::InputFile> file_;
  const std::string delimiter_;
  std::string escaped_delimiter_;  // the delimiter with an escape character before each character but the first
  const CsvDialect dialect_;
  bool more_ = true;  // of the file, after buffer_
  char unused_delimiter_ = 0;
  std::string buffer_;
  size_t position_ = 0;
  uint64_t line_ = 1, row_line_ = 0;
  std::vector<std::pair<std::string, size_t>> header_;  // names and their fields
  std::vector<graph::Value> fields_;
};

}  // namespace graft::cypher
