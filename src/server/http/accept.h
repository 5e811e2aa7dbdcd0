#pragma once

// Content negotiation by the headers Accept and Accept-Encoding (RFC 9110, 12.5).

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace graft::server {

// "Application/JSON; charset=utf-8" -> "application/json"
std::string media_type(std::string_view text);

// Returns the offered type with the highest q-value, or nullopt if none is acceptable. Ties go to the type that the
// header names first, then to the type offered first. An empty header accepts all types.
std::optional<std::string_view> negotiate(std::string_view accept, std::span<const std::string_view> offered);

// Without the header any coding would be allowed, but such a client, curl for example, usually decodes none.
bool accepts_gzip(std::string_view accept_encoding);

}  // namespace graft::server
