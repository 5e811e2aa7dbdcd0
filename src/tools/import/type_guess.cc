#include "tools/import/type_guess.h"

#include <algorithm>

#include "tools/formats/bad_input.h"
#include "tools/import/row_parser.h"

namespace graft::tools {

using graph::ValueType;

namespace {

std::string remedy_for_strings(const ColumnSurvey::Example& obstacle) {
  switch (obstacle.shape) {
    case FieldShape::kMissing: return fmt::format("If that means no value, give --null '{}'", obstacle.text);
    case FieldShape::kOtherNumber: return "For numbers, write them as 1234.5";
    case FieldShape::kOtherDate: return "For dates, write them as 1990-01-31";
    case FieldShape::kText: return "If that is a mistake, correct or remove the row";
    default: return "That keeps it as written; for another type, write NAME:TYPE in the header";
  }
}

}  // namespace

TypeGuess::TypeGuess(ImportSource& source) : source_(source), names_(source.header) {
  for (size_t i = 0; i < source.columns.size(); ++i)
    if (source.columns[i].stored() && !source.columns[i].type.declared()) open_.push_back(i);
  all_.resize(open_.size());
  without_first_rows_.resize(open_.size());
}

TypeGuess::Seen TypeGuess::look(TableBlock& block, size_t file) const {
  Seen seen{.others = std::vector<ColumnSurvey>(open_.size())};
  for (TableRow row; block.next(&row);) {
    if (!RowParser::check_shape(row, source_.columns.size()).ok()) continue;
    if (source_.doubts_header() && names_.repeated_by(row.texts)) continue;
    if (seen.first) {
      for (size_t i = 0; i < open_.size(); ++i) seen.others[i].see(row.texts[open_[i]], file, row.line);
    } else {
      Row& first = seen.first.emplace(Row{file, row.line});
      for (const size_t column : open_) first.fields.emplace_back(row.texts[column]);
    }
  }
  return seen;
}

void TypeGuess::add(const Seen& seen) {
  if (!seen.first) return;
  const Row& row = *seen.first;
  const bool begins_file = first_rows_.empty() || first_rows_.back().file != row.file;
  if (begins_file) first_rows_.push_back(row);
  for (size_t i = 0; i < open_.size(); ++i) {
    all_[i].see(row.fields[i], row.file, row.line);
    all_[i].merge(seen.others[i]);
    if (!begins_file) without_first_rows_[i].see(row.fields[i], row.file, row.line);
    without_first_rows_[i].merge(seen.others[i]);
  }
}

// Words where all other rows have numbers or dates, and no number or date itself.
Status TypeGuess::check_first_row(const Row& row) const {
  const std::string* word = nullptr;
  for (size_t i = 0; i < open_.size(); ++i) {
    // Files of one row have no others to compare with but one another's.
    const bool alone = without_first_rows_[i].count({FieldShape::kText}) == 0 && row.file != 0 &&
                       all_[i].count({FieldShape::kText}) == 1 && all_[i].obstacle() != nullptr;
    if (without_first_rows_[i].type().element == ValueType::kString && !alone) continue;
    const FieldShape shape = shape_of(row.fields[i]);
    if (shape != FieldShape::kText && shape != FieldShape::kEmpty && shape != FieldShape::kMissing) return {};
    if (shape == FieldShape::kText && word == nullptr && row.fields[i].find_first_of("0123456789") == std::string::npos)
      word = &row.fields[i];
  }
  if (word == nullptr) return {};
  const char* remedy = source_.header_kind == ImportSource::Header::kNone ? "leave out --no-header"
                       : row.file == 0 ? "if a title stands above it, give --skip-lines; if it has units, remove it"
                                       : "give the file an option of its own";
  return bad_input(
      "{}:{}: the row looks like a header, since all others have a number, date or boolean in place of "
      "'{}': {}. If it is data, give --trust-header",
      source_.paths[row.file], row.line, excerpt(*word), remedy);
}

std::string TypeGuess::warning(size_t i, bool decimal_commas) const {
  const ColumnSurvey& survey = all_[i];
  const SourceColumn& column = source_.columns[open_[i]];
  if (const auto* obstacle = survey.obstacle())
    return fmt::format("{}:{}: column '{}' is read as strings because of '{}'. {}.", source_.paths[obstacle->file],
                       obstacle->line, column.name, obstacle->text, remedy_for_strings(*obstacle));
  const auto* grouped = survey.find(FieldShape::kFloatOrThousands);
  if (grouped == nullptr || column.type.element != ValueType::kFloat || survey.find(FieldShape::kFloat) != nullptr)
    return "";
  if (!decimal_commas && survey.find(FieldShape::kInteger) == nullptr) return "";
  return fmt::format("{}:{}: '{}' in column '{}' is read as a fraction. If the point separates thousands, remove it.",
                     source_.paths[grouped->file], grouped->line, grouped->text, column.name);
}

Result<std::vector<std::string>> TypeGuess::finish() {
  if (!source_.trust_header)
    for (const Row& row : first_rows_) GRAFT_TRY(check_first_row(row));
  const auto respelled = [](const ColumnSurvey& survey) { return survey.find(FieldShape::kOtherNumber) != nullptr; };
  const bool decimal_commas = source_.text.delimiter == ";" || std::ranges::any_of(all_, respelled);
  std::vector<std::string> warnings;
  for (size_t i = 0; i < open_.size(); ++i) {
    SourceColumn& column = source_.columns[open_[i]];
    column.type = all_[i].type();
    if (column.role == SourceColumn::Role::kId && column.type.element != ValueType::kInteger)
      column.type = {ValueType::kString};  // the ids 1.1 and 1.10 differ
    if (std::string text = warning(i, decimal_commas); !text.empty()) warnings.push_back(std::move(text));
  }
  return warnings;
}

}  // namespace graft::tools
