#pragma once

// A moment of a database's past, as it stands behind the @ in a name: "41", "2026-01-31T12:00Z" or "-PT10M".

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

// An integer, a datetime or a duration. kArgument.
Result<graph::Value> parse_moment(std::string_view text);
// Of one of these, or of a string.
Result<std::string> moment_text(const graph::Value& moment);

}  // namespace graft::cypher
