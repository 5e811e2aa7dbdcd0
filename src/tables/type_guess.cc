#include "tables/type_guess.h"

#include <algorithm>

#include "tables/bad_input.h"
#include "tables/row_parser.h"
#include "tables/type_warning.h"

namespace graft::tools {

using graph::ValueType;

namespace {

// Under Neo4j's headers, a column without a type holds strings. Returns whether the column may hold lists instead.
bool may_hold_lists(const ImportSource& source, size_t column) {
  const std::vector<std::string>& values = source.sample.columns[column];
  if (source.columns[column].role != SourceColumn::Role::kProperty || (values.empty() && !source.of_apoc)) return false;
  return std::ranges::all_of(values, [](const std::string& value) { return value.starts_with('['); });
}

}  // namespace

TypeGuess::TypeGuess(ImportSource& source)
    : source_(source),
      names_(source.header),
      counts_rows_(source.header.front().empty() && source.columns.front().role == SourceColumn::Role::kProperty) {
  for (size_t i = 0; i < source.columns.size(); ++i)
    if (source.columns[i].stored() && !source.columns[i].type.declared() &&
        (source.plain || may_hold_lists(source, i) || source.columns[i].stored_type.declared() ||
         (i == 0 && counts_rows_)))
      open_.push_back(i);
  all_.resize(open_.size());
  without_first_rows_.resize(open_.size());
}

TypeGuess::Seen TypeGuess::look(TableBlock& block, size_t file) const {
  Seen seen{.others = std::vector<ColumnSurvey>(open_.size())};
  for (TableRow row; block.next(&row);) {
    if (!RowParser::check_shape(row, source_.columns.size()).ok()) continue;
    if (source_.doubts_header() && names_.repeated_by(row.texts)) continue;
    if (source_.header.front().empty()) {
      const int64_t number = canonical_integer(without_blanks(row.texts.front())).value_or(-1);
      if (!seen.first && number >= 0) seen.count.emplace(number, number);
      else if (seen.count && number > 0 && number - 1 == seen.count->second) seen.count->second = number;
      else seen.count.reset();
    }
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
  const auto [first, last] = seen.count.value_or(std::pair(-1, -1));
  counts_rows_ = counts_rows_ && first >= 0 && (first - 1 == last_count_ || (begins_file && first <= 1));
  last_count_ = last;
  for (size_t i = 0; i < open_.size(); ++i) {
    all_[i].see(row.fields[i], row.file, row.line);
    all_[i].merge(seen.others[i]);
    if (!begins_file) without_first_rows_[i].see(row.fields[i], row.file, row.line);
    without_first_rows_[i].merge(seen.others[i]);
  }
}

// Fails if the row looks like a header: it has no number or date, but words where all other rows have numbers or dates.
Status TypeGuess::check_first_row(const Row& row) const {
  const std::string* word = nullptr;
  for (size_t i = 0; i < open_.size(); ++i) {
    // A file with a single row can only be compared with the first rows of the other files.
    const bool alone = without_first_rows_[i].count({FieldShape::kText}) == 0 && row.file != 0 &&
                       all_[i].count({FieldShape::kText}) == 1 && all_[i].obstacle() != nullptr;
    const ColumnType type = without_first_rows_[i].type();
    if ((type.element == ValueType::kString || type.form == ColumnType::Form::kBracketed) && !alone) continue;
    const FieldShape shape = shape_of(row.fields[i]);
    const bool missing = shape == FieldShape::kEmpty || shape == FieldShape::kMissing || shape == FieldShape::kNullWord;
    if (shape != FieldShape::kText && !missing) return {};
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

// Returns a warning, or nothing.
std::string TypeGuess::settle_lists(SourceColumn* column, const ColumnSurvey& survey) const {
  const bool lists = survey.type().form == ColumnType::Form::kBracketed;
  if (lists && source_.of_apoc) column->type = survey.type();
  const bool bracketed = lists || survey.count({FieldShape::kStringList, FieldShape::kIntegerList,
                                                FieldShape::kFloatList, FieldShape::kOtherList}) != 0;
  if (!bracketed || column->type.declared()) return "";
  return fmt::format("{0}: column '{1}' has no type, and is read as strings. For lists, write {1}:list in the header.",
                     source_.paths.front(), column->name);
}

// Returns whether the column has only numbers, and a float could change one of them.
bool TypeGuess::settle_decimals(SourceColumn* column, const ColumnSurvey& survey, bool decimal_commas) const {
  const ColumnSurvey::Example* number = survey.doubtful_decimal(decimal_commas);
  if (column->role == SourceColumn::Role::kId || !survey.has_only_numbers()) return false;
  if (number != nullptr) source_.decimals.note(column->name, number->text);
  else if (!source_.decimals.is_text(column->name)) return false;
  column->type = {source_.decimals.of(column->name) == DecimalForm::kFloat ? ValueType::kFloat : ValueType::kString};
  return true;
}

Result<std::vector<std::string>> TypeGuess::finish() {
  if (source_.plain && !source_.trust_header)
    for (const Row& row : first_rows_) GRAFT_TRY(check_first_row(row));
  const auto respelled = [](const ColumnSurvey& survey) { return survey.find(FieldShape::kOtherNumber) != nullptr; };
  const bool decimal_commas = source_.text.delimiter == ";" || std::ranges::any_of(all_, respelled);
  std::vector<std::string> warnings;
  for (size_t i = 0; i < open_.size(); ++i) {
    SourceColumn& column = source_.columns[open_[i]];
    if (open_[i] == 0 && counts_rows_) {
      column = {SourceColumn::Role::kIgnore};
      continue;
    }
    const bool is_adopted = column.stored_type.declared();
    const bool may_be_float = is_adopted ? column.stored_type.element != ValueType::kString : source_.plain;
    if ((may_be_float && settle_decimals(&column, all_[i], decimal_commas)) || is_adopted) continue;
    if (source_.plain) column.type = column.role == SourceColumn::Role::kId ? all_[i].id_type() : all_[i].type();
    std::string text =
        source_.plain ? type_warning(all_[i], column.name, column.type, source_.paths) : settle_lists(&column, all_[i]);
    if (!text.empty()) warnings.push_back(std::move(text));
  }
  return warnings;
}

}  // namespace graft::tools
