#pragma once

#include <optional>
#include <string>

#include "env/clock.h"

namespace graft::env {

// When the first certificate of a PEM file expires, in Clock::wall() time; nullopt if it cannot be read. Any thread.
std::optional<Duration> certificate_expiry(const std::string& path);

}  // namespace graft::env
