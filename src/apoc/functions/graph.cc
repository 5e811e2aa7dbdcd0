// APOC's functions that read the graph beyond the entities in their arguments.
#include <absl/container/flat_hash_set.h>

#include <array>
#include <optional>

#include "apoc/functions/helpers.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"
#include "cypher/procedures/entity_changes.h"
#include "graph/read/proven_rules.h"
#include "graph/search/computed_keys.h"

namespace graft::cypher::apoc {
namespace {

using graph::Direction;

// One alternative of a pattern such as 'KNOWS>|<LIKES|OWNS'.
struct Choice {
  std::string_view text;
  Direction direction = Direction::kBoth;
  std::vector<graph::TypeId> types{};  // empty: all
  bool possible = true;                // false: the type is unknown
};

Choice choice_of(QueryContext& context, std::string_view name, Direction direction) {
  Choice choice{name, direction};
  if (name.empty()) return choice;
  const std::optional<graph::TypeId> type = context.view().catalog().type(name);
  if (type) choice.types.push_back(*type);
  choice.possible = type.has_value();
  return choice;
}

std::vector<Choice> choices_of(QueryContext& context, std::string_view pattern) {
  std::vector<Choice> choices;
  for (size_t at = 0; at < pattern.size() || choices.empty();) {
    context.tick();
    const std::string_view text = pattern.substr(at, pattern.find('|', at) - at);
    const Direction direction = text.find('<') != std::string_view::npos   ? Direction::kIncoming
                                : text.find('>') != std::string_view::npos ? Direction::kOutgoing
                                                                           : Direction::kBoth;
    choices.push_back(choice_of(context, trim(text, "<>:` ", TrimSide::kBoth), direction));
    choices.back().text = text;
    at += text.size() + 1;
  }
  return choices;
}

// False for a virtual node, which has no relationships.
bool is_stored(QueryContext& context, const Value& node) {
  require_node(context, node.as_node());
  return context.view().node_exists(node.as_node());
}

// A relationship from the node to itself counts once.
uint64_t degree_of(QueryContext& context, const Value& node, const Choice& choice) {
  context.tick();
  if (!choice.possible || !is_stored(context, node)) return 0;
  const graph::NodeId id = node.as_node();
  std::vector<graph::RelationshipId> loops;
  if (choice.direction == Direction::kBoth)
    context.view().relationships_between(id, id, Direction::kOutgoing, choice.types, &loops);
  return context.view().degree(id, choice.direction, choice.types) - loops.size();
}

Value node_degree(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  uint64_t degree = 0;
  for (const Choice& choice : choices_of(context, string_at(args, 1, "")))
    degree += degree_of(context, args[0], choice);
  return count_value(degree);
}

template <Direction direction>
Value node_degree_towards(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  return count_value(degree_of(context, args[0], choice_of(context, string_at(args, 1, ""), direction)));
}

Value relationship_exists(QueryContext& context, Arguments args) {
  return args[0].is_null() ? Value() : Value::boolean(node_degree(context, args).as_integer() > 0);
}

Value relationships_exist(QueryContext& context, Arguments args) {
  if (string_at(args, 1, "").empty()) return {};
  MapBuilder out(context);
  for (const Choice& choice : choices_of(context, args[1].as_string()))
    out.set(choice.text, Value::boolean(degree_of(context, args[0], choice) > 0));
  return out.build();
}

Value relationship_types(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  absl::flat_hash_set<graph::TypeId> seen;
  List out;
  for (const Choice& choice : choices_of(context, string_at(args, 1, ""))) {
    if (!choice.possible || !is_stored(context, args[0])) continue;
    graph::NeighbourCursor cursor;
    context.view().expand(args[0].as_node(), choice.direction, choice.types, &cursor);
    for (graph::NeighbourRun run; cursor.next(&run); context.tick())
      if (run.count > 0 && seen.insert(run.type).second)
        out.push_back(Value::string(context.view().catalog().type_name(run.type)));
  }
  return Value::list(std::move(out));
}

Value nodes_connected(QueryContext& context, Arguments args) {
  if (any_null(args.first(2)) || !is_stored(context, args[0]) || !is_stored(context, args[1]))
    return Value::boolean(false);
  return Value::boolean(std::ranges::any_of(choices_of(context, string_at(args, 2, "")), [&](const Choice& choice) {
    context.tick();
    std::vector<graph::RelationshipId> found;
    if (choice.possible)
      context.view().relationships_between(args[0].as_node(), args[1].as_node(), choice.direction, choice.types,
                                           &found);
    return !found.empty();
  }));
}

Value map_from_nodes(QueryContext& context, Arguments args) {
  const graph::Catalog& catalog = context.view().catalog();
  const std::optional<graph::LabelId> label = catalog.label(args[0].as_string());
  const graph::PropertyKeyId key = catalog.property_key(args[1].as_string()).value_or(graph::kNoToken);
  MapBuilder out(context);
  if (!label) return out.build();
  const std::unique_ptr<graph::NodeCursor> cursor = context.view().scan_nodes(*label);
  std::array<graph::NodeId, 256> ids{};
  while (const size_t count = cursor->next(ids)) {
    for (const graph::NodeId id : std::span(ids).first(count)) {
      context.tick();
      const Value value = node_property(context, id, key);
      if (!value.is_null()) out.set(java_text(context, value), Value::node(id));
    }
  }
  return out.build();
}

// For each node, id or element id, returns a map with the node and the function's result for that node.
Value for_each_node(QueryContext& context, Arguments args, const char* key, ScalarFunction function) {
  if (args[0].is_null()) return {};
  ProcedureContext caller;
  caller.view = &context.view();
  List out;
  const auto nodes = nodes_in({caller, context, {}}, args[0]);
  for (const graph::NodeId id : nodes) {
    const Value found = function(context, List{Value::node(id), value_at(args, 1)});
    if (!found.is_null()) push(context, Value::map({{"node", Value::node(id)}, {key, found}}), &out);
  }
  return Value::list(std::move(out));
}
Value nodes_types(QueryContext& context, Arguments args) {
  return for_each_node(context, args, "types", relationship_types);
}
Value nodes_exist(QueryContext& context, Arguments args) {
  return for_each_node(context, args, "exists", relationships_exist);
}

Value is_dense(QueryContext& context, Arguments args) {
  constexpr int64_t kDenseDegree = 50;  // Neo4j's default
  return Value::boolean(node_degree(context, args).as_integer() >= kDenseDegree);
}

// Without includeRels a node counts once for each of its labels, as in APOC.
Value count_nodes(QueryContext& context, Arguments args) {
  allow_only_options(value_at(args, 1), {"includeRels", "rels"});
  Value types = option_of(value_at(args, 1), "includeRels");
  if (types.is_null()) types = option_of(value_at(args, 1), "rels");
  const graph::GraphView& view = context.view();
  uint64_t count = 0;
  absl::flat_hash_set<graph::NodeId> linked;
  for (const std::string& name : view.catalog().labels()) {
    if (!items_at(args, 0).empty() && !lists_text(args[0], name)) continue;
    const graph::LabelId label = *view.catalog().label(name);
    if (items_of(types).empty()) count += view.node_count(label);
    for (const Value& type : items_of(types)) {
      const auto cursor = view.scan_nodes(label);
      for (graph::NodeId id = 0; cursor->next({&id, 1}) > 0;)
        if (relationship_exists(context, List{Value::node(id), type}).as_boolean()) linked.insert(id);
    }
  }
  return count_value(count + linked.size());
}

template <graph::EntityKind kind, bool constraint>
Value schema_has(QueryContext& context, Arguments args) {
  const graph::Catalog& catalog = context.view().catalog();
  const auto token =
      kind == graph::EntityKind::kNode ? catalog.label(args[0].as_string()) : catalog.type(args[0].as_string());
  const auto fits = [&](const auto& rule, const std::vector<uint32_t>& tokens) {
    context.tick();
    const auto is_key = [&](uint32_t key, const Value& name) {
      return catalog.property_key(string_argument(name)) == key;
    };
    return token && rule.entity == kind && std::ranges::count(tokens, *token) > 0 &&
           std::ranges::equal(rule.keys, args[1].items(), is_key);
  };
  bool found = false;
  for (const graph::ConstraintDefinition& c : catalog.constraints())
    found |= constraint && fits(c, {c.label_or_type}) && graph::is_proven(catalog, c);
  for (const graph::IndexDefinition& index : catalog.indexes())
    found |= !constraint && !graph::has_computed_keys(index.kind) && fits(index, index.labels_or_types);
  return Value::boolean(found);
}

}  // namespace

void add_graph_functions(FunctionTable& table) {
  constexpr int kBoth = kSeesNull | kReadsEntity;
  add_functions(
      table, "Graph",
      {{"node.degree(node :: NODE, relTypes = '' :: STRING) :: INTEGER", node_degree,
        "The number of a node's relationships that fit a pattern such as 'KNOWS>|<LIKES'.", kBoth},
       {"node.degree.in(node :: NODE, relTypes = '' :: STRING) :: INTEGER", node_degree_towards<Direction::kIncoming>,
        "The number of relationships to a node, of one type or of all.", kBoth},
       {"node.degree.out(node :: NODE, relTypes = '' :: STRING) :: INTEGER", node_degree_towards<Direction::kOutgoing>,
        "The number of relationships from a node, of one type or of all.", kBoth},
       {"node.relationship.exists(node :: NODE, relTypes = '' :: STRING) :: BOOLEAN", relationship_exists,
        "Whether a node has a relationship that fits a pattern.", kBoth},
       {"node.relationships.exist(node :: NODE, relTypes = '' :: STRING) :: MAP", relationships_exist,
        "For each alternative of a pattern, whether a node has such a relationship.", kReadsEntity},
       {"node.relationship.types(node :: NODE, relTypes = '' :: STRING) :: LIST<ANY>", relationship_types,
        "The types of a node's relationships that fit a pattern.", kBoth},
       {"nodes.connected(startNode :: NODE, endNode :: NODE, types = '' :: STRING) :: BOOLEAN", nodes_connected,
        "Whether a relationship that fits a pattern joins two nodes.", kBoth},
       {"nodes.relationship.types(nodes :: ANY, types = '' :: STRING) :: LIST<ANY>", nodes_types,
        "apoc.node.relationship.types for several nodes.", kSeesNull | kSearchesGraph | kFindsEntities},
       {"nodes.relationships.exist(nodes :: ANY, types = '' :: STRING) :: LIST<ANY>", nodes_exist,
        "apoc.node.relationships.exist for several nodes.", kSeesNull | kSearchesGraph | kFindsEntities},
       {"nodes.isDense(node :: NODE) :: BOOLEAN", is_dense, "Whether a node has at least 50 relationships.",
        kReadsEntity},
       {"meta.nodes.count(nodes = [] :: LIST<STRING>, config = {} :: MAP) :: INTEGER", count_nodes,
        "The sum of the numbers of nodes with these labels.", kSeesNull | kSearchesGraph},
       {"schema.node.indexExists(labelName :: STRING, propertyName :: LIST<STRING>) :: BOOLEAN",
        schema_has<graph::EntityKind::kNode, false>, "Whether a label has an index on exactly these properties.",
        kSearchesGraph},
       {"schema.node.constraintExists(labelName :: STRING, propertyName :: LIST<STRING>) :: BOOLEAN",
        schema_has<graph::EntityKind::kNode, true>, "Whether a label has a constraint on exactly these properties.",
        kSearchesGraph},
       {"schema.relationship.indexExists(type :: STRING, propertyName :: LIST<STRING>) :: BOOLEAN",
        schema_has<graph::EntityKind::kRelationship, false>, "Whether a type has an index on exactly these properties.",
        kSearchesGraph},
       {"schema.relationship.constraintExists(type :: STRING, propertyName :: LIST<STRING>) :: BOOLEAN",
        schema_has<graph::EntityKind::kRelationship, true>,
        "Whether a type has a constraint on exactly these properties.", kSearchesGraph},
       {"map.fromNodes(label :: STRING, prop :: STRING) :: MAP", map_from_nodes,
        "The nodes with a label, by their value of a property.", kSearchesGraph | kFindsEntities}});
}

}  // namespace graft::cypher::apoc
