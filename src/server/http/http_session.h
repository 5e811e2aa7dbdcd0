#pragma once

// What all HTTP APIs need in order to hand a request to a Bolt session.

#include <string>
#include <string_view>

#include "cypher/query.h"

namespace graft::server {

inline constexpr size_t kShortBody = 16 << 10;     // longer ones are read on a worker
inline constexpr size_t kShortAnswers = 16 << 10;  // longer ones are converted on a worker

// The HELLO for a LocalBoltClient. product: see driver_traits.h.
std::string http_hello(std::string_view user_agent, std::string_view product);

// Returns how many JSON values may be read from the body. A large number is charged to *memory.
size_t reserve_json_values(std::string_view body, cypher::MemoryShare* memory);

// Secrets are looked up by their digests, so that the time of a comparison reveals nothing about them.
std::string sha256_digest(std::string_view text);

}  // namespace graft::server
