#include "cypher/functions/date_pattern.h"

#include <algorithm>
#include <utility>

#include "cypher/functions/unicode.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

constexpr std::string_view kLetters = "yuMLdDEaHhKkmsSnXxZVzGQqYwWecFANO";
// Only in the patterns below: f is a fraction with its point, as long as needed, or nothing; g an offset, or GMT; r the
// name of a region; i a week date of ISO 8601.
constexpr std::string_view kOwnLetters = "yuMLdDEaHhKkmsSnXxZVzfgri";

// Java's names and those of Elasticsearch, without its weeks. Prefixed with strict_, the latter mean the same here.
constexpr std::pair<std::string_view, std::string_view> kNames[] = {
    {"basic_date", "yyyyMMdd"},
    {"basic_date_time", "yyyyMMdd'T'HHmmss.SSSZ"},
    {"basic_date_time_no_millis", "yyyyMMdd'T'HHmmssZ"},
    {"basic_iso_date", "yyyyMMdd[XX]"},
    {"basic_ordinal_date", "yyyyDDD"},
    {"basic_ordinal_date_time", "yyyyDDD'T'HHmmss.SSSZ"},
    {"basic_ordinal_date_time_no_millis", "yyyyDDD'T'HHmmssZ"},
    {"basic_t_time", "'T'HHmmss.SSSZ"},
    {"basic_t_time_no_millis", "'T'HHmmssZ"},
    {"basic_time", "HHmmss.SSSZ"},
    {"basic_time_no_millis", "HHmmssZ"},
    {"date", "yyyy-MM-dd"},
    {"date_hour", "yyyy-MM-dd'T'HH"},
    {"date_hour_minute", "yyyy-MM-dd'T'HH:mm"},
    {"date_hour_minute_second", "yyyy-MM-dd'T'HH:mm:ss"},
    {"date_hour_minute_second_fraction", "yyyy-MM-dd'T'HH:mm:ss.SSS"},
    {"date_hour_minute_second_millis", "yyyy-MM-dd'T'HH:mm:ss.SSS"},
    {"date_optional_time", "yyyy-MM-dd['T'HH:mm[:ssf][XXX]]"},
    {"date_time", "yyyy-MM-dd'T'HH:mm:ss.SSSZ"},
    {"date_time_no_millis", "yyyy-MM-dd'T'HH:mm:ssZ"},
    {"hour", "HH"},
    {"hour_minute", "HH:mm"},
    {"hour_minute_second", "HH:mm:ss"},
    {"hour_minute_second_fraction", "HH:mm:ss.SSS"},
    {"hour_minute_second_millis", "HH:mm:ss.SSS"},
    {"iso_date", "yyyy-MM-dd[XXX]"},
    {"iso_date_time", "yyyy-MM-dd'T'HH:mm[:ssf][XXX['['r']']]"},
    {"iso_instant", "yyyy-MM-dd'T'HH:mm:ssfXXX"},
    {"iso_local_date", "yyyy-MM-dd"},
    {"iso_local_date_time", "yyyy-MM-dd'T'HH:mm[:ssf]"},
    {"iso_local_time", "HH:mm[:ssf]"},
    {"iso_offset_date", "yyyy-MM-ddXXX"},
    {"iso_offset_date_time", "yyyy-MM-dd'T'HH:mm[:ssf]XXX"},
    {"iso_offset_time", "HH:mm[:ssf]XXX"},
    {"iso_ordinal_date", "yyyy-DDD[XXX]"},
    {"iso_time", "HH:mm[:ssf][XXX]"},
    {"iso_week_date", "i[XXX]"},
    {"iso_zoned_date_time", "yyyy-MM-dd'T'HH:mm[:ssf]XXX['['r']']"},
    {"ordinal_date", "yyyy-DDD"},
    {"ordinal_date_time", "yyyy-DDD'T'HH:mm:ss.SSSZ"},
    {"ordinal_date_time_no_millis", "yyyy-DDD'T'HH:mm:ssZ"},
    {"rfc_1123_date_time", "[EEE, ]d MMM yyyy HH:mm[:ss] g"},
    {"t_time", "'T'HH:mm:ss.SSSZ"},
    {"t_time_no_millis", "'T'HH:mm:ssZ"},
    {"time", "HH:mm:ss.SSSZ"},
    {"time_no_millis", "HH:mm:ssZ"},
    {"year", "yyyy"},
    {"year_month", "yyyy-MM"},
    {"year_month_day", "yyyy-MM-dd"},
};

}  // namespace

DatePattern::DatePattern(std::string_view text) : name_(text) {
  std::string name = to_lower(text);
  if (name.starts_with("strict_")) name.erase(0, 7);
  const auto* known =
      std::find_if(std::begin(kNames), std::end(kNames), [&](const auto& n) { return n.first == name; });
  in_utc_ = name == "iso_instant";
  if (known != std::end(kNames)) compile(known->second, kOwnLetters);
  else compile(text, kLetters);
}

void DatePattern::compile(std::string_view pattern, std::string_view letters) {
  auto refuse = [&](const std::string& why) {
    throw_error(ErrorCode::kArgument, "'" + name_ + "' is not a format for dates: " + why);
  };
  constexpr size_t kLongest = 200;
  if (pattern.size() > kLongest) refuse("it is too long");
  int open = 0;
  for (size_t i = 0; i < pattern.size();) {
    const char c = pattern[i];
    if (c == '\'') {
      std::string quoted;
      for (++i; i < pattern.size() && (pattern[i] != '\'' || pattern.substr(i).starts_with("''")); ++i) {
        quoted += pattern[i];
        if (pattern[i] == '\'') ++i;
      }
      if (i++ == pattern.size()) refuse("a quote is not closed");
      parts_.push_back({kText, 1, quoted.empty() ? "'" : quoted});
    } else if (c == '[' || c == ']') {
      if ((open += c == '[' ? 1 : -1) < 0) break;
      parts_.push_back({c, 1, {}});
      ++i;
    } else if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')) {
      if (letters.find(c) == std::string_view::npos)
        refuse(std::string("it is no known name, and as a pattern may not contain the letter ") + c);
      const size_t end = std::min(pattern.find_first_not_of(c, i), pattern.size());
      parts_.push_back({c, end - i, {}});
      i = end;
    } else {
      parts_.push_back({kText, 1, std::string(1, c)});
      ++i;
    }
  }
  if (open != 0) refuse("its brackets do not match");
}

size_t DatePattern::section_end(size_t begin) const {
  int open = 0;
  for (size_t i = begin;; ++i) {
    if (parts_[i].letter == '[') ++open;
    if (parts_[i].letter == ']' && --open == 0) return i;
  }
}

}  // namespace graft::cypher
