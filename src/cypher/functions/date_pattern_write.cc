// DatePattern::format.
#include <absl/time/time.h>
#include <fmt/format.h>
#include <unicode/locid.h>
#include <unicode/timezone.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "cypher/functions/date_names.h"
#include "cypher/functions/date_pattern.h"
#include "cypher/functions/temporal_zone.h"
#include "cypher/functions/zone_ids.h"
#include "cypher/runtime/query_context.h"
#include "graph/value/calendar.h"

namespace graft::cypher {
namespace {

int64_t days_of(const DateFields& f) { return graph::days_from_civil(*f.year, *f.month, *f.day); }

bool names_day(const DateFields& f) { return f.year && f.month && f.day; }

void set_instant(int64_t seconds, DateFields* fields) {
  const graph::CivilDate date = graph::civil_from_days(graph::floor_div(seconds, graph::kSecondsPerDay));
  const int64_t in_day = graph::floor_mod(seconds, graph::kSecondsPerDay);
  fields->year = date.year;
  fields->month = date.month;
  fields->day = date.day;
  fields->hour = static_cast<int>(in_day / 3600);
  fields->minute = static_cast<int>(in_day / 60 % 60);
  fields->second = static_cast<int>(in_day % 60);
}

int64_t local_seconds(const DateFields& f) {
  return days_of(f) * graph::kSecondsPerDay + *f.hour * 3600 + *f.minute * 60 + *f.second;
}

// With the offset that a region has at that time, if it is the only thing said of the zone.
DateFields with_offset(DateFields fields) {
  if (!fields.offset_seconds && !fields.zone.empty() && names_day(fields) && fields.hour)
    fields.offset_seconds = named_offset_at_local(fields.zone, local_seconds(fields));
  return fields;
}

// "CET" or "Central European Standard Time", at the time of the fields. The region itself if it has no such name.
std::string zone_title(const DateFields& f, bool in_full) {
  absl::TimeZone rules;
  if (!names_day(f) || !f.hour || !is_iana_zone_id(f.zone) || !absl::LoadTimeZone(f.zone, &rules)) return f.zone;
  const auto then = rules.At(absl::FromUnixSeconds(local_seconds(f) - f.offset_seconds.value_or(0)));
  if (!in_full) return then.zone_abbr;
  const std::unique_ptr<icu::TimeZone> zone(icu::TimeZone::createTimeZone(icu::UnicodeString::fromUTF8(f.zone)));
  if (zone == nullptr || *zone == icu::TimeZone::getUnknown()) return f.zone;
  icu::UnicodeString title;
  zone->getDisplayName(static_cast<UBool>(then.is_dst), icu::TimeZone::LONG, icu::Locale::getUS(), title);
  std::string out;
  title.toUTF8String(out);
  return out;
}

}  // namespace

class DatePattern::Writer {
 public:
  Writer(const DatePattern& pattern, const DateFields& fields) : pattern_(pattern), f_(fields) {}

  // False: the value lacks the field named by missing().
  bool write_all() { return write(0, pattern_.parts_.size()); }
  std::string_view missing() const { return missing_; }
  std::string take() { return std::move(out_); }

 private:
  bool write(size_t begin, size_t end) {
    for (size_t i = begin; i < end; ++i) {
      const Part& part = pattern_.parts_[i];
      if (part.letter != '[') {
        if (!write_part(part)) return false;
        continue;
      }
      const size_t close = pattern_.section_end(i), length = out_.size();
      if (!write(i + 1, close)) out_.resize(length);
      i = close;
    }
    return true;
  }

  bool write_part(const Part& part) {
    switch (part.letter) {
      case kText: out_ += part.text; return true;
      case 'y':
      case 'u': return f_.year ? number(part.width, part.width == 2 ? *f_.year % 100 : *f_.year) : lacks("year");
      case 'M':
      case 'L':
        if (!f_.month) return lacks("month");
        return part.width > 2 ? name(kMonthNames[*f_.month - 1], part.width) : number(part.width, *f_.month);
      case 'd': return f_.day ? number(part.width, *f_.day) : lacks("day");
      case 'D': return names_day(f_) ? number(part.width, day_of_year()) : lacks("date");
      case 'E':
        return names_day(f_) ? name(kDayNames[graph::week_date_from_days(days_of(f_)).day - 1], part.width)
                             : lacks("date");
      case 'G':
      case 'Q':
      case 'q':
      case 'Y':
      case 'w':
      case 'W':
      case 'e':
      case 'c':
      case 'i':
      case 'F': return calendar_field(part);
      case 'O':
      case 'X':
      case 'x':
      case 'Z':
      case 'g': return f_.offset_seconds ? offset(part) : lacks("time zone");
      case 'r': return f_.zone.empty() ? lacks("time zone") : name(f_.zone, 4);
      case 'V':
      case 'z':
        if (f_.zone.empty() && !f_.offset_seconds) return lacks("time zone");
        if (part.letter == 'z' && !f_.zone.empty()) return name(zone_title(f_, part.width == 4), 4);
        return name(f_.zone.empty() ? graph::iso_offset(*f_.offset_seconds) : f_.zone, 4);
      default: return f_.hour ? time_of_day(part) : lacks("time");
    }
  }

  // Weeks begin on Sunday, and the first one of a year or month is that of its first day.
  bool calendar_field(const Part& part) {
    if (!f_.year || !f_.month || !f_.day) return lacks("date");
    constexpr std::string_view kQuarters[] = {"1st quarter", "2nd quarter", "3rd quarter", "4th quarter"};
    const int64_t days = days_of(f_);
    const int weekday = graph::week_date_from_days(days).day, quarter = (*f_.month + 2) / 3;
    const int64_t saturday = days - weekday % 7 + 6, week_year = graph::civil_from_days(saturday).year;
    switch (part.letter) {
      case 'G':
        if (part.width == 4) return name(*f_.year > 0 ? "Anno Domini" : "Before Christ", 4);
        return name(*f_.year > 0 ? "AD" : "BC", part.width);
      case 'i': {
        const graph::WeekDate iso = graph::week_date_from_days(days);
        out_ += fmt::format("{:04}-W{:02}-{}", iso.week_year, iso.week, iso.day);
        return true;
      }
      case 'Y': return number(part.width, part.width == 2 ? week_year % 100 : week_year);
      case 'w': return number(part.width, (saturday - graph::days_from_civil(week_year, 1, 1)) / 7 + 1);
      case 'W': return number(part.width, (saturday - days + *f_.day - 1) / 7 + 1);
      case 'F': return number(part.width, (*f_.day + 6) / 7);
      case 'e':
      case 'c': return part.width > 2 ? name(kDayNames[weekday - 1], part.width) : number(part.width, weekday % 7 + 1);
      default:
        if (part.width == 3) out_ += 'Q';
        return part.width == 4 ? name(kQuarters[quarter - 1], 4) : number(part.width == 2 ? 2 : 1, quarter);
    }
  }

  bool time_of_day(const Part& part) {
    const int hour = *f_.hour;
    const int64_t nanos_of_day =
        ((int64_t{hour} * 60 + f_.minute.value_or(0)) * 60 + f_.second.value_or(0)) * graph::kNanosPerSecond +
        f_.nanos.value_or(0);
    switch (part.letter) {
      case 'H': return number(part.width, hour);
      case 'k': return number(part.width, hour == 0 ? 24 : hour);
      case 'K': return number(part.width, hour % 12);
      case 'h': return number(part.width, hour % 12 == 0 ? 12 : hour % 12);
      case 'a': out_ += hour < 12 ? "AM" : "PM"; return true;
      case 'm': return number(part.width, *f_.minute);
      case 's': return number(part.width, *f_.second);
      case 'A': return number(part.width, nanos_of_day / 1'000'000);
      case 'N': return number(part.width, nanos_of_day);
      case 'n': return number(part.width, *f_.nanos);
      default: break;
    }
    std::string digits = fmt::format("{:09}", *f_.nanos);
    if (part.letter == 'S') {
      digits.resize(part.width, '0');
    } else {
      digits.erase(digits.find_last_not_of('0') + 1);
      if (!digits.empty()) out_ += '.';
    }
    out_ += digits;
    return true;
  }

  // XX is +0130, XXX +01:30, both Z for none; x is the same without Z, and Z is +0130. O is GMT+1:30.
  bool offset(const Part& part) {
    const int seconds = *f_.offset_seconds, minutes = std::abs(seconds) / 60;
    if (part.letter == 'O' || (part.letter == 'Z' && part.width == 4)) {
      out_ += "GMT";
      if (seconds != 0) out_ += fmt::format("{}{:0{}}", seconds < 0 ? '-' : '+', minutes / 60, part.width == 4 ? 2 : 1);
      if (seconds != 0 && (part.width == 4 || minutes % 60 != 0)) out_ += fmt::format(":{:02}", minutes % 60);
      return true;
    }
    const bool long_z = part.letter == 'Z' && part.width == 5;
    if (seconds == 0 && (part.letter == 'X' || part.letter == 'g' || long_z)) {
      out_ += part.letter == 'g' ? "GMT" : "Z";
      return true;
    }
    const bool x = part.letter == 'X' || part.letter == 'x';
    out_ += fmt::format("{}{:02}", seconds < 0 ? '-' : '+', minutes / 60);
    if (x && part.width == 1 && minutes % 60 == 0) return true;
    out_ += fmt::format("{}{:02}", (x && part.width > 2) || long_z ? ":" : "", minutes % 60);
    return true;
  }

  int64_t day_of_year() const { return days_of(f_) - graph::days_from_civil(*f_.year, 1, 1) + 1; }
  bool number(size_t width, int64_t value) {
    out_ += fmt::format("{:0{}}", value, width);
    return true;
  }
  bool name(std::string_view text, size_t width) {
    out_ += width == 4 ? text : text.substr(0, width == 5 ? 1 : 3);
    return true;
  }
  bool lacks(std::string_view what) {
    missing_ = what;
    return false;
  }

  const DatePattern& pattern_;
  const DateFields& f_;
  std::string out_;
  std::string_view missing_;
};

std::string DatePattern::format(const DateFields& given) const {
  DateFields fields = with_offset(given);
  if (in_utc_ && fields.offset_seconds && names_day(fields) && fields.hour) {
    set_instant(local_seconds(fields) - *fields.offset_seconds, &fields);
    fields.offset_seconds = 0;
  }
  Writer writer(*this, fields);
  if (!writer.write_all())
    throw_error(ErrorCode::kArgument, "The format " + name_ + " needs a " + std::string(writer.missing()) +
                                          ", which the value does not have");
  return writer.take();
}

}  // namespace graft::cypher
