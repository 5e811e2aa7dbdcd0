// apoc.graph.fromDocument and validateDocument: each object of a JSON document is a node, linked to those within it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>
#include <tuple>

#include "apoc/functions/json_value.h"
#include "apoc/procedures/subgraph.h"
#include "base/utf8.h"
#include "cypher/functions/made_entities.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

// An entry of the option `mappings`, such as '$.books': 'Book:Item{!isbn, title, @size, *}'.
struct DocumentMapping {
  DocumentMapping(const ApocConfig& config, const std::string& path) {
    const std::string text = ApocConfig(config.value("mappings")).text(path);
    const size_t brace = std::min(text.find('{'), text.size());
    for (const std::string_view label : split_text(std::string_view(text).substr(0, brace), ":"))
      labels.emplace_back(label);
    for (std::string_view key : split_text(std::string_view(text).substr(brace), ",")) {
      key = trim(key, "{} ", TrimSide::kBoth);
      if (key.starts_with('!')) ids.emplace_back(key.substr(1));
      if (key.starts_with('@')) flattened.emplace(key.substr(1));
      kept.emplace(trim(key, "!@", TrimSide::kLeading));
    }
    if (kept.empty()) kept.emplace("*");
    if (ids.empty()) ids.push_back(config.text("idField", "id"));
    for (const auto& [other, pattern] : config.map("mappings")) {
      WorkMeter::steps(other.size());
      const size_t key = path.size() + 1;
      if (other.starts_with(path + ".")) kept.insert(other.substr(key, other.find('.', key) - key));
    }
  }

  std::vector<std::string> labels, ids;
  std::set<std::string> flattened, kept;
};

std::string object_text(QueryContext& context, const Value& object) {
  return "The object `" + abbreviated(json_of_value(context, object), 100) + "`";
}

class DocumentGraph {
 public:
  explicit DocumentGraph(const ProcedureCall& call) : call_(call), context_(call.query), config_(call.arguments[1]) {}

  // Returns the number of the object's node. Objects with the same labels and identity share a node.
  size_t add(const Value& given, const std::string& path) {
    const DocumentMapping mapping(config_, path);
    Map own, children;
    for (const Value object = map_of(context_, given); const auto& entry : object.as_map()) {
      context_.tick();
      if (!mapping.kept.contains("*") && !mapping.kept.contains(entry.first)) continue;
      const bool nests = value_at(one_or_many(entry.second), 0).type() == ValueType::kMap;
      (nests && !mapping.flattened.contains(entry.first) ? children : own).push_back(entry);
    }
    const size_t node = add_node(given, mapping, Value::map(own));
    for (const auto& [key, value] : children) {
      const std::string type = ApocConfig(config_.value("relMapping")).text(key, to_upper(key));
      for (const Value& child : one_or_many(value)) links_.emplace(node, type, add(child, path + "." + key));
    }
    return node;
  }

  std::vector<std::string> take_problems() { return std::exchange(problems_, {}); }

  Value build() {
    if (!problems_.empty() && !config_.flag("skipValidation", false)) throw_error(ErrorCode::kArgument, problems_[0]);
    const bool writes = config_.flag("write", false);
    List nodes;
    for (const auto& [labels, identity, properties] : nodes_) {
      nodes.push_back(!writes ? make_virtual_node(context_, labels, properties)
                      : identity.as_map().empty()
                          ? Value::node(create_node(call_, labels, properties))
                          : first_of("apoc.merge.node", {labels, identity, properties, properties}));
    }
    Subgraph part(context_);
    part.add(Value::list(nodes));
    for (const auto& [from, type, to] : links_) {
      part.add(writes ? first_of("apoc.merge.relationship", {nodes[from], Value::string(type), {}, {}, nodes[to]})
                      : make_virtual_relationship(context_, nodes[from], Value::string(type), {}, nodes[to]));
    }
    return part.as_map(Value::string("Graph"), Value::map({}));
  }

 private:
  struct Node {
    Value labels, identity, properties;
  };

  Value first_of(std::string_view procedure, Row arguments) const {
    Row row;
    delegate(call_, procedure, std::move(arguments))->next(&row);
    return row[0];
  }

  // "big_city" becomes BigCity.
  Value label_of(std::string name) const {
    std::ranges::replace(name, '_', ' ');
    name = call_function(context_, "apoc.text.capitalizeAll", {Value::string(to_lower(name))}).as_string();
    std::erase(name, ' ');
    return Value::string(name);
  }

  size_t add_node(const Value& object, const DocumentMapping& mapping, const Value& own) {
    MapBuilder properties(context_, call_function(context_, "apoc.map.flatten", {own})), identity(context_);
    if (config_.flag("generateId", true) && option_of(own, mapping.ids[0]).is_null())
      properties.set(mapping.ids[0], call_function(context_, "randomUUID", {}));
    const std::string label_field = config_.text("labelField", "type");
    List labels;
    if (const Value* label = properties.find(label_field)) labels.push_back(label_of(java_text(context_, *label)));
    for (const std::string& label : mapping.labels) labels.push_back(label_of(label));
    std::vector<std::string> lacks;
    for (const std::string& key : mapping.ids) {
      if (const Value* value = properties.find(key)) identity.set(key, *value);
      else lacks.push_back("`" + key + "` as id-field name");
    }
    if (labels.empty()) lacks.push_back("`" + label_field + "` as label-field name");
    if (!lacks.empty())
      problems_.push_back(fmt::format("{} must have {}", object_text(context_, object), fmt::join(lacks, " and ")));
    const Node node{call_function(context_, "apoc.coll.toSet", {Value::list(labels)}), identity.build(),
                    Value::map({})};
    const Value key =
        node.identity.as_map().empty() ? count_value(nodes_.size()) : make_list({node.labels, node.identity});
    const size_t number = numbers_.try_emplace(key, nodes_.size()).first->second;
    if (number == nodes_.size()) nodes_.push_back(node);
    nodes_[number].properties =
        call_function(context_, "apoc.map.merge", {nodes_[number].properties, properties.build()});
    return number;
  }

  const ProcedureCall& call_;
  QueryContext& context_;
  const ApocConfig config_;
  std::vector<Node> nodes_;
  std::map<Value, size_t, InCypherOrder> numbers_;
  std::set<std::tuple<size_t, std::string, size_t>> links_;
  std::vector<std::string> problems_;
};

Rows from_document(const ProcedureCall& call) {
  DocumentGraph graph(call);
  for (const Value all = parsed_if_text(call.query, call.arguments[0]); const Value& one : one_or_many(all))
    graph.add(one, "$");
  return make_rows({{graph.build()}});
}

Rows validate_document(const ProcedureCall& call) {
  const Value all = parsed_if_text(call.query, call.arguments[0]);
  DocumentGraph graph(call);
  std::vector<std::vector<std::string>> problems;
  std::map<Value, std::vector<size_t>, InCypherOrder> lines;
  for (const Value& document : one_or_many(all)) {
    graph.add(document, "$");
    for (List open = {map_of(call.query, document)}; !open.empty();) {
      const Value object = open.back();
      open.pop_back();
      lines[object].push_back(problems.size());
      for (const auto& entry : object.as_map())
        if (entry.second.type() == ValueType::kMap) push(call.query, entry.second, &open);
    }
    problems.push_back(graph.take_problems());
  }
  for (const auto& [object, at] : lines) {
    if (at.size() < 2) continue;
    problems[at[0]].insert(problems[at[0]].begin(),
                           fmt::format("{} has duplicate at lines [{}]", object_text(call.query, object),
                                       fmt::join(at.begin() + 1, at.end(), ",")));
  }
  std::vector<Row> rows;
  for (size_t i = 0; i < problems.size(); ++i) {
    const std::string message = fmt::format("{}", fmt::join(problems[i], "\n"));
    if (!message.empty())
      rows.push_back({Value::map({{"index", count_value(i)}, {"message", Value::string(message)}})});
  }
  return make_rows(std::move(rows));
}

}  // namespace

void add_document_procedures(ProcedureRegistry& registry) {
  add_procedures(registry,
                 {{"graph.fromDocument(json :: ANY, config = {} :: MAP) :: (graph :: MAP)", from_document,
                   "A JSON document as a virtual graph, or with write: true as a stored one.", kWrites},
                  {"graph.validateDocument(json :: ANY, config = {} :: MAP) :: (row :: MAP)", validate_document,
                   "The objects of a JSON document that are repeated, or lack an id or a label."}});
}

}  // namespace graft::cypher::apoc
