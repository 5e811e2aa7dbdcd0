#include "sim/checkers/graph_facts.h"

#include <fmt/format.h>

namespace graft::sim {
namespace {

using graph::Value;

Value entry_of(const Value& map, std::string_view key) {
  const Value* entry = map.find(key);
  return entry != nullptr ? *entry : Value();
}

std::string entity_name(const Value& entity) {
  const std::string id(entry_of(entity, "elementId").as_string());
  return (id.starts_with("4:") ? "node " : "relationship ") + id.substr(id.rfind(':') + 1);
}

// `state` has the properties and a node's labels, `entity` a relationship's type and ends.
Facts entity_facts(const Value& entity, const Value& state) {
  Facts facts;
  const Value properties = entry_of(state, "properties"), labels = entry_of(state, "labels");
  for (const auto& [key, value] : properties.as_map()) facts[key] = graph::to_text(value);
  if (!labels.is_null()) {
    for (const Value& label : labels.items()) facts[fmt::format(":{}", label.as_string())];
    return facts;
  }
  facts[fmt::format(":{}", entry_of(entity, "type").as_string())];
  facts[kStartFact] = entity_name(entry_of(entity, "start"));
  facts[kEndFact] = entity_name(entry_of(entity, "end"));
  return facts;
}

Facts property_facts(const graph::Catalog& catalog, const graph::PropertyList& properties) {
  Facts facts;
  for (const auto& [key, value] : properties) facts[catalog.property_key_name(key)] = graph::to_text(value);
  return facts;
}

}  // namespace

GraphFacts facts_of_row(const graph::List& row) {
  GraphFacts graph;
  for (const Value& entity : row.at(0).items()) {
    const auto [known, is_new] = graph.emplace(entity_name(entity), entity_facts(entity, entity));
    if (!is_new) known->second["(returned twice)"];
  }
  return graph;
}

GraphFacts facts_of_view(const graph::GraphView& view) {
  const graph::Catalog& catalog = view.catalog();
  const auto node_name = [](graph::NodeId id) { return fmt::format("node {}", id); };
  GraphFacts graph;
  graph::NodeId node[1];
  for (const auto nodes = view.scan_nodes(); nodes->next(node) > 0;) {
    Facts& facts = graph[node_name(node[0])] = property_facts(catalog, view.node_properties(node[0]));
    for (const graph::LabelId label : view.labels(node[0])) facts[":" + catalog.label_name(label)];
  }
  graph::RelationshipCursor::Item item[1];
  for (const auto relationships = view.scan_relationships(); relationships->next(item) > 0;) {
    const graph::TypeId type = view.relationship(item[0].id).type;
    if (type == graph::kNoToken) continue;  // a damaged page
    Facts facts = property_facts(catalog, view.relationship_properties(item[0].id));
    facts[":" + catalog.type_name(type)];
    facts[kStartFact] = node_name(item[0].start);
    facts[kEndFact] = node_name(item[0].end);
    graph[fmt::format("relationship {}", item[0].id)] = std::move(facts);
  }
  return graph;
}

StreamedChange streamed_change(int64_t tx, int64_t seq, const Value& event) {
  const auto facts = [&](std::string_view when) {
    const Value state = entry_of(entry_of(event, "state"), when);
    return state.is_null() ? std::nullopt : std::optional(entity_facts(event, state));
  };
  return {tx, seq, entity_name(event), facts("before"), facts("after")};
}

}  // namespace graft::sim
