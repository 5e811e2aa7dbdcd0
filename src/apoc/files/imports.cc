// apoc.import.csv, json and graphml. Each import is a part of its caller's transaction.
#include <fmt/format.h>
#include <re2/re2.h>

#include <map>

#include "apoc/files/contents.h"
#include "apoc/files/field_types.h"
#include "apoc/files/xpath.h"
#include "apoc/functions/json_value.h"
#include "base/user_text.h"
#include "base/utf8.h"
#include "cypher/functions/unicode.h"
#include "graph/access/database_records.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher::apoc {
namespace {

// Creates and counts the entities of an import, and remembers the nodes by the ids that the files give them.
class GraphImport {
 public:
  GraphImport(const ProcedureCall& call, const char* format) : call_(call), format_(format) {}

 protected:
  std::string read(const Value& source) const {
    return read_source(context_, "apoc.import." + format_, source, config_);
  }

  graph::NodeId add_node(const List& labels, const Value& properties) {
    ++nodes_;
    return create_node(call_, Value::list(labels), counted(properties));
  }
  void add_relationship(graph::NodeId start, std::string_view type, graph::NodeId end, const Value& properties) {
    ++relationships_;
    create_relationship(call_, start, type, end, counted(properties));
  }

  graph::NodeId imported_node(const std::string& id) const {
    const auto found = ids_.find(id);
    if (found == ids_.end()) refuse_unknown(id);
    return found->second;
  }
  // A node that was in the database before.
  graph::NodeId existing_node(Arguments labels, std::string_view key, const Value& id) const {
    std::string pattern;
    for (const Value& label : labels) pattern += ":" + graph::quoted_name(string_argument(label));
    const auto rows = rows_of(
        context_, fmt::format("MATCH (n{} {{{}: $0}}) RETURN n LIMIT 1", pattern, graph::quoted_name(key)), {id});
    if (rows.empty()) refuse_unknown(java_text(context_, id));
    return rows[0][0].as_node();
  }

  Rows summary(const Value& source, const char* binary_name = "binary") const {
    // For JSON, APOC counts rows, and counts a relationship's id as a property.
    const bool json = format_ == "json";
    const bool named = source.type() == ValueType::kString;
    return make_rows(
        {{named ? source : Value(), Value::string(named ? "file" : binary_name), Value::string(format_),
          count_value(nodes_), count_value(relationships_), count_value(properties_ + (json ? relationships_ : 0)),
          Value::integer((context_.monotonic() - begun_) / std::chrono::milliseconds(1)),
          count_value(json ? nodes_ + relationships_ : 0), Value::integer(-1), count_value(0), Value::boolean(true),
          Value()}});
  }

  const ProcedureCall& call_;
  QueryContext& context_ = call_.query;
  const ApocConfig config_{call_.arguments.back()};
  absl::flat_hash_map<std::string, graph::NodeId> ids_;

 private:
  [[noreturn]] static void refuse_unknown(const std::string& id) {
    throw_error(ErrorCode::kArgument,
                "A relationship refers to the node " + abbreviated(id, 100) + ", which was not found");
  }
  Value counted(const Value& properties) {
    properties_ +=
        std::ranges::count_if(properties.as_map(), [](const auto& entry) { return !entry.second.is_null(); });
    return properties;
  }

  const std::string format_;
  const env::Duration begun_ = context_.monotonic();
  uint64_t nodes_ = 0, relationships_ = 0, properties_ = 0;
};

// Files with the headers of neo4j-admin, such as id:ID(Person),age:int,:LABEL.
class CsvImport : GraphImport {
 public:
  explicit CsvImport(const ProcedureCall& call) : GraphImport(call, "csv") {}

  Rows run() {
    Value name = Value::string("progress.csv");  // as APOC reports it
    for (const bool nodes : {true, false}) {
      for (const Value& file : call_.arguments[nodes ? 0 : 1].items()) {
        const bool binary = option_of(file, "fileName").is_null();
        if (binary) name = Value();
        add_file(read(option_of(file, binary ? "data" : "fileName")), ApocConfig(file), nodes);
      }
    }
    return summary(name, "file/binary");
  }

 private:
  static constexpr size_t kMaxHeaderBytes = size_t{128} << 10;  // RE2 cannot be interrupted
  struct Column {
    std::string name, type, system, space, brackets;
  };

  char character(const char* option, const char* otherwise) const {
    const std::string text = config_.text(option, otherwise);
    if (text.size() != 1) throw_error(ErrorCode::kArgument, std::string(option) + " must be one ASCII character");
    return text[0];
  }

  bool ends_field(std::string_view rest) const {
    return rest.empty() || rest[0] == delimiter_ || rest[0] == '\n' || rest[0] == '\r';
  }

  // Reads up to the closing quotation mark. Like APOC, it keeps inner marks that are not doubled, as in "a \"b\" c".
  std::string take_quoted(std::string_view* text) const {
    std::string field;
    for (bool in_inner_pair = false;; field += quote_) {
      const size_t mark = text->find(quote_);
      if (mark == std::string_view::npos) throw_error(ErrorCode::kArgument, "The CSV file ends inside quotation marks");
      append(context_, text->substr(0, mark), &field);
      text->remove_prefix(mark + 1);
      if (text->starts_with(quote_) && !(in_inner_pair && ends_field(text->substr(1)))) {
        text->remove_prefix(1);
        continue;
      }
      const size_t next = text->find_first_of(std::string{quote_, delimiter_, '\n'});
      const bool has_later_mark = next != std::string_view::npos && (*text)[next] == quote_;
      const bool escaped = field.ends_with('\\');
      if (ends_field(*text) ? !(escaped && in_inner_pair) : !(escaped || in_inner_pair || has_later_mark)) return field;
      in_inner_pair = !in_inner_pair;
    }
  }

  // RFC 4180. The reader of LOAD CSV would take backslashes for escapes, and has a fixed quotation mark.
  std::vector<std::string> take_line(std::string_view* text) const {
    std::vector<std::string> fields(1);
    for (; !text->empty(); context_.tick()) {
      const char c = text->front();
      text->remove_prefix(1);
      if (c == quote_ && fields.back().empty()) fields.back() = take_quoted(text);
      else if (c == '\n') break;
      else if (c == delimiter_) fields.emplace_back();
      else if (c != '\r') fields.back() += c;
    }
    return fields;
  }

  void add_file(std::string_view text, const ApocConfig& file, bool nodes) {
    static const RE2 form(R"(([^:]*)(?::(\w+))?(?:\{ *(?:crs|timezone) *: *(.*)\})?(\(.*\))?(\[\])?)"),
        with_colons(R"((?s)(.*):(\w+)(\[\])?)");
    if (constexpr std::string_view kMark = "\ufeff"; text.starts_with(kMark)) text.remove_prefix(kMark.size());
    if (valid_utf8_bytes(text) != text.size()) throw_error(ErrorCode::kArgument, "The CSV file must be in UTF-8");
    std::vector<Column> columns;
    for (const std::string& header : take_line(&text)) {
      Column& c = columns.emplace_back();
      if (header.size() > kMaxHeaderBytes) throw_error(ErrorCode::kArgument, "A column's header has at most 128 KiB");
      WorkMeter::steps(header.size());
      if (!RE2::FullMatch(header, form, &c.name, &c.type, &c.system, &c.space, &c.brackets) &&
          !RE2::FullMatch(header, with_colons, &c.name, &c.type, &c.brackets))
        throw_error(ErrorCode::kArgument, "The header '" + abbreviated(header, 100) + "' must have the form name:type");
    }
    for (int64_t line = 2; !text.empty(); ++line) {
      const std::vector<std::string> fields = take_line(&text);
      if (line <= config_.integer("skipLines", 1) || (fields.size() == 1 && fields[0].empty())) continue;
      if (fields.size() < columns.size())  // APOC ignores surplus fields
        throw_error(ErrorCode::kArgument,
                    fmt::format("Row {} has {} fields, but the header has {}", line, fields.size(), columns.size()));
      add_row(columns, fields, file, nodes);
    }
  }

  Value field_value(const Column& column, const std::string& field) const {
    const bool is_list = !column.brackets.empty();
    if (config_.flag(is_list ? "ignoreEmptyCellArray" : "ignoreBlankString", false) &&
        trim(field, TrimSide::kBoth).empty())
      return {};
    const Value text = Value::string(field);
    const bool numeric_id = column.type == "ID" && !config_.flag("stringIds", true);
    const Value given = is_list ? call_function(context_, "split", {text, Value::string(array_delimiter_)}) : text;
    return numeric_id ? converted(context_, given, "long")
                      : converted_csv_field(context_, given, csv_type(column.type), column.system);
  }

  void add_row(const std::vector<Column>& columns, const std::vector<std::string>& fields, const ApocConfig& file,
               bool node) {
    List labels = file.value("labels").is_null() ? List() : list_argument(file.value("labels"));
    std::string type = file.text("type");
    std::map<std::string, std::string> ids;  // by ID, START_ID and END_ID
    MapBuilder properties(context_);
    for (size_t i = 0; i < columns.size(); ++i) {
      const Column& c = columns[i];
      if (c.type.ends_with("ID")) ids[c.type] = fmt::format("'{}'{}", fields[i], c.space);
      if (c.type == "TYPE" && !fields[i].empty()) type = fields[i];
      if (c.type == "LABEL") {
        for (const std::string_view label : split_text(fields[i], array_delimiter_))
          labels.push_back(Value::string(label));
      } else if (c.type != "IGNORE" && !c.type.ends_with("_ID")) {
        properties.set(c.name.empty() || c.type == "TYPE" ? "__csv_" + to_lower(c.type) : c.name,
                       field_value(c, fields[i]));
      }
    }
    if (!node)
      return add_relationship(imported_node(ids["START_ID"]), type, imported_node(ids["END_ID"]), properties.build());
    if (ids["ID"].empty()) add_node(labels, properties.build());
    else if (!ids_.contains(ids["ID"])) ids_[ids["ID"]] = add_node(labels, properties.build());
    else if (!config_.flag("ignoreDuplicateNodes", false))
      throw_error(ErrorCode::kArgument, "Duplicate node with id " + abbreviated(ids["ID"], 100));
  }

  const char delimiter_ = character("delimiter", ","), quote_ = character("quotationCharacter", "\"");
  const std::string array_delimiter_{character("arrayDelimiter", ";")};
};

// The lines that apoc.export.json writes.
class JsonImport : GraphImport {
 public:
  explicit JsonImport(const ProcedureCall& call) : GraphImport(call, "json") {}

  Rows run() {
    for (const Value& line : values_of_json(context_, read(call_.arguments[0]), "The file"))
      for (const Value& entity : one_or_many(line)) add(ApocConfig(entity));
    return summary(call_.arguments[0]);
  }

 private:
  void add(const ApocConfig& entity) {
    const bool node = entity.text("type") == "node";
    if (!node && entity.text("type") != "relationship")
      throw_error(ErrorCode::kArgument, "The `type` of each object must be node or relationship");
    const Value given = entity.value(node ? "labels" : "label");
    const Arguments names = one_or_many(given);
    MapBuilder properties(context_);
    if (node && !config_.flag("cleanup", false)) properties.set(id_key_, entity.value("id"));
    for (const auto& [key, value] : entity.map("properties"))
      properties.set(key, property(node ? "node" : "rel", names, key, value));
    const Value flat =
        keeps_maps_ ? properties.build() : call_function(context_, "apoc.map.flatten", {properties.build()});
    if (node) ids_[java_text(context_, entity.value("id"))] = add_node({names.begin(), names.end()}, flat);
    else add_relationship(end_node(entity.value("start")), entity.text("label"), end_node(entity.value("end")), flat);
  }

  Value property(const std::string& kind, Arguments names, const std::string& key, const Value& value) const {
    const ApocConfig filters(config_.value(kind + "PropFilter")), mappings(config_.value(kind + "PropertyMappings"));
    std::string type;
    for (const Value& name : names) {
      const Value filter = filters.value(string_argument(name));
      if (lists_text(filter.is_null() ? filters.value("_all") : filter, key)) return {};
      if (type.empty()) type = ApocConfig(mappings.value(name.as_string())).text(key);
    }
    return converted(context_, value, type);
  }

  graph::NodeId end_node(const Value& end) const {
    const auto found = ids_.find(java_text(context_, option_of(end, "id")));
    return found != ids_.end() ? found->second
                               : existing_node(items_of(option_of(end, "labels")), id_key_, option_of(end, "id"));
  }

  const std::string id_key_ = config_.text("importIdName", "neo4jImportId");
  const bool keeps_maps_ =
      graph::database_of(context_.view()).value_or(graph::DatabaseRecord()).options.nested_properties;
};

class GraphmlImport : GraphImport {
 public:
  explicit GraphmlImport(const ProcedureCall& call) : GraphImport(call, "graphml") {}

  Rows run() {
    const auto all = [&](const char* name) {
      return select_xpath(context_, document_, fmt::format("/descendant::*[local-name()='{}']", name));
    };
    for (const XmlNode* key : all("key")) add_key(key);
    for (const XmlNode* node : all("node")) add(node, true);
    for (const XmlNode* edge : all("edge")) add(edge, false);
    return summary(call_.arguments[0]);
  }

 private:
  struct Key {
    std::string name, type{}, item_type{};
    Value otherwise{};
  };

  ApocConfig attributes_of(const XmlNode* element) const {
    return ApocConfig(Value::map(document_.attributes(*element, true)));
  }

  Value value_of(const Key& key, const std::string& text) const {
    if (text.empty()) return key.otherwise.is_null() ? Value::string("") : key.otherwise;
    if (key.item_type.empty()) return converted(context_, Value::string(text), key.type);
    return converted(context_, parsed_if_text(context_, Value::string(text)), key.item_type);
  }

  void add_key(const XmlNode* element) {
    const ApocConfig a = attributes_of(element);
    Key key{a.text("attr.name", a.text("id")), a.text("attr.type"), a.text("attr.list")};
    for (const XmlNode* child = element->first_child; child != nullptr; child = child->next)
      if (child->name == "default") key.otherwise = value_of(key, xml_text(*child));
    const std::string owner = a.text("for", "all");
    if (owner == "all" || owner == "node") node_keys_[a.text("id")] = key;
    if (owner == "all" || owner == "edge") edge_keys_[a.text("id")] = key;
  }

  void add(const XmlNode* element, bool node) {
    const ApocConfig a = attributes_of(element);
    const std::map<std::string, Key>& keys = node ? node_keys_ : edge_keys_;
    const bool reads_labels = config_.flag("readLabels", false);
    std::string names;
    MapBuilder properties(context_);
    if (node && config_.flag("storeNodeIds", false)) properties.set("id", a.value("id"));
    WorkMeter::steps(keys.size());
    for (const auto& [id, key] : keys)
      if (!key.otherwise.is_null()) properties.set(key.name, key.otherwise);
    for (const XmlNode* child = element->first_child; child != nullptr; child = child->next) {
      if (child->name != "data") continue;
      const std::string id = attributes_of(child).text("key"), text = xml_text(*child);
      const Key key = keys.contains(id) ? keys.at(id) : Key{id};
      if (reads_labels && names.empty() && id == (node ? "labels" : "label"))
        names = trim(text, ": \n", TrimSide::kBoth);
      else properties.set(key.name, value_of(key, text));
    }
    if (!node) {
      const std::string type =
          a.text("label", names.empty() ? config_.text("defaultRelationshipType", "RELATED") : names);
      return add_relationship(end_node(a, "source"), type, end_node(a, "target"), properties.build());
    }
    if (reads_labels) names += ":" + a.text("labels");
    List labels;
    for (const std::string_view label : split_text(names, ":"))
      labels.push_back(Value::string(trim(label, TrimSide::kBoth)));
    if (reads_labels && !a.value("labelList").is_null())
      labels = list_argument(parsed_if_text(context_, a.value("labelList")));
    ids_[a.text("id")] = add_node(labels, properties.build());
  }

  graph::NodeId end_node(const ApocConfig& edge, const std::string& side) const {
    const ApocConfig lookup(config_.value(side));
    if (lookup.text("label").empty()) return imported_node(edge.text(side));
    return existing_node(List{lookup.value("label")}, lookup.text("id", "id"),
                         converted(context_, edge.value(side), edge.text(side + "Type")));
  }

  const XmlDocument document_{context_, read(call_.arguments[0])};
  std::map<std::string, Key> node_keys_, edge_keys_;
};

template <class Import>
Rows run_import(const ProcedureCall& call) {
  return Import(call).run();
}

}  // namespace

void add_import_procedures(ProcedureRegistry& registry) {
  const std::string columns = kProgressColumns;
  add_procedures(registry,
                 {{"import.csv(nodes :: LIST<MAP>, rels :: LIST<MAP>, config :: MAP)" + columns, run_import<CsvImport>,
                   "Imports CSV files with headers such as id:ID and :START_ID.", kWrites | kTakesLong},
                  {"import.json(urlOrBinaryFile :: ANY, config = {} :: MAP)" + columns, run_import<JsonImport>,
                   "Imports a file of apoc.export.json.", kWrites | kTakesLong},
                  {"import.graphml(urlOrBinaryFile :: ANY, config :: MAP)" + columns, run_import<GraphmlImport>,
                   "Imports a GraphML file.", kWrites | kTakesLong}});
}

}  // namespace graft::cypher::apoc
