// apoc.merge.node and apoc.merge.relationship: MERGE with labels, a type and property keys that are values.
#include <algorithm>
#include <optional>

#include "apoc/procedures/support.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/stored_values.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/entity_changes.h"
#include "graph/read/equal_seek.h"
#include "graph/read/unrecorded_counts.h"

namespace graft::cypher {
namespace {

using graph::GraphView;
using graph::Map;
using graph::PropertyList;
using graph::Value;

// Nothing: a key does not exist yet, so nothing has these properties.
std::optional<PropertyList> identity_of(const GraphView& view, const Map& properties) {
  for (const auto& [name, value] : properties) {
    if (value.is_null())
      throw_error(ErrorCode::kSemantic, "Cannot merge because of null property value for '" + name + "'");
  }
  PropertyList identity;
  for (const auto& [name, value] : properties) {
    const auto key = view.catalog().property_key(name);
    if (!key) return std::nullopt;
    identity.emplace_back(*key, value);
  }
  return identity;
}

std::optional<std::vector<graph::LabelId>> existing_labels(const GraphView& view, const graph::List& names) {
  std::vector<graph::LabelId> labels;
  for (const Value& name : names) {
    if (name.type() != graph::ValueType::kString) throw_type("String", name);
    WorkMeter::steps(name.as_string().size());
    const auto label = view.catalog().label(name.as_string());
    if (!label) return std::nullopt;
    labels.push_back(*label);
  }
  return labels;
}

// The values by which an index finds the nodes; empty: it cannot.
std::vector<Value> seek_key(const graph::IndexDefinition& index, const std::vector<graph::LabelId>& labels,
                            const PropertyList& identity) {
  if (index.kind != graph::IndexKind::kRange || index.entity != graph::EntityKind::kNode ||
      index.state != graph::IndexState::kOnline ||
      std::find(labels.begin(), labels.end(), index.labels_or_types[0]) == labels.end())
    return {};
  std::vector<Value> values;
  for (graph::PropertyKeyId key : index.keys) {
    auto found = std::find_if(identity.begin(), identity.end(), [&](const auto& p) { return p.first == key; });
    if (found == identity.end()) return {};
    values.push_back(found->second);
  }
  return values;
}

// A superset of the nodes that have the labels and properties.
std::unique_ptr<graph::NodeCursor> candidates(const GraphView& view, const std::vector<graph::LabelId>& labels,
                                              const PropertyList& identity) {
  graph::IndexId best = graph::kNoToken;
  std::vector<Value> key;
  for (const graph::IndexDefinition* index : view.planning_catalog().indexes_on(graph::EntityKind::kNode, labels)) {
    std::vector<Value> values = seek_key(*index, labels, identity);
    if (values.size() <= key.size()) continue;
    best = index->id;
    key = std::move(values);
  }
  if (!key.empty()) return graph::seek_equal(view, best, key);
  if (labels.empty()) return view.scan_nodes();
  return view.scan_nodes(*std::min_element(labels.begin(), labels.end(), [&](graph::LabelId a, graph::LabelId b) {
    return graph::UnrecordedCounts(view).nodes(a) < graph::UnrecordedCounts(view).nodes(b);
  }));
}

std::vector<graph::NodeId> matching_nodes(const ProcedureCall& call, const graph::List& label_names,
                                          const Map& properties) {
  const GraphView& view = *call.caller.view;
  const auto identity = identity_of(view, properties);
  const auto labels = existing_labels(view, label_names);
  std::vector<graph::NodeId> found;
  if (!identity || !labels) return found;
  auto matches = [&](graph::NodeId id) {
    WorkMeter::steps(labels->size() + identity->size());
    return std::all_of(labels->begin(), labels->end(), [&](auto label) { return view.has_label(id, label); }) &&
           std::all_of(identity->begin(), identity->end(),
                       [&](const auto& p) { return compare_equal(view.node_property(id, p.first), p.second) == 1; });
  };
  const auto cursor = candidates(view, *labels, *identity);
  graph::NodeId some[256];
  while (size_t n = cursor->next(some)) {
    for (size_t i = 0; i < n; ++i) {
      call.query.tick();
      if (matches(some[i])) found.push_back(some[i]);
    }
  }
  return found;
}

// The properties of a new entity: MERGE (... {identity}) ON CREATE SET n += more.
Value new_properties(const Map& identity, const Map& more) {
  Map all = more;
  for (const auto& entry : identity) {
    WorkMeter::steps(more.size());
    if (std::none_of(more.begin(), more.end(), [&](const auto& m) { return m.first == entry.first; }))
      all.push_back(entry);
  }
  return Value::map(std::move(all));
}

std::unique_ptr<ProcedureRows> merge_node(const ProcedureCall& call) {
  const Map &identity = call.arguments[1].as_map(), &on_create = call.arguments[2].as_map();
  if (identity.empty()) throw_error(ErrorCode::kArgument, "apoc.merge.node needs a property by which nodes are found");
  std::vector<Row> rows;
  for (graph::NodeId id : matching_nodes(call, call.arguments[0].as_list(), identity)) {
    rows.push_back({Value::node(id)});
    set_properties(call, rows.back()[0], call.arguments[3].as_map());
  }
  if (rows.empty()) {
    const std::vector<graph::LabelId> labels = make_labels(call, call.arguments[0]);
    const PropertyList properties = to_properties(call.query, new_properties(identity, on_create));
    rows.push_back({Value::node(unwrap(writer_of(call).create_node(labels, properties)))});
    for (const auto& [key, value] : identity) check_mergeable_value(key, stored_value(value));
  }
  return make_rows(std::move(rows));
}

std::vector<graph::RelationshipId> matching_relationships(const ProcedureCall& call, graph::NodeId start,
                                                          std::string_view type_name, const Map& properties,
                                                          graph::NodeId end) {
  const GraphView& view = *call.caller.view;
  const auto identity = identity_of(view, properties);
  const auto type = view.catalog().type(type_name);
  std::vector<graph::RelationshipId> found;
  if (!identity || !type) return found;
  const graph::TypeId types[] = {*type};
  view.relationships_between(start, end, graph::Direction::kOutgoing, types, &found);
  std::erase_if(found, [&](graph::RelationshipId id) {
    call.query.tick();
    return std::any_of(identity->begin(), identity->end(), [&](const auto& p) {
      return compare_equal(view.relationship_property(id, p.first), p.second) != 1;
    });
  });
  return found;
}

std::unique_ptr<ProcedureRows> merge_relationship(const ProcedureCall& call) {
  const graph::NodeId start = call.arguments[0].as_node(), end = call.arguments[4].as_node();
  const std::string_view type = call.arguments[1].as_string();
  const Map &identity = call.arguments[2].as_map(), &on_create = call.arguments[3].as_map();
  if (type.empty()) throw_error(ErrorCode::kArgument, "A relationship type cannot be an empty string");
  require_node(call.query, start);
  require_node(call.query, end);
  std::vector<Row> rows;
  for (graph::RelationshipId id : matching_relationships(call, start, type, identity, end)) {
    rows.push_back({Value::relationship(id)});
    set_properties(call, rows.back()[0], call.arguments[5].as_map());
  }
  if (rows.empty()) {
    const PropertyList properties = to_properties(call.query, new_properties(identity, on_create));
    graph::GraphMutations& transaction = writer_of(call);
    rows.push_back(
        {Value::relationship(unwrap(transaction.create_relationship(transaction.type(type), start, end, properties)))});
    for (const auto& [key, value] : identity) check_mergeable_value(key, stored_value(value));
  }
  return make_rows(std::move(rows));
}

// Adds the procedure, a form of it that also counts its changes, and both again with the ending .eager.
void add_merge_forms(ProcedureRegistry& r, const ProcedureInfo& plain) {
  ProcedureInfo counting = plain;
  counting.name += "WithStats";
  counting.description = plain.name + " with the numbers of its changes.";
  counting.outputs.insert(counting.outputs.begin(), {"stats", "MAP"});
  counting.call = [merge = plain.call](const ProcedureCall& call) {
    const graph::WriteCounters before = writer_of(call).counters();
    const auto merged = merge(call);
    const Value stats = Value::map(all_statistics(writer_of(call).counters() - before));
    std::vector<Row> rows;
    for (Row row; merged->next(&row);) rows.push_back({stats, row[0]});
    return make_rows(std::move(rows));
  };
  for (ProcedureInfo form : {plain, counting}) {
    r.add(form);
    form.description = form.name + ", for all rows before the next clause begins.";
    form.eager = true;
    form.name += ".eager";
    r.add(std::move(form));
  }
}

}  // namespace

void add_apoc_merge_procedures(ProcedureRegistry& r) {
  const Value none = Value::map({});
  ProcedureInfo node;
  node.name = "apoc.merge.node";
  node.inputs = {{"labels", "LIST<STRING>", {}},
                 {"identProps", "MAP", {}},
                 {"onCreateProps", "MAP", none},
                 {"onMatchProps", "MAP", none}};
  node.outputs = {{"node", "NODE"}};
  node.mode = ProcedureMode::kWrite;
  node.description = "Finds the nodes with these labels and properties, or creates one.";
  node.call = merge_node;
  add_merge_forms(r, node);

  ProcedureInfo relationship;
  relationship.name = "apoc.merge.relationship";
  relationship.inputs = {{"startNode", "NODE", {}},    {"relType", "STRING", {}}, {"identProps", "MAP", {}},
                         {"onCreateProps", "MAP", {}}, {"endNode", "NODE", {}},   {"onMatchProps", "MAP", none}};
  relationship.outputs = {{"rel", "RELATIONSHIP"}};
  relationship.mode = ProcedureMode::kWrite;
  relationship.description = "Finds the relationships of this type and these properties, or creates one.";
  relationship.call = merge_relationship;
  add_merge_forms(r, relationship);
}

}  // namespace graft::cypher
