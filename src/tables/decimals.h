#pragma once

// What becomes of a long decimal, that is, a number whose digits a float does not keep.

#include <map>
#include <string>

#include "base/result.h"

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
};

// Fails unless `found` is empty, and then names the options for all columns.
Status check_long_decimals(const LongDecimals& found);

}  // namespace graft::tools
