#pragma once

#include <string>
#include <string_view>

namespace graft::env {

// Sanitizes untrusted text for a trace or an error: at most `most` bytes of printable ASCII.
std::string printable(std::string_view text, size_t most = 500);

}  // namespace graft::env
