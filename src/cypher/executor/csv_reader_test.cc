#include "cypher/executor/csv_reader.h"

#include <gtest/gtest.h>

#include "base/user_text.h"
#include "cypher/parser/position.h"
#include "testing/fuzz.h"
#include "testing/memory_file_system.h"

namespace graft::cypher {
namespace {

using CsvRows = std::vector<std::vector<std::string>>;

CsvRows csv_rows(const std::string& text, const std::string& delimiter) {
  MemoryFileSystem files(512, 1 << 20);
  files.put("a.csv", text);
  CsvReader reader(files.open("a.csv", env::OpenMode::kRead).value(), "a.csv", delimiter);
  CsvRows rows;
  for (std::vector<graph::Value> fields; reader.next_row(&fields);) {
    rows.emplace_back();
    for (const graph::Value& field : fields) rows.back().emplace_back(field.is_null() ? "" : field.as_string());
  }
  return rows;
}

std::string csv_text(const CsvRows& rows, const std::string& delimiter, Mutator& random) {
  const std::vector<std::string> line_ends = {"\n", "\r\n", "\r", "\n\n"};
  std::string text(random.next(3) == 0 ? kByteOrderMark : "");
  for (const auto& row : rows) {
    for (const std::string& field : row) {
      if (&field != row.data()) text += delimiter;
      const bool quoted = random.next(3) == 0 || field.find_first_of(delimiter + "\"\r\n") != std::string::npos;
      if (quoted) text += '"';
      for (const char c : field) text.append(quoted && (c == '"' || c == '\\') ? 2 : 1, c);
      if (quoted) text += '"';
    }
    text += random.one_of<std::string>(line_ends);
  }
  return text;
}

TEST(CsvReader, ADelimiterMayStraddleTwoReads) {
  const std::string first((256 << 10) - 1, 'x');
  EXPECT_EQ(csv_rows(first + "\u00A7\u00A8", "\u00A7"), (CsvRows{{first, "\u00A8"}}));
}

TEST(CsvReader, RespelledFilesGiveTheSameRowsAndMutatedOnesTextOrAnError) {
  const std::vector<std::string> delimiters = {",", ";", "\t", "\u00A7", "\uFF0C"};
  const std::vector<std::string> parts = {",", ";", "\"", "\\", "\n", "\r", "\r\n", " ", "\u00A7", "\u00A8", "y"};
  const std::vector<std::string> pieces = {"\"", "\xC2", "\xFF", "\x1F\x8B", "PK\x03\x04", "PK\x05\x06"};
  FuzzRun run("LOAD CSV", 1000);
  for (uint64_t seed = 0; run.next(&seed);) {
    SCOPED_TRACE(seed);
    Mutator random(seed);
    CsvRows rows(1 + random.next(4), std::vector<std::string>(1 + random.next(4), "x"));
    for (auto& row : rows)
      for (std::string& field : row)
        for (uint64_t i = random.next(4); i > 0; --i) field += random.one_of<std::string>(parts);
    const std::string& delimiter = random.one_of<std::string>(delimiters);
    std::string text = csv_text(rows, delimiter, random);
    ASSERT_EQ(csv_rows(text, delimiter), rows);
    random.mutate(&text, parts, pieces);
    try {
      for (const auto& row : csv_rows(text, delimiter))
        for (const std::string& field : row) EXPECT_EQ(valid_utf8_bytes(field), field.size());
    } catch (const QueryError& error) {
      EXPECT_EQ(error.code, ErrorCode::kExternalResource);
      EXPECT_EQ(error.message, escape_controls(error.message));
    }
  }
}

}  // namespace
}  // namespace graft::cypher
