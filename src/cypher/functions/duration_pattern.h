#pragma once

// Durations as text, in the patterns of Cypher 25. Months, days and seconds do not convert into one another, so there
// are three families of letters: y q M, w d, and h m s A (milliseconds) N (nanoseconds). The largest unit of a family
// that the pattern has takes as much as it can. S is the fraction of a second; anything else is text.

#include <optional>
#include <string>
#include <string_view>

#include "graph/value/value.h"

namespace graft::cypher {

// Both throw kArgument for a wrong pattern.
std::string format_duration(const graph::Duration& duration, std::string_view pattern);
// Returns nullopt if the text does not match the pattern.
std::optional<graph::Duration> read_duration(std::string_view text, std::string_view pattern);

}  // namespace graft::cypher
