#pragma once

#include <fmt/core.h>

#include "base/result.h"
#include "base/user_text.h"
#include "base/utf8.h"

namespace graft::tools {

// The error for a file, row or option that is not acceptable: one line, without control characters.
template <class... A>
Error bad_input(fmt::format_string<A...> format, A&&... arguments) {
  return {ErrorCode::kInvalidArgument, escape_controls(fmt::format(format, std::forward<A>(arguments)...))};
}

inline Status with_place(const std::string& place, Status status) {
  if (status.ok()) return status;
  return Error{status.error().code, escape_controls(place) + ": " + status.error().message};
}

inline constexpr const char* kEncodingAdvice = "name the file's encoding, as in --encoding windows-1252";

// The beginning of a field, for a message.
inline std::string excerpt(std::string_view text) { return abbreviated(text, 80); }

}  // namespace graft::tools
