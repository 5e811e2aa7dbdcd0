// The procedures of apoc.refactor that copy or replace single nodes and relationships.
#include <fmt/format.h>

#include <map>

#include "apoc/procedures/subgraph.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/entity_changes.h"

namespace graft::cypher::apoc {
namespace {

using graph::NodeId;
using graph::RelationshipId;

// A relationship's type and ends are immutable, so a change reads the relationship and creates another one.
struct Link {
  Link(const ProcedureCall& call, RelationshipId id)
      : start(relationship_record(call.query, id).start),
        end(relationship_record(call.query, id).end),
        type(string_argument(relationship_type_name(call.query, id))),
        properties(relationship_properties(call.query, id)) {}
  Value create(const ProcedureCall& call) const {
    return Value::relationship(create_relationship(call, start, type, end, properties));
  }

  NodeId start, end;
  std::string type;
  Value properties;
};

void detach_delete(const ProcedureCall& call, NodeId node) {
  require_wholly_visible(call.query.view(), graph::EntityKind::kNode, node);
  rows_of(call.query, "WITH $0 AS n DETACH DELETE n", {Value::node(node)}, QueryType::kWrite);
}

// edit: gets the procedure's last argument.
ProcedureFunction replacing(void (*edit)(Link&, const Value&)) {
  return [edit](const ProcedureCall& call) {
    if (any_null(call.arguments)) return make_rows({});
    const RelationshipId id = relationships_in(call, call.arguments[0])[0];
    Link link(call, id);
    edit(link, call.arguments.back());
    delete_relationship(call, id);
    return make_rows({{count_value(id), link.create(call), Value()}});
  };
}

// The columns input, output and error. A change that would violate a constraint is left out and reported in its row.
Row outcome_row(const ProcedureCall& call, uint64_t input, const std::function<Value()>& change) {
  Value output;
  const Value error = violation_of(call, [&] { output = change(); });
  return {count_value(input), output, error};
}

Value without_keys(const Value& map, const Value& keys) {
  Map kept = map.as_map();
  std::erase_if(kept, [&](const auto& entry) { return lists_text(keys, entry.first); });
  return Value::map(std::move(kept));
}

NodeId clone_node(const ProcedureCall& call, NodeId node, const Value& skipped) {
  return create_node(call, label_names(call.query, node), without_keys(node_properties(call.query, node), skipped));
}

Value clone_with_links(const ProcedureCall& call, NodeId node) {
  const NodeId clone = clone_node(call, node, call.arguments[2]);
  if (!call.arguments[1].as_boolean()) return Value::node(clone);
  for (const RelationshipId id : relationships_at(call.query.view(), node)) {
    Link link(call, id);
    if (link.start == node) link.start = clone;
    if (link.end == node) link.end = clone;
    link.create(call);
  }
  return Value::node(clone);
}

Rows clone_nodes(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const NodeId node : nodes_in(call, call.arguments[0]))
    rows.push_back(outcome_row(call, node, [&] { return clone_with_links(call, node); }));
  return make_rows(std::move(rows));
}

Rows clone_subgraph(const ProcedureCall& call) {
  const Value skipped = option_of(call.arguments[2], "skipProperties"),
              stand_ins = option_of(call.arguments[2], "standinNodes");
  std::vector<RelationshipId> links = relationships_in(call, call.arguments[1]);
  if (links.empty()) {
    const Rows between = delegate(call, "apoc.algo.cover", {call.arguments[0]});
    for (Row row; between->next(&row);) links.push_back(row[0].as_relationship());
  }
  std::map<NodeId, NodeId> clones;
  for (const Value& pair : items_of(stand_ins)) {
    const std::vector<NodeId> nodes = nodes_in(call, pair);
    if (nodes.size() != 2) throw_error(ErrorCode::kArgument, "standinNodes must be a list of pairs of nodes");
    clones[nodes[0]] = nodes[1];
  }
  std::vector<Row> rows;
  for (const NodeId node : nodes_in(call, call.arguments[0])) {
    if (clones.contains(node)) continue;
    rows.push_back(outcome_row(call, node, [&] { return Value::node(clone_node(call, node, skipped)); }));
    if (!rows.back()[1].is_null()) clones[node] = rows.back()[1].as_node();
  }
  for (const RelationshipId id : links) {
    const Link link(call, id);
    if (clones.contains(link.start) && clones.contains(link.end))
      create_relationship(call, clones[link.start], link.type, clones[link.end],
                          without_keys(link.properties, skipped));
  }
  return make_rows(std::move(rows));
}

Rows clone_paths(const ProcedureCall& call) {
  Subgraph part(call.query);
  part.add(call.arguments[0]);
  return delegate(call, "apoc.refactor.cloneSubgraph",
                  {Value::list(part.nodes()), Value::list(part.relationships()), call.arguments[1]});
}

Rows extract_node(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const RelationshipId id : relationships_in(call, call.arguments[0])) {
    rows.push_back(outcome_row(call, id, [&] {
      const Link link(call, id);
      const NodeId node = create_node(call, call.arguments[1], link.properties);
      create_relationship(call, node, call.arguments[2].as_string(), link.end);
      create_relationship(call, link.start, call.arguments[3].as_string(), node);
      delete_relationship(call, id);
      return Value::node(node);
    }));
  }
  return make_rows(std::move(rows));
}

// The given relationships at one node, divided into incoming and outgoing ones.
struct LinksAt {
  LinksAt(const ProcedureCall& call, NodeId node, const std::vector<RelationshipId>& candidates) {
    for (const RelationshipId id : candidates) {
      call.query.tick();
      const graph::RelationshipRecord record = relationship_record(call.query, id);
      if (record.end == node) in.emplace_back(call, id);
      if (record.start == node) out.emplace_back(call, id);
    }
  }
  std::vector<Link> in, out;
};

Rows collapse_node(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const NodeId node : nodes_in(call, call.arguments[0])) {
    require_node(call.query, node);
    const LinksAt at(call, node, relationships_at(call.query.view(), node));
    if (at.in.size() != 1 || at.out.size() != 1 || at.in[0].start == node) {
      const std::string error = fmt::format("Node {} has more that 1 outgoing {} or incoming {} relationships", node,
                                            at.out.size(), at.in.size());  // APOC's words
      rows.push_back({count_value(node), Value(), Value::string(error)});
      continue;
    }
    rows.push_back(outcome_row(call, node, [&] {
      MapBuilder properties(call.query, at.out[0].properties);
      properties.set_all(at.in[0].properties);
      properties.set_all(Value::node(node));
      const RelationshipId made =
          create_relationship(call, at.in[0].start, call.arguments[1].as_string(), at.out[0].end, properties.build());
      detach_delete(call, node);
      return Value::relationship(made);
    }));
  }
  return make_rows(std::move(rows));
}

Value bridge(const ProcedureCall& call, Link in, Link out) {
  const std::string strategy =
      to_lower(ApocConfig(call.arguments[2]).text("relationshipSelectionStrategy", "incoming"));
  in.end = out.end;
  out.start = in.start;
  if (strategy == "incoming") return in.create(call);
  if (strategy == "outgoing") return out.create(call);
  if (strategy != "merge")
    throw_error(ErrorCode::kArgument, "relationshipSelectionStrategy must be incoming, outgoing or merge");
  in.type += "_" + out.type;
  in.properties = merged_properties(call.query, call.arguments[2], false, {in.properties, out.properties});
  return in.create(call);
}

Rows delete_and_reconnect(const ProcedureCall& call) {
  graph::Path left = call.arguments[0].as_path();
  std::vector<NodeId> doomed = nodes_in(call, call.arguments[1]);
  for (const NodeId node : doomed) {
    WorkMeter::steps(left.nodes.size());
    if (std::ranges::count(left.nodes, node) == 0) return make_rows({});
  }
  for (const NodeId node : doomed) {
    if (std::erase(left.nodes, node) == 0) continue;
    const LinksAt at(call, node, left.relationships);
    detach_delete(call, node);
    std::erase_if(left.relationships, [&](RelationshipId id) { return !call.query.view().relationship_exists(id); });
    if (!at.in.empty() && !at.out.empty())
      left.relationships.push_back(bridge(call, at.in.front(), at.out.back()).as_relationship());
  }
  return make_rows({{node_list(left.nodes), relationship_list(left.relationships)}});
}

Rows link_nodes(const ProcedureCall& call) {
  const std::vector<NodeId> nodes = nodes_in(call, call.arguments[0]);
  const bool only_once = ApocConfig(call.arguments[2]).flag("avoidDuplicates", false);
  for (size_t i = 1; i < nodes.size(); ++i) {
    const Row pair = {Value::node(nodes[i - 1]), Value::node(nodes[i]), call.arguments[1]};
    if (!only_once || !call_function(call.query, "apoc.nodes.connected", pair).as_boolean())
      create_relationship(call, nodes[i - 1], call.arguments[1].as_string(), nodes[i]);
  }
  return make_rows({});
}

Rows normalize_as_boolean(const ProcedureCall& call) {
  const Row& a = call.arguments;
  if (!is_entity(a[0])) return make_rows({});
  const Value value = property_of(call.query, a[0], a[1].as_string());
  const auto is_in = [&](const Value& list) {
    return equivalent(in_list(call.query, value, list), Value::boolean(true));
  };
  const bool yes = is_in(a[2]), no = is_in(a[3]);
  if (!value.is_null() && !(yes && no))
    set_properties(call, a[0], {{std::string(a[1].as_string()), yes || no ? Value::boolean(yes) : Value()}});
  return make_rows({});
}

}  // namespace

void add_rewiring_procedures(ProcedureRegistry& registry) {
  const std::string node = " :: (input :: INTEGER, output :: NODE, error :: STRING)",
                    link = " :: (input :: INTEGER, output :: RELATIONSHIP, error :: STRING)";
  add_procedures(
      registry,
      {{"refactor.cloneNodes(nodes :: LIST<NODE>, withRelationships = false :: BOOLEAN, skipProperties = [] :: "
        "LIST<STRING>)" +
            node,
        clone_nodes, "Copies nodes with their labels and properties, and their relationships if asked to.", kWrites},
       {"refactor.cloneSubgraph(nodes :: LIST<NODE>, rels = [] :: LIST<RELATIONSHIP>, config = {} :: MAP)" + node,
        clone_subgraph, "Copies nodes and the relationships between them.", kWrites},
       {"refactor.cloneSubgraphFromPaths(paths :: LIST<PATH>, config = {} :: MAP)" + node, clone_paths,
        "Copies the nodes and relationships of paths.", kWrites},
       {"refactor.setType(rel :: RELATIONSHIP?, newType :: STRING)" + link,
        replacing([](Link& l, const Value& type) { l.type = type.as_string(); }),
        "Replaces a relationship by one of another type.", kWrites},
       {"refactor.from(rel :: RELATIONSHIP?, newNode :: NODE?)" + link,
        replacing([](Link& l, const Value& start) { l.start = start.as_node(); }),
        "Replaces a relationship by one with another start node.", kWritesEagerly},
       {"refactor.to(rel :: RELATIONSHIP?, endNode :: NODE?)" + link,
        replacing([](Link& l, const Value& end) { l.end = end.as_node(); }),
        "Replaces a relationship by one with another end node.", kWritesEagerly},
       {"refactor.invert(rel :: RELATIONSHIP?)" + link,
        replacing([](Link& l, const Value&) { std::swap(l.start, l.end); }),
        "Replaces a relationship by one in the opposite direction.", kWritesEagerly},
       {"refactor.extractNode(rels :: ANY, labels :: LIST<STRING>, outType :: STRING, inType :: STRING)" + node,
        extract_node, "Replaces each relationship by a node between two relationships.", kWrites},
       {"refactor.collapseNode(nodes :: ANY, relType :: STRING)" + link, collapse_node,
        "Replaces each node and its two relationships by one relationship.", kWrites},
       {"refactor.deleteAndReconnect(path :: PATH, nodes :: LIST<NODE>, config = {} :: MAP) :: (nodes :: LIST<NODE>, "
        "relationships :: LIST<RELATIONSHIP>)",
        delete_and_reconnect, "Deletes nodes of a path and closes the gaps.", kWrites},
       {"refactor.normalizeAsBoolean(entity :: ANY, propertyKey :: STRING, trueValues :: LIST<ANY>, falseValues :: "
        "LIST<ANY>)",
        normalize_as_boolean, "Turns a property into true or false, or removes it if neither list has its value.",
        kWrites},
       {"nodes.link(nodes :: LIST<NODE>, type :: STRING, config = {} :: MAP)", link_nodes,
        "Creates a relationship from each node of a list to the next.", kWrites}});
}

}  // namespace graft::cypher::apoc
