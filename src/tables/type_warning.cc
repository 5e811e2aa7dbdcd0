#include "tables/type_warning.h"

#include <fmt/core.h>

namespace graft::tools {
namespace {

std::string remedy_for_strings(const ColumnSurvey::Example& obstacle) {
  using enum FieldShape;
  switch (obstacle.shape) {
    case kNullWord:
    case kMissing: return fmt::format("If that means no value, give --null '{}'", obstacle.text);
    case kOtherNumber: return "For numbers, write them as 1234.5";
    case kOtherDate: return "For dates, write them as 1990-01-31";
    case kIntegerList:
    case kFloatList:
    case kBooleanList:
    case kStringList:
    case kBraced:
    case kOtherList: return "For lists, which hold one type and no nulls or lists, write NAME:list in the header";
    case kText: return "If the column holds codes, write NAME:string in the header. Otherwise correct that value";
    default: return "That keeps it as written; for another type, write NAME:TYPE in the header";
  }
}

}  // namespace

std::string type_warning(const ColumnSurvey& survey, const std::string& column, ColumnType type,
                         std::span<const std::string> paths) {
  const auto place = [&](const ColumnSurvey::Example* at) { return fmt::format("{}:{}", paths[at->file], at->line); };
  const bool strings = type == ColumnType{graph::ValueType::kString};
  const bool floats = type == ColumnType{graph::ValueType::kFloat};
  if (const auto* obstacle = survey.obstacle())
    return fmt::format("{}: column '{}' is read as strings because of '{}'. {}.", place(obstacle), column,
                       obstacle->text, remedy_for_strings(*obstacle));
  if (const auto* word = survey.find(FieldShape::kNullWord))
    return fmt::format("{}: '{}' in column '{}' is kept as text. {}.", place(word), word->text, column,
                       remedy_for_strings(*word));
  if (const auto* letter = survey.boolean_letter())
    return fmt::format("{0}: '{1}' in column '{2}' is kept as text. For booleans, write {2}:boolean.", place(letter),
                       letter->text, column);
  const auto* zero = survey.meaningful_zero();
  if (zero != nullptr && strings && survey.type() == type && survey.find(FieldShape::kText) == nullptr)
    return fmt::format(
        "{0}: column '{1}' is read as strings, so that '{2}' keeps its zero. For numbers, write {1}:float.",
        place(zero), column, zero->text);
  if (zero != nullptr && floats)
    return fmt::format("{0}: '{1}' in column '{2}' is read as a number. If its last zero counts, write {2}:string.",
                       place(zero), zero->text, column);
  return "";
}

}  // namespace graft::tools
