#pragma once

// Classifies the fields of a CSV column by their shape, and infers the column's type. Any thread.

#include <bitset>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "tables/bracketed_list.h"
#include "tables/column_type.h"

namespace graft::tools {

enum class FieldShape : uint8_t {
  kEmpty,
  kInteger,
  kLongInteger,  // no float holds it exactly
  kFloat,
  kFloatOrThousands,  // 1.234
  kBoolean,
  kDate,
  kLocalDateTime,
  kDateTime,
  kEmptyList,
  kIntegerList,
  kFloatList,
  kBooleanList,
  kStringList,
  kBraced,       // {word}: counts as a list only if the column has other lists
  kEmptyBraces,  // the same
  // These can only be strings.
  kOtherList,    // [a, b], [1, "a"] or [[1], [2]]
  kLongDecimal,  // a float would lose digits
  kCode,         // 007, +49301234, or beyond 64 bits
  kOtherNumber,  // 1,5 or $12
  kOtherDate,    // 31.01.1990
  kMissing,      // NA
  kNullWord,     // NULL: unlike NA, hardly ever a text
  kText,
};

// Stricter than parsing, which takes "2020" for a date and "n" for false.
FieldShape shape_of(std::string_view field);
// Whether a decimal number survives the conversion to a float and back without losing digits.
bool float_keeps_digits(std::string_view decimal);
// The narrowest type that holds all of the items.
graph::ValueType element_type(const std::vector<ListItem>& items);

class ColumnSurvey {
 public:
  struct Example {  // the first field that has a given shape
    FieldShape shape;
    uint64_t count;  // the number of fields with that shape
    size_t file;
    uint64_t line;
    std::string text;
  };

  // Fields and surveys come in the order of the input.
  void see(std::string_view field, size_t file, uint64_t line);
  void merge(const ColumnSurvey& later);

  // The narrowest type that holds all fields without loss.
  ColumnType type() const;
  ColumnType id_type() const;  // integer or string: the ids 1.1 and 1.10 differ
  // If the type is string although most fields look like numbers, dates, booleans or lists, returns the first field
  // that rules out that type. Otherwise returns null.
  const Example* obstacle() const;
  // Returns the first number with a trailing zero, such as 3.10, if other numbers have fewer decimals. The zero is then
  // not padding, and may be significant, as in a version number.
  const Example* meaningful_zero() const;
  // Returns the first field if the column has only t and f, as PostgreSQL and R write booleans.
  const Example* boolean_letter() const;
  bool has_only_numbers() const;
  // Returns the first number that a float would round, or else one such as 1.234 whose point may separate thousands.
  // `decimal_commas`: the file appears to write numbers with decimal commas.
  const Example* doubtful_decimal(bool decimal_commas) const;
  const Example* find(FieldShape shape) const;
  uint64_t count(std::initializer_list<FieldShape> shapes) const;

 private:
  void see_decimals(std::string_view number, size_t file, uint64_t line);
  bool holds_versions() const;

  std::vector<Example> examples_;
  uint64_t boolean_letters_ = 0;
  // Statistics about the fields that are floats.
  size_t fewest_decimals_ = SIZE_MAX, most_decimals_ = 0;
  bool all_whole_ = true;
  std::optional<Example> padded_;                  // the first whose fraction ends in a zero, and is not zero
  std::bitset<1000> tenths_, tenths_with_a_zero_;  // 3.1 and 3.10 are bit 31
};

}  // namespace graft::tools
