#pragma once

#include <cstdint>
#include <string>

namespace graft {

// Formats a size for people, in powers of 1,024: "512 KB", "1.5 GB".
std::string readable_bytes(uint64_t bytes);

}  // namespace graft
