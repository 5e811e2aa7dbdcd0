#pragma once

#include <cstdint>
#include <string_view>

#include <fmt/format.h>

#include "base/error.h"

namespace graft {

// kUnsupported: a newer program has written `what`. This is not corruption, so nothing may be repaired or replaced.
inline Error newer_format(std::string_view what, uint64_t format, uint64_t newest) {
  return {ErrorCode::kUnsupported, fmt::format("{} has format {}, and this program reads formats up to {}: install the "
                                               "version of Graft that wrote it, or a newer one",
                                               what, format, newest)};
}

}  // namespace graft
