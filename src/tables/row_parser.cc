#include "tables/row_parser.h"

#include <algorithm>
#include <cmath>

#include "base/work_meter.h"
#include "graph/catalog/schema_check.h"
#include "tables/bad_input.h"
#include "tables/bracketed_list.h"
#include "tables/column_survey.h"
#include "tables/json_text.h"
#include "tables/progress.h"
#include "tables/row_keys.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

// As point() does: latitudes end at the poles, and longitudes wrap around.
Status fit_points_to_globe(Value* value) {
  constexpr uint32_t kWgs84 = 4326, kWgs84WithHeight = 4979;
  if (value->type() == ValueType::kList) {
    graph::List points = value->as_list();
    for (Value& point : points) GRAFT_TRY(fit_points_to_globe(&point));
    *value = Value::list(std::move(points));
    return {};
  }
  if (value->type() != ValueType::kPoint) return {};  // EWKB, still as text
  graph::Point point = value->as_point();
  if (!std::isfinite(point.x) || !std::isfinite(point.y) || !std::isfinite(point.z))
    return bad_input("the coordinates of a point must be finite");
  if (point.srid != kWgs84 && point.srid != kWgs84WithHeight) return {};
  if (std::fabs(point.y) > 90) return bad_input("the latitude {} is not between -90 and 90", point.y);
  if (std::fabs(point.x) > 180) point.x = std::remainder(point.x, 360.0);
  *value = Value::point(point);
  return {};
}

// pandas and R number the rows in a first column without a name. Anything else in such a column would be lost.
Status check_unnamed_field(size_t column, std::string_view text) {
  text = without_blanks(text);
  if (text.empty() || (column == 0 && canonical_integer(text))) return {};
  return bad_input(
      "field {} has a value but no name: name its column; if the file begins with a title, give --skip-lines",
      column + 1);
}

// ["a","b"] where the header promises a;b. In an export that is a list of one such text.
bool is_list_of_strings(std::string_view text, const ImportSource& source) {
  if (!text.starts_with('[') || source.header_kind == ImportSource::Header::kExported) return false;
  const auto items = split_bracketed_list(text);
  return items && std::ranges::all_of(*items, &ListItem::quoted);
}

// The type of the stored property must not cost a whole number a digit, as it would in 01067 or +4930.
Status check_digits_are_kept(std::string_view text, ColumnType stored, const std::string& column) {
  const bool is_float = stored == ColumnType{ValueType::kFloat};
  if (!is_float && stored != ColumnType{ValueType::kInteger}) return {};
  const std::string_view digits = text.starts_with('+') || text.starts_with('-') ? text.substr(1) : text;
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string_view::npos) return {};
  const bool has_prefix = text.starts_with('+') || (digits.size() > 1 && digits.starts_with('0'));
  if (!has_prefix && (!is_float || float_keeps_digits(digits))) return {};
  return bad_input("the stored values are numbers, and {0} would change as one. Declare the type, as in {1}:string",
                   excerpt(text), column);
}

}  // namespace

void reject_duplicate_ids(const SourceColumn& id, IdSpace* space, ImportBatch* batch) {
  std::erase_if(batch->rows, [&](const ImportBatch::Row& row) {
    const bool taken = space->find(row.key) != graph::kNoId;
    if (!taken) space->set(row.key, 0);
    else
      batch->reject(row, fmt::format("another node has the id {}{}", to_text(row.key),
                                     id.name.empty() ? "" : fmt::format(" in '{}'", id.name)));
    return taken;
  });
}

RowParser::RowParser(const ImportSource& source, const std::string& path)
    : source_(source), names_(source.header), key_of_column_(source.columns.size()) {
  std::vector<std::string> keys;
  std::map<std::string_view, uint32_t> places;
  const auto add_key = [&](const std::string& name) {
    const auto [place, is_new] = places.try_emplace(name, static_cast<uint32_t>(keys.size()));
    if (is_new) keys.push_back(name);
    key_is_shared_.resize(keys.size());
    key_is_shared_[place->second] = !is_new;
    return place->second;
  };
  for (size_t i = 0; i < source.columns.size(); ++i) {
    const SourceColumn& column = source.columns[i];
    if (column.stored()) key_of_column_[i] = add_key(column.name);
    if (column.role != SourceColumn::Role::kProperty || column.field) required_.push_back(i);
  }
  if (const auto partition = source.partitions.find(path); partition != source.partitions.end())
    for (const auto& [key, value] : partition->second)
      if (!places.contains(key)) partition_.emplace_back(add_key(key), value);
  keys_ = std::make_shared<const std::vector<std::string>>(std::move(keys));
}

Status RowParser::check_shape(const TableRow& row, size_t columns) {
  if (!row.problem.empty()) return bad_input("{}", row.problem);
  size_t fields = row.texts.size() + row.values.size();
  while (fields > columns && !row.texts.empty() && row.texts[fields - 1].empty()) --fields;
  if (row.sparse || (fields == columns && columns > 1)) return {};
  const bool mixed = !row.texts.empty() && row.source.find('"') == std::string_view::npos &&
                     row.source.substr(0, row.source.find_last_not_of('\r')).find('\r') != std::string_view::npos;
  if (mixed) return bad_input("the line ends are mixed: the first is LF, but CR divides this row");
  if (fields == columns) return {};
  return bad_input("the row has {} instead of {}{}", counted(fields, "field"), columns,
                   columns == 1 ? "; if the file begins with a title, give --skip-lines" : "");
}

// For JSON with a long decimal.
Result<Value> RowParser::convert_json_text(std::string_view text, const SourceColumn& column, ColumnType type) const {
  const DecimalForm form = source_.decimals.of(column.name);
  if (form == DecimalForm::kUnchosen)
    return check_long_decimals({{column.name, std::string(first_rounded_number(text))}}).error();
  return parse_field(form == DecimalForm::kText ? with_rounded_numbers_quoted(text) : text, type, kArrayDelimiter);
}

Result<Value> RowParser::convert(const Field& field, ColumnType type) const {
  const SourceColumn& column = source_.columns[field.column];
  const bool is_string = field.value != nullptr && field.value->type() == ValueType::kString;
  const std::string_view text = is_string ? field.value->as_string() : field.text;
  // TuGraph's export writes null as "NUL", except in CSV, and points as hexadecimal EWKB.
  if (const auto& declared = column.field) {
    if (text == "NUL" && (declared->type != "STRING" || (is_string && declared->optional))) return Value();
    if (declared->type == "POINT" && text.starts_with("01")) return Value::string(text);  // fit_field reads it
  }
  const bool empty_is_null = source_.ignore_empty_strings || (column.is_end() && source_.mapping.optional_ends);
  if (empty_is_null && text.empty() && (is_string || field.value == nullptr)) return Value();
  if (column.role == SourceColumn::Role::kId && source_.plain && type.element == ValueType::kInteger)
    if (const auto integer = integer_with_point(without_blanks(text))) return Value::integer(*integer);
  if (type == column.stored_type && column.role == SourceColumn::Role::kProperty) {
    const bool is_integer = field.value != nullptr && field.value->type() == ValueType::kInteger;
    GRAFT_TRY(check_digits_are_kept(is_integer ? to_text(*field.value) : without_blanks(text), type, column.name));
  }
  if (type == column.stored_type && type == ColumnType{ValueType::kInteger}) {
    // The stored numbers may all be whole by chance, so a fraction is no error.
    const Result<Value> number =
        field.value != nullptr && !is_string ? *field.value : parse_field(text, {ValueType::kFloat}, kArrayDelimiter);
    if (number.ok() && number->type() == ValueType::kFloat &&
        (field.value != nullptr ? !is_string : text.find('.') != text.npos))
      return id_key(*number).type() == ValueType::kInteger ? id_key(*number) : *number;
  }
  if (type == ColumnType{ValueType::kString, ColumnType::Form::kList} && is_list_of_strings(text, source_))
    type.form = ColumnType::Form::kBracketed;
  if (source_.nested && column.role == SourceColumn::Role::kProperty) {
    if (type.form == ColumnType::Form::kJson) type.form = ColumnType::Form::kNested;
    if (!type.declared() && field.value != nullptr && !is_string) return nested_field(*field.value);
  }
  if (type.form == ColumnType::Form::kJson || type.form == ColumnType::Form::kNested)
    if (!first_rounded_number(text).empty()) return convert_json_text(text, column, type);
  if (field.value != nullptr) return convert_field(*field.value, type, source_.array_delimiter);
  if (field.text.data() != nullptr && column.parse != nullptr) return column.parse(field.text);
  if (field.text.data() != nullptr) return parse_field(field.text, type, source_.array_delimiter);
  const bool required = column.role == SourceColumn::Role::kProperty && column.field && !column.field->optional;
  return required && type.element == ValueType::kString ? Value::string("") : Value();
}

Status RowParser::parse_names(const Field& field, Parts* parts) const {
  if (source_.columns[field.column].role == SourceColumn::Role::kLabel) {
    GRAFT_TRY_ASSIGN(const Value labels, convert(field, {ValueType::kString, ColumnType::Form::kList}));
    if (labels.is_null()) return {};
    for (const Value& label : labels.as_list())
      if (const auto name = without_blanks(label.as_string()); !name.empty()) parts->names.emplace_back(name);
    return {};
  }
  GRAFT_TRY_ASSIGN(const Value type, convert(field, {ValueType::kString}));
  const std::string_view name = type.is_null() ? "" : without_blanks(type.as_string());
  if (!name.empty()) parts->names.assign(1, std::string(name));
  return parts->names.empty() && source_.names.empty() ? bad_input("it is empty") : Status();
}

Status RowParser::parse_column(const Field& field, ImportBatch* batch, Parts* parts) const {
  using enum SourceColumn::Role;
  const SourceColumn& column = source_.columns[field.column];
  if (column.role == kIgnore) {
    if (!source_.header[field.column].empty()) return {};
    if (field.value == nullptr || field.value->is_null()) return check_unnamed_field(field.column, field.text);
    return check_unnamed_field(field.column, to_text(*field.value));
  }
  if (column.role == kLabel || column.role == kType) return parse_names(field, parts);
  GRAFT_TRY_ASSIGN(Value value, convert(field, column.type));
  if (value.is_null() && column.is_end() && source_.mapping.optional_ends) return {};
  if (value.is_null())
    return column.role != kProperty || (column.field && !column.field->optional) ? bad_input("it is empty") : Status();
  if (value.type() == ValueType::kList) {
    GRAFT_TRY_ASSIGN(value, source_.decimals.apply(column.name, std::move(value)));
  }
  if (column.type.element == ValueType::kPoint && source_.header_kind != ImportSource::Header::kExported)
    GRAFT_TRY(fit_points_to_globe(&value));
  if (column.field) GRAFT_TRY(graph::fit_field(*column.field, &value));
  if (column.role == kId) batch->rows.back().key = id_key(value);
  if (column.is_end()) {
    if (source_.plain && field.value == nullptr && !column.type.declared())
      if (Value items = items_of_text(field.text); !items.is_null()) value = std::move(items);
    const bool is_list = value.type() == ValueType::kList;
    (column.role == kStart ? parts->start : parts->end) = is_list ? keys_of_items(value) : id_key(value);
    if (field.value != nullptr && column_type_of(value).element == ValueType::kString &&
        (!is_list || value.list_size() != 0))
      (column.role == kStart ? batch->text_starts : batch->text_ends) = true;
  }
  if (!column.stored()) return {};
  const uint32_t key = key_of_column_[field.column];
  if (key_is_shared_[key] &&
      std::ranges::count(std::span(batch->value_keys).subspan(batch->rows.back().first_value), key) != 0)
    return bad_input("another column has a value for this property too");
  batch->values.push_back(std::move(value));
  batch->value_keys.push_back(key);
  return {};
}

Status RowParser::parse_row(const TableRow& in, ImportBatch* batch, Parts* parts) const {
  if (Status shape = check_shape(in, source_.columns.size()); !shape.ok()) {
    if (in.texts.size() != 1 || !in.problem.empty()) return shape;
    return bad_input("{}, since it lacks the delimiter '{}': check --delimiter", shape.error().message,
                     source_.text.delimiter);
  }
  if (source_.format == TableFormat::kDatabase) {  // the reader has converted and checked the values
    for (size_t i = 0; i < in.values.size(); ++i) {
      if (in.values[i].is_null() || !source_.columns[i].stored()) continue;
      batch->values.push_back(in.values[i]);
      batch->value_keys.push_back(key_of_column_[i]);
    }
    return {};
  }
  if (source_.doubts_header() && names_.repeated_by(in.texts))
    return bad_input("the row repeats the header (if it is data, give --trust-header)");
  const auto parse = [&](const Field& field) {
    const Status parsed = parse_column(field, batch, parts);
    return parsed.ok() ? parsed : bad_input("column '{}': {}", source_.header[field.column], parsed.error().message);
  };
  for (size_t i = 0; i < in.values.size(); ++i) GRAFT_TRY(parse({in.sparse ? in.columns[i] : i, {}, &in.values[i]}));
  if (in.sparse) {
    const Value missing;
    for (const size_t column : required_)
      if (!std::ranges::binary_search(in.columns, column)) GRAFT_TRY(parse({column, {}, &missing}));
  }
  for (size_t i = 0; i < std::min(in.texts.size(), source_.columns.size()); ++i) {
    // Fast path for the most common fields of a large input.
    if (const SourceColumn& column = source_.columns[i]; column.is_end() && column.type.element != ValueType::kFloat) {
      if (const auto number = canonical_integer(in.texts[i])) {
        (column.role == SourceColumn::Role::kStart ? parts->start : parts->end) = Value::integer(*number);
        continue;
      }
    }
    GRAFT_TRY(parse({i, source_.trim_strings ? without_blanks(in.texts[i]) : in.texts[i]}));
  }
  for (const auto& [key, value] : partition_) {
    batch->values.push_back(value);
    batch->value_keys.push_back(key);
  }
  return {};
}

// Gives the batch's last row its ends. A list as an end gives a row for each item.
void RowParser::add_ends(Parts parts, uint32_t* place, ImportBatch* batch) {
  if (parts.start.type() != ValueType::kList && parts.end.type() != ValueType::kList) {
    batch->row_keys.push_back(std::move(parts.start));
    batch->row_keys.push_back(std::move(parts.end));
    return;
  }
  const ImportBatch::Row whole = batch->rows.back();
  batch->rows.pop_back();
  const auto items = [](const Value& end) { return end.type() == ValueType::kList ? end.items() : std::span(&end, 1); };
  if (items(parts.start).empty() || items(parts.end).empty()) ++batch->without_end;
  for (const Value& start : items(parts.start)) {
    for (const Value& end : items(parts.end)) {
      WorkMeter::room_for(sizeof whole + (2 + whole.value_count) * sizeof(Value));
      ImportBatch::Row& row = batch->rows.emplace_back(whole);
      row.place = (*place)++;
      row.first_key = static_cast<uint32_t>(batch->row_keys.size());
      batch->row_keys.insert(batch->row_keys.end(), {start, end});
      row.first_value = static_cast<uint32_t>(batch->values.size());  // a sink may take a row's values
      for (size_t at = whole.first_value; at < whole.first_value + whole.value_count; ++at) {
        batch->values.push_back(batch->values[at]);
        batch->value_keys.push_back(batch->value_keys[at]);
      }
    }
  }
}

ImportBatch RowParser::parse(std::unique_ptr<TableBlock> block) const {
  ImportBatch batch{.block = std::move(block), .keys = keys_, .names = {source_.names}};
  batch.has_true_nulls = source_.format == TableFormat::kDatabase;
  std::map<std::vector<std::string>, uint32_t> name_places{{source_.names, 0}};
  uint32_t place = 0;
  for (TableRow in; batch.block->next(&in);) {
    WorkMeter::steps(in.source.size());  // inside a server, this applies the statement's limits
    ImportBatch::Row& row = batch.rows.emplace_back();
    row.place = place++;
    row.line = in.line;
    row.source = in.source;
    row.first_value = static_cast<uint32_t>(batch.values.size());
    Parts parts;
    if (const Status parsed = parse_row(in, &batch, &parts); !parsed.ok()) {
      batch.reject(row, parsed.error().message);
      batch.rows.pop_back();
      continue;
    }
    if (source_.mapping.optional_ends && (parts.start.is_null() || parts.end.is_null())) {
      ++batch.without_end;
      batch.rows.pop_back();
      continue;
    }
    row.value_count = static_cast<uint32_t>(batch.values.size()) - row.first_value;
    if (!parts.names.empty()) {
      if (source_.nodes()) parts.names.insert(parts.names.end(), source_.names.begin(), source_.names.end());
      row.names = name_places.try_emplace(parts.names, static_cast<uint32_t>(batch.names.size())).first->second;
      if (row.names == batch.names.size()) batch.names.push_back(std::move(parts.names));
    }
    row.first_key = static_cast<uint32_t>(batch.row_keys.size());
    if (source_.nodes() || source_.mapping.of_table) append_row_keys(source_, in, &batch.row_keys);
    if (source_.nodes()) continue;
    if (source_.mapping.of_table) {
      parts = {batch.row_keys[row.first_key], batch.row_keys[row.first_key + 1]};
      batch.row_keys.resize(row.first_key);
    }
    add_ends(std::move(parts), &place, &batch);
  }
  return batch;
}

}  // namespace graft::tools
