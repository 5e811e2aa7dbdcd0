#pragma once

#include <functional>
#include <string_view>

#include "base/result.h"

namespace graft::env {

// Validates an HTTP request's Origin and Host headers, each empty if absent. An error is answered with 403. Io role.
using OriginCheck = std::function<Status(std::string_view origin, std::string_view host)>;

}  // namespace graft::env
