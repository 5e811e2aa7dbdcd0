#include "tables/decimals.h"

#include "tables/bad_input.h"

namespace graft::tools {

Status Decimals::choose(const std::string& option) {
  const size_t equals = option.rfind('=');
  const std::string word = option.substr(equals + 1);
  if (word != "float" && word != "text") return bad_input("--decimals takes float, text, COLUMN=float or COLUMN=text");
  DecimalForm& form = equals == std::string::npos ? others : columns[option.substr(0, equals)];
  form = word == "float" ? DecimalForm::kFloat : DecimalForm::kText;
  return {};
}

void Decimals::note(const std::string& column, const std::string& number) {
  if (of(column) == DecimalForm::kUnchosen) unchosen.emplace(column, number);
  else columns.emplace(column, others);
}

Status check_long_decimals(const LongDecimals& found) {
  if (found.empty()) return {};
  std::string columns;
  for (const auto& [column, number] : found)
    columns += fmt::format("{}{} in '{}'", columns.empty() ? "" : ", ", excerpt(number), excerpt(column));
  return bad_input(
      "a float may not keep the digits of {}. To store such columns as strings, give --decimals text; for floats, give "
      "--decimals float. To choose for one column, write --decimals {}=text",
      columns, found.begin()->first);
}

}  // namespace graft::tools
