#pragma once

// Signs that a CSV file's first row is not its header, or that another row is one. Errors do not name the file.

#include <bitset>
#include <span>

#include "tools/import/source.h"

namespace graft::tools {

// The names of a header, apart from case, blanks, declared types and a byte order mark. Any thread.
class HeaderNames {
 public:
  enum class Likeness : uint8_t { kNone, kPartly, kReordered, kSame };

  explicit HeaderNames(const std::vector<std::string>& header);
  Likeness likeness(std::span<const std::string_view> row) const;
  bool repeated_by(std::span<const std::string_view> row) const;  // in any order; fast enough for every row

 private:
  std::vector<std::string> names_, sorted_;
  std::bitset<256> initials_;  // with which a field that repeats a name may begin
};

// Adds the first rows that have `columns` fields.
void add_to_sample(TableBlock& block, size_t columns, RowSample* sample);

// These judge by ImportSource::sample. first_row: as the file has it. given: the user named the delimiter.
Status check_delimiter(const ImportSource& source, const std::vector<std::string>& first_row, bool given);
Status check_header(const ImportSource& source);

}  // namespace graft::tools
