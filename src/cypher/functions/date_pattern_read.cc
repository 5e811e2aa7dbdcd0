// DatePattern::parse.
#include <algorithm>
#include <utility>

#include "cypher/functions/date_names.h"
#include "cypher/functions/date_pattern.h"
#include "cypher/functions/temporal_zone.h"
#include "cypher/functions/unicode.h"
#include "cypher/runtime/query_context.h"
#include "graph/value/calendar.h"

namespace graft::cypher {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

}  // namespace

class DatePattern::Reader {
 public:
  Reader(const DatePattern& pattern, std::string_view text) : pattern_(pattern), text_(text) {}

  std::optional<DateFields> read_all() {
    if (!read(0, pattern_.parts_.size()) || at_ != text_.size() || !complete()) return std::nullopt;
    return state_.fields;
  }

 private:
  struct State {
    DateFields fields;
    std::optional<int> day_of_year, half_hour;
    bool afternoon = false;
  };

  bool read(size_t begin, size_t end) {
    for (size_t i = begin; i < end; ++i) {
      const Part& part = pattern_.parts_[i];
      if (part.letter != '[') {
        if (!read_part(part)) return false;
        continue;
      }
      const size_t close = pattern_.section_end(i), at = at_;
      const State before = state_;
      if (!read(i + 1, close)) {
        at_ = at;
        state_ = before;
      }
      i = close;
    }
    return true;
  }

  bool read_part(const Part& part) {
    DateFields& f = state_.fields;
    switch (part.letter) {
      case kText: return literal(part.text);
      case 'y':
      case 'u': return read_year(part.width);
      case 'M':
      case 'L': return part.width > 2 ? name(kMonthNames, part.width, &f.month) : number(part.width, 2, &f.month);
      case 'd': return number(part.width, 2, &f.day);
      case 'D': return number(part.width, 3, &state_.day_of_year);
      case 'i': return read_week_date();
      case 'E': {
        std::optional<int> ignored;
        return name(kDayNames, part.width, &ignored);
      }
      case 'a': state_.afternoon = literal("PM"); return state_.afternoon || literal("AM");
      case 'H':
      case 'k': return number(part.width, 2, &f.hour);
      case 'h':
      case 'K': return number(part.width, 2, &state_.half_hour);
      case 'm': return number(part.width, 2, &f.minute);
      case 's': return number(part.width, 2, &f.second);
      case 'n': return number(part.width, 9, &f.nanos);
      case 'S': return fraction(part.width, part.width);
      case 'f': return !literal(".") || fraction(1, 9);
      case 'V':
      case 'z':
      case 'r': return read_zone();
      case 'X':
      case 'x':
      case 'Z':
      case 'g': return read_offset();
      default:
        throw_error(ErrorCode::kArgument,
                    "The format " + pattern_.name_ + " cannot be used for reading: it has the letter " + part.letter);
    }
  }

  bool literal(std::string_view text) {
    if (to_upper(text_.substr(at_, text.size())) != to_upper(text)) return false;
    at_ += text.size();
    return true;
  }

  // A single letter takes up to `most` digits, more letters exactly as many.
  bool number(size_t width, size_t most, std::optional<int>* out) {
    int64_t value = 0;
    const size_t begin = at_, end = at_ + (width == 1 ? most : width);
    while (at_ < std::min(end, text_.size()) && is_digit(text_[at_]) && value < 100'000'000)
      value = value * 10 + (text_[at_++] - '0');
    *out = static_cast<int>(value);
    return at_ - begin >= width;
  }

  bool read_year(size_t width) {
    std::optional<int> year;
    if (!number(width, 9, &year)) return false;
    state_.fields.year = *year + (width == 2 ? 2000 : 0);
    return true;
  }

  bool read_week_date() {
    std::optional<int> year, week, day;
    if (!number(4, 4, &year) || !literal("-W") || !number(2, 2, &week) || !literal("-") || !number(1, 1, &day))
      return false;
    const int64_t days = graph::days_from_week_date(year.value_or(0), week.value_or(0), day.value_or(0));
    const graph::CivilDate date = graph::civil_from_days(days);
    state_.fields.year = date.year;
    state_.fields.month = date.month;
    state_.fields.day = date.day;
    return graph::week_date_from_days(days).week == week;
  }

  bool fraction(size_t least, size_t most) {
    int nanos = 0;
    size_t digits = 0;
    for (; digits < std::min<size_t>(most, 9) && at_ < text_.size() && is_digit(text_[at_]); ++digits)
      nanos = nanos * 10 + (text_[at_++] - '0');
    for (size_t i = digits; i < 9; ++i) nanos *= 10;
    state_.fields.nanos = nanos;
    return digits >= least;
  }

  template <size_t n>
  bool name(const std::string_view (&names)[n], size_t width, std::optional<int>* out) {
    for (size_t i = 0; i < n; ++i) {
      if (!literal(width > 3 ? names[i] : names[i].substr(0, 3))) continue;
      *out = static_cast<int>(i + 1);
      return true;
    }
    return false;
  }

  bool read_offset() {
    std::optional<int>& offset = state_.fields.offset_seconds;
    if (literal("Z") || literal("GMT")) {
      offset = 0;
      return true;
    }
    if (at_ == text_.size() || (text_[at_] != '+' && text_[at_] != '-')) return false;
    const int sign = text_[at_++] == '-' ? -1 : 1;
    std::optional<int> hours, minutes;
    if (!number(2, 2, &hours)) return false;
    const size_t at = at_;
    literal(":");
    if (!number(2, 2, &minutes)) {
      at_ = at;
      minutes = 0;
    }
    offset = sign * (*hours * 3600 + *minutes * 60);
    return *hours <= 18 && *minutes < 60;
  }

  bool read_zone() {
    const size_t begin = at_;
    while (at_ < text_.size() && (isalnum(static_cast<unsigned char>(text_[at_])) != 0 ||
                                  std::string_view("/_+-:").find(text_[at_]) != std::string_view::npos))
      ++at_;
    const std::string_view zone = text_.substr(begin, at_ - begin);
    int32_t offset = 0;
    if (parse_offset(zone, &offset)) state_.fields.offset_seconds = offset;
    else if (named_offset_at_instant(zone, 0)) state_.fields.zone = zone;
    else return false;
    return true;
  }

  // Derives the fields that the text implies. False: there is no such date or time.
  bool complete() {
    DateFields& f = state_.fields;
    auto within = [](const std::optional<int>& v, int low, int high) { return !v || (*v >= low && *v <= high); };
    if (state_.day_of_year && f.year) {
      if (!within(state_.day_of_year, 1, graph::is_leap_year(*f.year) ? 366 : 365)) return false;
      const graph::CivilDate date =
          graph::civil_from_days(graph::days_from_civil(*f.year, 1, 1) + *state_.day_of_year - 1);
      f.month = date.month;
      f.day = date.day;
    }
    if (state_.half_hour) {
      if (!within(state_.half_hour, 0, 12)) return false;
      f.hour = *state_.half_hour % 12 + (state_.afternoon ? 12 : 0);
    }
    if (f.hour == 24) f.hour = 0;  // k
    if (f.hour) {
      f.minute = f.minute.value_or(0);
      f.second = f.second.value_or(0);
      f.nanos = f.nanos.value_or(0);
    }
    return within(f.month, 1, 12) && within(f.day, 1, has_month(f) ? graph::days_in_month(*f.year, *f.month) : 31) &&
           within(f.hour, 0, 23) && within(f.minute, 0, 59) && within(f.second, 0, 59);
  }
  static bool has_month(const DateFields& f) { return f.year && f.month && *f.month >= 1 && *f.month <= 12; }

  const DatePattern& pattern_;
  const std::string_view text_;
  size_t at_ = 0;
  State state_;
};

std::optional<DateFields> DatePattern::read(std::string_view text) const { return Reader(*this, text).read_all(); }

DateFields DatePattern::parse(std::string_view text) const {
  if (std::optional<DateFields> fields = read(text)) return *std::move(fields);
  throw_error(ErrorCode::kArgument, "'" + std::string(text) + "' is not a date or time in the format " + name_);
}

}  // namespace graft::cypher
