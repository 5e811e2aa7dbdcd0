#pragma once

// Values in the Query API's two forms of JSON. Plain: the nearest JSON type, with text for the rest. Typed: each value
// is an object of $type and _value. Source: neo4j.com/docs/query-api, "Plain JSON" and "Typed JSON".

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/value/value.h"
#include "server/bolt/packstream.h"

namespace graft::server {

// kTypedWithVectors is versions 1.1 and 1.2 of the typed form. In the others a vector is written as a list.
// kTransactional is the plain form with bytes, times and points as the transactional API writes them.
enum class JsonForm : uint8_t { kPlain, kTyped, kTypedWithVectors, kTransactional };

// Appends the next value of `in`, as a RECORD holds it, to *out. JSON can be far longer than PackStream, so this stops
// soon after *out exceeds max_bytes, which the caller must check. Fails if the value cannot be decoded.
Status append_json(PackReader* in, JsonForm form, size_t max_bytes, std::string* out);

void skip_value(PackReader* in);

}  // namespace graft::server
