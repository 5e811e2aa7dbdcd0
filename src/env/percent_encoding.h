#pragma once

// The escapes of URLs, such as %20 (RFC 3986, section 2.1).

#include <optional>
#include <string>
#include <string_view>

namespace graft::env {

// A percent sign that begins no escape stands for itself. The result may hold any bytes.
std::string percent_decoded(std::string_view text);
// Returns nullopt if a percent sign begins no escape.
std::optional<std::string> strictly_percent_decoded(std::string_view text);

}  // namespace graft::env
