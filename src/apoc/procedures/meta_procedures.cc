// apoc.meta.data, schema, graph, graphSample, subGraph and stats: graph metadata requested by frameworks.
#include <algorithm>

#include "apoc/functions/types.h"
#include "apoc/procedures/subgraph.h"
#include "cypher/functions/made_entities.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/entity_changes.h"
#include "cypher/procedures/graph_summary.h"
#include "cypher/runtime/query_context.h"
#include "graph/read/proven_rules.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::List;
using graph::Map;
using graph::Value;

Value apoc_count(uint64_t n) { return Value::integer(static_cast<int64_t>(n)); }

Value text_list(const std::set<std::string>& texts) {
  List out;
  WorkMeter::steps(texts.size());
  for (const std::string& text : texts) out.push_back(Value::string(text));
  return Value::list(std::move(out));
}

// The schema rules for one property of a label or relationship type.
struct PropertyRules {
  PropertyRules(const graph::Catalog& catalog, EntityKind entity, uint32_t token, const std::string& property) {
    WorkMeter::steps(1 + catalog.indexes().size() + catalog.constraints().size());
    const std::vector<graph::PropertyKeyId> keys{*catalog.property_key(property)};
    for (const graph::IndexDefinition& i : catalog.indexes()) {
      indexed |= i.entity == entity && i.keys == keys &&
                 std::find(i.labels_or_types.begin(), i.labels_or_types.end(), token) != i.labels_or_types.end();
    }
    for (const graph::ConstraintDefinition& c : catalog.constraints()) {
      if (c.entity != entity || c.label_or_type != token || c.keys != keys || !graph::is_proven(catalog, c)) continue;
      unique |= c.kind == graph::ConstraintKind::kUnique || c.kind == graph::ConstraintKind::kKey;
      exists |= c.kind == graph::ConstraintKind::kExists || c.kind == graph::ConstraintKind::kKey;
    }
  }
  bool indexed = false, unique = false, exists = false;
};

// ---- apoc.meta.data -----------------------------------------------------------------------------------------------

// Labels or types in the order of their making, as APOC lists them.
template <class Described>
auto by_token(const std::map<std::string, Described>& by_name) {
  std::map<uint32_t, std::pair<const std::string&, const Described&>> ordered;
  WorkMeter::steps(by_name.size());
  for (const auto& [name, described] : by_name) ordered.try_emplace(described.id, name, described);
  return ordered;
}

class MetaData {
 public:
  // The numbers of relationships by the label of one end, their type and their direction there.
  using Counts = std::function<uint64_t(graph::LabelId, graph::TypeId, graph::Direction)>;
  MetaData(const graph::GraphView& view, const GraphSummary& summary, Counts counts)
      : view_(view), summary_(summary), counts_(std::move(counts)) {}

  std::vector<Row> rows() {
    for (const auto& entry : by_token(summary_.types)) {
      const auto& [name, type] = entry.second;
      for (const auto& [start, ends] : type.ends) add_relationships(name, start, type, start, ends, "relationship");
      add_properties(name, EntityKind::kRelationship, type.id, type.properties, "relationship", {});
    }
    for (const auto& entry : by_token(summary_.labels)) {
      const auto& [name, label] = entry.second;
      WorkMeter::steps(summary_.types.size());
      for (const auto& [type_name, type] : summary_.types) {
        const auto ends = type.ends.find(name);
        if (ends != type.ends.end()) add_relationships(name, type_name, type, name, ends->second, "node");
      }
      add_properties(name, EntityKind::kNode, label.id, label.properties, "node", label.others);
    }
    return std::move(rows_);
  }

 private:
  void add_properties(const std::string& name, EntityKind entity, uint32_t token,
                      const GraphSummary::PropertyTypes& properties, const char* element,
                      const std::set<std::string>& other_labels) {
    for (const auto& [property, type] : properties) {
      const PropertyRules rules(view_.catalog(), entity, token, property);
      rows_.push_back({Value::string(name), Value::string(property), apoc_count(0), Value::boolean(rules.unique),
                       Value::boolean(rules.indexed), Value::boolean(rules.exists), Value::string(apoc_type_name(type)),
                       Value::boolean(type == graph::ValueType::kList), Value(), apoc_count(0), apoc_count(0),
                       Value::list({}), text_list(other_labels), Value::string(element)});
    }
  }

  // left: relationships per start node; right: per end node.
  void add_relationships(const std::string& name, const std::string& property, const GraphSummary::Type& type,
                         const std::string& start, const std::set<std::string>& ends, const char* element) {
    const graph::Catalog& catalog = view_.catalog();
    const graph::LabelId label = *catalog.label(start);
    const uint64_t count = counts_(label, type.id, graph::Direction::kOutgoing);
    uint64_t arriving = 0, end_nodes = 0;
    for (const std::string& end : ends) {
      const graph::LabelId id = *catalog.label(end);
      arriving += counts_(id, type.id, graph::Direction::kIncoming);
      end_nodes += summary_.labels.at(end).count;
    }
    const uint64_t left = count / std::max<uint64_t>(1, summary_.labels.at(start).count);
    rows_.push_back({Value::string(name), Value::string(property), apoc_count(count), Value::boolean(false),
                     Value::boolean(false), Value::boolean(false), Value::string("RELATIONSHIP"),
                     Value::boolean(left > 1), Value(), apoc_count(left),
                     apoc_count(arriving / std::max<uint64_t>(1, end_nodes)), text_list(ends), Value::list({}),
                     Value::string(element)});
  }

  const graph::GraphView& view_;
  const GraphSummary& summary_;
  const Counts counts_;
  std::vector<Row> rows_;
};

std::unique_ptr<ProcedureRows> meta_data(const ProcedureCall& call) {
  const GraphSummary summary = summarize_graph(call, SummaryConfig(call.arguments[0]));
  const auto counts = [&](auto... key) { return call.caller.view->relationship_count(key...); };
  return make_rows(MetaData(*call.caller.view, summary, counts).rows());
}

// The rows of apoc.meta.data for the labels, types and properties that occur in a part of the graph.
std::unique_ptr<ProcedureRows> meta_data_of(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const graph::Catalog& catalog = view.catalog();
  const apoc::Subgraph part = apoc::described_subgraph(call);
  GraphSummary summary;
  std::map<std::tuple<graph::LabelId, graph::TypeId, graph::Direction>, uint64_t> counts;
  const auto describe = [&](auto& described, uint32_t token, const graph::PropertyList& properties) {
    WorkMeter::steps(1 + properties.size());
    described.id = token;
    ++described.count;
    for (const auto& [key, value] : properties) described.properties[catalog.property_key_name(key)] = value.type();
  };
  for (const graph::NodeId id : nodes_in(call, Value::list(part.nodes()))) {
    for (const graph::LabelId label : view.labels(id))
      describe(summary.labels[catalog.label_name(label)], label, view.node_properties(id));
  }
  for (const graph::RelationshipId id : relationships_in(call, Value::list(part.relationships()))) {
    const graph::RelationshipRecord r = view.relationship(id);
    GraphSummary::Type& type = summary.types[catalog.type_name(r.type)];
    describe(type, r.type, view.relationship_properties(id));
    for (const graph::LabelId start : view.labels(r.start)) ++counts[{start, r.type, graph::Direction::kOutgoing}];
    for (const graph::LabelId end : view.labels(r.end)) ++counts[{end, r.type, graph::Direction::kIncoming}];
    for (const graph::LabelId start : view.labels(r.start))
      for (const graph::LabelId end : view.labels(r.end))
        type.ends[catalog.label_name(start)].insert(catalog.label_name(end));
  }
  return make_rows(MetaData(view, summary, [&](auto... key) { return counts[{key...}]; }).rows());
}

// ---- apoc.meta.schema ---------------------------------------------------------------------------------------------

Value described_properties(const graph::Catalog& catalog, EntityKind entity, uint32_t token,
                           const GraphSummary::PropertyTypes& properties) {
  Map out;
  for (const auto& [property, type] : properties) {
    const PropertyRules rules(catalog, entity, token, property);
    Map described{{"existence", Value::boolean(rules.exists)}, {"type", Value::string(apoc_type_name(type))}};
    if (entity == EntityKind::kNode) {
      described.emplace_back("indexed", Value::boolean(rules.indexed));
      described.emplace_back("unique", Value::boolean(rules.unique));
    } else {
      described.emplace_back("array", Value::boolean(type == graph::ValueType::kList));
    }
    out.emplace_back(property, Value::map(std::move(described)));
  }
  return Value::map(std::move(out));
}

// The relationships of one label by type. A type that both leaves and reaches it is described as leaving.
Value described_relationships(const graph::GraphView& view, const GraphSummary& summary, const std::string& label) {
  const graph::LabelId id = *view.catalog().label(label);
  Map out;
  for (const auto& [name, type] : summary.types) {
    WorkMeter::steps(1 + type.ends.size());
    std::set<std::string> others;
    const auto leaving = type.ends.find(label);
    const bool leaves = leaving != type.ends.end();
    if (leaves) others = leaving->second;
    else
      for (const auto& [start, ends] : type.ends)
        if (ends.contains(label)) others.insert(start);
    if (others.empty()) continue;
    const auto direction = leaves ? graph::Direction::kOutgoing : graph::Direction::kIncoming;
    out.emplace_back(name, Value::map({{"count", apoc_count(view.relationship_count(id, type.id, direction))},
                                       {"direction", Value::string(leaves ? "out" : "in")},
                                       {"labels", text_list(others)},
                                       {"properties", described_properties(view.catalog(), EntityKind::kRelationship,
                                                                           type.id, type.properties)}}));
  }
  return Value::map(std::move(out));
}

std::unique_ptr<ProcedureRows> meta_schema(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const GraphSummary summary = summarize_graph(call, SummaryConfig(call.arguments[0]));
  Map out;
  for (const auto& [name, label] : summary.labels) {
    out.emplace_back(
        name,
        Value::map({{"type", Value::string("node")},
                    {"count", apoc_count(label.count)},
                    {"labels", text_list(label.others)},
                    {"properties", described_properties(view.catalog(), EntityKind::kNode, label.id, label.properties)},
                    {"relationships", described_relationships(view, summary, name)}}));
  }
  for (const auto& [name, type] : summary.types) {
    if (summary.labels.contains(name)) continue;  // the map has room for one
    out.emplace_back(name, Value::map({{"type", Value::string("relationship")},
                                       {"count", apoc_count(type.count)},
                                       {"properties", described_properties(view.catalog(), EntityKind::kRelationship,
                                                                           type.id, type.properties)}}));
  }
  return make_rows({{Value::map(std::move(out))}});
}

// ---- apoc.meta.graph ----------------------------------------------------------------------------------------------

std::unique_ptr<ProcedureRows> meta_graph(const ProcedureCall& call) {
  const GraphSummary summary = summarize_graph(call, SummaryConfig(call.arguments[0]));
  const graph::GraphView& view = *call.caller.view;
  const auto id_of = [&](const std::string& label) { return view.catalog().label(label).value_or(graph::kNoToken); };
  std::map<std::string, Value> by_label;
  const auto node_of = [&](const std::string& label) {
    Value& node = by_label[label];
    if (node.is_null()) {
      const Value name = Value::string(label), count = apoc_count(view.node_count(id_of(label)));
      node = make_virtual_node(call.query, Value::list({name}), Value::map({{"name", name}, {"count", count}}));
    }
    return node;
  };
  List nodes, relationships;
  for (const auto& [name, label] : summary.labels) nodes.push_back(node_of(name));
  for (const auto& [name, type] : summary.types)
    for (const auto& [start, ends] : type.ends)
      for (const std::string& end : ends) {
        const uint64_t out = view.relationship_count(id_of(start), type.id, graph::Direction::kOutgoing);
        const uint64_t in = view.relationship_count(id_of(end), type.id, graph::Direction::kIncoming);
        // The count is exact if all relationships of the type begin, or end, at one label.
        const Value counts = Value::map({{"type", Value::string(name)},
                                         {"count", apoc_count(std::min(out, in))},
                                         {"out", apoc_count(out)},
                                         {"in", apoc_count(in)}});
        relationships.push_back(
            make_virtual_relationship(call.query, node_of(start), Value::string(name), counts, node_of(end)));
      }
  return make_rows({{Value::list(std::move(nodes)), Value::list(std::move(relationships))}});
}

// ---- apoc.meta.stats ----------------------------------------------------------------------------------------------

std::unique_ptr<ProcedureRows> meta_stats(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const graph::Catalog& catalog = view.catalog();
  Map labels, patterns, types;
  const std::vector<std::string> label_names = catalog.labels();
  for (const std::string& name : label_names)
    if (const uint64_t n = view.node_count(*catalog.label(name)); n > 0) labels.emplace_back(name, apoc_count(n));
  for (const std::string& name : catalog.types()) {
    const graph::TypeId type = *catalog.type(name);
    const uint64_t all = view.relationship_count(type);
    if (all == 0) continue;
    types.emplace_back(name, apoc_count(all));
    patterns.emplace_back("()-[:" + name + "]->()", apoc_count(all));
    const EndCounts counts = count_ends(call, type, label_names);
    for (const auto& [label, n] : counts.starts)
      patterns.emplace_back("(:" + catalog.label_name(label) + ")-[:" + name + "]->()", apoc_count(n));
    for (const auto& [label, n] : counts.ends)
      patterns.emplace_back("()-[:" + name + "]->(:" + catalog.label_name(label) + ")", apoc_count(n));
  }
  Map stats{{"labelCount", apoc_count(labels.size())},
            {"relTypeCount", apoc_count(types.size())},
            {"propertyKeyCount", apoc_count(catalog.property_keys().size())},
            {"nodeCount", apoc_count(view.node_count())},
            {"relCount", apoc_count(view.relationship_count())},
            {"labels", Value::map(std::move(labels))},
            {"relTypes", Value::map(std::move(patterns))}};
  Row row;
  for (const auto& entry : stats) row.push_back(entry.second);
  row.push_back(Value::map(std::move(types)));
  row.push_back(Value::map(std::move(stats)));
  return make_rows({std::move(row)});
}

}  // namespace

void add_apoc_meta_procedures(ProcedureRegistry& r) {
  const std::vector<ProcedureInput> config{{"config", "MAP", Value::map({})}};
  r.add_reading("apoc.meta.data", config,
                {{"label", "STRING"},
                 {"property", "STRING"},
                 {"count", "INTEGER"},
                 {"unique", "BOOLEAN"},
                 {"index", "BOOLEAN"},
                 {"existence", "BOOLEAN"},
                 {"type", "STRING"},
                 {"array", "BOOLEAN"},
                 {"sample", "LIST<ANY>"},
                 {"left", "INTEGER"},
                 {"right", "INTEGER"},
                 {"other", "LIST<STRING>"},
                 {"otherLabels", "LIST<STRING>"},
                 {"elementType", "STRING"}},
                "The properties and relationships of each label and relationship type, as a table.", meta_data);
  r.add_reading("apoc.meta.data.of", {{"graph", "ANY", {}}, config[0]}, r.find("apoc.meta.data")->outputs,
                "apoc.meta.data for a graph or for the result of a statement.",
                apoc::failing_as("apoc.meta.data.of", meta_data_of));
  r.add_reading("apoc.meta.schema", config, {{"value", "MAP"}},
                "The properties and relationships of each label and relationship type, as a map.", meta_schema);
  const std::vector<ProcedureOutput> graph{{"nodes", "LIST<NODE>"}, {"relationships", "LIST<RELATIONSHIP>"}};
  for (const char* name : {"apoc.meta.graph", "apoc.meta.graphSample", "apoc.meta.subGraph"}) {
    r.add_reading(name, config, graph, "A virtual node for each label, a virtual relationship for what connects them.",
                  meta_graph);
  }
  r.add_reading("apoc.meta.stats", {},
                {{"labelCount", "INTEGER"},
                 {"relTypeCount", "INTEGER"},
                 {"propertyKeyCount", "INTEGER"},
                 {"nodeCount", "INTEGER"},
                 {"relCount", "INTEGER"},
                 {"labels", "MAP"},
                 {"relTypes", "MAP"},
                 {"relTypesCount", "MAP"},
                 {"stats", "MAP"}},
                "How many entities there are, in all and of each label and relationship type.", meta_stats);
}

}  // namespace graft::cypher
