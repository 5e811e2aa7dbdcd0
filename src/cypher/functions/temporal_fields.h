#pragma once

// Takes temporal values apart and puts them together again, for construction, truncation and durations.

#include <optional>
#include <string_view>

#include "cypher/functions/temporal_zone.h"
#include "graph/value/value.h"

namespace graft::cypher {

struct TemporalParts {
  std::optional<int64_t> days;          // local date
  std::optional<int64_t> nanos_of_day;  // local time
  std::optional<Zone> zone;             // of a time: its offset
};

TemporalParts take_apart(const graph::Value& v);  // a temporal value, not a duration

// The date is required where `type` has one. A missing time is midnight, a missing zone is UTC.
graph::Value put_together(graph::ValueType type, const TemporalParts& parts);

// "date", "localtime", ...: the function that makes values of this type.
std::string_view temporal_function(graph::ValueType type);
inline bool has_date(graph::ValueType t) {
  return t == graph::ValueType::kDate || t == graph::ValueType::kLocalDateTime || t == graph::ValueType::kDateTime;
}
inline bool has_time(graph::ValueType t) { return t != graph::ValueType::kDate; }
inline bool has_zone(graph::ValueType t) { return t == graph::ValueType::kTime || t == graph::ValueType::kDateTime; }

// Reads a map {year: ..., date: ..., timezone: ...}. base: defaults for fields that the map's date, time and datetime
// entries do not specify. Returns nothing if an entry is null.
std::optional<TemporalParts> parts_from_map(graph::ValueType type, const graph::Map& map, const TemporalParts& base);

}  // namespace graft::cypher
