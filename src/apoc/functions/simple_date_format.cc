#include "apoc/functions/simple_date_format.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <span>

#include "base/utf8.h"
#include "cypher/functions/date_names.h"
#include "cypher/functions/zone_ids.h"
#include "cypher/runtime/query_context.h"
#include "graph/value/calendar.h"

namespace graft::cypher {
namespace {

struct ZoneAbbreviation {
  std::string_view name;
  int minutes;  // the offset that the abbreviation means in a parsed text
  // The region that the abbreviation means as a zone id. Empty if it is not an id, or is already one of IANA's.
  std::string_view region;
};
constexpr ZoneAbbreviation kZoneAbbreviations[] = {
    {"EST", -300, ""},
    {"EDT", -240, ""},
    {"CST", -360, "America/Chicago"},
    {"CDT", -300, ""},
    {"MST", -420, ""},
    {"MDT", -360, ""},
    {"PST", -480, "America/Los_Angeles"},
    {"PDT", -420, ""},
    {"CEST", 120, ""},
    {"CET", 60, ""},
    {"EEST", 180, ""},
    {"EET", 120, ""},
    {"IST", 330, "Asia/Kolkata"},
    {"JST", 540, "Asia/Tokyo"},
    {"CTT", 480, "Asia/Shanghai"},
    {"ECT", 60, "Europe/Paris"},
    {"AET", 600, "Australia/Sydney"},
};

// Weeks begin on Sunday. The first week of a year or month is the week that contains its first day.
int64_t days_since_sunday(int64_t days) { return graph::floor_mod(days + 4, 7); }
int64_t week_since(int64_t first_day, int64_t day) { return (day - first_day + days_since_sunday(first_day)) / 7 + 1; }

class InstantWriter {
 public:
  InstantWriter(int64_t millis, const Zone& zone)
      : zone_(zone),
        seconds_(graph::floor_div(millis, 1000)),
        millis_((millis % 1000 + 1000) % 1000),
        offset_(offset_at_instant(zone, seconds_)),
        days_(graph::floor_div(seconds_ + offset_, graph::kSecondsPerDay)),
        in_day_(graph::floor_mod(seconds_ + offset_, graph::kSecondsPerDay)),
        date_(graph::civil_from_days(days_)) {}

  std::string text(const FormatLetters& part) const {
    const auto name = [&](std::string_view whole) { return std::string(part.width > 3 ? whole : whole.substr(0, 3)); };
    switch (part.letter) {
      case 0: return part.text;
      case 'G': return date_.year > 0 ? "AD" : "BC";
      case 'a': return in_day_ < graph::kSecondsPerDay / 2 ? "AM" : "PM";
      case 'E': return name(kDayNames[number('u') - 1]);
      case 'z': return zone_name();
      case 'Z': return offset_text("");
      case 'X': return offset_ == 0 ? "Z" : offset_text(part.width > 2 ? ":" : "").substr(0, part.width == 1 ? 3 : 6);
      default: break;
    }
    if ((part.letter == 'M' || part.letter == 'L') && part.width > 2) return name(kMonthNames[date_.month - 1]);
    const bool short_year = (part.letter == 'y' || part.letter == 'Y') && part.width == 2;
    return fmt::format("{:0{}}", short_year ? number(part.letter) % 100 : number(part.letter), part.width);
  }

 private:
  int64_t number(char letter) const {
    const int64_t hour = in_day_ / 3600;
    const int64_t week_year = graph::civil_from_days(days_ - days_since_sunday(days_) + 6).year;
    switch (letter) {
      case 'y': return date_.year > 0 ? date_.year : 1 - date_.year;
      case 'Y': return week_year;
      case 'w': return week_since(graph::days_from_civil(week_year, 1, 1), days_);
      case 'W': return week_since(days_ - date_.day + 1, days_);
      case 'D': return days_ - graph::days_from_civil(date_.year, 1, 1) + 1;
      case 'd': return date_.day;
      case 'F': return (date_.day + 6) / 7;
      case 'u': return (days_since_sunday(days_) + 6) % 7 + 1;
      case 'H': return hour;
      case 'k': return (hour + 23) % 24 + 1;
      case 'K': return hour % 12;
      case 'h': return (hour + 11) % 12 + 1;
      case 'm': return in_day_ / 60 % 60;
      case 's': return in_day_ % 60;
      case 'S': return millis_;
      default: return date_.month;
    }
  }

  std::string offset_text(std::string_view colon) const {
    const int minutes = std::abs(offset_) / 60;
    return fmt::format("{}{:02}{}{:02}", offset_ < 0 ? '-' : '+', minutes / 60, colon, minutes % 60);
  }

  std::string zone_name() const {
    absl::TimeZone rules;
    if (is_iana_zone_id(zone_.name) && absl::LoadTimeZone(zone_.name, &rules)) {
      std::string abbreviation = rules.At(absl::FromUnixSeconds(seconds_)).zone_abbr;
      if (absl::ascii_isalpha(static_cast<unsigned char>(abbreviation[0]))) return abbreviation;
    }
    return offset_ == 0 ? "UTC" : "GMT" + offset_text(":");
  }

  const Zone& zone_;
  const int64_t seconds_, millis_;
  const int32_t offset_;
  const int64_t days_, in_day_;
  const graph::CivilDate date_;
};

class InstantReader {
 public:
  InstantReader(std::string_view text, int64_t current_year) : rest_(text), current_year_(current_year) {}

  bool read(const std::vector<FormatLetters>& parts) {
    for (size_t i = 0; i < parts.size(); ++i) {
      const bool abuts = i + 1 < parts.size() && is_number(parts[i + 1]);
      if (parts[i].letter != 0) rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size()));
      if (!(is_number(parts[i]) ? read_number(parts[i], abuts) : read_name(parts[i]))) return false;
    }
    return true;
  }

  // Nothing if it does not fit into 64 bits.
  std::optional<int64_t> millis(const Zone& zone) const {
    const int64_t months = (before_christ_ ? 1 - year_ : year_) * 12 + month_ - 1, year = graph::floor_div(months, 12);
    if (std::abs(year) > graph::kMaxYear) return std::nullopt;
    const int64_t days = graph::days_from_civil(year, static_cast<int>(graph::floor_mod(months, 12)) + 1, 1) + day_ - 1;
    const int64_t hour = hour_.value_or(half_hour_ + (afternoon_ ? 12 : 0));
    const int64_t local = days * graph::kSecondsPerDay + hour * 3600 + minute_ * 60 + second_;
    int64_t out = 0;
    if (__builtin_mul_overflow(offset_ ? local - *offset_ : last_instant(zone, local), 1000, &out) ||
        __builtin_add_overflow(out, millis_, &out))
      return std::nullopt;
    return out;
  }

 private:
  // If a local time occurs twice, SimpleDateFormat takes the second occurrence, unlike Cypher.
  static int64_t last_instant(const Zone& zone, int64_t local) {
    const int64_t first = at_local(zone, local, 0).seconds;
    const int32_t later_offset = offset_at_instant(zone, first + graph::kSecondsPerDay);
    return offset_at_instant(zone, local - later_offset) == later_offset ? local - later_offset : first;
  }

  static bool is_number(const FormatLetters& part) {
    if (part.letter == 'M' || part.letter == 'L') return part.width < 3;
    return part.letter != 0 && std::string_view("GEazZX").find(part.letter) == std::string_view::npos;
  }
  bool take(std::string_view word) {
    if (!absl::EqualsIgnoreCase(std::string(rest_.substr(0, word.size())), std::string(word))) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  // Returns the number of digits read.
  size_t digits(size_t most, int64_t* value) {
    size_t count = 0;
    for (*value = 0; count < std::min(most, rest_.size()) && rest_[count] >= '0' && rest_[count] <= '9'; ++count)
      *value = *value * 10 + (rest_[count] - '0');
    rest_.remove_prefix(count);
    return count;
  }

  // If another number follows without a separator, this number has exactly as many digits as its pattern has letters.
  bool read_number(const FormatLetters& part, bool abuts) {
    constexpr size_t kMostDigits = 9;
    int64_t value = 0;
    const size_t count = digits(abuts ? std::min(part.width, kMostDigits) : kMostDigits, &value);
    switch (part.letter) {
      case 'y':
      case 'Y': {
        const int64_t earliest = current_year_ - 80;
        year_ = part.width <= 2 && count == 2 ? earliest + graph::floor_mod(value - earliest, 100) : value;
        break;
      }
      case 'M':
      case 'L': month_ = value; break;
      case 'D':
      case 'd': day_ = value; break;
      case 'H': hour_ = value; break;
      case 'k': hour_ = value == 24 ? 0 : value; break;
      case 'K': half_hour_ = value; break;
      case 'h': half_hour_ = value == 12 ? 0 : value; break;
      case 'm': minute_ = value; break;
      case 's': second_ = value; break;
      case 'S': millis_ = value; break;
      default: break;
    }
    return count > 0;
  }

  // Reads one of the names and returns its position, counted from 1. Returns 0 if no name matches.
  int64_t one_of(std::span<const std::string_view> names) {
    const auto found = std::ranges::find_if(names, [&](std::string_view n) { return take(n) || take(n.substr(0, 3)); });
    return found == names.end() ? 0 : found - names.begin() + 1;
  }

  bool read_name(const FormatLetters& part) {
    switch (part.letter) {
      case 0: return rest_.starts_with(part.text) && take(part.text);
      case 'G': before_christ_ = take("BC"); return before_christ_ || take("AD");
      case 'a': afternoon_ = take("PM"); return afternoon_ || take("AM");
      case 'E': return one_of(kDayNames) != 0;
      case 'M':
      case 'L': month_ = one_of(kMonthNames); return month_ != 0;
      default: return read_zone();
    }
  }

  bool read_zone() {
    for (const ZoneAbbreviation& known : kZoneAbbreviations) {
      if (!take(known.name)) continue;
      offset_ = int64_t{known.minutes} * 60;
      return true;
    }
    offset_ = 0;
    const bool named = take("GMT") || take("UTC") || take("Z"), behind = take("-");
    if (!behind && !take("+")) return named;
    int64_t hours = 0, minutes = 0;
    if (digits(2, &hours) == 0) return false;
    take(":");
    digits(2, &minutes);
    offset_ = (behind ? -1 : 1) * (hours * 3600 + minutes * 60);
    return hours < 24 && minutes < 60;
  }

  std::string_view rest_;
  const int64_t current_year_;
  int64_t year_ = 1970, month_ = 1, day_ = 1, half_hour_ = 0, minute_ = 0, second_ = 0, millis_ = 0;
  std::optional<int64_t> hour_, offset_;
  bool afternoon_ = false, before_christ_ = false;
};

}  // namespace

std::vector<FormatLetters> split_date_format(std::string_view pattern, std::string_view letters) {
  constexpr size_t kLongest = 200;
  const auto refuse = [&](const std::string& why) {
    throw_error(ErrorCode::kArgument, "The format '" + abbreviated(pattern, kLongest) + "' " + why);
  };
  if (pattern.size() > kLongest) refuse("is too long");
  std::vector<FormatLetters> parts;
  bool quoted = false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '\'' && !pattern.substr(i).starts_with("''")) {
      quoted = !quoted;
      continue;
    }
    if (c == '\'') ++i;
    const char letter = !quoted && absl::ascii_isalpha(static_cast<unsigned char>(c)) ? c : '\0';
    if (letter != 0 && letters.find(letter) == std::string_view::npos)
      refuse(fmt::format("may have the letters {}, but not {}: put other text in single quotes", letters, letter));
    if (parts.empty() || parts.back().letter != letter) parts.push_back({letter});
    ++parts.back().width;
    parts.back().text += c;
  }
  if (quoted) refuse("has a quote that is not closed");
  return parts;
}

Zone lenient_zone(std::string_view id) {
  if (id.empty()) return {};
  for (const ZoneAbbreviation& known : kZoneAbbreviations)
    if (known.name == id && !known.region.empty()) id = known.region;
  return find_zone(id).value_or(Zone{0, "GMT"});
}

std::string format_instant(int64_t millis, std::string_view pattern, const Zone& zone) {
  const InstantWriter writer(millis, zone);
  std::string out;
  for (const FormatLetters& part : split_date_format(pattern, "GyYMLwWDdFEuaHkKhmsSzZX")) out += writer.text(part);
  return out;
}

int64_t parse_instant(std::string_view text, std::string_view pattern, const Zone& zone, int64_t current_year) {
  InstantReader reader(text, current_year);
  if (reader.read(split_date_format(pattern, "GyYMLDdEuaHkKhmsSzZX")))
    if (const std::optional<int64_t> millis = reader.millis(zone)) return *millis;
  throw_error(ErrorCode::kArgument,
              "'" + abbreviated(text, 200) + "' is not a date or time in the format " + std::string(pattern));
}

}  // namespace graft::cypher
