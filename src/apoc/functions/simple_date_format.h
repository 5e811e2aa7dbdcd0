#pragma once

// Instants as text, in the patterns of Java's older SimpleDateFormat, which apoc.date uses. Its letters differ from
// those of date_pattern.h (S counts milliseconds, u is the day of the week), and it reads leniently: 32 January is
// 1 February, missing fields are those of 1970-01-01 00:00, and text after the last field is ignored. Names and weeks
// are those of the United States; the calendar is Gregorian throughout. All throw kArgument.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/functions/temporal_zone.h"

namespace graft::cypher {

struct FormatLetters {
  char letter = 0;  // 0 for literal text
  size_t width = 0;
  std::string text{};
};
// Splits a pattern into runs of one letter, such as yyyy, and literal text, which may be in single quotes.
std::vector<FormatLetters> split_date_format(std::string_view pattern, std::string_view letters);

// Finds a time zone by its id or an abbreviation such as PST. An empty id gives UTC. As in Java, an unknown id gives
// GMT.
Zone lenient_zone(std::string_view id);

std::string format_instant(int64_t millis, std::string_view pattern, const Zone& zone);
// Returns milliseconds since 1970. `zone` applies if the text names no time zone.
int64_t parse_instant(std::string_view text, std::string_view pattern, const Zone& zone, int64_t current_year);

}  // namespace graft::cypher
