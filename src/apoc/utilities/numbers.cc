// apoc.number: ICU formats and parses numbers by Java's patterns. Also Roman numerals.
#include <fmt/format.h>
#include <unicode/decimfmt.h>

#include <cmath>

#include "apoc/functions/helpers.h"
#include "base/error_detail.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

icu::UnicodeString number_text(std::string_view text) {
  constexpr size_t kMaxBytes = 1000;  // ICU cannot be interrupted
  if (text.size() > kMaxBytes) throw_error(ErrorCode::kArgument, "A number or its pattern has at most 1000 bytes");
  WorkMeter::steps(kMaxBytes);
  return icu::UnicodeString::fromUTF8(text);
}

[[noreturn]] void refuse_number_pattern(std::string_view pattern) {
  throw_error(ErrorCode::kArgument, fmt::format("'{}' is not a number pattern such as #,##0.00", pattern));
}

// The prefix or suffix of a pattern in ICU's syntax.
class NumberAffix {
 public:
  void add(char16_t c, bool is_literal) {
    if (c == u'\'' || std::exchange(quoted_, is_literal) != is_literal) text_ += u'\'';
    text_ += c;
  }
  icu::UnicodeString text() const { return quoted_ ? text_ + u"'" : text_; }

 private:
  icu::UnicodeString text_;
  bool quoted_ = false;
};

// Quotes all characters that are plain text in Java. ICU gives a meaning to more of them, such as ~, * and @, and
// aborts the process when it builds a parser for some.
icu::UnicodeString icu_number_pattern(std::string_view pattern) {
  constexpr std::u16string_view kDigits = u"#0,.", kSigns = u"-%‰¤";
  const icu::UnicodeString given = number_text(pattern);
  icu::UnicodeString out, number;
  NumberAffix prefix, suffix;
  bool quoted = false, in_digits = false;
  for (int32_t at = 0; at < given.length(); ++at) {
    const char16_t c = given[at];
    const bool is_exponent = c == u'E' && in_digits;
    in_digits = !quoted && kDigits.find(c) != std::u16string_view::npos;
    if (in_digits || is_exponent) {
      number += c;
    } else if (c == u';' && !quoted) {
      out += prefix.text() + number + suffix.text() + u";";
      prefix = suffix = {};
      number.remove();
    } else if (c == u'\'' && given[at + 1] != c) {
      quoted = !quoted;
    } else {
      if (c == u'\'') ++at;
      (number.length() == 0 ? prefix : suffix).add(c, quoted || kSigns.find(c) == std::u16string_view::npos);
    }
  }
  out += prefix.text() + number + suffix.text();
  // Java has two forms of the currency sign. ICU has five, and aborts on a longer run.
  if (quoted || out.indexOf(icu::UnicodeString(u"¤¤¤")) >= 0) refuse_number_pattern(pattern);
  return out;
}

// From the arguments pattern and language. Null: the language is unknown.
std::unique_ptr<icu::DecimalFormat> decimal_format(Arguments args) {
  const std::string_view pattern = string_at(args, 1, ""), wanted = string_at(args, 2, "");
  const char* const* language = icu::Locale::getISOLanguages();
  while (*language != nullptr && *language != (wanted.empty() ? "en" : wanted)) ++language;
  if (*language == nullptr) return nullptr;
  UErrorCode status = U_ZERO_ERROR;
  const icu::DecimalFormatSymbols symbols(icu::Locale(*language), status);
  auto format = std::make_unique<icu::DecimalFormat>(icu_number_pattern(pattern.empty() ? "#,##0.###" : pattern),
                                                     symbols, status);
  if (U_FAILURE(status)) refuse_number_pattern(pattern);
  format->setSecondaryGroupingSize(0);  // Java has one size of groups
  return format;
}

Value number_format(QueryContext&, Arguments args) {
  const auto format = args[0].is_number() ? decimal_format(args) : nullptr;
  if (format == nullptr) return {};
  icu::UnicodeString text;
  std::string out;
  if (args[0].type() == ValueType::kInteger)
    return Value::string(format->format(args[0].as_integer(), text).toUTF8String(out));
  // Java scales and rounds a float by its binary value, and ICU by its shortest digits. They differ at an apparent tie.
  const double value = args[0].as_float() * format->getMultiplier(), size = std::abs(value);
  format->setMultiplier(1);
  if (const long double shortest = std::strtold(fmt::format("{}", size).c_str(), nullptr); size != shortest)
    format->setRoundingMode(size > shortest ? icu::DecimalFormat::kRoundHalfUp : icu::DecimalFormat::kRoundHalfDown);
  return Value::string(format->format(value, text).toUTF8String(out));
}

template <bool whole>
Value number_parse(QueryContext&, Arguments args) {
  const auto format = decimal_format(args);
  if (format == nullptr) return {};
  icu::UnicodeString text = number_text(string_at(args, 0, ""));
  // Java needs the pattern's prefix and suffix, as ICU's strict mode does, but ignores where the groups are divided.
  if (format->isGroupingUsed() != 0)
    text.findAndReplace(
        format->getDecimalFormatSymbols()->getSymbol(icu::DecimalFormatSymbols::kGroupingSeparatorSymbol), u"");
  format->setGroupingUsed(0);
  format->setLenient(0);
  format->setParseCaseSensitive(1);
  UErrorCode status = U_ZERO_ERROR;
  icu::Formattable number;
  format->parse(text, number, status);
  if (U_FAILURE(status)) return {};
  const double value = number.getDouble(status);
  return whole ? Value::integer(std::isnan(value) ? 0 : number.getInt64(status)) : Value::floating(value);
}

constexpr std::pair<std::string_view, int> kNumerals[] = {{"M", 1000}, {"CM", 900}, {"D", 500}, {"CD", 400}, {"C", 100},
                                                          {"XC", 90},  {"L", 50},   {"XL", 40}, {"X", 10},   {"IX", 9},
                                                          {"V", 5},    {"IV", 4},   {"I", 1}};

Value arabic_to_roman(QueryContext& context, Arguments args) {
  if (!args[0].is_number()) return {};
  const double number = args[0].as_number();
  if (number > INT32_MAX)
    throw_error({ErrorCode::kArgument, "The number is too large for Roman numerals", ErrorDetail::kNumberOutOfRange});
  int left = number > 0 ? static_cast<int>(number) : 0;
  std::string text;
  for (const auto& [numeral, value] : kNumerals)
    for (; left >= value; left -= value) append(context, numeral, &text);
  return Value::string(text);
}

Value roman_to_arabic(QueryContext& context, Arguments args) {
  const std::string text = to_upper(string_at(args, 0, ""));
  int64_t sum = 0;
  for (std::string_view left = text;; context.tick()) {
    const auto* next = std::ranges::find_if(kNumerals, [&](const auto& n) { return left.starts_with(n.first); });
    if (next == std::end(kNumerals)) return Value::integer(sum);
    sum += next->second;
    left.remove_prefix(next->first.size());
  }
}

}  // namespace

void add_number_functions(FunctionTable& table) {
  add_functions(table, "Numeric",
                {{"number.format(number :: ANY, pattern = '' :: STRING, language = '' :: STRING) :: STRING",
                  number_format, "A number as text, by a pattern such as #,##0.00.", kSeesNull},
                 {"number.parseInt(text :: STRING, pattern = '' :: STRING, language = '' :: STRING) :: INTEGER",
                  number_parse<true>, "The integer at the start of a formatted text.", kSeesNull},
                 {"number.parseFloat(text :: STRING, pattern = '' :: STRING, language = '' :: STRING) :: FLOAT",
                  number_parse<false>, "The float at the start of a formatted text.", kSeesNull},
                 {"number.arabicToRoman(number :: ANY) :: STRING", arabic_to_roman, "A number in Roman numerals."},
                 {"number.romanToArabic(romanNumber :: STRING) :: INTEGER", roman_to_arabic,
                  "The value of Roman numerals.", kSeesNull}});
}

}  // namespace graft::cypher::apoc
