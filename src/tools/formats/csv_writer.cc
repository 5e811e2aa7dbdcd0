#include <algorithm>
#include <charconv>

#include "tables/bad_input.h"
#include "tools/formats/table_files.h"

namespace graft::tools {
namespace {

// Source: OWASP, "CSV Injection". A number with a sign is harmless.
bool is_spreadsheet_formula(std::string_view cell) {
  const size_t first = cell.find_first_not_of(" \t\r\n");
  if (first == cell.npos || first + 1 == cell.size()) return false;
  if (cell[first] != '+' && cell[first] != '-') return cell[first] == '=' || cell[first] == '@';
  const std::string_view digits = cell.substr(first + 1);
  double number = 0;
  return digits[0] < '0' || digits[0] > '9' ||
         std::from_chars(digits.data(), digits.data() + digits.size(), number).ptr != digits.data() + digits.size();
}

void append_csv_cell(std::string text, Formulas* formulas, std::string* out) {
  if (is_spreadsheet_formula(text)) {
    if (formulas->count++ == 0) formulas->first = excerpt(text);
    if (formulas->escape) text.insert(0, 1, '\'');
  }
  append_csv_field(text, out);
}

class CsvTableWriter final : public TableWriter {
 public:
  CsvTableWriter(OutputFile file, std::vector<TableColumn> columns, Formulas* formulas)
      : file_(std::move(file)), columns_(std::move(columns)), formulas_(formulas) {}

  Status write(std::span<const graph::Value> row) override {
    line_.clear();
    for (size_t i = 0; i < row.size(); ++i) {
      if (!row[i].is_null()) {
        std::string text;
        if (columns_[i].type.form == ColumnType::Form::kJson) append_json_value(row[i], &text);
        else text = field_text(row[i]);
        append_csv_cell(std::move(text), formulas_, &line_);
      }
      line_ += i + 1 < row.size() ? ',' : '\n';
    }
    return file_.write(line_);
  }
  Status close() override { return file_.close(); }

 private:
  OutputFile file_;
  const std::vector<TableColumn> columns_;
  Formulas* const formulas_;
  std::string line_;
};

}  // namespace

Result<std::unique_ptr<TableWriter>> write_csv(OutputFile file, std::vector<TableColumn> columns, Formulas* formulas) {
  std::string header(formulas->escape ? kByteOrderMark : "");
  for (const TableColumn& column : columns) {
    append_csv_cell(column.name, formulas, &header);
    header += &column == &columns.back() ? '\n' : ',';
  }
  GRAFT_TRY(file.write(header));
  return {std::make_unique<CsvTableWriter>(std::move(file), std::move(columns), formulas)};
}

void append_csv_field(std::string_view text, std::string* out) {
  const auto special = [](char c) { return c == ',' || c == '"' || c == '\n' || c == '\r'; };
  if (!text.empty() && without_blanks(text).size() == text.size() && std::ranges::none_of(text, special)) {
    *out += text;
    return;
  }
  *out += '"';
  for (char c : text) out->append(c == '"' ? 2 : 1, c);
  *out += '"';
}

}  // namespace graft::tools
