#pragma once

// Dates and times as text, in the patterns of Java's DateTimeFormatter (its documentation lists the letters), with
// the names and weeks of the United States. Weeks, eras and quarters can be written, but not read.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace graft::cypher {

// The date and time fields parsed from a string.
struct DateFields {
  std::optional<int64_t> year;
  std::optional<int> month, day;
  std::optional<int> hour, minute, second, nanos;  // with an hour the others are there too
  std::optional<int> offset_seconds;
  std::string zone;  // an IANA name; empty: none
};

class DatePattern {
 public:
  // A pattern such as "dd.MM.yyyy HH:mm", or a name that APOC knows: iso_date_time, basic_date, rfc_1123_date_time ...
  // Throws kArgument.
  explicit DatePattern(std::string_view text);

  DateFields parse(std::string_view text) const;                // throws kArgument
  std::optional<DateFields> read(std::string_view text) const;  // the same, but none if the text does not match
  std::string format(
      const DateFields& fields) const;  // throws kArgument if the pattern needs a field that is not there

 private:
  struct Part {
    char letter;       // or kText; [ and ] are the bounds of an optional section
    size_t width = 1;  // how often the letter is there
    std::string text;
  };
  class Reader;
  class Writer;
  void compile(std::string_view pattern, std::string_view letters);
  size_t section_end(size_t begin) const;  // the place of the ] that belongs to the [

  static constexpr char kText = '\'';

  std::string name_;
  std::vector<Part> parts_;
  bool in_utc_ = false;  // iso_instant
};

}  // namespace graft::cypher
