// The formats of apoc.export.json.
#include <fmt/format.h>

#include <cmath>

#include "apoc/files/export.h"
#include "apoc/functions/json_value.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

bool is_native_to_json(const Value& value) {
  QueryContext::tick();
  if (value.type() == ValueType::kList) return std::ranges::all_of(value.items(), is_native_to_json);
  if (value.type() == ValueType::kFloat) return std::isfinite(value.as_float());
  return value.type() == ValueType::kInteger || value.type() == ValueType::kBoolean ||
         value.type() == ValueType::kString;
}

class JsonExport {
 public:
  explicit JsonExport(Export& out) : out_(out) {
    if (!keyed_ && !array_ && format_ != "JSON" && format_ != "JSON_LINES")
      throw_error(ErrorCode::kArgument, "jsonFormat must be JSON_LINES, ARRAY_JSON, JSON or JSON_ID_AS_KEYS");
  }

  void write_rows(NestedStatement& statement) {
    out_.write(array_ ? "[" : "");
    for (Value row; statement.next_map(&row);) item(row, array_ ? "," : "\n");
    out_.write(array_ ? "]" : "");
  }

  void write_graph(const ExportedGraph& graph) {
    const bool divided = keyed_ || format_ == "JSON";
    const char* const separator = divided || array_ ? "," : "\n";
    out_.write(keyed_ ? R"({"nodes":{)" : divided ? R"({"nodes":[)" : array_ ? "[" : "");
    for (const Value& node : graph.nodes()) item(node, separator);
    out_.write(keyed_ ? R"(},"rels":{)" : divided ? R"(],"rels":[)" : "");
    first_ |= divided;
    for (const Value& relationship : graph.relationships()) item(relationship, separator);
    out_.write(keyed_ ? "}}" : divided ? "]}" : array_ ? "]" : "");
  }

 private:
  void item(const Value& value, const char* separator) {
    if (!std::exchange(first_, false)) out_.write(separator);
    if (keyed_ && is_entity(value)) out_.write(fmt::format(R"("{}":)", signed_id(value)));
    out_.write(json_of_value(out_.context, with_entities_as_maps(value)));
    out_.end_row();
  }

  Value with_entities_as_maps(const Value& value) {
    out_.context.tick();
    if (value.type() == ValueType::kList) {
      List items;
      for (const Value& one : value.items()) push(out_.context, with_entities_as_maps(one), &items);
      return make_list(std::move(items));
    }
    if (value.type() == ValueType::kMap) {
      Map entries = value.as_map();
      for (auto& entry : entries) entry.second = with_entities_as_maps(entry.second);
      return make_map(std::move(entries));
    }
    if (value.type() == ValueType::kPath) {
      const graph::Path& path = value.as_path();
      return make_map({{"length", count_value(path.relationships.size())},
                       {"rels", with_entities_as_maps(relationship_list(path.relationships))},
                       {"nodes", with_entities_as_maps(node_list(path.nodes))}});
    }
    out_.count(value);
    if (!is_entity(value)) return value;
    return described(value, {{"type", Value::string(value.type() == ValueType::kNode ? "node" : "relationship")}});
  }

  Value described(const Value& entity, Map fields) const {
    const bool node = entity.type() == ValueType::kNode, of_nodes = out_.config.flag("writeNodeProperties", true);
    const List names = sorted_labels_or_type(out_.context, entity);
    const Value properties = any_properties(out_.context, entity);
    fields.emplace_back("id", Value::string(std::to_string(signed_id(entity))));
    if (!names.empty()) fields.emplace_back(node ? "labels" : "label", node ? Value::list(names) : names[0]);
    if (!properties.as_map().empty() && (node ? of_nodes : out_.config.flag("writeRelationshipProperties", of_nodes))) {
      fields.emplace_back("properties", properties);
      for (const auto& [key, value] : properties.as_map()) {
        if (is_native_to_json(value)) continue;
        out_.warn(
            "An import reads some values with another type, because JSON has no dates, points or byte arrays. Name "
            "their types in the import's property mappings, or use lgraph_export.",
            key);
      }
    }
    if (!node) {
      const graph::RelationshipRecord r = relationship_record(out_.context, graph::entity_id(entity));
      fields.emplace_back("start", described(Value::node(r.start), {}));
      fields.emplace_back("end", described(Value::node(r.end), {}));
    }
    return make_map(std::move(fields));
  }

  Export& out_;
  const std::string format_ = to_upper(out_.config.text("jsonFormat", "JSON_LINES"));
  const bool keyed_ = format_ == "JSON_ID_AS_KEYS", array_ = format_ == "ARRAY_JSON";
  bool first_ = true;
};

}  // namespace

void write_json_graph(const ExportedGraph& graph, Export& out) { JsonExport(out).write_graph(graph); }
void write_json_rows(NestedStatement& statement, Export& out) { JsonExport(out).write_rows(statement); }

}  // namespace graft::cypher::apoc
