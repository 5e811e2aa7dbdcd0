#pragma once

// Which texts name a time zone. The ids are those of java.time.ZoneId, as in Neo4j: IANA's names, an offset after UTC,
// GMT or UT, and the zones of System V. Any thread.

#include <optional>
#include <string>
#include <string_view>

#include "cypher/functions/temporal_zone.h"

namespace graft::cypher {

// The zone under its normal id: "GMT+8" is "GMT+08:00". IANA's names that Java lacks give their equivalent: "EST" is
// the offset -05:00. Nothing if the text is no id in this spelling.
std::optional<Zone> find_zone(std::string_view id);

// The text in the letter case of the id that it matches; in upper case if it matches no name.
std::string spell_zone_id(std::string_view text);

// Stored values may have names that are neither.
bool is_java_zone_id(std::string_view name);
bool is_iana_zone_id(std::string_view name);  // and Java's

// Where the rules of a named zone come from.
struct ZoneSource {
  std::string_view file;         // of the system's database, if it has none of the zone's own name; empty: `offset`
  int32_t offset_seconds = 0;    // standard time
  bool system_v_summer = false;  // an hour ahead of that in summer
};
std::optional<ZoneSource> zone_source(std::string_view name);

}  // namespace graft::cypher
