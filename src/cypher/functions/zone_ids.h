#pragma once

// Recognises time zone ids. As in Neo4j, the ids are those of java.time.ZoneId: IANA's names, an offset after UTC, GMT
// or UT, and the zones of System V. Thread-safe.

#include <optional>
#include <string>
#include <string_view>

#include "cypher/functions/temporal_zone.h"

namespace graft::cypher {

// Returns the zone with its id normalised: "GMT+8" becomes "GMT+08:00". An IANA name that Java lacks gives its
// equivalent, so "EST" is the offset -05:00. Returns nullopt for an unknown id. The lookup is case-sensitive.
std::optional<Zone> find_zone(std::string_view id);

// Corrects the letter case of a zone id. A text that matches no known name is converted to upper case.
std::string spell_zone_id(std::string_view text);

// A stored value may have a zone name that fails both of these tests.
bool is_java_zone_id(std::string_view name);
bool is_iana_zone_id(std::string_view name);  // known to both IANA and Java

// Where the rules of a named zone come from.
struct ZoneSource {
  // The file to read from the system's time zone database if no file has the zone's own name. If `file` is empty, the
  // zone is defined by the fields below.
  std::string_view file;
  int32_t offset_seconds = 0;    // standard time
  bool system_v_summer = false;  // daylight saving time adds one hour
};
std::optional<ZoneSource> zone_source(std::string_view name);

}  // namespace graft::cypher
