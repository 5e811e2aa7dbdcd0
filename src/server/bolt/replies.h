#pragma once

// Server replies. Each function appends one complete chunked message to a buffer.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "graph/value/value.h"
#include "server/bolt/version.h"

namespace graft::server {

// The message type: its structure tag.
enum class ReplyTag : uint8_t { kSuccess = 0x70, kRecord = 0x71, kIgnored = 0x7E, kFailure = 0x7F };

// The map of a FAILURE that has the error's detail and effect, and their keys.
inline constexpr std::string_view kDiagnosticRecord = "diagnostic_record", kDetailKey = "_detail",
                                  kEffectKey = "_effect";

void append_success(const graph::Map& metadata, std::string* out);
// code and message before 5.7, GQL status fields from then on.
void append_failure(const Error& error, BoltVersion version, std::string* out);
void append_ignored(std::string* out);

// An error message as clients get it. Messages quote client input, so this repairs invalid UTF-8 and cuts the middle
// out of a long one.
std::string failure_text(std::string_view message);

}  // namespace graft::server
