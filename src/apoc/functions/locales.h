#pragma once

#include <unicode/locid.h>

#include <string_view>

namespace graft::cypher::apoc {

// Returns ICU's closest locale to a name such as de or en-US, or the root locale. A user's text must not reach ICU as
// a locale: ICU interprets keywords in the name, and caches each name for the life of the process.
icu::Locale closest_locale(std::string_view name);

}  // namespace graft::cypher::apoc
