#include "tools/import/row_parser.h"

#include <algorithm>

#include "graph/catalog/schema_check.h"
#include "tools/formats/bad_input.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

RowParser::RowParser(const ImportSource& source, const IdSpace* starts, const IdSpace* ends)
    : source_(source), starts_(starts), ends_(ends) {
  for (const SourceColumn& column : source.columns) {
    key_of_column_.push_back(std::ranges::find(keys_, column.name) - keys_.begin());
    if (column.stored() && key_of_column_.back() == keys_.size()) keys_.push_back(column.name);
  }
}

Status RowParser::check_shape(const TableRow& row, size_t columns) {
  if (!row.problem.empty()) return bad_input("{}", row.problem);
  size_t fields = row.texts.size() + row.values.size();
  while (fields > columns && !row.texts.empty() && row.texts[fields - 1].empty()) --fields;
  if (fields == columns) return {};
  return bad_input("the row has {} fields instead of {}{}", fields, columns,
                   columns == 1 ? "; if the file begins with a title, give --skip-lines" : "");
}

Result<Value> RowParser::field(const TableRow& in, size_t i, ColumnType type) const {
  // TuGraph's export writes null as "NUL", and points as hexadecimal EWKB.
  if (const auto& declared = source_.columns[i].field; declared && declared->type != "STRING") {
    const bool is_text = !in.texts.empty() || in.values[i].type() == ValueType::kString;
    const std::string_view text = !is_text ? "" : in.texts.empty() ? in.values[i].as_string() : in.texts[i];
    if (text == "NUL") return Value();
    if (declared->type == "POINT" && text.starts_with("01")) return Value::string(text);  // fit_field reads it
  }
  if (in.texts.empty()) return convert_field(in.values[i], type, source_.array_delimiter);
  if (in.texts[i].data() != nullptr) return parse_field(in.texts[i], type, source_.array_delimiter);
  const SourceColumn& column = source_.columns[i];
  const bool required = column.role == SourceColumn::Role::kProperty && column.field && !column.field->optional;
  return required && type.element == ValueType::kString ? Value::string("") : Value();
}

Status RowParser::parse_column(const TableRow& in, size_t i, ImportBatch* batch, Parts* parts) const {
  using enum SourceColumn::Role;
  const SourceColumn& column = source_.columns[i];
  if (column.role == kIgnore) {
    // pandas and R number the rows in a first column without a name. In another one, data would be lost.
    if (i == 0 || !source_.header[i].empty() || in.texts.empty() || in.texts[i].empty()) return {};
    return bad_input("field {} has a value but no name; if the file begins with a title, give --skip-lines", i + 1);
  }
  if (column.role == kLabel) {
    GRAFT_TRY_ASSIGN(const Value labels, field(in, i, {ValueType::kString, ColumnType::Form::kList}));
    if (labels.is_null()) return {};
    for (const Value& label : labels.as_list())
      if (const auto name = without_blanks(label.as_string()); !name.empty()) parts->names.emplace_back(name);
    return {};
  }
  if (column.role == kType) {
    GRAFT_TRY_ASSIGN(const Value type, field(in, i, {ValueType::kString}));
    if (!type.is_null() && !type.as_string().empty()) parts->names.assign(1, std::string(type.as_string()));
    return parts->names.empty() && source_.names.empty() ? bad_input("it is empty") : Status();
  }
  GRAFT_TRY_ASSIGN(Value value, field(in, i, column.type));
  if (value.is_null())
    return column.role != kProperty || (column.field && !column.field->optional) ? bad_input("it is empty") : Status();
  if (column.field) GRAFT_TRY(graph::fit_field(*column.field, &value));
  if (column.role == kId) batch->rows.back().key = id_key(value);
  if (column.is_end()) (column.role == kStart ? parts->start : parts->end) = id_key(value);
  if (!column.stored()) return {};
  Value& property = batch->properties(batch->rows.back())[key_of_column_[i]];
  if (!property.is_null()) return bad_input("another column has a value for this property too");
  property = std::move(value);
  return {};
}

Status RowParser::parse_row(const TableRow& in, ImportBatch* batch, Parts* parts) const {
  GRAFT_TRY(check_shape(in, source_.columns.size()));
  for (size_t i = 0; i < source_.columns.size(); ++i) {
    // Fast path for the most common fields of a large input.
    if (const SourceColumn& column = source_.columns[i];
        column.is_end() && !in.texts.empty() && column.type.element != ValueType::kFloat) {
      if (const auto number = canonical_integer(in.texts[i])) {
        (column.role == SourceColumn::Role::kStart ? parts->start : parts->end) = Value::integer(*number);
        continue;
      }
    }
    if (const Status parsed = parse_column(in, i, batch, parts); !parsed.ok())
      return bad_input("column '{}': {}", source_.header[i], parsed.error().message);
  }
  return {};
}

ImportBatch RowParser::parse(std::unique_ptr<TableBlock> block) const {
  ImportBatch batch{.block = std::move(block), .keys = keys_, .names = {source_.names}};
  std::vector<Value> end_keys;
  for (TableRow in; batch.block->next(&in);) {
    ImportBatch::Row& row = batch.rows.emplace_back();
    row.line = in.line;
    row.source = in.source;
    row.first_value = static_cast<uint32_t>(batch.values.size());
    batch.values.resize(batch.values.size() + keys_.size());
    Parts parts;
    if (const Status parsed = parse_row(in, &batch, &parts); !parsed.ok()) {
      batch.reject(row, parsed.error().message);
      batch.rows.pop_back();
      continue;
    }
    if (!parts.names.empty()) {
      if (source_.nodes()) parts.names.insert(parts.names.end(), source_.names.begin(), source_.names.end());
      row.names = static_cast<uint32_t>(std::ranges::find(batch.names, parts.names) - batch.names.begin());
      if (row.names == batch.names.size()) batch.names.push_back(std::move(parts.names));
    }
    if (source_.nodes()) continue;
    end_keys.push_back(std::move(parts.start));
    end_keys.push_back(std::move(parts.end));
  }
  if (!source_.nodes()) find_ends(end_keys, &batch);
  return batch;
}

// In a loop of its own, so that the cache misses overlap.
void RowParser::find_ends(const std::vector<Value>& keys, ImportBatch* batch) const {
  for (size_t i = 0; i < batch->rows.size(); ++i) {
    ImportBatch::Row& row = batch->rows[i];
    row.start = starts_->find(keys[2 * i]);
    row.end = ends_->find(keys[2 * i + 1]);
    if (row.start == graph::kNoId) batch->reject(row, "there is no start node with the id " + to_text(keys[2 * i]));
    if (row.end == graph::kNoId) batch->reject(row, "there is no end node with the id " + to_text(keys[2 * i + 1]));
  }
  if (!batch->bad.empty()) std::erase_if(batch->rows, [&](const auto& row) { return batch->bad.contains(row.line); });
}

}  // namespace graft::tools
