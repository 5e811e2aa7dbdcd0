#include "tables/row_keys.h"

#include <cmath>

#include "tables/bad_input.h"
#include "tables/column_survey.h"
#include "tables/id_space.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

// UTF-8 never has these bytes, so a key that contains one differs from every text.
constexpr char kOtherTypeMark = '\xFF', kKeyPartMark = '\xFE', kUnmatchedMark = '\xFD';

// In a database, the number 7 equals 7.0, but differs from the text '7'.
Value database_key(const Value& value) {
  if (value.is_null() || value.type() == ValueType::kInteger || value.type() == ValueType::kString) return value;
  if (value.type() == ValueType::kFloat && std::trunc(value.as_float()) == value.as_float() &&
      std::fabs(value.as_float()) < 0x1p63)
    return Value::integer(static_cast<int64_t>(value.as_float()));
  return Value::string(kOtherTypeMark + (value.type() == ValueType::kList ? to_text(value) : field_text(value)));
}

// In files, 7, "7" and "7.0" are one key.
Value file_key(std::string_view text) {
  const std::string_view bare = without_blanks(text);
  if (bare.empty()) return {};
  if (const auto integer = canonical_integer(bare)) return Value::integer(*integer);
  const auto whole = integer_with_point(bare);
  return whole ? Value::integer(*whole) : Value::string(text);
}

const Value* typed_field(const TableRow& row, size_t column) {
  if (row.sparse) column = static_cast<size_t>(std::ranges::find(row.columns, column) - row.columns.begin());
  return column < row.values.size() ? &row.values[column] : nullptr;
}

Value file_key(const Value& value) {
  if (value.type() == ValueType::kFloat && std::isnan(value.as_float())) return {};  // pandas' missing value
  if (value.type() == ValueType::kMap || value.type() == ValueType::kList) return Value::string(to_text(value));
  return value.type() == ValueType::kString ? file_key(value.as_string()) : id_key(value);
}

Value key_of_field(const ImportSource& source, const TableRow& row, size_t column) {
  if (source.format == TableFormat::kDatabase) return database_key(row.values[column]);
  if (!row.texts.empty()) return file_key(source.trim_strings ? without_blanks(row.texts[column]) : row.texts[column]);
  const Value* value = typed_field(row, column);
  return value == nullptr ? Value() : file_key(*value);
}

// Returns null unless the field is a list.
Value keys_of_list_field(const ImportSource& source, const TableRow& row, size_t column) {
  const ColumnType type = source.columns[column].type;
  Value list;
  if (row.texts.empty()) {
    if (const Value* value = typed_field(row, column)) list = *value;
  } else if (type.form == ColumnType::Form::kSingle) {
    list = items_of_text(row.texts[column]);
  } else if (const Result<Value> items = parse_field(row.texts[column], type, source.array_delimiter); items.ok()) {
    list = *items;
  }
  if (list.type() != ValueType::kList) return {};
  if (source.format != TableFormat::kDatabase) return keys_of_items(list);
  graph::List keys;
  for (const Value& item : list.items()) keys.push_back(database_key(item));
  return Value::list(std::move(keys));
}

Value key_of_fields(const ImportSource& source, const TableRow& row, const std::vector<size_t>& columns) {
  if (columns.size() == 1) return key_of_field(source, row, columns.front());
  std::string joined;
  for (const size_t column : columns) {
    const Value part = key_of_field(source, row, column);
    if (part.is_null()) return {};
    if (!joined.empty()) joined += kKeyPartMark;
    if (part.type() == ValueType::kInteger) joined += std::to_string(part.as_integer());
    else joined.append("'").append(part.as_string()).append("'");
  }
  return Value::string(joined);
}

}  // namespace

void append_row_keys(const ImportSource& source, const TableRow& row, std::vector<Value>* keys) {
  for (const SourceKey& key : source.mapping.keys)
    if (key.name.kind == IndexName::Kind::kColumns) keys->push_back(key_of_fields(source, row, key.columns));
  for (const SourceReference& reference : source.mapping.references) {
    Value& key = keys->emplace_back();
    if (reference.columns.size() == 1) key = keys_of_list_field(source, row, reference.columns.front());
    if (!key.is_null()) continue;
    key = key_of_fields(source, row, reference.columns);
    if (key.is_null() || reference.matched_columns.empty()) continue;
    const Value matched = key_of_fields(source, row, reference.matched_columns);
    key = matched.is_null() ? Value::string(kUnmatchedMark + field_text(key)) : matched;
  }
}

Value items_of_text(std::string_view text) {
  using enum FieldShape;
  if (!text.starts_with('[') && !text.starts_with('{')) return {};
  const FieldShape shape = shape_of(text);
  const auto items = split_bracketed_list(text);
  if (!items || shape == kText) return {};
  graph::List texts;
  for (const ListItem& item : *items) {
    if (valid_utf8_bytes(item.text) != item.text.size()) return {};
    texts.push_back(Value::string(item.text));
  }
  return Value::list(std::move(texts));
}

Value keys_of_items(const Value& list) {
  graph::List keys;
  for (const Value& item : list.items())
    if (Value key = file_key(item); !key.is_null()) keys.push_back(std::move(key));
  return Value::list(std::move(keys));
}

std::string describe_row_key(const Value& key) {
  std::string text;
  for (const char c : field_text(key)) {
    if (c == kKeyPartMark) text += ", ";
    else if (c != kOtherTypeMark && c != kUnmatchedMark) text += c;
  }
  return fmt::format("({})", excerpt(text));
}

}  // namespace graft::tools
