#pragma once

// graph::Value to and from PackStream, structures included: entities, temporal values, points.

#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/read/view.h"
#include "graph/value/made_entities.h"
#include "graph/value/value.h"
#include "server/bolt/packstream.h"
#include "server/bolt/version.h"

namespace graft::graph {
class EntityReader;
}

namespace graft::server {

// How a connection writes values. Fixed once HELLO is answered.
struct ValueFormat {
  bool element_ids = true;     // Bolt 5: entities carry element ids
  bool utc_date_times = true;  // Bolt 5, or 4.4 with the utc patch: zoned date-times count from UTC
  bool vectors = true;         // Bolt 6.0; older clients get a list of numbers
  bool uuids = true;           // Bolt 6.1; older clients get a string
  bool java_zones = true;      // zone ids that only Java has, such as GMT+08:00; otherwise the offset is sent
  // For Graft Browser: a date-time with a zone id is a structure 'z' of the date-time with its offset, and the id.
  // Bolt's own structure has no offset, so a client would compute one from its own zone rules, which may differ.
  bool zones_with_offsets = false;
  // For the transactional HTTP API: a relationship has its two nodes as further fields, and a deleted node has `true`.
  bool whole_entities = false;
};

// Appends `value`; `entities` may be null when it cannot hold any. An entity that no longer exists is written without
// labels or properties.
void encode_value(const graph::Value& value, const ValueFormat& format, graph::EntityReader* entities, PackWriter* out,
                  const graph::MadeEntities* made = nullptr);

struct DecodeLimits {
  uint32_t depth = 128;
};

// For a server's replies: room for the deepest value inside a row, and for a plan about 500 operators deep.
inline constexpr DecodeLimits kReplyLimits{graph::kMaxValueDepth + 24};

// Reads one value. Accepts both forms of zoned date-times. Errors (kRequestInvalid): malformed, too deep, a
// repeated map key, text that is not UTF-8, a structure not allowed as a parameter.
Result<graph::Value> decode_value(PackReader* in, DecodeLimits* limits);

}  // namespace graft::server
