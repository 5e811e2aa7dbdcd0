#include "tables/decimals.h"

#include <algorithm>

#include "graph/value/nested_value.h"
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

bool is_long_number_list(const graph::Value& value) {
  return value.type() == graph::ValueType::kList && graph::is_nested(value) &&
         std::ranges::all_of(value.items(), &graph::Value::is_number);
}

graph::Value long_number_list_as(DecimalForm form, const graph::Value& list) {
  graph::List items;
  for (const graph::Value& item : list.items())
    items.push_back(form == DecimalForm::kFloat ? graph::Value::floating(item.as_number())
                                                : graph::Value::string(to_text(item)));
  return graph::Value::list(std::move(items));
}

Result<graph::Value> Decimals::apply(const std::string& column, graph::Value value) const {
  if (!is_long_number_list(value)) return value;
  if (of(column) == DecimalForm::kUnchosen) return check_long_decimals({{column, to_text(value)}}).error();
  return long_number_list_as(of(column), value);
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
