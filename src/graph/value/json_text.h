#pragma once

// Parses JSON (RFC 8259) into values, and writes strings as JSON. The work is counted in base/work_meter.h.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/value/value.h"

namespace graft::graph {

struct JsonOptions {
  std::string_view subject = "The text";  // begins the error messages
  ErrorCode error = ErrorCode::kArgument;
  size_t max_values = SIZE_MAX;
};

// Objects become maps, in which the last value of a repeated key wins. Values may be nested 256 levels deep. An error
// names the position, or the limit that was exceeded.
Result<Value> read_json(std::string_view text, const JsonOptions& options);

// Appends the text with JSON's escapes, but without quotes. Stops soon after *out exceeds max_bytes.
void append_json_escaped(std::string_view text, size_t max_bytes, std::string* out);
// Appends the text as a JSON string, with its quotes.
inline void append_json_string(std::string_view text, std::string* out) {
  *out += '"';
  append_json_escaped(text, SIZE_MAX, out);
  *out += '"';
}

}  // namespace graft::graph
