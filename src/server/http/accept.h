#pragma once

// Content negotiation by the Accept header (RFC 9110, 12.5.1).

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace graft::server {

// "Application/JSON; charset=utf-8" -> "application/json"
std::string media_type(std::string_view text);

// The offered type with the highest weight; of equal ones, the one that the header names first, then the one offered
// first. An empty header accepts everything. Nothing: none is acceptable.
std::optional<std::string_view> negotiate(std::string_view accept, std::span<const std::string_view> offered);

}  // namespace graft::server
