#pragma once

// What the fields of a CSV column look like, and the type that follows from it. Any thread.

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "tools/formats/column_type.h"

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
  // These can only be strings.
  kLongDecimal,  // a float would lose digits
  kCode,         // 007, +49301234, or beyond 64 bits
  kOtherNumber,  // 1,5 or $12
  kOtherDate,    // 31.01.1990
  kMissing,      // NA
  kText,
};

// Stricter than parsing, which takes "2020" for a date and "n" for false.
FieldShape shape_of(std::string_view field);
// Whether the float nearest to a decimal number gives its digits back.
bool float_keeps_digits(std::string_view decimal);

class ColumnSurvey {
 public:
  struct Example {  // the first field of its shape
    FieldShape shape;
    uint64_t count;  // of such fields
    size_t file;
    uint64_t line;
    std::string text;
  };

  // Fields and surveys come in the order of the input.
  void see(std::string_view field, size_t file, uint64_t line);
  void merge(const ColumnSurvey& later);

  // The narrowest type that holds all fields without loss.
  ColumnType type() const;
  // If the type is string, though most fields look like numbers, dates or booleans: the first field that is none.
  const Example* obstacle() const;
  const Example* find(FieldShape shape) const;
  uint64_t count(std::initializer_list<FieldShape> shapes) const;

 private:
  std::vector<Example> examples_;
};

}  // namespace graft::tools
