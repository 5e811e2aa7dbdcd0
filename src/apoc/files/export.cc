#include "apoc/files/export.h"

#include <absl/strings/match.h>
#include <fmt/format.h>

#include "apoc/files/contents.h"
#include "apoc/functions/json_value.h"
#include "apoc/functions/types.h"
#include "base/utf8.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/warnings.h"
#include "graph/value/nested_value.h"

namespace graft::cypher::apoc {
namespace {

Value entity_fields(QueryContext& context, const Value& entity) {
  const Value id = Value::integer(signed_id(entity)), properties = any_properties(context, entity);
  const List names = sorted_labels_or_type(context, entity);
  if (entity.type() == ValueType::kNode)
    return make_map({{"id", id}, {"labels", Value::list(names)}, {"properties", properties}});
  const graph::RelationshipRecord r = relationship_record(context, graph::entity_id(entity));
  return make_map({{"id", id},
                   {"type", names[0]},
                   {"start", count_value(r.start)},
                   {"end", count_value(r.end)},
                   {"properties", properties}});
}

}  // namespace

std::string exported_type(const Value& value) {
  if (is_nested(value)) return "nested";  // no header declares this type, so the exports warn of its loss
  switch (value.type()) {
    case ValueType::kList: return (value.list_size() == 0 ? "string" : exported_type(value.list_item(0))) + "[]";
    case ValueType::kInteger: return "long";
    case ValueType::kFloat: return "double";
    default:
      std::string name = to_lower(apoc_type_name(value.type()));
      std::erase(name, '_');
      return name;
  }
}

Export::Export(const ProcedureCall& call, std::string_view format, std::string source)
    : context(call.query), config(call.arguments.back()), format_(format), source_(std::move(source)) {
  if (batch_size < 1) throw_error(ErrorCode::kArgument, "batchSize must be positive");
  if (!absl::EqualsIgnoreCase(config.text("charset", "UTF-8"), "UTF-8"))
    throw_error(ErrorCode::kArgument, "An export is written in UTF-8: leave out the option charset.");
  file_name_ = string_at(call.arguments, call.arguments.size() - 2, "");
}

void Export::count(const Value& value) {
  if (is_entity(value)) ++(value.type() == ValueType::kNode ? nodes : relationships);
  properties += is_entity(value) ? any_properties(context, value).as_map().size() : 1;
}

void Export::write(std::string_view text) {
  constexpr size_t kBufferBytes = size_t{256} << 10;
  append(context, text, &text_);
  if (!streams() && text_.size() >= kBufferBytes) flush(false);
}

void Export::end_row() {
  if (++rows_ % batch_size == 0 && streams() && has_batches_) flush(false);
}

void Export::warn(std::string_view problem, std::string_view example) {
  if (warned_.insert(problem).second)
    warn_client(context, fmt::format("{} The first case is '{}'.", problem, abbreviated(example, 100)));
}

void Export::begin_file(std::string_view part) {
  if (streams()) throw_error(ErrorCode::kArgument, "This export consists of several files, so it cannot be streamed");
  GRAFT_CHECK(part.find('/') == std::string_view::npos);
  if (!part_.empty()) flush(true);
  part_ = "." + std::string(part);
}

void Export::flush(bool ends_file) {
  if (streams()) {
    const std::string bytes = compressed(context, take_text(), compression_);
    return batches_.push_back(progress(ends_file, compression_ == "NONE" ? Value::string(bytes) : Value::bytes(bytes)));
  }
  if (!compressor_) {
    compressor_.emplace(context, compression_);
    files_.emplace_back(context, file_name_, part_);
  }
  files_.back().append(compressor_->add(take_text(), ends_file));
  if (!ends_file) return;
  files_.back().close();
  compressor_.reset();
}

std::vector<Row> Export::finish() {
  flush(true);
  for (ExportFile& file : files_) file.finish();
  return streams() ? std::move(batches_) : std::vector<Row>{progress(true, {})};
}

Row Export::progress(bool done, const Value& data) const {
  return {streams() ? Value() : Value::string(file_name_),
          Value::string(source_),
          Value::string(format_),
          count_value(nodes),
          count_value(relationships),
          count_value(properties),
          Value::integer((context.monotonic() - begun_) / std::chrono::milliseconds(1)),
          Value::integer(rows_),
          Value::integer(has_batches_ ? batch_size : -1),
          Value::integer(has_batches_ ? rows_ / batch_size + (done ? 1 : 0) : 0),
          Value::boolean(done),
          data};
}

std::string field_text(QueryContext& context, const Value& value) {
  switch (value.type()) {
    case ValueType::kNull: return "";
    case ValueType::kNode:
    case ValueType::kRelationship: return json_of_value(context, entity_fields(context, value));
    case ValueType::kPath: {
      List elements = path_elements(value.as_path()).as_list();
      for (Value& element : elements) element = entity_fields(context, element);
      return json_of_value(context, make_list(elements));
    }
    case ValueType::kList:
    case ValueType::kMap:
    case ValueType::kBytes:
    case ValueType::kVector:
    case ValueType::kPoint: return json_of_value(context, value);
    default: return java_text(context, value);
  }
}

std::string joined_labels(QueryContext& context, const Value& entity, std::string_view separator) {
  std::string text;
  for (const Value& label : sorted_labels_or_type(context, entity))
    text.append(text.empty() ? "" : separator).append(label.as_string());
  return text;
}

std::map<std::string, std::string> property_types(QueryContext& context, const EntitySequence& entities) {
  std::map<std::string, std::string> types;
  std::set<std::string> with_empty_lists;  // an empty list fits every type of list
  for (const Value& entity : entities) {
    for (const Value all = any_properties(context, entity); const auto& [key, value] : all.as_map()) {
      const std::string type = is_nested(value) ? "string" : exported_type(value);
      if (is_empty_list(value)) with_empty_lists.insert(key);
      else if (types.try_emplace(key, type).first->second != type) types[key] = "string";
    }
  }
  for (const std::string& key : with_empty_lists)
    if (!types.try_emplace(key, "string[]").first->second.ends_with("[]")) types[key] = "string";
  return types;
}

}  // namespace graft::cypher::apoc
