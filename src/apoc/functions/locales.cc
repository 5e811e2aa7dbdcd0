#include "apoc/functions/locales.h"

#include <absl/strings/ascii.h>
#include <unicode/uenum.h>

#include <algorithm>
#include <set>
#include <string>

namespace graft::cypher::apoc {

icu::Locale closest_locale(std::string_view name) {
  static const std::set<std::string> available = [] {
    std::set<std::string> names;
    UErrorCode status = U_ZERO_ERROR;
    const icu::LocalUEnumerationPointer all(uloc_openAvailableByType(ULOC_AVAILABLE_WITH_LEGACY_ALIASES, &status));
    while (const char* one = uenum_next(all.getAlias(), nullptr, &status)) names.insert(absl::AsciiStrToLower(one));
    return names;
  }();
  std::string wanted = absl::AsciiStrToLower(std::string(name.substr(0, ULOC_FULLNAME_CAPACITY)));
  std::ranges::replace(wanted, '-', '_');
  while (!available.contains(wanted)) {
    const size_t last_part = wanted.find_last_of("_.@");
    if (last_part == std::string::npos) return icu::Locale::getRoot();
    wanted.resize(last_part);
  }
  return {wanted.c_str()};
}

}  // namespace graft::cypher::apoc
