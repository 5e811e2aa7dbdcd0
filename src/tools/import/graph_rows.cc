#include "tools/import/graph_rows.h"

#include <algorithm>
#include <set>
#include <utility>

#include "graph/value/nested_value.h"
#include "tables/bad_input.h"
#include "tables/progress.h"
#include "tables/type_warning.h"
#include "tools/formats/nested_json.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;
using graph::ValueType;

namespace {

constexpr size_t kGraphBatchRows = 2048, kGraphBatchBytes = 4 << 20;
constexpr const char* kDefaultRelationshipType = "RELATED";

// APOC writes a point as JSON. Anything else is returned as it is.
Value with_point_restored(Value value) {
  std::string json;
  if (value.type() == ValueType::kMap && value.find("crs") != nullptr) append_json_value(value, &json);
  if (value.type() == ValueType::kString && value.as_string().starts_with("{\"crs\":\"")) json = value.as_string();
  if (json.empty()) return value;
  const Result<Value> point = parse_field(json, {ValueType::kPoint}, kArrayDelimiter);
  return point.ok() ? *point : value;
}

void flatten_properties(const ImportSource& options, GraphRecord* record) {
  if (options.nested || !has_nested_object(record->properties)) return;
  record->properties = flatten_objects(record->properties, [&](const std::string& name, const Value& object) {
    return options.skips(name) || with_point_restored(object).type() == ValueType::kPoint;
  });
}

bool looks_like_a_date(const Value& value) {
  if (value.type() != ValueType::kString || value.as_string().size() < 10 || value.as_string()[4] != '-') return false;
  const FieldShape shape = shape_of(value.as_string());
  return shape == FieldShape::kDate || shape == FieldShape::kLocalDateTime || shape == FieldShape::kDateTime;
}

// NetworkX writes a tuple as a list.
Result<Value> key_of_record(const Value& id, const char* what) {
  if (id.is_null()) return bad_input("it has no {}", what);
  return is_plain(id) && id.type() != ValueType::kList ? id_key(id) : Value::string(to_text(id));
}

Status add_names(const Value& value, bool node, std::vector<std::string>* names) {
  const ColumnType type{ValueType::kString, node ? ColumnType::Form::kList : ColumnType::Form::kSingle};
  GRAFT_TRY_ASSIGN(const Value given, convert_field(value, type, kArrayDelimiter));
  if (given.is_null()) return {};
  if (!node) names->clear();
  for (const Value& name : node ? given.as_list() : graph::List{given}) names->emplace_back(name.as_string());
  return {};
}

}  // namespace

class GraphRows::Builder {
 public:
  void add(GraphRecord& record, const Status& converted) {
    ImportBatch::Row row{.line = record.line, .place = places_++};
    const Status added = converted.ok() ? add_row(record, &row) : converted;
    if (added.ok()) batch_.rows.push_back(std::move(row));
    else batch_.reject(row, added.error().message);
  }
  bool full() const { return places_ >= kGraphBatchRows || bytes_ >= kGraphBatchBytes; }
  ImportBatch take() {
    batch_.keys = std::make_shared<const std::vector<std::string>>(std::exchange(keys_, {}));
    key_places_.clear();
    name_places_.clear();
    places_ = 0;
    bytes_ = 0;
    return std::exchange(batch_, {});
  }

 private:
  Status add_row(GraphRecord& record, ImportBatch::Row* row) {
    if (record.entity == EntityKind::kNode) {
      GRAFT_TRY_ASSIGN(row->key, key_of_record(record.id, "id"));
    } else {
      row->first_key = static_cast<uint32_t>(batch_.row_keys.size());
      GRAFT_TRY_ASSIGN(batch_.row_keys.emplace_back(), key_of_record(record.start, "start"));
      GRAFT_TRY_ASSIGN(batch_.row_keys.emplace_back(), key_of_record(record.end, "end"));
    }
    row->names = name_places_.try_emplace(record.names, static_cast<uint32_t>(batch_.names.size())).first->second;
    if (row->names == batch_.names.size()) batch_.names.push_back(record.names);
    row->first_value = static_cast<uint32_t>(batch_.values.size());
    row->value_count = static_cast<uint32_t>(record.properties.size());
    for (auto& [key, value] : record.properties) {
      const uint32_t place = key_places_.try_emplace(key, static_cast<uint32_t>(keys_.size())).first->second;
      if (place == keys_.size()) keys_.push_back(key);
      bytes_ += sizeof(Value) + value.heap_bytes();
      batch_.value_keys.push_back(place);
      batch_.values.push_back(std::move(value));
    }
    return {};
  }

  ImportBatch batch_;
  std::vector<std::string> keys_;
  std::map<std::string, uint32_t> key_places_;
  std::map<std::vector<std::string>, uint32_t> name_places_;
  uint32_t places_ = 0;
  size_t bytes_ = 0;
};

bool GraphRows::is_null(const std::string& text) const { return std::ranges::count(options_.text.nulls, text) != 0; }

const std::string& GraphRows::names_column(EntityKind entity) const {
  return entity == EntityKind::kNode ? options_.label_column : options_.type_column;
}

Result<std::vector<std::string>> GraphRows::survey() {
  const std::string& path = options_.paths.front();
  std::vector<std::string> warnings;
  std::set<std::string> dates, unseen(options_.skipped_columns.begin(), options_.skipped_columns.end());
  unseen.insert({options_.label_column, options_.type_column});
  unseen.erase("");
  Progress progress("checking " + path, Progress::Unit::kRows, 0);
  GRAFT_TRY(graph_.read([&](GraphRecord& record) {
    if (++counts_[record.entity] % kGraphBatchRows == 0) progress.advance(kGraphBatchRows);
    flatten_properties(options_, &record);
    const auto is_stored = [&](const std::string& key) {
      unseen.erase(key);
      return !options_.skips(key) && key != names_column(record.entity);
    };
    for (const auto& [key, value] : record.properties)
      if (is_stored(key) && !dates.contains(key) && looks_like_a_date(value)) {
        dates.insert(key);
        warnings.push_back(
            fmt::format("{}:{}: '{}' has dates, but as strings. To convert them, use date() or datetime().", path,
                        record.line, key));
      }
    for (const auto& [key, text, is_id] : record.texts) {
      if (!is_stored(key) || is_null(text)) continue;
      TextColumn& column = texts_[{record.entity, key}];
      column.survey.see(text, 0, record.line);
      column.is_id = column.is_id || is_id;
    }
    return Status();
  }));
  if (!unseen.empty()) return bad_input("{} has no property '{}'", path, *unseen.begin());
  Decimals decimals = options_.decimals;
  for (const auto& [key, number] : graph_.long_decimals())
    if (!options_.skips(key)) decimals.note(key, number);
  for (auto& [key, column] : texts_) {
    column.type = column.survey.type();
    if (const auto* number = column.survey.find(FieldShape::kLongDecimal);
        number != nullptr && !column.is_id && column.survey.has_only_numbers()) {
      decimals.note(key.second, number->text);
      if (decimals.of(key.second) == DecimalForm::kFloat) column.type = {ValueType::kFloat};
      continue;
    }
    if (column.is_id && column.type != ColumnType{ValueType::kInteger}) column.type = {ValueType::kString};
    std::string warning = column.is_id ? "" : type_warning(column.survey, key.second, column.type, options_.paths);
    if (!warning.empty()) warnings.push_back(std::move(warning));
  }
  GRAFT_TRY(with_place(path, check_long_decimals(decimals.unchosen)));
  for (const std::string& warning : graph_.warnings()) warnings.push_back(fmt::format("{}: {}.", path, warning));
  return warnings;
}

// Leaves only storable properties, and a type for a relationship.
Status GraphRows::convert(GraphRecord* record) const {
  if (!record->problem.empty()) return bad_input("{}", record->problem);
  const bool node = record->entity == EntityKind::kNode;
  flatten_properties(options_, record);
  graph::Map given = std::exchange(record->properties, {});
  const size_t typed = given.size();
  for (const GraphRecord::Text& text : record->texts)
    if (!is_null(text.text)) given.emplace_back(text.key, Value::string(text.text));
  std::set<std::string_view> keys;
  for (size_t i = 0; i < given.size(); ++i) {
    const auto& [key, value] = given[i];
    if (options_.skips(key) || (options_.ignore_empty_strings && identical(value, Value::string("")))) continue;
    if (key.empty()) return bad_input("a property has no name");
    if (key == names_column(record->entity)) {
      GRAFT_TRY(add_names(value, node, &record->names));
      continue;
    }
    const auto column = i < typed ? texts_.end() : texts_.find({record->entity, key});
    const Value restored = with_point_restored(value);
    Result<Value> stored =
        options_.nested && is_nested(restored) ? nested_field(restored) : convert_field(restored, {}, kArrayDelimiter);
    if (column != texts_.end() && column->second.type != ColumnType{ValueType::kString})
      stored = convert_field(value, column->second.type, kArrayDelimiter);
    if (stored.ok()) stored = options_.decimals.apply(key, std::move(*stored));
    if (!stored.ok()) return bad_input("'{}': {}", key, stored.error().message);
    if (stored->is_null()) continue;
    if (!keys.insert(key).second) return bad_input("it has two values for '{}'", key);
    record->properties.emplace_back(key, std::move(*stored));
  }
  if (const std::string& name = node ? options_.default_label : options_.default_type;
      record->names.empty() && !name.empty())
    record->names = {name};
  if (!node && record->names.empty()) record->names = {kDefaultRelationshipType};
  for (const std::string& name : record->names)
    if (name.empty() || valid_utf8_bytes(name) != name.size())
      return bad_input("a label or type is empty, or not UTF-8");
  return {};
}

Status GraphRows::read(EntityKind entity, const std::function<Status(ImportBatch)>& use) {
  Progress progress(options_.paths.front(), Progress::Unit::kRows, counts_[entity]);
  Builder builder;
  const auto hand_over = [&] {
    ImportBatch batch = builder.take();
    progress.advance(batch.rows.size() + batch.bad.size());
    return use(std::move(batch));
  };
  // The nodes usually come first, so the rest of the file need not be parsed for them.
  uint64_t unread = counts_[entity];
  bool is_complete = false;
  const Status read = graph_.read([&](GraphRecord& record) {
    is_complete = unread == 0 && record.entity != entity;
    if (is_complete) return Status(bad_input("no more records are wanted"));
    if (record.entity != entity) return Status();
    unread -= std::min<uint64_t>(unread, 1);
    builder.add(record, convert(&record));
    return builder.full() ? hand_over() : Status();
  });
  if (!is_complete) GRAFT_TRY(read);
  return hand_over();
}

}  // namespace graft::tools
