// Reading, writing and dropping the properties and relationships of a projection.

#include <fmt/format.h>

#include "gds/native_projection.h"
#include "gds/operation.h"
#include "gds/selection.h"
#include "gds/statement_workers.h"

namespace graft::cypher::gds {
namespace {

SharedProjection projection_of(const Call& call) { return Projections(call.query).get(call.graph_name()); }

// Reads the configuration from the call's last argument. `more` reads the procedure's own keys.
Value read_config(const Call& call, const std::function<void(Config&)>& more = nullptr) {
  Config config(call.arguments.back());
  config.common("concurrency", user_of(call.query));
  if (call.procedure.mode == ProcedureMode::kWrite) config.integer("writeConcurrency", 4, 1);
  if (more != nullptr) more(config);
  config.finish();
  return config.effective();
}

// For a stream, kEverything stands for the labels that have all the properties, if there are any.
Names labels_to_stream(const Call& call, const Names& properties) {
  const Names given = names_in(call.arguments[2], "nodeLabels");
  const SharedProjection projection = projection_of(call);
  Names labels = std::ranges::count(given, kEverything) > 0 ? names_of(projection->labels) : Names();
  for (const std::string& name : properties) {
    const Names& owners = projection->property_named(name).labels;
    std::erase_if(labels, [&](const std::string& label) {
      WorkMeter::steps(owners.size());
      return std::ranges::count(owners, label) == 0;
    });
  }
  return labels.empty() ? given : labels;
}

// Some properties of the nodes with some labels.
struct NodeTable {
  NodeTable(const Call& call, const Names& names, Names labels)
      : selection(call.query, projection_of(call), {.labels = std::move(labels)}) {
    const Projection& projection = selection.projection();
    if (names.empty()) refuse("`nodeProperties` must name at least one property.");
    for (const std::string& name : names) {
      properties.push_back(&projection.property_named(name));
      owners.push_back(projection.labels_named(properties.back()->labels));
    }
  }
  bool has(size_t property, Node v) const {
    return std::ranges::any_of(owners[property],
                               [&](const ProjectedLabel* l) { return (*l->has)[selection.in_projection(v)]; });
  }
  const Column& column(size_t property) const { return *properties[property]->column; }

  const Selection selection;
  std::vector<const NodeProperty*> properties;
  std::vector<std::vector<const ProjectedLabel*>> owners;  // by property
};

RowSource stream_node_properties(const Call& call, bool with_names) {
  bool with_labels = false;
  read_config(call, [&](Config& config) { with_labels = config.flag("listNodeLabels"); });
  const Names names = names_in(call.arguments[1], "nodeProperties");
  const auto table = std::make_shared<const NodeTable>(call, names, labels_to_stream(call, names));
  return [table, with_names, with_labels, cell = uint64_t{0}](Row* row) mutable {
    for (const size_t width = table->properties.size(); cell < table->selection.nodes() * width; ++cell) {
      const auto v = static_cast<Node>(cell / width);
      const size_t p = cell % width;
      WorkMeter::steps(1);
      if (!table->has(p, v)) continue;
      const Node node = table->selection.in_projection(v);
      Names labels;
      for (const ProjectedLabel& label : table->selection.projection().labels) {
        if (with_labels && (*label.has)[node]) labels.push_back(label.name);
      }
      *row = {table->selection.id(v), value_at(table->column(p), node), list_of(labels)};
      if (with_names) row->insert(row->begin() + 1, Value::string(table->properties[p]->name));
      ++cell;
      return true;
    }
    return false;
  };
}

// The second argument names the properties: 'a', {a: 'key'}, or a list of either form.
RowSource write_node_properties(const Call& call) {
  const Value configuration = read_config(call);
  const Value& given = call.arguments[1];
  Names names, keys;
  for (const Value& item : given.type() == ValueType::kList ? given.items() : std::span(&given, 1)) {
    for (const auto& [name, key] : item.type() == ValueType::kMap ? item.as_map() : graph::Map{{"", item}}) {
      if (key.type() != ValueType::kString || key.as_string().empty() || std::ranges::count(keys, key.as_string()) > 0)
        refuse("`nodeProperties` must be different names, or maps from names to keys.");
      WorkMeter::steps(keys.size());
      keys.emplace_back(key.as_string());
      names.push_back(name.empty() ? keys.back() : name);
    }
  }
  const auto table = std::make_shared<const NodeTable>(call, names, names_in(call.arguments[2], "nodeLabels"));
  Names sorted = keys;
  std::ranges::sort(sorted);
  return changes_to_write(
      {{"graphName", call.arguments[0]}, {"nodeProperties", list_of(sorted)}, {"configuration", configuration}}, "",
      keys, [table, v = Node{0}](Row* row) mutable {
        if (v == table->selection.nodes()) return false;
        const Node node = table->selection.in_projection(v);
        *row = {table->selection.id(v++)};
        for (size_t p = 0; p < table->properties.size(); ++p)
          row->push_back(is_missing(table->column(p), node) ? Value() : value_at(table->column(p), node));
        return true;
      });
}

RowSource drop_node_properties(const Call& call) {
  bool must_exist = true;
  read_config(call, [&](Config& config) { must_exist = config.flag("failIfMissing", true); });
  const SharedProjection base = projection_of(call);
  Names names = names_in(call.arguments[1], "nodeProperties");
  const Names known = names_of(base->properties);
  if (!must_exist) std::erase_if(names, [&](const std::string& name) { return std::ranges::count(known, name) == 0; });
  uint64_t removed = 0;
  for (const std::string& name : names) {
    const Column& column = *base->property_named(name).column;
    WorkMeter::steps(base->nodes());
    for (Node v = 0; v < base->nodes(); ++v) removed += is_missing(column, v) ? 0 : 1;
  }
  Projections(call.query).update(call.graph_name(), *base, [&](Projection* projection) {
    std::erase_if(projection->properties, [&](const NodeProperty& p) { return std::ranges::count(names, p.name) > 0; });
  });
  return rows_from({{call.arguments[0], list_of(names), count_value(removed)}});
}

// Rows of source, target and the values of these properties.
RowSource rows_of_type(SharedProjection projection, const ProjectedType& type, const Names& properties) {
  std::vector<size_t> columns;
  for (const std::string& name : properties) {
    if (columns.emplace_back(type.column(name)) == Adjacency::kNoColumn)
      refuse(fmt::format("Relationship property `{}` not found in relationship type `{}`, which has {}.", name,
                         type.name, quoted(names_of(type.properties))));
  }
  return [projection = std::move(projection), &lists = *type.lists, columns, v = Node{0},
          edge = uint64_t{0}](Row* row) mutable {
    if (edge == lists.targets.size()) return false;
    while (lists.offsets[v + 1] == edge) ++v;
    *row = {count_value((*projection->ids)[v]), count_value((*projection->ids)[lists.targets[edge]])};
    for (const size_t column : columns) row->push_back(Value::floating(lists.columns[column][edge]));
    ++edge;
    return true;
  };
}

// properties: null for the relationships alone.
RowSource stream_relationships(const Call& call, const Value& types, const Value& properties, bool with_names) {
  struct Part {
    Row names;
    RowSource rows;
  };
  read_config(call);
  const SharedProjection projection = projection_of(call);
  const std::vector<const ProjectedType*> chosen = projection->types_named(names_in(types, "relationshipTypes"));
  std::vector<Part> parts;
  for (const ProjectedType* type : properties.is_null() ? chosen : std::vector<const ProjectedType*>())
    parts.push_back({{Value::string(type->name)}, rows_of_type(projection, *type, {})});
  for (const std::string& name : properties.is_null() ? Names() : names_in(properties, "relationshipProperties")) {
    const size_t before = parts.size();
    for (const ProjectedType* type : chosen) {
      if (type->column(name) == Adjacency::kNoColumn) continue;
      parts.push_back({{Value::string(type->name)}, rows_of_type(projection, *type, {name})});
      if (with_names) parts.back().names.push_back(Value::string(name));
    }
    if (parts.size() == before) refuse(fmt::format("None of the relationship types has the property `{}`.", name));
  }
  return [parts = std::move(parts), i = size_t{0}](Row* row) mutable {
    while (i < parts.size() && !parts[i].rows(row)) ++i;
    if (i == parts.size()) return false;
    row->insert(row->begin() + 2, parts[i].names.begin(), parts[i].names.end());
    return true;
  };
}

RowSource write_relationships(const Call& call) {
  const Value configuration = read_config(call);
  const SharedProjection projection = projection_of(call);
  const ProjectedType& type = projection->type_named(std::string(call.arguments[1].as_string()));
  Names keys = names_in(call.arguments[2], "relationshipProperties");
  std::erase(keys, "");
  return changes_to_write({{"graphName", call.arguments[0]},
                           {"relationshipType", call.arguments[1]},
                           {"relationshipProperty", keys.empty() ? Value() : Value::string(keys[0])},
                           {"relationshipProperties", list_of(keys)},
                           {"configuration", configuration}},
                          type.name, keys, rows_of_type(projection, type, keys));
}

RowSource drop_relationships(const Call& call) {
  const SharedProjection base = projection_of(call);
  const ProjectedType& type = base->type_named(std::string(call.arguments[1].as_string()));
  const Value count = count_value(type.lists->targets.size());
  graph::Map properties;
  for (const RelationshipProperty& property : type.properties) properties.emplace_back(property.name, count);
  Projections(call.query).update(call.graph_name(), *base, [&](Projection* projection) {
    std::erase_if(projection->types, [&](const ProjectedType& other) { return other.name == type.name; });
  });
  return rows_from({{call.arguments[0], call.arguments[1], count, Value::map(std::move(properties))}});
}

// aggregation: null, one for all properties, or a map by property.
void merge_as_asked(const Value& aggregation, ProjectedType* type, Adjacency* lists) {
  const auto merging_in = [](const Value* value) {
    return value == nullptr || value->is_null() ? Merging::kNone
                                                : static_cast<Merging>(choose(*value, merging_names(), "aggregation"));
  };
  const bool by_property = aggregation.type() == ValueType::kMap;
  bool merges = !by_property && merging_in(&aggregation) > Merging::kNone;
  std::vector<algorithms::Aggregation> how;
  for (size_t c = 0; c < type->properties.size(); ++c) {
    const Merging merging = merging_in(by_property ? aggregation.find(type->properties[c].name) : &aggregation);
    merges |= merging > Merging::kNone;
    how.push_back(aggregation_for(merging));
    if (merging == Merging::kCount) std::ranges::fill(lists->columns[c], 1.0);
    if (merging > Merging::kNone) type->properties[c].aggregation = merging_names()[static_cast<size_t>(merging)];
  }
  if (merges) lists->merge_parallel(how);
}

RowSource make_undirected(const Call& call) {
  Stopwatch watch(call.query);
  std::string from, to;
  Value aggregation;
  const Value configuration = read_config(call, [&](Config& config) {
    from = config.text("relationshipType", true);
    to = config.text("mutateRelationshipType", true);
    aggregation = config.any("aggregation");
  });
  const SharedProjection base = projection_of(call);
  base->require_new_type(to);
  const ProjectedType& directed = base->type_named(from == kEverything ? std::string(kUnnamed) : from);
  if (directed.undirected) refuse(fmt::format("The relationship type `{}` is already undirected.", from));
  algorithms::EdgeList edges{{}, directed.lists->targets, directed.lists->columns};
  for (Node v = 0; v < base->nodes(); ++v)
    edges.sources.insert(edges.sources.end(), directed.lists->graph().neighbours(v).size(), v);
  Adjacency lists = algorithms::from_edges(base->nodes(), edges, true);
  ProjectedType type{to, true, nullptr, directed.properties};
  merge_as_asked(aggregation, &type, &lists);
  type.lists = std::make_shared<const Adjacency>(std::move(lists));
  const Value computed = watch.lap(), none = Value::integer(0);
  Projections(call.query).update(call.graph_name(), *base, [&](Projection* projection) {
    projection->require_new_type(to);
    projection->types.push_back(type);
  });
  return rows_from({{count_value(edges.sources.size()), count_value(type.lists->targets.size()), watch.lap(), none,
                     none, computed, configuration}});
}

RowSource estimate_undirected(const Call& call) {
  const SharedProjection base = projection_of(call);
  const std::string name = Config(call.arguments[1]).text("relationshipType", true);
  const Adjacency& lists = *base->type_named(name == kEverything ? std::string(kUnnamed) : name).lists;
  return estimate_row(call, base->nodes(), lists.targets.size(), 4 * lists.bytes());
}

// Algorithms build and cache the incoming lists on demand. This procedure fills the same cache in advance.
RowSource index_inverse(const Call& call) {
  Stopwatch watch(call.query);
  Selection::Choice choice;
  const Value configuration =
      read_config(call, [&](Config& config) { choice.types = config.names("relationshipTypes", choice.types); });
  Selection selection(call.query, projection_of(call), choice);
  StatementWorkers workers(call.query, nullptr);
  const Value count = count_value(selection.incoming(workers).targets.size()), none = Value::integer(0);
  return rows_from({{count, none, none, none, watch.lap(), configuration}});
}

RowSource read_one_property(const Call& call) {
  const SharedProjection projection = projection_of(call);
  const Column& column = *projection->property_named(std::string(call.arguments[2].as_string())).column;
  const Node node = position_of(*projection->ids, static_cast<uint64_t>(call.arguments[1].as_integer()));
  if (node == kNoNode) refuse(fmt::format("Node {} is not in the projection.", call.arguments[1].as_integer()));
  const auto labels = projection->labels_named({std::string(call.arguments[3].as_string())});
  const bool has = std::ranges::any_of(labels, [&](const ProjectedLabel* label) { return (*label->has)[node]; });
  return rows_from({{has && !is_missing(column, node) ? value_at(column, node) : Value()}});
}

}  // namespace

void add_content_operations(Operations* all) {
  const Value everything = list_of({std::string(kEverything)});
  const ProcedureInput properties{"nodeProperties", "ANY", {}}, labels{"nodeLabels", "ANY", everything};
  const ProcedureInput type{"relationshipType", "STRING", {}}, types{"relationshipTypes", "ANY", everything};
  const ProcedureInput relationship_properties{"relationshipProperties", "LIST<STRING>", {}};
  const std::string ends = "sourceNodeId, targetNodeId, relationshipType :: STRING";
  const auto add = [&](std::string_view name, std::vector<ProcedureInput> inputs, const std::string& outputs,
                       std::string description, std::function<RowSource(const Call&)> run) {
    inputs.insert(inputs.begin(), graph_input());
    return &add_operation(all, "gds.graph." + std::string(name), std::move(inputs), columns(outputs),
                          std::move(description), Place::kAtGraph, std::move(run));
  };
  add("nodeProperty.stream", {{"nodeProperties", "STRING", {}}, labels, config_input()},
      "nodeId, propertyValue :: ANY, nodeLabels :: LIST<STRING>", "One node property of a projection.",
      [](const Call& call) { return stream_node_properties(call, false); });
  add("nodeProperties.stream", {properties, labels, config_input()},
      "nodeId, nodeProperty :: STRING, propertyValue :: ANY, nodeLabels :: LIST<STRING>",
      "Node properties of a projection.", [](const Call& call) { return stream_node_properties(call, true); });
  make_writing(
      add("nodeProperties.write", {properties, labels, config_input()},
          "writeMillis, graphName :: STRING, nodeProperties :: LIST<STRING>, propertiesWritten, configuration :: MAP",
          "Writes node properties of a projection to the database.", write_node_properties));
  add("nodeProperties.drop", {properties, config_input()},
      "graphName :: STRING, nodeProperties :: LIST<STRING>, propertiesRemoved",
      "Removes node properties from a projection.", drop_node_properties)
      ->changes_projection = true;
  add("relationships.stream", {types, config_input()}, ends, "The relationships of a projection.",
      [](const Call& call) { return stream_relationships(call, call.arguments[1], Value(), false); });
  add("relationshipProperty.stream", {{"relationshipProperty", "STRING", {}}, types, config_input()},
      ends + ", propertyValue :: FLOAT", "One relationship property of a projection.",
      [](const Call& call) { return stream_relationships(call, call.arguments[2], call.arguments[1], false); });
  add("relationshipProperties.stream", {relationship_properties, types, config_input()},
      ends + ", relationshipProperty :: STRING, propertyValue :: FLOAT", "Relationship properties of a projection.",
      [](const Call& call) { return stream_relationships(call, call.arguments[2], call.arguments[1], true); });
  const std::string written = "writeMillis, graphName :: STRING, relationshipType :: STRING, ";
  const std::string counts = ", relationshipsWritten, propertiesWritten, configuration :: MAP";
  make_writing(add("relationship.write", {type, {"relationshipProperty", "STRING", Value::string("")}, config_input()},
                   written + "relationshipProperty :: STRING" + counts,
                   "Writes a projection's relationships of one type to the database.", write_relationships));
  make_writing(add("relationshipProperties.write", {type, relationship_properties, config_input()},
                   written + "relationshipProperties :: LIST<STRING>" + counts,
                   "As gds.graph.relationship.write, with several properties.", write_relationships));
  add("relationships.drop", {type},
      "graphName :: STRING, relationshipType :: STRING, deletedRelationships, deletedProperties :: MAP",
      "Removes a relationship type from a projection.", drop_relationships)
      ->changes_projection = true;
  add("relationships.toUndirected", {config_input()},
      "inputRelationships, relationshipsWritten, mutateMillis, postProcessingMillis, preProcessingMillis, "
      "computeMillis, configuration :: MAP",
      "Adds an undirected copy of a relationship type to a projection.", make_undirected)
      ->changes_projection = true;
  add_operation(all, "gds.graph.relationships.toUndirected.estimate", {graph_input(), config_input()},
                estimate_columns(), "The memory that an undirected copy needs.", Place::kAtGraph, estimate_undirected);
  add("relationships.indexInverse", {config_input()},
      "inputRelationships, mutateMillis, postProcessingMillis, preProcessingMillis, computeMillis, configuration :: "
      "MAP",
      "Builds the incoming lists of some relationship types ahead of their use.", index_inverse);
  add_operation(all, "gds.util.nodeProperty",
                {graph_input(), {"nodeId", "INTEGER", {}}, {"propertyKey", "STRING", {}}, {"nodeLabel", "STRING", {}}},
                {{"value", "ANY"}}, "", Place::kAtGraph, read_one_property)
      .listed = false;
}

}  // namespace graft::cypher::gds
