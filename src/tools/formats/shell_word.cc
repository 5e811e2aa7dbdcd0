#include "tools/formats/shell_word.h"

#include <absl/strings/str_replace.h>
#include <re2/re2.h>

namespace graft::tools {

std::string shell_word(const std::string& text) {
  static const RE2 kHarmless(R"([\pL\pN_@%+=:,./-]+)");
  return RE2::FullMatch(text, kHarmless) ? text : "'" + absl::StrReplaceAll(text, {{"'", R"('\'')"}}) + "'";
}

}  // namespace graft::tools
