#pragma once

#include <cstdint>
#include <optional>

#include "graph/value/value.h"

namespace graft::graph {

// A date-time in one 64-bit word, as values, columns and pages hold it:
//
//   microseconds since 1970: 54 | offset in quarters of an hour, plus 128: 8 | the zone is named "UTC": 1 | 1
//
// Words compare as signed integers in Cypher's order of date-times. The last bit distinguishes a word from a pointer.
// A local date-time has the offset 0.
struct DateTimeWord {
  static constexpr int64_t kMicrosPerSecond = 1'000'000, kSecondsPerDay = 86'400;
  static constexpr int64_t kMaxSeconds = (int64_t{1} << 53) / kMicrosPerSecond - 1;  // 285 years
  static constexpr int32_t kOffsetUnit = 900, kOffsetBias = 128;

  // Returns no word for a date-time with nanoseconds, with another named zone, or outside the years 1685 to 2254.
  static std::optional<uint64_t> encode(int64_t seconds, int32_t nanos, int32_t offset, std::string_view zone) {
    const int32_t quarters = offset / kOffsetUnit + kOffsetBias;
    if (seconds < -kMaxSeconds || seconds > kMaxSeconds || nanos < 0 || nanos >= 1'000'000'000 || nanos % 1000 != 0 ||
        offset % kOffsetUnit != 0 || quarters < 0 || quarters > 0xff || (!zone.empty() && zone != "UTC"))
      return std::nullopt;
    return static_cast<uint64_t>(seconds * kMicrosPerSecond + nanos / 1000) << 10 |
           static_cast<uint64_t>(quarters) << 2 | (zone.empty() ? 1 : 3);
  }

  int64_t seconds() const { return round_down(micros(), kMicrosPerSecond); }
  int32_t nanos() const { return static_cast<int32_t>(micros() - seconds() * kMicrosPerSecond) * 1000; }
  int32_t offset_seconds() const { return (static_cast<int32_t>(word >> 2 & 0xff) - kOffsetBias) * kOffsetUnit; }
  const char* zone() const { return (word & 2) != 0 ? "UTC" : ""; }
  int64_t local_days() const { return round_down(seconds() + offset_seconds(), kSecondsPerDay); }

  uint64_t word = 0;

 private:
  int64_t micros() const { return static_cast<int64_t>(word) >> 10; }
  static int64_t round_down(int64_t value, int64_t unit) { return value / unit - (value % unit < 0 ? 1 : 0); }
};

inline bool is_date_time(ValueType type) { return type == ValueType::kDateTime || type == ValueType::kLocalDateTime; }

}  // namespace graft::graph
