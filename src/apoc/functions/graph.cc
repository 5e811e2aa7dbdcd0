// APOC's functions that read the graph beyond the entities in their arguments.
#include <absl/container/flat_hash_set.h>

#include <array>
#include <optional>

#include "apoc/functions/helpers.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/unicode.h"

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
       {"map.fromNodes(label :: STRING, prop :: STRING) :: MAP", map_from_nodes,
        "The nodes with a label, by their value of a property.", kSearchesGraph | kFindsEntities}});
}

}  // namespace graft::cypher::apoc
