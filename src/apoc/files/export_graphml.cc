// The format of apoc.export.graphml, with its variants for Gephi and TinkerPop.
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "apoc/files/export.h"
#include "base/utf8.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

std::string graphml_type(const std::string& type) {
  const std::string item = type.substr(0, type.find('['));
  return item == "long" || item == "double" || item == "boolean" ? item : "string";
}

class GraphmlExport {
 public:
  explicit GraphmlExport(Export& out) : out_(out) {}

  void write(const ExportedGraph& graph) {
    out_.write(fmt::format(R"(<?xml version="1.0" encoding="UTF-8"?>
<graphml xmlns="{0}" xmlns:xsi="{1}" xsi:schemaLocation="{0} {0}/1.0/graphml.xsd">
)",
                           "http://graphml.graphdrawing.org/xmlns", "http://www.w3.org/2001/XMLSchema-instance"));
    node_ids_ = declare_keys(graph.nodes(), "node", node_key_);
    edge_ids_ = declare_keys(graph.relationships(), "edge", edge_key_);
    out_.write("<graph id=\"G\" edgedefault=\"directed\">\n");
    for (const Value& one : graph.nodes()) node(one);
    for (const Value& one : graph.relationships()) edge(one);
    out_.write("</graph>\n</graphml>\n");
  }

 private:
  struct Key {
    std::string id;
    std::string imported_type;  // in the form of exported_type()
  };
  using KeyIds = std::map<std::string, Key>;  // by the property's name

  std::string xml_escaped(const std::string& text) {
    std::string kept = absl::StrReplaceAll(text, {{"\ufffe", ""}, {"\uffff", ""}});
    std::erase_if(kept, [](unsigned char c) { return c < ' ' && c != '\t' && c != '\n' && c != '\r'; });
    if (kept.size() != text.size()) {
      throw_error(ErrorCode::kArgument, "XML cannot hold the control characters in the text '" +
                                            abbreviated(kept, 100) +
                                            "'. Remove them, or export as JSON, which keeps them.");
    }
    return absl::StrReplaceAll(kept, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\r", "&#xd;"}});
  }

  void attribute(std::string_view name, const std::string& text) {
    out_.write(
        fmt::format(R"( {}="{}")", name,
                    absl::StrReplaceAll(xml_escaped(text), {{"\"", "&quot;"}, {"\n", "&#xa;"}, {"\t", "&#x9;"}})));
  }
  void data(const std::string& key, const std::string& text) {
    out_.write("<data");
    attribute("key", key);
    out_.write(fmt::format(">{}</data>", xml_escaped(text)));
  }

  // A key's id is the property's name, unless the format or a key of the nodes has taken that id.
  KeyIds declare_keys(const EntitySequence& entities, const char* element, const std::string& label_key) {
    std::map<std::string, std::pair<std::string, std::string>> keys;  // names and types by id
    if (!entities.empty()) keys[label_key] = {label_key, "string"};
    if (gephi_) keys.insert({{"TYPE", {"TYPE", "string"}}, {"label", {"label", "string"}}});
    KeyIds ids;
    for (const auto& [name, type] : property_types(context_, entities)) {
      std::string id = name;
      while (keys.contains(id) || !taken_ids_.insert(xml_escaped(id)).second) append(context_, "_", &id);
      keys[id] = {name, type};
      ids[name] = {id, typed_ ? graphml_type(type) + (type.ends_with("[]") ? "[]" : "") : "string"};
    }
    for (const auto& [id, key] : keys) {
      const auto& [name, type] = key;
      out_.write("<key");
      attribute("id", id);
      attribute("for", element);
      attribute("attr.name", name);
      if (typed_ && type.ends_with("[]")) attribute("attr.type", "string");
      if (typed_) attribute(type.ends_with("[]") ? "attr.list" : "attr.type", graphml_type(type));
      out_.write("/>\n");
    }
    return ids;
  }

  std::string caption(const Value& properties) const {
    const Value given = out_.config.value("caption");
    for (const Value keys = given.is_null() ? Value::list({Value::string("name"), Value::string("title"),
                                                           Value::string("label"), Value::string("id")})
                                            : given;
         const Value& key : items_of(keys))
      if (const Value* found = properties.find(string_argument(key))) return field_text(context_, *found);
    return properties.as_map().empty() ? "" : field_text(context_, properties.as_map()[0].second);
  }

  void node(const Value& entity) {
    const std::string labels = joined_labels(context_, entity, ":");
    out_.write(fmt::format(R"(<node id="n{}")", signed_id(entity)));
    if (!labels.empty() && !tinkerpop_) attribute("labels", ":" + labels);
    const List names = sorted_labels_or_type(context_, entity);
    const auto is_ambiguous = [](std::string_view name) {
      return name.find(':') != std::string_view::npos || trim(name, TrimSide::kBoth) != name;
    };
    if (std::ranges::any_of(names, is_ambiguous, &Value::as_string)) {
      attribute("labelList", field_text(context_, Value::list(names)));
      out_.warn("Only Graft's apoc.import.graphml reads a label with a colon or with outer spaces unchanged.", labels);
    }
    out_.write(">");
    if (!labels.empty()) data(gephi_ ? "TYPE" : node_key_, tinkerpop_ ? labels : ":" + labels);
    if (!labels.empty() && gephi_) data("label", caption(any_properties(context_, entity)));
    end(entity, "</node>\n");
  }

  void edge(const Value& entity) {
    const graph::RelationshipRecord r = relationship_record(context_, graph::entity_id(entity));
    const std::string type = joined_labels(context_, entity, "");
    out_.write(fmt::format(R"(<edge id="e{}")", signed_id(entity)));
    end_node("source", Value::node(r.start));
    end_node("target", Value::node(r.end));
    if (!tinkerpop_) attribute("label", type);
    out_.write(">");
    data(edge_key_, type);
    if (gephi_) data("TYPE", type);
    end(entity, "</edge>\n");
  }

  // With an option such as source: {id: 'name'}, an edge names its node by that property.
  void end_node(const std::string& side, const Value& entity) {
    const std::string key = ApocConfig(out_.config.value(side)).text("id");
    if (key.empty()) return attribute(side, fmt::format("n{}", signed_id(entity)));
    const Value id = option_of(any_properties(context_, entity), key);
    if (id.is_null())
      throw_error(ErrorCode::kArgument,
                  fmt::format("The {} node {} has no property '{}'", side, signed_id(entity), key));
    attribute(side, field_text(context_, id));
    attribute(side + "Type", graphml_type(exported_type(id)));
  }

  void end(const Value& entity, const char* tag) {
    for (const Value all = any_properties(context_, entity); const auto& [key, value] : all.as_map()) {
      const auto& [id, type] = (entity.type() == ValueType::kNode ? node_ids_ : edge_ids_).at(key);
      data(id, field_text(context_, value));
      if (is_empty_list(value) ? type.ends_with("[]") : exported_type(value) == type) continue;
      out_.warn(
          "An import reads some values with another type. With useTypes, GraphML keeps numbers, booleans and lists if "
          "a property has one type. lgraph_export keeps all types.",
          key);
    }
    out_.write(tag);
    out_.count(entity);
    out_.end_row();
  }

  Export& out_;
  QueryContext& context_ = out_.context;
  const std::string variant_ = to_lower(out_.config.text("format"));
  const bool gephi_ = variant_ == "gephi", tinkerpop_ = variant_ == "tinkerpop";
  const char* const node_key_ = tinkerpop_ ? "labelV" : "labels";
  const char* const edge_key_ = tinkerpop_ ? "labelE" : "label";
  const bool typed_ = out_.config.flag("useTypes", false);
  std::set<std::string> taken_ids_{"labels", "label", node_key_, edge_key_};
  KeyIds node_ids_, edge_ids_;
};

}  // namespace

void write_graphml(const ExportedGraph& graph, Export& out) { GraphmlExport(out).write(graph); }

}  // namespace graft::cypher::apoc
