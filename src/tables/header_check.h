#pragma once

// Detects that a CSV file's first row is not a header, or that a later row is a header. Errors do not name the file.

#include <bitset>
#include <span>

#include "tables/source.h"

namespace graft::tools {

// Compares rows with a header, ignoring case, blanks, declared types and a byte order mark. Any thread.
class HeaderNames {
 public:
  enum class Likeness : uint8_t { kNone, kPartly, kReordered, kSame };

  explicit HeaderNames(const std::vector<std::string>& header);
  Likeness likeness(std::span<const std::string_view> row) const;
  bool repeated_by(std::span<const std::string_view> row) const;  // in any order; fast enough for every row

 private:
  std::vector<std::string> names_, sorted_;
  std::bitset<256> initials_;  // the bytes with which a field that repeats a name may begin
};

// Adds the first rows that have `columns` fields.
void add_to_sample(TableBlock& block, size_t columns, RowSample* sample);

// Both checks examine ImportSource::sample. `first_row` is the file's unmodified first row. `given` is true if the user
// chose the delimiter.
Status check_delimiter(const ImportSource& source, const std::vector<std::string>& first_row, bool given);
Status check_header(const ImportSource& source);

// Whether a single column has the same number of words in each row, and digits, which a list of full names lacks.
bool may_be_divided_by_blanks(const ImportSource& source, const std::vector<std::string>& first_row);

}  // namespace graft::tools
