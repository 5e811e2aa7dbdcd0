#include "tables/column_survey.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <re2/re2.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <limits>

#include "tables/bad_input.h"

namespace graft::tools {

using graph::ValueType;

namespace {

constexpr size_t kLongestSpelling = 40;  // of a number or date in a form that is not read

bool is_decimal_digit(char c) { return c >= '0' && c <= '9'; }
bool is_all_digits(std::string_view text) { return !text.empty() && std::ranges::all_of(text, is_decimal_digit); }

bool is_word_among(std::string_view text, std::initializer_list<absl::string_view> words) {
  return std::ranges::any_of(words, [&](absl::string_view word) {
    return word.size() == text.size() && absl::EqualsIgnoreCase({text.data(), text.size()}, word);
  });
}

// Without sign, point, exponent, and the zeros at both ends.
std::string significant_digits(std::string_view decimal) {
  std::string digits(decimal.substr(0, decimal.find_first_of("eE")));
  std::erase_if(digits, [](char c) { return !is_decimal_digit(c); });
  digits.erase(0, digits.find_first_not_of('0'));
  digits.erase(digits.find_last_not_of('0') + 1);
  return digits;
}

bool parses_as(std::string_view text, ValueType type) { return parse_field(text, {type}, kArrayDelimiter).ok(); }

// Returns kText unless the text is a number in the notation of programs.
FieldShape number_shape(std::string_view text) {
  const std::string_view digits = text.substr(text.starts_with('-') || text.starts_with('+') ? 1 : 0);
  if (is_all_digits(digits)) return FieldShape::kCode;
  if (digits.empty() || (!is_decimal_digit(digits[0]) && digits[0] != '.')) return FieldShape::kText;
  double number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size()) return FieldShape::kText;
  const size_t point = digits.find('.');
  const bool padded = digits[0] == '0' && point != 1, pointed = point != std::string_view::npos;
  if (text[0] == '+' || padded || (!pointed && digits.find_first_of("+-") == std::string_view::npos))
    return FieldShape::kCode;
  if (!float_keeps_digits(digits)) return FieldShape::kLongDecimal;
  const bool grouped = point >= 1 && point <= 3 && digits[0] != '0' && digits.size() == point + 4;
  return grouped ? FieldShape::kFloatOrThousands : FieldShape::kFloat;
}

FieldShape date_shape(std::string_view text) {
  if (text.size() < 10 || text[4] != '-' || text[7] != '-') return FieldShape::kText;
  if (text.size() == 10) return parses_as(text, ValueType::kDate) ? FieldShape::kDate : FieldShape::kText;
  if (text.find_first_of("Z+-[", 10) != std::string_view::npos)
    return parses_as(text, ValueType::kDateTime) ? FieldShape::kDateTime : FieldShape::kText;
  return parses_as(text, ValueType::kLocalDateTime) ? FieldShape::kLocalDateTime : FieldShape::kText;
}

FieldShape other_spelling_shape(std::string_view text) {
  static const RE2 kNumber(
      R"([-+\x{2212}(]?(?:\p{Sc}\pZ?)?-?(?:\d{1,3}(?:[.,'\x{2019}\pZ]\d{2,3})*[.,'\x{2019}\pZ]\d{3}|\d+))"
      R"((?:[.,]\d+)?(?:[eE][-+]?\d+)?\pZ?[\p{Sc}%]?[-)]?)");
  static const RE2 kDate(
      R"((?i)(?:\d{1,2}[./-] ?\d{1,2}[./-] ?(?:\d\d|\d{4})|\d{4}[./\x{5E74}-]\d{1,2}[./\x{6708}-]\d{1,2}\x{65E5}?|)"
      R"((?:\d{1,2}\.?[ -])?(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\pL*\.?[ -](?:\d{1,2},? )?\d{2,4}))"
      R"((?:,?[ T]\d{1,2}:\d\d.*)?)");
  static const RE2 kIpAddress(R"((?:(?:25[0-5]|(?:2[0-4]|1\d|[1-9])?\d)(?:\.|$)){4})");
  if (text.size() > kLongestSpelling || std::ranges::none_of(text, is_decimal_digit)) return FieldShape::kText;
  // Most ids and codes begin with a letter, and are spared the patterns.
  if (absl::ascii_isalpha(static_cast<unsigned char>(text[0])) && text.find_first_of(" -") == std::string_view::npos)
    return FieldShape::kText;
  const re2::StringPiece piece(text.data(), text.size());
  if (RE2::FullMatch(piece, kDate)) return FieldShape::kOtherDate;
  return RE2::FullMatch(piece, kNumber) && !RE2::FullMatch(piece, kIpAddress) ? FieldShape::kOtherNumber
                                                                              : FieldShape::kText;
}

// Returns kText if the text is not in brackets, or is only a remark in brackets.
FieldShape list_shape(std::string_view text) {
  using enum FieldShape;
  if (text[0] != '[' && text[0] != '{') return kText;
  const auto items = split_bracketed_list(text);
  if (!items) return text.starts_with("[[") && text.ends_with("]]") && text.find(',') != text.npos ? kOtherList : kText;
  if (items->empty()) return text[0] == '[' ? kEmptyList : kEmptyBraces;
  switch (element_type(*items)) {
    case ValueType::kInteger: return kIntegerList;
    case ValueType::kFloat: return kFloatList;
    case ValueType::kBoolean: return kBooleanList;
    default: break;
  }
  if (std::ranges::all_of(*items, &ListItem::quoted)) return kStringList;
  if (text[0] == '[') return items->size() > 1 ? kOtherList : kText;
  // PostgreSQL quotes items that contain blanks. A colon suggests a map or a point.
  for (const ListItem& item : *items) {
    if (item.quoted) continue;
    if (item.text.find(':') != std::string::npos && item.text.find("://") == std::string::npos) return kText;
    if (item.text.find(' ') != std::string::npos) return kText;
    if (item.text == "NULL") return kOtherList;
  }
  if (items->size() > 1) return kStringList;
  return graph::parse_uuid(items->front().text).is_null() ? kBraced : kText;
}

// The types that can hold a field of a shape, as bits in the order of kSurveyedTypes.
constexpr ColumnType kSurveyedTypes[] = {{ValueType::kInteger},
                                         {ValueType::kFloat},
                                         {ValueType::kBoolean},
                                         {ValueType::kDate},
                                         {ValueType::kLocalDateTime},
                                         {ValueType::kDateTime},
                                         {ValueType::kInteger, ColumnType::Form::kBracketed},
                                         {ValueType::kFloat, ColumnType::Form::kBracketed},
                                         {ValueType::kBoolean, ColumnType::Form::kBracketed},
                                         {ValueType::kString, ColumnType::Form::kBracketed}};
constexpr uint32_t kListTypes = 0b1111'000000;
uint32_t types_for_shape(FieldShape shape) {
  switch (shape) {
    case FieldShape::kInteger: return 0b11;
    case FieldShape::kLongInteger: return 0b1;
    case FieldShape::kFloat:
    case FieldShape::kFloatOrThousands: return 0b10;
    case FieldShape::kBoolean: return 0b100;
    case FieldShape::kDate: return 0b11000;
    case FieldShape::kLocalDateTime: return 0b10000;
    case FieldShape::kDateTime: return 0b100000;
    case FieldShape::kEmptyBraces:
    case FieldShape::kEmptyList: return kListTypes;
    case FieldShape::kIntegerList: return 0b0011'000000;
    case FieldShape::kFloatList: return 0b0010'000000;
    case FieldShape::kBooleanList: return 0b0100'000000;
    case FieldShape::kStringList:
    case FieldShape::kBraced: return 0b1000'000000;
    default: return 0;
  }
}

}  // namespace

FieldShape shape_of(std::string_view field) {
  field = without_blanks(field);
  if (field.empty()) return FieldShape::kEmpty;
  if (const auto integer = canonical_integer(field)) {
    constexpr int64_t kExactInFloat = int64_t{1} << 53;
    return *integer >= -kExactInFloat && *integer <= kExactInFloat ? FieldShape::kInteger : FieldShape::kLongInteger;
  }
  for (const auto shape_by : {number_shape, date_shape, list_shape})
    if (const FieldShape shape = shape_by(field); shape != FieldShape::kText) return shape;
  if (is_word_among(field, {"true", "false"})) return FieldShape::kBoolean;
  for (const std::string_view word : {"NULL", "null", "(null)", "\\N", "<NA>", "#N/A", "NaN", "nan", "NaT"})
    if (field == word) return FieldShape::kNullWord;
  if (is_word_among(field, {"na",   "n/a", "n.a.", "#n/a", "<na>",   "nan",    "nat", "null", "(null)",  "\\n",
                            "none", "nil", "-",    "--",   "\u2013", "\u2014", ".",   "?",    "unknown", "missing"}))
    return FieldShape::kMissing;
  return other_spelling_shape(field);
}

bool float_keeps_digits(std::string_view decimal) {
  constexpr size_t kAlwaysKept = std::numeric_limits<double>::digits10;
  if (decimal.size() <= kAlwaysKept) return true;
  const std::string digits = significant_digits(decimal);
  if (digits.size() <= kAlwaysKept) return true;
  double number = 0;
  std::from_chars(decimal.data(), decimal.data() + decimal.size(), number);
  // Programs write a float with the fewest digits, or with a fixed number of them.
  constexpr size_t kMostDigits = 767;  // no double has more significant digits
  return significant_digits(fmt::format("{}", number)) == digits ||
         significant_digits(fmt::format("{:.{}e}", number, std::min(digits.size(), kMostDigits) - 1)) == digits;
}

ValueType element_type(const std::vector<ListItem>& items) {
  uint32_t types = 0b111;
  for (const ListItem& item : items) {
    if (item.quoted) return ValueType::kString;
    types &= types_for_shape(shape_of(item.text));
    if (types == 0) return ValueType::kString;
  }
  return kSurveyedTypes[std::countr_zero(types)].element;
}

void ColumnSurvey::see_decimals(std::string_view number, size_t file, uint64_t line) {
  all_whole_ = all_whole_ && integer_with_point(number).has_value();
  const size_t point = number.find('.');
  const std::string_view fraction = number.substr(point + 1);
  if (point == std::string_view::npos || !is_all_digits(fraction)) return;
  fewest_decimals_ = std::min(fewest_decimals_, fraction.size());
  most_decimals_ = std::max(most_decimals_, fraction.size());
  if (fraction.find_first_not_of('0') == std::string_view::npos) return;
  if (fraction.back() == '0' && !padded_) padded_ = Example{FieldShape::kFloat, 1, file, line, excerpt(number)};
  const int64_t whole = canonical_integer(number.substr(0, point)).value_or(-1);
  if (whole < 0 || whole >= 100) return;
  const auto bit = static_cast<size_t>(whole * 10 + (fraction[0] - '0'));
  if (fraction.size() == 1) tenths_.set(bit);
  if (fraction.substr(1) == "0") tenths_with_a_zero_.set(bit);
}

void ColumnSurvey::see(std::string_view field, size_t file, uint64_t line) {
  const FieldShape shape = shape_of(field);
  if (shape == FieldShape::kEmpty) return;
  if (field.size() == 1 && is_word_among(field, {"t", "f"})) ++boolean_letters_;
  if (shape == FieldShape::kFloat || shape == FieldShape::kFloatOrThousands)
    see_decimals(without_blanks(field), file, line);
  const auto known = std::ranges::find(examples_, shape, &Example::shape);
  if (known != examples_.end()) ++known->count;
  else examples_.push_back({shape, 1, file, line, excerpt(without_blanks(field))});
}

void ColumnSurvey::merge(const ColumnSurvey& later) {
  for (const Example& example : later.examples_) {
    const auto known = std::ranges::find(examples_, example.shape, &Example::shape);
    if (known != examples_.end()) known->count += example.count;
    else examples_.push_back(example);
  }
  fewest_decimals_ = std::min(fewest_decimals_, later.fewest_decimals_);
  most_decimals_ = std::max(most_decimals_, later.most_decimals_);
  boolean_letters_ += later.boolean_letters_;
  all_whole_ = all_whole_ && later.all_whole_;
  if (!padded_) padded_ = later.padded_;
  tenths_ |= later.tenths_;
  tenths_with_a_zero_ |= later.tenths_with_a_zero_;
}

// A column holds version numbers if it has a pair such as 3.1 and 3.10, and no number with more decimals.
bool ColumnSurvey::holds_versions() const { return most_decimals_ == 2 && (tenths_ & tenths_with_a_zero_).any(); }

ColumnType ColumnSurvey::type() const {
  uint32_t types = 0;
  const bool braces_only = std::ranges::all_of(examples_, [](const Example& example) {
    return example.shape == FieldShape::kBraced || example.shape == FieldShape::kEmptyBraces;
  });
  if (!examples_.empty() && !braces_only && !holds_versions()) types = UINT32_MAX;
  for (const Example& example : examples_) types &= types_for_shape(example.shape);
  return types == 0 ? ColumnType{ValueType::kString} : kSurveyedTypes[std::countr_zero(types)];
}

ColumnType ColumnSurvey::id_type() const {
  const ColumnType found = type();
  const bool whole = found == ColumnType{ValueType::kInteger} || (found == ColumnType{ValueType::kFloat} && all_whole_);
  return {whole ? ValueType::kInteger : ValueType::kString};
}

const ColumnSurvey::Example* ColumnSurvey::obstacle() const {
  using enum FieldShape;
  if (type() != ColumnType{ValueType::kString}) return nullptr;
  const uint64_t numbers = count({kInteger, kLongInteger, kFloat, kFloatOrThousands, kLongDecimal, kOtherNumber});
  const uint64_t dates = count({kDate, kLocalDateTime, kDateTime, kOtherDate}), booleans = count({kBoolean});
  const uint64_t lists = count({kEmptyList, kIntegerList, kFloatList, kBooleanList, kStringList, kBraced, kOtherList});
  const uint64_t most = std::max({numbers, dates, booleans, lists});
  if (most == 0 || most < count({kText}) + numbers + dates + booleans + lists - most) return nullptr;
  uint32_t types = most == numbers ? 0b11 : most == dates ? 0b111000 : most == lists ? kListTypes : 0b100;
  const auto found =
      std::ranges::find_if(examples_, [&](const Example& e) { return (types &= types_for_shape(e.shape)) == 0; });
  return found != examples_.end() ? &*found : find(kBraced);
}

const ColumnSurvey::Example* ColumnSurvey::meaningful_zero() const {
  if (!padded_ || padded_->text.size() - padded_->text.find('.') - 1 <= fewest_decimals_) return nullptr;
  return &*padded_;
}

const ColumnSurvey::Example* ColumnSurvey::boolean_letter() const {
  return examples_.size() == 1 && examples_.front().count == boolean_letters_ ? &examples_.front() : nullptr;
}

bool ColumnSurvey::has_only_numbers() const {
  return std::ranges::all_of(examples_, [](const Example& example) {
    return (types_for_shape(example.shape) & 0b11) != 0 || example.shape == FieldShape::kLongDecimal;
  });
}

const ColumnSurvey::Example* ColumnSurvey::doubtful_decimal(bool decimal_commas) const {
  if (const Example* rounded = find(FieldShape::kLongDecimal)) return rounded;
  const bool may_group =
      find(FieldShape::kFloat) == nullptr && (decimal_commas || find(FieldShape::kInteger) != nullptr);
  return may_group ? find(FieldShape::kFloatOrThousands) : nullptr;
}

const ColumnSurvey::Example* ColumnSurvey::find(FieldShape shape) const {
  const auto found = std::ranges::find(examples_, shape, &Example::shape);
  return found == examples_.end() ? nullptr : &*found;
}

uint64_t ColumnSurvey::count(std::initializer_list<FieldShape> shapes) const {
  uint64_t sum = 0;
  for (const FieldShape shape : shapes)
    if (const Example* example = find(shape)) sum += example->count;
  return sum;
}

}  // namespace graft::tools
