#include "cypher/functions/temporal_zone.h"

#include <algorithm>
#include <cctype>

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include "cypher/functions/zone_ids.h"
#include "cypher/parser/position.h"

namespace graft::cypher {
namespace {

constexpr int32_t kMaxOffset = 18 * 3600;

[[noreturn]] void bad_zone(std::string_view text) {
  throw QueryError{
      ErrorCode::kSyntax,
      "Invalid time zone '" + std::string(text) + "': use an offset such as +01:00 or a name such as Europe/Stockholm",
      {}};
}

// The rules of a named zone.
class ZoneRules {
 public:
  // Nothing if the system's database lacks the zone. A stored name that is no id is looked up as it is.
  static std::optional<ZoneRules> of(const std::string& name) {
    const ZoneSource source = zone_source(name).value_or(ZoneSource{name});
    ZoneRules rules;
    rules.fixed_offset_ = source.offset_seconds;
    rules.system_v_summer_ = source.system_v_summer;
    if (source.file.empty()) return rules;
    const bool found =
        absl::LoadTimeZone(name, &rules.zone_) || absl::LoadTimeZone(std::string(source.file), &rules.zone_);
    return found ? std::optional(rules) : std::nullopt;
  }

  int32_t at_instant(int64_t utc_seconds) const {
    const absl::TimeZone::CivilInfo local = zone_.At(absl::FromUnixSeconds(utc_seconds));
    return local.offset + fixed_offset_ + (is_system_v_summer(local.cs + fixed_offset_) ? 3600 : 0);
  }

  // In an overlap the earlier instant counts, in a gap the offset before it.
  int32_t at_local(int64_t local_seconds) const {
    const absl::CivilSecond local = absl::CivilSecond() + local_seconds;
    const auto offset = static_cast<int32_t>(local_seconds - absl::ToUnixSeconds(zone_.At(local).pre));
    return offset + fixed_offset_ + (is_system_v_summer(local - 3600) ? 3600 : 0);
  }

 private:
  // From the last Sunday of April to that of October, at 2:00 by the clock; longer in 1974 and 1975.
  bool is_system_v_summer(absl::CivilSecond standard_time) const {
    if (!system_v_summer_) return false;
    const int64_t year = standard_time.year();
    const auto last_sunday = [year](int month) {
      return absl::PrevWeekday(absl::CivilDay(year, month + 1, 1), absl::Weekday::sunday);
    };
    const absl::CivilDay first = year == 1974   ? absl::CivilDay(year, 1, 6)
                                 : year == 1975 ? absl::CivilDay(year, 2, 23)
                                                : last_sunday(4);
    const absl::CivilDay last = last_sunday(year == 1974 ? 11 : 10);
    return standard_time >= absl::CivilHour(first) + 2 && standard_time < absl::CivilHour(last) + 1;
  }

  absl::TimeZone zone_;       // UTC for a zone without a file
  int32_t fixed_offset_ = 0;  // not absl::FixedTimeZone, which keeps every zone that it has made
  bool system_v_summer_ = false;
};

ZoneRules rules_of(const std::string& name) {
  const std::optional<ZoneRules> rules = ZoneRules::of(name);
  if (!rules) bad_zone(name);
  return *rules;
}

// A client may send any text: only ids reach the file system.
std::optional<ZoneRules> rules_of_id(std::string_view id) {
  return zone_source(id) ? ZoneRules::of(std::string(id)) : std::nullopt;
}

bool two_digits(std::string_view* text, int32_t* out) {
  if (text->size() < 2 || !isdigit((*text)[0]) || !isdigit((*text)[1])) return false;
  *out = ((*text)[0] - '0') * 10 + ((*text)[1] - '0');
  text->remove_prefix(2);
  return true;
}

}  // namespace

bool parse_offset(std::string_view text, int32_t* offset) {
  if (text == "Z" || text == "z") {
    *offset = 0;
    return true;
  }
  if (text.empty() || (text[0] != '+' && text[0] != '-')) return false;
  int32_t sign = text[0] == '-' ? -1 : 1, hours = 0, minutes = 0, seconds = 0;
  text.remove_prefix(1);
  if (!two_digits(&text, &hours)) return false;
  bool colons = !text.empty() && text[0] == ':';
  for (int32_t* part : {&minutes, &seconds}) {
    if (text.empty()) break;
    if (colons) {
      if (text[0] != ':') return false;
      text.remove_prefix(1);
    }
    if (!two_digits(&text, part)) return false;
  }
  *offset = sign * (hours * 3600 + minutes * 60 + seconds);
  return text.empty() && minutes < 60 && seconds < 60 && std::abs(*offset) <= kMaxOffset;
}

Zone parse_zone(std::string_view text) {
  std::string name(text);
  std::ranges::replace(name, ' ', '_');
  std::optional<Zone> zone = find_zone(spell_zone_id(name));
  if (!zone || (!zone->name.empty() && !ZoneRules::of(zone->name))) bad_zone(name);
  return *std::move(zone);
}

int32_t offset_at_instant(const Zone& zone, int64_t utc_seconds) {
  return zone.name.empty() ? zone.offset_seconds : rules_of(zone.name).at_instant(utc_seconds);
}

std::optional<int32_t> named_offset_at_instant(std::string_view name, int64_t utc_seconds) {
  const std::optional<ZoneRules> rules = rules_of_id(name);
  return rules ? std::optional(rules->at_instant(utc_seconds)) : std::nullopt;
}

std::optional<int32_t> named_offset_at_local(std::string_view name, int64_t local_seconds) {
  const std::optional<ZoneRules> rules = rules_of_id(name);
  return rules ? std::optional(rules->at_local(local_seconds)) : std::nullopt;
}

graph::DateTime at_instant(const Zone& zone, int64_t utc_seconds, int32_t nanos) {
  return {utc_seconds, nanos, offset_at_instant(zone, utc_seconds), zone.name};
}

graph::DateTime at_local(const Zone& zone, int64_t local_seconds, int32_t nanos) {
  if (zone.name.empty()) return {local_seconds - zone.offset_seconds, nanos, zone.offset_seconds, {}};
  return at_instant(zone, local_seconds - rules_of(zone.name).at_local(local_seconds), nanos);
}

}  // namespace graft::cypher
