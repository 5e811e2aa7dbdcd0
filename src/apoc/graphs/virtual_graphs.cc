// Procedures that put graphs together for display or export: apoc.graph.from*, virtual paths and apoc.nodes.collapse.
#include <map>
#include <set>
#include <tuple>

#include "apoc/procedures/subgraph.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/made_entities.h"
#include "cypher/procedures/entity_changes.h"

namespace graft::cypher::apoc {
namespace {

using graph::NodeId;

// The last two arguments are the name and the properties. Without other arguments the graph is the whole database.
Rows graph_from_values(const ProcedureCall& call) {
  const size_t name = call.arguments.size() - 2;
  Subgraph part(call.query);
  if (name == 0) part.add_database();
  for (size_t i = 0; i < name; ++i) part.add(call.arguments[i]);
  return make_rows({{part.as_map(call.arguments[name], call.arguments.back())}});
}

// Columns without entities become properties of the graph.
Rows graph_from_statement(const ProcedureCall& call) {
  Subgraph part(call.query);
  MapBuilder properties(call.query, call.arguments[3]);
  const Rows result = delegate(call, "apoc.cypher.run", {call.arguments[0], call.arguments[1]});
  for (Row row; result->next(&row);) {
    for (const auto& [column, value] : row[0].as_map())
      if (!part.add(value)) properties.set(column, value);
  }
  return make_rows({{part.as_map(call.arguments[2], properties.build())}});
}

Rows virtual_path(const ProcedureCall& call) {
  const Row& a = call.arguments;
  const Value from = make_virtual_node(call.query, a[0], a[1]), to = make_virtual_node(call.query, a[4], a[5]);
  return make_rows({{from, make_virtual_relationship(call.query, from, a[2], a[3], to), to}});
}

Rows clone_to_virtual(const ProcedureCall& call) {
  QueryContext& context = call.query;
  std::map<uint64_t, Value> nodes, links;  // the clones, which all paths share
  std::vector<Row> rows;
  for (const Value& given : one_or_many(call.arguments[0])) {
    if (given.type() != ValueType::kPath) throw_type("Path", given);
    graph::Path path = given.as_path();
    WorkMeter::steps(path.nodes.size());
    for (NodeId& id : path.nodes) {
      if (!nodes.contains(id))
        nodes[id] = make_virtual_node(context, label_names(context, id), any_properties(context, Value::node(id)));
      id = nodes[id].as_node();
    }
    for (graph::RelationshipId& id : path.relationships) {
      const graph::RelationshipRecord r = relationship_record(context, id);
      if (!links.contains(id))
        links[id] = make_virtual_relationship(context, nodes[r.start], relationship_type_name(context, id),
                                              any_properties(context, Value::relationship(id)), nodes[r.end]);
      id = links[id].as_relationship();
    }
    rows.push_back({Value::path(std::move(path))});
  }
  return make_rows(std::move(rows));
}

// APOC counts all merged nodes, but only those relationships that were merged into the first one.
Value collapsed_properties(const ProcedureCall& call, bool of_nodes, const List& maps) {
  MapBuilder properties(call.query, merged_properties(call.query, call.arguments[1], of_nodes, maps));
  const size_t count = maps.size() - (of_nodes ? 0 : 1);
  if (count > 0 && ApocConfig(call.arguments[1]).flag("countMerge", true)) properties.set("count", count_value(count));
  return properties.build();
}

Rows collapse_nodes(const ProcedureCall& call) {
  QueryContext& context = call.query;
  const ApocConfig config(call.arguments[1]);
  const std::vector<NodeId> given = nodes_in(call, call.arguments[0]);
  if (given.size() < 2) return given.empty() ? make_rows({}) : make_rows({{Value::node(given[0]), Value(), Value()}});
  std::set<NodeId> members;
  List labels, maps;
  for (const NodeId id : given) {
    if (!members.insert(id).second) continue;
    maps.push_back(node_properties(context, id));
    for (const Value own = label_names(context, id); const Value& label : own.items()) push(context, label, &labels);
  }
  if (config.flag("collapsedLabel", false)) labels.push_back(Value::string("Collapsed"));
  const Value whole = make_virtual_node(context, call_function(context, "apoc.coll.toSet", {Value::list(labels)}),
                                        collapsed_properties(call, true, maps));
  const auto shown = [&](NodeId id) { return members.contains(id) ? whole.as_node() : id; };
  std::map<std::tuple<NodeId, graph::TypeId, NodeId, uint64_t>, List> bundles;
  for (const NodeId member : members) {
    for (const graph::RelationshipId id : relationships_at(context.view(), member)) {
      const graph::RelationshipRecord r = relationship_record(context, id);
      if (shown(r.start) == shown(r.end) && !config.flag("selfRel", false)) continue;
      push(
          context, relationship_properties(context, id),
          &bundles[{shown(r.start), r.type, shown(r.end), config.flag("mergeRelsVirtual", true) ? 0 : bundles.size()}]);
    }
  }
  std::vector<Row> rows;
  for (const auto& [key, bundle] : bundles) {
    const Value from = Value::node(std::get<0>(key)), to = Value::node(std::get<2>(key));
    const Value type = Value::string(context.view().catalog().type_name(std::get<1>(key)));
    rows.push_back(
        {from, make_virtual_relationship(context, from, type, collapsed_properties(call, false, bundle), to), to});
  }
  if (rows.empty()) rows.push_back({whole, Value(), Value()});
  return make_rows(std::move(rows));
}

Rows meta_graph_of(const ProcedureCall& call) {
  constexpr std::string_view kStatement = R"(
    UNWIND $0 AS n UNWIND apoc.node.labels(n) AS label WITH label, count(*) AS count
    WITH collect(label) AS labels, collect(apoc.create.vNode([label], {name: label, count: count})) AS nodes
    WITH nodes, apoc.map.fromLists(labels, nodes) AS shown
    RETURN nodes, COLLECT {
      UNWIND $1 AS r
      WITH apoc.rel.type(r) AS type,
        collect([apoc.node.labels(apoc.rel.startNode(r)), apoc.node.labels(apoc.rel.endNode(r))]) AS ends
      UNWIND COLLECT { UNWIND ends AS e UNWIND e[0] AS a UNWIND e[1] AS b RETURN DISTINCT [a, b] } AS pair
      WITH type, ends, pair[0] AS a, pair[1] AS b
      RETURN apoc.create.vRelationship(shown[a], type, {type: type, count: size(ends),
        out: size([e IN ends WHERE a IN e[0]]), `in`: size([e IN ends WHERE b IN e[1]])}, shown[b]) })";
  const Subgraph part = described_subgraph(call);
  return make_rows(rows_of(call.query, kStatement, {Value::list(part.nodes()), Value::list(part.relationships())}));
}

}  // namespace

void add_virtual_graph_procedures(ProcedureRegistry& registry) {
  const std::string named = "name :: STRING?, props :: MAP?) :: (graph :: MAP)",
                    link = " :: (from :: NODE, rel :: RELATIONSHIP, to :: NODE)";
  add_procedures(
      registry,
      {{"graph.from(data :: ANY, " + named, graph_from_values, "The nodes and relationships in a value, as a graph."},
       {"graph.fromData(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>, " + named, graph_from_values,
        "These nodes and relationships as a graph."},
       {"graph.fromPath(path :: PATH, " + named, graph_from_values, "A path as a graph."},
       {"graph.fromPaths(paths :: LIST<PATH>, " + named, graph_from_values, "Paths as a graph."},
       {"graph.fromDB(" + named, graph_from_values, "The whole database as a graph."},
       {"graph.fromCypher(statement :: STRING, params :: MAP, " + named, graph_from_statement,
        "The result of a statement as a graph."},
       {"create.virtualPath(labelsN :: LIST<STRING>, n :: MAP, arelType :: STRING, props :: MAP, labelsM :: "
        "LIST<STRING>, m :: MAP)" +
            link,
        virtual_path, "Two virtual nodes and a virtual relationship between them."},
       {"create.clonePathToVirtual(path :: PATH) :: (path :: PATH)", clone_to_virtual, "A virtual copy of a path."},
       {"create.clonePathsToVirtual(paths :: LIST<PATH>) :: (path :: PATH)", clone_to_virtual,
        "Virtual copies of paths."},
       {"nodes.collapse(nodes :: LIST<NODE>, config = {} :: MAP)" + link, collapse_nodes,
        "Shows several nodes as one virtual node with their relationships."},
       {"meta.graph.of(graph = {} :: ANY, config = {} :: MAP) :: (nodes :: LIST<NODE>, relationships :: "
        "LIST<RELATIONSHIP>)",
        meta_graph_of, "apoc.meta.graph for a graph or for the result of a statement."}});
}

}  // namespace graft::cypher::apoc
