#pragma once

#include <string_view>

namespace graft {

extern const std::string_view kVersion;                      // from CMakeLists.txt
inline constexpr std::string_view kNeo4jVersion = "5.26.0";  // whose behaviour clients may expect

}  // namespace graft
