#include "cypher/functions/duration_pattern.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

#include "cypher/functions/temporal_duration.h"
#include "cypher/runtime/query_context.h"
#include "graph/value/calendar.h"

namespace graft::cypher {
namespace {

enum DurationFamily : uint8_t { kOfMonths, kOfDays, kOfNanos };
using FamilyAmounts = std::array<__int128, 3>;

struct PatternUnit {
  std::string_view letters;
  DurationFamily family;
  int64_t size;
};
constexpr PatternUnit kPatternUnits[] = {{"yYu", kOfMonths, 12},
                                         {"qQ", kOfMonths, 3},
                                         {"ML", kOfMonths, 1},
                                         {"wW", kOfDays, 7},
                                         {"dD", kOfDays, 1},
                                         {"hHkK", kOfNanos, 3600 * graph::kNanosPerSecond},
                                         {"m", kOfNanos, 60 * graph::kNanosPerSecond},
                                         {"s", kOfNanos, graph::kNanosPerSecond},
                                         {"A", kOfNanos, 1'000'000},
                                         {"N", kOfNanos, 1}};
constexpr size_t kFractionDigits = 9;

struct DurationPiece {
  const PatternUnit* unit = nullptr;
  // Without a unit, this is the number of digits of a fraction, or 0 for literal text.
  size_t width = 0;
  std::string text;
};

std::vector<DurationPiece> duration_pieces(std::string_view pattern) {
  constexpr size_t kLongest = 200;
  if (pattern.size() > kLongest) throw_error(ErrorCode::kArgument, "The pattern for a duration is too long");
  std::vector<DurationPiece> pieces;
  bool quoted = false;
  for (size_t i = 0; i < pattern.size();) {
    const char c = pattern[i];
    const auto* unit = std::find_if(std::begin(kPatternUnits), std::end(kPatternUnits),
                                    [&](const PatternUnit& u) { return u.letters.find(c) != std::string_view::npos; });
    const bool has_unit = unit != std::end(kPatternUnits);
    size_t width = 1;
    if (c == '\'' && !pattern.substr(i).starts_with("''")) {
      quoted = !quoted;
    } else if (!quoted && (has_unit || c == 'S' || c == 'n')) {
      width = std::min(pattern.find_first_not_of(c, i), pattern.size()) - i;
      pieces.push_back({has_unit ? unit : nullptr, width, {}});
    } else {
      pieces.push_back({nullptr, 0, std::string(1, c)});
      if (c == '\'') width = 2;
    }
    i += width;
  }
  if (quoted) throw_error(ErrorCode::kArgument, "A quote is not closed in the pattern " + std::string(pattern));
  return pieces;
}

// Reads one piece from the front of the text. False: it is not there.
bool read_duration_piece(const DurationPiece& piece, std::string_view* text, FamilyAmounts* amounts) {
  if (piece.width == 0) {
    if (!text->starts_with(piece.text)) return false;
    text->remove_prefix(piece.text.size());
    return true;
  }
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), number);
  const auto digits = static_cast<size_t>(end - text->data());
  if (error != std::errc() || (piece.unit == nullptr && (digits > kFractionDigits || text->front() == '-')))
    return false;
  text->remove_prefix(digits);
  if (piece.unit != nullptr) {
    (*amounts)[piece.unit->family] += static_cast<__int128>(number) * piece.unit->size;
    return true;
  }
  for (size_t i = digits; i < kFractionDigits; ++i) number *= 10;
  (*amounts)[kOfNanos] += number;
  return true;
}

}  // namespace

std::string format_duration(const graph::Duration& duration, std::string_view pattern) {
  const std::vector<DurationPiece> pieces = duration_pieces(pattern);
  FamilyAmounts rest = {duration.months, duration.days,
                        static_cast<__int128>(duration.seconds) * graph::kNanosPerSecond};
  std::array<__int128, std::size(kPatternUnits)> counts{};
  int32_t nanos = duration.nanos;  // never negative, so it must not reach the units of whole seconds
  for (size_t i = 0; i < counts.size(); ++i) {
    const PatternUnit& unit = kPatternUnits[i];
    if (std::none_of(pieces.begin(), pieces.end(), [&](const DurationPiece& p) { return p.unit == &unit; })) continue;
    if (unit.family == kOfNanos && unit.size < graph::kNanosPerSecond) rest[kOfNanos] += std::exchange(nanos, 0);
    counts[i] = rest[unit.family] / unit.size;
    rest[unit.family] %= unit.size;
  }
  std::string out;
  for (const DurationPiece& piece : pieces) {
    if (piece.unit != nullptr) {
      out += fmt::format("{:0{}}", counts[static_cast<size_t>(piece.unit - kPatternUnits)], piece.width);
    } else {
      out += piece.text + fmt::format("{:09}", duration.nanos).substr(0, piece.width);
    }
  }
  return out;
}

std::optional<graph::Duration> read_duration(std::string_view text, std::string_view pattern) {
  const std::vector<DurationPiece> pieces = duration_pieces(pattern);
  FamilyAmounts amounts{};
  std::string_view rest = text;
  const bool read = std::all_of(pieces.begin(), pieces.end(), [&](const DurationPiece& piece) {
    return read_duration_piece(piece, &rest, &amounts);
  });
  const auto fits = [](__int128 amount) { return amount == static_cast<int64_t>(amount); };
  if (!read || !rest.empty() || !fits(amounts[kOfMonths]) || !fits(amounts[kOfDays])) return std::nullopt;
  return make_duration_parts(static_cast<int64_t>(amounts[kOfMonths]), static_cast<int64_t>(amounts[kOfDays]), 0,
                             amounts[kOfNanos]);
}

}  // namespace graft::cypher
