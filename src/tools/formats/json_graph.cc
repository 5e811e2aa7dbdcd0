// Graphs in JSON. A file may be one line of any length, so it is cut into its nodes and relationships, and only those
// are parsed.

#include <algorithm>

#include "tools/formats/bad_input.h"
#include "tools/formats/column_type.h"
#include "tools/formats/graph_source.h"
#include "tools/formats/json_text.h"
#include "tools/formats/text_stream.h"

namespace graft::tools {

using graph::EntityKind;
using graph::Value;
using graph::ValueType;

namespace {

constexpr size_t kDeepestGraphJson = 256;
constexpr const char* kJsonIsCutOff = "the JSON is cut off";

// The text of the next value, which is not checked.
Result<std::string> take_json_value(TextStream& in) {
  std::string text;
  size_t depth = 0;
  bool quoted = false;
  in.peek_after_blanks();
  const uint64_t line = in.line();
  for (int c = in.peek(); quoted || depth > 0 || (c != ',' && c != ']' && c != '}'); c = in.peek()) {
    if (c == TextStream::kEnd) return in.error(line, kJsonIsCutOff);
    text.push_back(static_cast<char>(in.take()));
    if (quoted && c == '\\') text.push_back(static_cast<char>(in.take()));
    else if (c == '"') quoted = !quoted;
    else if (!quoted && (c == '{' || c == '[')) ++depth;
    else if (!quoted && (c == '}' || c == ']')) --depth;
    if (depth > kDeepestGraphJson) return in.error(line, "the JSON is nested too deeply");
    if (text.size() > TextStream::kMaxPartBytes)
      return in.error(line, fmt::format("a value is longer than {} MiB", TextStream::kMaxPartBytes >> 20));
    if (!quoted && depth == 0 && (c == '"' || c == '}' || c == ']')) break;
  }
  if (text.empty()) return in.error(line, "not valid JSON: a value is missing");
  return text;
}

// Calls `item` for each element or member of the array or object that begins here.
Status for_json_items(TextStream& in, char close, const std::function<Status()>& item) {
  in.take();
  for (bool first = true; in.peek_after_blanks() != close; first = false) {
    if (in.peek() == TextStream::kEnd) return in.error(in.line(), kJsonIsCutOff);
    if (!first && in.take() != ',') return in.error(in.line(), "not valid JSON: a comma is missing");
    GRAFT_TRY(item());
  }
  in.take();
  return {};
}

// Null, with record->problem, if the next value is no object.
Result<Value> take_json_object(TextStream& in, GraphRecord* record, std::set<std::string>* warnings) {
  in.peek_after_blanks();
  record->line = in.line();
  GRAFT_TRY_ASSIGN(const std::string text, take_json_value(in));
  const Result<Value> value = parse_json_text(text);
  if (!value.ok() || value->type() != ValueType::kMap) {
    record->problem = value.ok() ? "a node or relationship must be a JSON object" : value.error().message;
    return Value();
  }
  if (const auto number = warnings->empty() ? first_rounded_number(text) : ""; !number.empty())
    warnings->insert(
        fmt::format("{} is rounded to a float; to keep every digit, put such numbers in quotes", excerpt(number)));
  return *value;
}

Value json_member(const Value& object, std::string_view key) {
  const Value* member = object.type() == ValueType::kMap ? object.find(key) : nullptr;
  return member != nullptr ? *member : Value();
}

bool is_json_text(const Value& value, std::string_view text) {
  return value.type() == ValueType::kString && value.as_string() == text;
}

// An end is an id, or a node that has one.
Value id_of_json_end(const Value& end) { return end.type() == ValueType::kMap ? json_member(end, "id") : end; }

bool is_apoc_entity(const Value& object) {
  const Value type = json_member(object, "type");
  if (is_json_text(type, "relationship")) return json_member(object, "start").type() == ValueType::kMap;
  return is_json_text(type, "node") && std::ranges::all_of(object.as_map(), [](const auto& member) {
           return member.first == "type" || member.first == "id" || member.first == "labels" ||
                  member.first == "properties";
         });
}

void fill_from_apoc(const Value& object, GraphRecord* record) {
  if (!is_apoc_entity(object)) {
    record->problem = "the object is neither a node nor a relationship of APOC's";
    return;
  }
  const bool node = is_json_text(json_member(object, "type"), "node");
  record->entity = node ? EntityKind::kNode : EntityKind::kRelationship;
  record->id = json_member(object, "id");
  record->start = id_of_json_end(json_member(object, "start"));
  record->end = id_of_json_end(json_member(object, "end"));
  const Value names = json_member(object, node ? "labels" : "label"), properties = json_member(object, "properties");
  for (const Value& name : node&& names.type() == ValueType::kList ? names.as_list() : graph::List{names}) {
    if (name.type() == ValueType::kString) record->names.emplace_back(name.as_string());
    else if (!name.is_null()) record->problem = "a label or type must be a string";
  }
  if (properties.type() == ValueType::kMap) record->properties = properties.as_map();
  else if (!properties.is_null()) record->problem = "\"properties\" must be an object";
}

class ApocJsonSource final : public GraphSource {
 public:
  ApocJsonSource(env::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  Status read(const Visit& visit) override {
    GRAFT_TRY_ASSIGN(TextStream in, TextStream::open(files_, path_));
    const auto entity = [&]() -> Status {
      GraphRecord record;
      GRAFT_TRY_ASSIGN(const Value object, take_json_object(in, &record, &warnings_));
      if (!object.is_null()) fill_from_apoc(object, &record);
      return visit(record);
    };
    while (in.peek_after_blanks() != TextStream::kEnd)
      GRAFT_TRY(in.peek() == '[' ? for_json_items(in, ']', entity) : entity());
    return in.status();
  }
  std::set<std::string> warnings() const override { return warnings_; }

 private:
  env::FileSystem& files_;
  const std::string path_;
  std::set<std::string> warnings_;
};

class JsonDocumentSource final : public GraphSource {
 public:
  JsonDocumentSource(env::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  // Links name their ends by id. D3 and old NetworkX give the place in the list instead, or D3 the name.
  Status find_ids() {
    bool any_id = false, numeric_ids = false, numeric_ends = true;
    GRAFT_TRY(for_objects([&](const Value& object, GraphRecord& record) {
      if (record.entity == EntityKind::kNode) {
        const Value id = json_member(object, "id");
        any_id = any_id || !id.is_null();
        numeric_ids =
            numeric_ids || id.is_number() || (id.type() == ValueType::kString && canonical_integer(id.as_string()));
      } else if (!object.is_null()) {
        fill_link(object, &record);
        numeric_ends = numeric_ends && record.start.is_number() && record.end.is_number();
      }
      return Status();
    }));
    id_key_ = numeric_ends && !numeric_ids ? "" : any_id ? "id" : "name";
    return {};
  }

  Status read(const Visit& visit) override {
    int64_t place = 0;
    return for_objects([&](const Value& object, GraphRecord& record) {
      const bool node = record.entity == EntityKind::kNode;
      if (node) record.id = id_key_.empty() ? Value::integer(place++) : json_member(object, id_key_);
      if (object.is_null()) return visit(record);
      if (is_apoc_entity(object)) fill_from_apoc(object, &record);
      else if (node) record.properties = object.as_map();
      else fill_link(object, &record);
      return visit(record);
    });
  }
  std::set<std::string> warnings() const override { return warnings_; }

 private:
  static void fill_link(const Value& object, GraphRecord* record) {
    const bool usual = object.find("source") != nullptr;
    for (const auto& [key, value] : object.as_map()) {
      if (key == (usual ? "source" : "from")) record->start = id_of_json_end(value);
      else if (key == (usual ? "target" : "to")) record->end = id_of_json_end(value);
      else record->properties.emplace_back(key, value);
    }
  }

  Status for_objects(const std::function<Status(const Value& object, GraphRecord& record)>& use) {
    GRAFT_TRY_ASSIGN(TextStream in, TextStream::open(files_, path_));
    std::set<EntityKind> lists;
    const auto member = [&]() -> Status {
      GRAFT_TRY_ASSIGN(const std::string key, take_json_value(in));
      if (in.peek_after_blanks() != ':') return in.error(in.line(), "not valid JSON: a colon is missing");
      in.take();
      const bool nodes = key == "\"nodes\"", links = key == "\"links\"" || key == "\"edges\"" || key == "\"rels\"";
      if (in.peek_after_blanks() != '[' || (!nodes && !links)) {
        GRAFT_TRY(take_json_value(in));
        return {};
      }
      const EntityKind entity = nodes ? EntityKind::kNode : EntityKind::kRelationship;
      lists.insert(entity);
      return for_json_items(in, ']', [&]() -> Status {
        GraphRecord record{.entity = entity};
        GRAFT_TRY_ASSIGN(const Value object, take_json_object(in, &record, &warnings_));
        return use(object, record);
      });
    };
    if (in.peek_after_blanks() == '{') GRAFT_TRY(for_json_items(in, '}', member));
    if (lists.size() != 2)
      return bad_input(
          "{} has no lists \"nodes\" and \"links\" or \"edges\": if it is a table, give it with --nodes or "
          "--relationships",
          path_);
    if (in.peek_after_blanks() != TextStream::kEnd) return in.error(in.line(), "text follows the graph");
    return in.status();
  }

  env::FileSystem& files_;
  const std::string path_;
  std::string id_key_;  // empty: a node's id is its place
  std::set<std::string> warnings_;
};

}  // namespace

std::unique_ptr<GraphSource> apoc_json_source(env::FileSystem& files, const std::string& path) {
  return std::make_unique<ApocJsonSource>(files, path);
}

Result<std::unique_ptr<GraphSource>> json_document_source(env::FileSystem& files, const std::string& path) {
  auto source = std::make_unique<JsonDocumentSource>(files, path);
  GRAFT_TRY(source->find_ids());
  return {std::move(source)};
}

}  // namespace graft::tools
