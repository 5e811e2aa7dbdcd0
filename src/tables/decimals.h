#pragma once

// What becomes of a long decimal, that is, a number whose digits a float does not keep.

#include <map>
#include <string>

#include "base/result.h"
#include "graph/value/value.h"

namespace graft::tools {

enum class DecimalForm : uint8_t { kUnchosen, kFloat, kText };

using LongDecimals = std::map<std::string, std::string>;  // for each column, its first such number

// The choices of --decimals, and the columns that have turned out to need one.
struct Decimals {
  DecimalForm others = DecimalForm::kUnchosen;
  std::map<std::string, DecimalForm> columns;
  LongDecimals unchosen;

  Status choose(const std::string& option);  // [COLUMN=]float|text
  DecimalForm of(const std::string& column) const { return columns.contains(column) ? columns.at(column) : others; }
  // Whether the whole column is text. If `others` says so, that holds only once note() has seen the column.
  bool is_text(const std::string& column) const { return columns.contains(column) && of(column) == DecimalForm::kText; }
  void note(const std::string& column, const std::string& number);
  // Gives a long number list the column's form, and fails if none is chosen. Returns any other value as it is.
  Result<graph::Value> apply(const std::string& column, graph::Value value) const;
};

// Whether nested_field() has left a list of integers and floats, because a float does not keep one of the integers.
// As a whole property, Cypher would store that list as floats.
bool is_long_number_list(const graph::Value& value);
// Returns such a list as floats if that form is chosen, and otherwise as texts.
graph::Value long_number_list_as(DecimalForm form, const graph::Value& list);

// Fails unless `found` is empty, and then names the options for all columns.
Status check_long_decimals(const LongDecimals& found);

}  // namespace graft::tools
