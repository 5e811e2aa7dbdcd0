#pragma once

#include <absl/strings/str_replace.h>

#include "tables/bad_input.h"

namespace graft::tools::follow {

inline void report(const std::string& text) { fmt::print("{}\n", escape_controls(text)); }
// A warning is one line, although it may quote an error that has several.
inline void warn(const std::string& text) {
  const std::string line = absl::StrReplaceAll(text, {{"\n\t", " "}, {"\n  ", " "}, {"\n", " "}});
  fmt::print(stderr, "Warning: {}\n", escape_controls(line));
}

// A gap is never repaired unasked, because a restore may be deliberate, and a wrong source would empty the graph.
inline Error gap(const std::string& cause) {
  return bad_input("{}. To make the graph equal to the source, run the command once with --follow --resync", cause);
}

// Makes the follower connect again and continue from the stored position.
inline Error try_again(std::string cause) { return {ErrorCode::kUnavailable, std::move(cause)}; }

}  // namespace graft::tools::follow
