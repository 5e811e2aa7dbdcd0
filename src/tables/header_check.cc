#include "tables/header_check.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "graph/value/nested_value.h"
#include "tables/bad_input.h"
#include "tables/column_survey.h"
#include "tables/header_field.h"
#include "tables/progress.h"
#include "tables/row_parser.h"

namespace graft::tools {
namespace {

constexpr size_t kSampleRows = 100;
constexpr std::string_view kIgnoredInNames = " \t_-\"";
constexpr const char* kIfHeaderIsRight = "If the header is right, give --trust-header";

std::string comparable_name(std::string_view text) {
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  const HeaderField field = split_header_field(text);
  const bool declares = field.role || parse_column_type(field.word);
  std::string name = !declares ? std::string(text) : field.name.empty() ? field.word : field.name;
  std::erase_if(name, [](char c) { return kIgnoredInNames.find(c) != std::string_view::npos; });
  return absl::AsciiStrToLower(name);
}

template <class Fields>
std::vector<std::string> comparable_names(const Fields& fields) {
  std::vector<std::string> names;
  names.reserve(fields.size());
  for (const std::string_view field : fields) names.push_back(comparable_name(field));
  while (!names.empty() && names.back().empty()) names.pop_back();
  return names;
}

// Whether the row has a field that is far more often a name than a value.
bool has_usual_name(const std::vector<std::string>& row) {
  return std::ranges::any_of(row, [](const std::string& field) {
    const std::string name = comparable_name(field);
    for (const char* usual : {"id", "name", "from", "source", "src", "startid"})
      if (name == usual) return true;
    const HeaderField parts = split_header_field(field);
    return parts.role && parts.word == absl::AsciiStrToUpper(parts.word);
  });
}

enum class ValueFamily : uint8_t { kText, kYear, kNumber, kDate, kBoolean, kAddress };

ValueFamily value_family(std::string_view field) {
  using enum FieldShape;
  const int64_t integer = canonical_integer(without_blanks(field)).value_or(0);
  if (integer >= 1800 && integer <= 2100) return ValueFamily::kYear;
  switch (shape_of(field)) {
    case kBoolean: return ValueFamily::kBoolean;
    case kDate:
    case kLocalDateTime:
    case kDateTime:
    case kOtherDate: return ValueFamily::kDate;
    case kInteger:
    case kLongInteger:
    case kFloat:
    case kFloatOrThousands:
    case kLongDecimal:
    case kCode:
    case kOtherNumber: return ValueFamily::kNumber;
    default: break;
  }
  const size_t at = field.find('@');
  return at != 0 && field.find('.', at) != std::string_view::npos ? ValueFamily::kAddress : ValueFamily::kText;
}

// Whether a column's name looks like data. Years, and sequences such as 1, 2, 3, can be real names of numeric columns.
bool is_like_its_values(const ImportSource& source, size_t column) {
  const std::string& name = source.header[column];
  const std::vector<std::string>& values = source.sample.columns[column];
  const ValueFamily family = value_family(name);
  if (family == ValueFamily::kText || values.empty()) return false;
  const auto number = [&](size_t i) {
    return i < source.header.size() ? canonical_integer(source.header[i]) : std::nullopt;
  };
  if (const auto own = number(column); own && *own >= 0 && *own < INT64_MAX)
    if (number(column - 1) == *own - 1 || number(column + 1) == *own + 1) return false;
  return std::ranges::all_of(values, [&](const std::string& value) {
    const ValueFamily other = value_family(value);
    return other == family || (family == ValueFamily::kNumber && other == ValueFamily::kYear);
  });
}

Status check_for_title(const ImportSource& source) {
  const std::vector<std::string>&header = source.header, &next = source.sample.first_row;
  const std::string& first = header.front();
  const bool marked = first.starts_with('#') || first.starts_with('%');
  if (marked && (header.size() == 1 || (!next.empty() && next.front().starts_with(first.substr(0, 1) + ' '))))
    return bad_input("it begins with a comment: give --skip-lines N, and --no-header if no names follow. {}",
                     kIfHeaderIsRight);
  if (has_usual_name(header) || next.empty()) return {};
  if (source.sample.rows == 0 && next.size() != header.size())
    return bad_input(
        "the first row has {}, and the next {}: if it is a title, give --skip-lines; else check --delimiter",
        counted(header.size(), "field"), next.size());
  const auto is_text = [](const std::string& field) { return value_family(field) == ValueFamily::kText; };
  if (next.size() > 1 && has_usual_name(next) && std::ranges::all_of(next, is_text))
    return bad_input("'{}' looks like a title, and the next row like the header: give --skip-lines. {}", excerpt(first),
                     kIfHeaderIsRight);
  return {};
}

}  // namespace

HeaderNames::HeaderNames(const std::vector<std::string>& header) : names_(comparable_names(header)), sorted_(names_) {
  std::ranges::sort(sorted_);
  for (const char c : std::string(kIgnoredInNames) + ':' + kByteOrderMark[0]) initials_.set(static_cast<uint8_t>(c));
  for (const std::string& name : names_) {
    const auto initial = static_cast<uint8_t>(name.empty() ? ' ' : name[0]);
    initials_.set(initial).set(static_cast<uint8_t>(absl::ascii_toupper(initial)));
  }
}

HeaderNames::Likeness HeaderNames::likeness(std::span<const std::string_view> row) const {
  std::vector<std::string> names = comparable_names(row);
  if (names == names_) return Likeness::kSame;
  std::ranges::sort(names);
  if (names == sorted_) return Likeness::kReordered;
  const auto shared = std::ranges::count_if(names, [&](const std::string& name) {
    return value_family(name) == ValueFamily::kText && !name.empty() && std::ranges::binary_search(sorted_, name);
  });
  return shared > 1 || 2 * shared >= std::ssize(names_) ? Likeness::kPartly : Likeness::kNone;
}

bool HeaderNames::repeated_by(std::span<const std::string_view> row) const {
  for (const std::string_view field : row)
    if (!field.empty() && !initials_[static_cast<uint8_t>(field[0])]) return false;
  return !row.empty() && likeness(row) >= Likeness::kReordered;
}

void add_to_sample(TableBlock& block, size_t columns, RowSample* sample) {
  sample->columns.resize(columns);
  TableRow row;
  for (size_t read = 0; read < kSampleRows && block.next(&row); ++read) {
    if (sample->first_row.empty()) sample->first_row.assign(row.texts.begin(), row.texts.end());
    if (!RowParser::check_shape(row, columns).ok()) continue;
    ++sample->rows;
    const auto is_absent = [](std::string_view text) { return text.data() == nullptr; };
    sample->all_quoted =
        sample->all_quoted && row.source.starts_with('"') && std::ranges::none_of(row.texts, is_absent);
    for (size_t i = 0; i < std::min(columns, row.texts.size()); ++i)
      if (!row.texts[i].empty()) sample->columns[i].emplace_back(row.texts[i]);
    for (size_t i = 0; i < row.values.size(); ++i)
      if (const graph::Value& value = row.values[i]; !value.is_null())
        sample->columns[row.sparse ? row.columns[i] : i].push_back(
            is_plain(value) && value.type() != graph::ValueType::kList ? field_text(value) : "");
  }
}

Status check_delimiter(const ImportSource& source, const std::vector<std::string>& first_row, bool given) {
  if (first_row.size() != 1) return {};
  const std::string& first = first_row.front();
  const auto occurrences = [](std::string_view text, std::string_view part) {
    size_t count = 0;
    for (size_t at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1)) ++count;
    return count;
  };
  for (const std::string_view other :
       {",", ";", "\t", "|", "^", "~", "\u00A7", "\u00A6", "\uFF0C", "\x01", "\x1F", " "}) {
    const size_t count = occurrences(first, other);
    if (count == 0 || source.sample.rows == 0 || (other == " " && !absl::AsciiStrToLower(first).starts_with("id ")))
      continue;
    const auto alike = [&](const std::string& row) { return occurrences(row, other) == count; };
    if (!std::ranges::all_of(source.sample.columns.front(), alike) && !(given && other.find_first_of(",;\t|") == 0))
      continue;
    return bad_input(
        "the delimiter '{}' gives one column, but the rows have '{}': give it as --delimiter, and see that they are "
        "not quoted as a whole. If one column is right, give --trust-header",
        source.text.delimiter, other);
  }
  return {};
}

bool may_be_divided_by_blanks(const ImportSource& source, const std::vector<std::string>& first_row) {
  const auto words = [](const std::string& text) {
    const std::vector<absl::string_view> parts = absl::StrSplit(text, ' ', absl::SkipEmpty());
    return parts.size();
  };
  if (first_row.size() != 1 || source.sample.rows == 0 || words(first_row.front()) < 2) return false;
  return std::ranges::all_of(source.sample.columns.front(), [&](const std::string& row) {
    return words(row) == words(first_row.front()) && row.find_first_of("0123456789") != std::string::npos;
  });
}

Status check_header(const ImportSource& source) {
  GRAFT_TRY(check_for_title(source));
  if (canonical_integer(source.header.front()))
    return bad_input("the first row begins with a number, not a name: add a header, or give --no-header. {}",
                     kIfHeaderIsRight);
  if (has_usual_name(source.header) || source.header.front().empty()) return {};
  for (size_t i = 0; i < source.header.size(); ++i)
    if (is_like_its_values(source, i))
      return bad_input("'{}' in the first row looks like a value, not a name: add a header, or give --no-header. {}",
                       excerpt(source.header[i]), kIfHeaderIsRight);
  return {};
}

}  // namespace graft::tools
