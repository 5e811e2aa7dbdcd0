#pragma once

// Parses and formats the moment in "database@moment", which selects a past state: "41", "2026-01-31T12:00Z", "-PT10M".

#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/value/value.h"

namespace graft::cypher {

struct NameAndMoment {
  std::string_view name;
  std::string_view moment;  // empty: the present
};
NameAndMoment split_moment(std::string_view name);

// Returns an integer (a txId), a datetime or a duration. Fails with kArgument for any other text.
Result<graph::Value> parse_moment(std::string_view text);
// The inverse of parse_moment(). A string, such as a snapshot's name, is returned unchanged.
Result<std::string> moment_text(const graph::Value& moment);

}  // namespace graft::cypher
