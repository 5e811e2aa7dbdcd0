#include "cypher/functions/moment_text.h"

#include <charconv>

#include <fmt/format.h>

#include "base/utf8.h"
#include "cypher/functions/temporal_parse.h"
#include "cypher/parser/position.h"
#include "graph/value/calendar.h"

namespace graft::cypher {
namespace {

Error no_moment(std::string_view text) {
  constexpr size_t kShown = 80;  // bytes
  return {ErrorCode::kArgument,
          fmt::format("'{}' is no moment: give a txId from db.history(), a datetime with its zone such as "
                      "2026-01-31T12:00Z, a negative duration such as -PT10M, or a name from db.snapshot.list().",
                      abbreviated(text, kShown))};
}

}  // namespace

NameAndMoment split_moment(std::string_view name) {
  const size_t at = name.find('@');
  if (at == std::string_view::npos || at + 1 == name.size()) return {name, {}};
  return {name.substr(0, at), name.substr(at + 1)};
}

Result<graph::Value> parse_moment(std::string_view text) {
  int64_t tx = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), tx);
  if (error == std::errc() && end == text.data() + text.size()) return graph::Value::integer(tx);
  try {
    if (text.starts_with("P") || text.starts_with("-P")) return parse_duration(text);
    const ParsedTemporal time = parse_temporal(graph::ValueType::kDateTime, text);
    if (!time.days || !time.zone) return no_moment(text);
    const int64_t nanos = time.nanos_of_day.value_or(0);
    const Zone zone = time.given_offset ? Zone{*time.given_offset, {}} : *time.zone;
    return graph::Value::date_time(at_local(zone, *time.days * graph::kSecondsPerDay + nanos / graph::kNanosPerSecond,
                                            static_cast<int32_t>(nanos % graph::kNanosPerSecond)));
  } catch (const QueryError&) {
    return no_moment(text);
  }
}

Result<std::string> moment_text(const graph::Value& moment) {
  switch (moment.type()) {
    case graph::ValueType::kInteger: return std::to_string(moment.as_integer());
    case graph::ValueType::kDateTime: return graph::iso_text(moment.as_date_time());
    case graph::ValueType::kDuration: return graph::iso_text(moment.as_duration());
    case graph::ValueType::kString:
      if (moment.as_string().empty()) return no_moment("");
      return std::string(moment.as_string());
    default: return no_moment(graph::to_text(moment));
  }
}

}  // namespace graft::cypher
