// Overviews of a graph: db.schema.nodeTypeProperties, relTypeProperties, visualization.
#include <algorithm>
#include <map>
#include <set>

#include "cypher/functions/made_entities.h"
#include "cypher/functions/value_string.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/graph_summary.h"
#include "cypher/runtime/query_context.h"
#include "graph/read/proven_rules.h"
#include "graph/value/cypher_text.h"
#include "graph/value/nested_value.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::Value;
using graph::ValueType;

std::string_view scalar_type(ValueType type) {
  if (type == ValueType::kInteger) return "Long";
  return type == ValueType::kFloat ? "Double" : graph::type_name(type);
}

// As Neo4j names the types of stored values.
std::string stored_type(QueryContext& context, const Value& v) {
  if (context.options().language == LanguageVersion::kCypher25) return value_type_text(context, v);
  if (v.type() != ValueType::kList) return std::string(scalar_type(v.type()));
  const graph::List& list = v.as_list();
  if (list.empty()) return "StringArray";
  if (!is_plain(v)) return "List";
  return std::string(scalar_type(list[0].type())) + "Array";
}

// The entities with one set of labels, or of one relationship type: their number and their properties.
struct Seen {
  uint64_t entities = 0;
  struct Property {
    uint64_t count = 0;
    std::set<std::string> types;
  };
  std::map<std::string, Property> properties;

  void add(QueryContext& context, const graph::Catalog& catalog, const graph::PropertyList& list) {
    ++entities;
    for (const auto& [key, value] : list) {
      Property& p = properties[catalog.property_key_name(key)];
      ++p.count;
      p.types.insert(stored_type(context, value));
    }
  }
  // Adds a row (head, propertyName, propertyTypes, mandatory) for each property, or one with nulls if there are none.
  void append(const Row& head, std::vector<Row>* rows) const {
    auto row = [&](Value name, Value types, bool mandatory) {
      Row out = head;
      out.push_back(std::move(name));
      out.push_back(std::move(types));
      out.push_back(Value::boolean(mandatory));
      rows->push_back(std::move(out));
    };
    for (const auto& [name, property] : properties) {
      graph::List types;
      for (const std::string& type : property.types) types.push_back(Value::string(type));
      row(Value::string(name), Value::list(std::move(types)), property.count == entities);
    }
    if (properties.empty()) row(Value(), Value(), false);
  }
};

std::unique_ptr<ProcedureRows> node_type_properties(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const graph::Catalog& catalog = view.catalog();
  std::map<std::vector<std::string>, Seen> sets;
  auto cursor = view.scan_nodes();
  graph::NodeId some[256];
  while (size_t n = cursor->next(some)) {
    for (size_t i = 0; i < n; ++i) {
      std::vector<std::string> names;
      for (graph::LabelId label : view.labels(some[i])) names.push_back(catalog.label_name(label));
      std::sort(names.begin(), names.end());
      sets[std::move(names)].add(call.query, catalog, view.node_properties(some[i]));
      call.query.tick();
    }
  }
  std::vector<Row> rows;
  for (const auto& [names, seen] : sets) {
    std::string type;
    graph::List labels;
    for (const std::string& name : names) {
      type += ":" + graph::quoted_name(name);
      labels.push_back(Value::string(name));
    }
    seen.append({Value::string(type), Value::list(std::move(labels))}, &rows);
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> relationship_type_properties(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const graph::Catalog& catalog = view.catalog();
  std::vector<Row> rows;
  for (const std::string& name : catalog.types()) {
    Seen seen;
    auto cursor = view.scan_relationships(*catalog.type(name));
    graph::RelationshipCursor::Item some[256];
    while (size_t n = cursor->next(some)) {
      for (size_t i = 0; i < n; ++i) {
        seen.add(call.query, catalog, view.relationship_properties(some[i].id));
        call.query.tick();
      }
    }
    if (seen.entities > 0) seen.append({Value::string(":" + graph::quoted_name(name))}, &rows);
  }
  return make_rows(std::move(rows));
}

// A virtual node with the label's name, the keys of its indexes and the names of its constraints.
Value schema_node(QueryContext& context, const graph::Catalog& catalog, graph::LabelId label) {
  WorkMeter::steps(catalog.constraints().size() + catalog.indexes().size());
  graph::List indexes, constraints;
  std::set<graph::IndexId> owned;
  for (const auto& constraint : graph::proven_constraints(catalog)) {
    if (constraint.entity != EntityKind::kNode || constraint.label_or_type != label) continue;
    constraints.push_back(Value::string(constraint.name));
    owned.insert(constraint.backing_index);
  }
  for (const auto& index : catalog.indexes()) {
    if (owned.contains(index.id) || index.entity != EntityKind::kNode ||
        std::ranges::count(index.labels_or_types, label) == 0)
      continue;
    std::string keys;
    for (const graph::PropertyKeyId key : index.keys)
      keys += (keys.empty() ? "" : ",") + catalog.property_key_name(key);
    indexes.push_back(Value::string(keys));
  }
  const Value name = Value::string(catalog.label_name(label));
  return make_virtual_node(
      context, Value::list({name}),
      Value::map({{"name", name}, {"indexes", Value::list(indexes)}, {"constraints", Value::list(constraints)}}));
}

// Virtual nodes and relationships, as in Neo4j.
std::unique_ptr<ProcedureRows> visualization(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const graph::Catalog& catalog = view.catalog();
  std::map<graph::LabelId, Value> by_label;
  const auto node_of = [&](graph::LabelId label) {
    Value& node = by_label[label];
    if (node.is_null()) node = schema_node(call.query, catalog, label);
    return node;
  };
  graph::List nodes, relationships;
  const std::vector<std::string> labels = catalog.labels();
  for (const std::string& name : labels) {
    graph::LabelId label = *catalog.label(name);
    if (view.node_count(label) > 0) nodes.push_back(node_of(label));
  }
  for (const std::string& type_name : catalog.types()) {
    graph::TypeId type = *catalog.type(type_name);
    const EndCounts counts = count_ends(call, type, labels);
    const Value name = Value::string(type_name), properties = Value::map({{"name", name}});
    for (const auto& [start, leaving] : counts.starts) {
      for (const auto& [end, arriving] : counts.ends) {
        call.query.tick();
        relationships.push_back(make_virtual_relationship(call.query, node_of(start), name, properties, node_of(end)));
      }
    }
  }
  return make_rows({{Value::list(std::move(nodes)), Value::list(std::move(relationships))}});
}

}  // namespace

void add_overview_procedures(ProcedureRegistry& r) {
  auto add = [&](std::string name, std::vector<ProcedureOutput> outputs, std::string description,
                 ProcedureFunction call) {
    ProcedureInfo p;
    p.name = std::move(name);
    p.outputs = std::move(outputs);
    p.description = std::move(description);
    p.call = std::move(call);
    r.add(std::move(p));
  };
  add("db.schema.nodeTypeProperties",
      {{"nodeType", "STRING"},
       {"nodeLabels", "LIST<STRING>"},
       {"propertyName", "STRING"},
       {"propertyTypes", "LIST<STRING>"},
       {"mandatory", "BOOLEAN"}},
      "Show the derived property schema of the nodes in tabular form.", node_type_properties);
  add("db.schema.relTypeProperties",
      {{"relType", "STRING"}, {"propertyName", "STRING"}, {"propertyTypes", "LIST<STRING>"}, {"mandatory", "BOOLEAN"}},
      "Show the derived property schema of the relationships in tabular form.", relationship_type_properties);
  add("db.schema.visualization", {{"nodes", "LIST<NODE>"}, {"relationships", "LIST<RELATIONSHIP>"}},
      "Visualizes the schema of the data: labels, and which types lead from which to which.", visualization);
}

}  // namespace graft::cypher
