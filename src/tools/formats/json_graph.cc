// Graphs in JSON. A file may be one line of any length, so it is cut into its nodes and relationships, and only those
// are parsed.

#include <algorithm>

#include "tables/bad_input.h"
#include "tables/column_type.h"
#include "tables/json_text.h"
#include "tools/formats/graph_source.h"
#include "tools/formats/json_node_ids.h"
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

// Calls `member` with the JSON text of each key, when the key's value is next.
Status for_json_members(TextStream& in, const std::function<Status(const std::string& key)>& member) {
  return for_json_items(in, '}', [&]() -> Status {
    GRAFT_TRY_ASSIGN(const std::string key, take_json_value(in));
    if (in.peek_after_blanks() != ':') return in.error(in.line(), "not valid JSON: a colon is missing");
    in.take();
    return member(key);
  });
}

// A node may be written as its id, or as [id, {...}]. A link may be [start, end], with a weight or {...} as a third
// item.
Value expand_short_form(const Value& value, EntityKind entity) {
  const bool node = entity == EntityKind::kNode;
  if (node && (value.is_number() || value.type() == ValueType::kString)) return Value::map({{"id", value}});
  const size_t ids = node ? 1 : 2;
  if (value.type() != ValueType::kList || value.list_size() < ids || value.list_size() > ids + 1) return value;
  const graph::List& items = value.as_list();
  graph::Map members{{node ? "id" : "source", items[0]}};
  if (!node) members.emplace_back("target", items[1]);
  if (items.size() > ids) {
    const bool weight = !node && items.back().is_number();
    if (!weight && items.back().type() != ValueType::kMap) return value;
    members.emplace_back(weight ? "weight" : "attributes", items.back());
  }
  return Value::map(std::move(members));
}

// Finds the properties with long decimals in the first reading, and makes them text in later ones if that is chosen.
struct JsonNumbers {
  Decimals choices;
  LongDecimals found;

  std::string respelled(std::string text) {
    const auto property = [](const std::string& path) { return path.substr(path.rfind('.') + 1); };
    for_rounded_numbers(text, [&](const std::string& path, std::string_view number) {
      if (found.emplace(property(path), number).second) choices.note(property(path), std::string(number));
    });
    if (choices.columns.empty()) return text;
    return with_numbers_quoted(text, [&](const std::string& path) { return choices.is_text(property(path)); });
  }
};

// Null, with record->problem, if the next value is neither an object nor a short form for record->entity.
Result<Value> take_json_object(TextStream& in, GraphRecord* record, JsonNumbers* numbers) {
  in.peek_after_blanks();
  record->line = in.line();
  GRAFT_TRY_ASSIGN(std::string text, take_json_value(in));
  text = numbers->respelled(std::move(text));
  Result<Value> value = parse_json_text(text);
  if (!value.ok() && valid_utf8_bytes(text) != text.size()) return in.error(record->line, value.error().message);
  if (value.ok()) value = expand_short_form(*value, record->entity);
  if (!value.ok() || value->type() != ValueType::kMap) {
    record->problem = value.ok() ? "a node or relationship must be a JSON object" : value.error().message;
    return Value();
  }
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
Value id_of_json_end(const Value& end) {
  for (const char* key : {"id", "key", "index", "name"})
    if (Value id = json_member(end, key); !id.is_null()) return id;
  return end;
}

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
  const graph::List list = node && names.type() == ValueType::kList ? names.as_list() : graph::List{names};
  for (const Value& name : list) {
    if (name.type() == ValueType::kString) record->names.emplace_back(name.as_string());
    else if (!name.is_null()) record->problem = "a label or type must be a string";
  }
  if (properties.type() == ValueType::kMap) record->properties = properties.as_map();
  else if (!properties.is_null()) record->problem = "\"properties\" must be an object";
}

class ApocJsonSource final : public GraphSource {
 public:
  ApocJsonSource(env::FileSystem& files, const ImportSource& options)
      : files_(files), path_(options.paths.front()), encoding_(options.text.encoding), numbers_{options.decimals} {}

  Status read(const Visit& visit) override {
    GRAFT_TRY_ASSIGN(TextStream in, TextStream::open(files_, path_, encoding_));
    const auto entity = [&]() -> Status {
      GraphRecord record;
      GRAFT_TRY_ASSIGN(const Value object, take_json_object(in, &record, &numbers_));
      if (!object.is_null()) fill_from_apoc(object, &record);
      return visit(record);
    };
    while (in.peek_after_blanks() != TextStream::kEnd)
      GRAFT_TRY(in.peek() == '[' ? for_json_items(in, ']', entity) : entity());
    return in.status();
  }
  LongDecimals long_decimals() const override { return numbers_.found; }

 private:
  env::FileSystem& files_;
  const std::string path_, encoding_;
  JsonNumbers numbers_;
};

bool is_cytoscape_element(const Value& object) {
  const Value data = json_member(object, "data");
  const auto has_any = [](const Value& map, std::initializer_list<const char*> keys) {
    return std::ranges::any_of(keys, [&](const char* key) { return !json_member(map, key).is_null(); });
  };
  return has_any(data, {"id", "source"}) && !has_any(object, {"id", "key", "source", "from"});
}

// A member whose key is taken gets an underscore before it.
void add_json_member(std::string key, const Value& value, graph::Map* members) {
  for (auto at = members->begin(); at != members->end();) {
    if (at->first != key) {
      ++at;
      continue;
    }
    if (identical(at->second, value)) return;
    key.insert(0, 1, '_');
    at = members->begin();
  }
  members->emplace_back(std::move(key), value);
}

// The other members of an element, such as "selected", are the state of Cytoscape's view.
graph::Map members_of_cytoscape_element(const Value& element) {
  graph::Map members = json_member(element, "data").as_map();
  for (const char* axis : {"x", "y"})
    if (const Value at = json_member(json_member(element, "position"), axis); !at.is_null())
      add_json_member(axis, at, &members);
  if (const Value classes = json_member(element, "classes"); !classes.is_null() && !is_json_text(classes, ""))
    add_json_member("classes", classes, &members);
  return members;
}

class JsonDocumentSource final : public GraphSource {
 public:
  JsonDocumentSource(env::FileSystem& files, const ImportSource& options)
      : files_(files),
        path_(options.paths.front()),
        encoding_(options.text.encoding),
        skipped_keys_(options.skipped_columns),
        id_key_(options.id_key),
        numbers_{options.decimals} {}

  Status find_ids() {
    JsonNodeIds ids;
    GRAFT_TRY(read([&](GraphRecord& record) {
      ids.see_end(record.start);
      ids.see_end(record.end);
      return Status();
    }));
    GRAFT_TRY(read([&](GraphRecord& record) {
      if (record.entity == EntityKind::kNode && record.id.is_null()) ids.see_node(record.properties);  // not APOC's
      return Status();
    }));
    const Result<std::string> key = ids.key();
    if (!key.ok()) return with_place(path_, key.error());
    id_key_ = *key;
    return {};
  }

  Status read(const Visit& visit) override {
    GRAFT_TRY_ASSIGN(TextStream in, TextStream::open(files_, path_, encoding_));
    nodes_read_ = 0;
    of_networkx_ = false;
    lists_.clear();
    GRAFT_TRY(read_member(in, "\"elements\"", 0, visit));
    if (lists_.size() != 2) return no_graph();
    if (in.peek_after_blanks() != TextStream::kEnd) return in.error(in.line(), "text follows the graph");
    return in.status();
  }
  LongDecimals long_decimals() const override { return numbers_.found; }
  std::string id_property() const override { return id_key_ == kPositionKey ? "" : id_key_; }

 private:
  Error no_graph() const {
    return bad_input(
        "{} has no lists \"nodes\" and \"links\" or \"edges\": if it is a table, give it with --nodes or "
        "--relationships",
        path_);
  }

  // Cytoscape's "elements" holds the two lists, or is one list of both. The file as a whole is read in the same way.
  Status read_member(TextStream& in, const std::string& key, int depth, const Visit& visit) {
    const bool nodes = key == "\"nodes\"", links = key == "\"links\"" || key == "\"edges\"" || key == "\"rels\"";
    const bool elements = key == "\"elements\"" && depth < 2 && lists_.empty();
    // In the JSON Graph Format, "graph" holds the lists. NetworkX keeps attributes there, after "multigraph".
    of_networkx_ = of_networkx_ || key == "\"multigraph\"";
    const bool may_wrap = depth == 1 && lists_.empty() && !of_networkx_;
    if (in.peek_after_blanks() == '{' && (elements || (may_wrap && key == "\"graph\"")))
      return for_json_members(in, [&](const std::string& inner) { return read_member(in, inner, depth + 1, visit); });
    if (in.peek() == '[' && may_wrap && key == "\"graphs\"")
      return for_json_items(in, ']', [&]() -> Status {
        if (!lists_.empty()) return in.error(in.line(), "a second graph begins: save each graph in its own file");
        return read_member(in, "\"graph\"", depth, visit);
      });
    if (in.peek() == '{' && nodes) return read_keyed_nodes(in, visit);
    if (in.peek() != '[' || !(nodes || links || elements)) {
      GRAFT_TRY(take_json_value(in));
      return {};
    }
    if (!elements) lists_.insert(nodes ? EntityKind::kNode : EntityKind::kRelationship);
    return for_json_items(in, ']', [&]() -> Status {
      GraphRecord record{.entity = links ? EntityKind::kRelationship : EntityKind::kNode};
      GRAFT_TRY_ASSIGN(const Value object, take_json_object(in, &record, &numbers_));
      if (is_cytoscape_element(object)) lists_.insert({EntityKind::kNode, EntityKind::kRelationship});
      else if (elements && lists_.empty()) return no_graph();
      const Value data = json_member(object, "data");
      const bool has_ends = !json_member(data, "source").is_null() && !json_member(data, "target").is_null();
      if (elements && has_ends && !is_json_text(json_member(object, "group"), "nodes"))
        record.entity = EntityKind::kRelationship;
      if (is_apoc_entity(object)) fill_from_apoc(object, &record);
      else if (!object.is_null())
        fill(is_cytoscape_element(object) ? Value::map(members_of_cytoscape_element(object)) : object, &record);
      if (record.entity == EntityKind::kNode) ++nodes_read_;
      return visit(record);
    });
  }

  Status read_keyed_nodes(TextStream& in, const Visit& visit) {
    lists_.insert(EntityKind::kNode);
    return for_json_members(in, [&](const std::string& key) -> Status {
      const Result<Value> id = parse_json_text(key);
      if (!id.ok()) return in.error(in.line(), id.error().message);
      GraphRecord record;
      GRAFT_TRY_ASSIGN(const Value object, take_json_object(in, &record, &numbers_));
      if (!object.is_null()) {
        graph::Map members{{"id", *id}};
        for (const auto& [name, value] : object.as_map()) add_json_member(name, value, &members);
        fill(Value::map(std::move(members)), &record);
      }
      ++nodes_read_;
      return visit(record);
    });
  }

  // graphology keeps the properties under "attributes", and other libraries under similar keys.
  bool holds_properties(const std::string& key, const Value& value) const {
    return value.type() == ValueType::kMap && std::ranges::count(skipped_keys_, key) == 0 &&
           value.find("crs") == nullptr &&
           (key == "attributes" || key == "data" || key == "properties" || key == "metadata" || key == "position");
  }

  void fill(const Value& object, GraphRecord* record) const {
    const bool link = record->entity == EntityKind::kRelationship, usual = object.find("source") != nullptr;
    for (const auto& [key, value] : object.as_map()) {
      const bool made_up = key == "key" && value.type() == ValueType::kString &&
                           value.as_string().starts_with("geid_");  // by graphology
      if (link && key == (usual ? "source" : "from")) record->start = id_of_json_end(value);
      else if (link && key == (usual ? "target" : "to")) record->end = id_of_json_end(value);
      else if (!holds_properties(key, value) && !(link && made_up)) record->properties.emplace_back(key, value);
    }
    if (id_key_.empty()) return;  // find_ids() must not take an attribute "id" for the node's own
    for (const auto& [key, value] : object.as_map())
      if (holds_properties(key, value))
        for (const auto& [inner_key, inner] : value.as_map()) add_json_member(inner_key, inner, &record->properties);
    if (link) return;
    if (id_key_ == kPositionKey) record->id = Value::integer(nodes_read_);
    for (const auto& [key, value] : record->properties)
      if (key == id_key_) record->id = value;
    if (record->id.is_null())
      record->problem = fmt::format("it has no id in '{}'; if links refer to another key, give --id-key", id_key_);
  }

  env::FileSystem& files_;
  const std::string path_, encoding_;
  const std::vector<std::string> skipped_keys_;
  std::string id_key_;
  JsonNumbers numbers_;
  // The state of one reading.
  int64_t nodes_read_ = 0;
  bool of_networkx_ = false;
  std::set<EntityKind> lists_;
};

}  // namespace

std::unique_ptr<GraphSource> apoc_json_source(env::FileSystem& files, const ImportSource& options) {
  return std::make_unique<ApocJsonSource>(files, options);
}

Result<std::unique_ptr<GraphSource>> json_document_source(env::FileSystem& files, const ImportSource& options) {
  auto source = std::make_unique<JsonDocumentSource>(files, options);
  if (options.id_key.empty()) GRAFT_TRY(source->find_ids());
  return {std::move(source)};
}

}  // namespace graft::tools
