#pragma once

// Writes names and values as Cypher source text that parses back to the same names and values. The work is counted in
// base/work_meter.h.

#include <cstdint>
#include <string>
#include <string_view>

#include "graph/value/value.h"

namespace graft::graph {

std::string quoted_name(std::string_view name);  // in backticks
std::string cypher_name(std::string_view name);  // in backticks only if it needs them

enum class Quotes : uint8_t { kSingle, kDouble };

// An expression for a value without entities. Cypher has no literal for a byte array: it becomes a list of integers.
std::string cypher_literal(const Value& value, Quotes quotes);

}  // namespace graft::graph
