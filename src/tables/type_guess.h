#pragma once

#include "tables/column_survey.h"
#include "tables/header_check.h"

namespace graft::tools {

// Infers the types that a CSV header does not declare. All rows are examined, because with a sample a late row could
// fail the import. The columns whose type has to be inferred are called open.
class TypeGuess {
 public:
  struct Row {
    size_t file = 0;  // in ImportSource::paths
    uint64_t line = 0;
    std::vector<std::string> fields;  // only the columns whose type is not declared
  };
  struct Seen {  // the findings from one block of rows
    std::optional<Row> first;
    std::vector<ColumnSurvey> others;
    // If the first column has no name: its first and its last number, provided that it counts the block's rows.
    std::optional<std::pair<int64_t, int64_t>> count;
  };

  explicit TypeGuess(ImportSource& source);
  bool needed() const { return !open_.empty(); }

  Seen look(TableBlock& block, size_t file) const;  // any thread
  void add(const Seen& seen);                       // in the order of the input
  // Sets the types, and returns warnings about them. Fails if a file's first row of data looks like a header.
  Result<std::vector<std::string>> finish();

 private:
  Status check_first_row(const Row& row) const;
  bool settle_decimals(SourceColumn* column, const ColumnSurvey& survey, bool decimal_commas) const;
  std::string settle_lists(SourceColumn* column, const ColumnSurvey& survey) const;

  ImportSource& source_;
  const HeaderNames names_;
  std::vector<size_t> open_;
  std::vector<Row> first_rows_;
  bool counts_rows_;  // so far, the first column has no name and only numbers the rows
  int64_t last_count_ = 0;
  std::vector<ColumnSurvey> all_, without_first_rows_;  // by place in open_
};

}  // namespace graft::tools
