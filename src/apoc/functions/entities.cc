// APOC's functions that read entities and paths, virtual ones too.
#include "cypher/functions/entities.h"
#include "apoc/functions/helpers.h"
#include "cypher/functions/made_entities.h"

namespace graft::cypher::apoc {
namespace {

Value any_chosen_properties(QueryContext& context, Arguments args) {
  Value all = any_properties(context, args[0]);
  if (all.is_null() || value_at(args, 1).is_null()) return all;
  const MapBuilder index(context, all);
  MapBuilder out(context);
  for (const Value& key : args[1].items())
    if (const Value* found = index.find(string_argument(key))) out.set(key.as_string(), *found);
  return out.build();
}

Value any_property(QueryContext& context, Arguments args) {
  if (const graph::MadeEntity* made = find_made(context, args[0]))
    return option_of(made->properties, args[1].as_string());
  return property_of(context, args[0], args[1].as_string());
}

Value any_is_deleted(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value::boolean(true);
  const bool node = args[0].type() == ValueType::kNode;
  const uint64_t id = graph::entity_id(args[0]);
  return Value::boolean(find_made(context, id) == nullptr &&
                        !(node ? context.view().node_exists(id) : context.view().relationship_exists(id)));
}

Value virtual_node_function(QueryContext& context, Arguments args) {
  return make_virtual_node(context, args[0], args.size() > 1 ? args[1] : Value());
}

Value virtual_relationship_function(QueryContext& context, Arguments args) {
  return make_virtual_relationship(context, args[0], args[1], args[2], args[3]);
}

Value virtual_from_node(QueryContext& context, Arguments args) {
  return make_virtual_node(context, label_names(context, graph::entity_id(args[0])),
                           any_chosen_properties(context, args));
}

Value label_exists(QueryContext& context, Arguments args) {
  List names;
  if (args[0].type() == ValueType::kNode) names = label_names(context, graph::entity_id(args[0])).as_list();
  if (args[0].type() == ValueType::kRelationship) names = {relationship_type_name(context, graph::entity_id(args[0]))};
  return Value::boolean(std::ranges::any_of(names, [&](const Value& name) { return identical(name, args[1]); }));
}

Value call_of(std::string_view name, QueryContext& context, Arguments args) {
  return builtin_function(name)->call(context, args);
}
Value entity_id(QueryContext& context, Arguments args) { return call_of("id", context, args); }
Value node_labels(QueryContext& context, Arguments args) { return call_of("labels", context, args); }
Value rel_type(QueryContext& context, Arguments args) { return call_of("type", context, args); }
Value rel_start(QueryContext& context, Arguments args) { return call_of("startNode", context, args); }
Value rel_end(QueryContext& context, Arguments args) { return call_of("endNode", context, args); }

void extend(QueryContext& context, graph::RelationshipId id, graph::Path* path) {
  context.tick();
  const graph::RelationshipRecord record = relationship_record(context, id);
  if (record.start != path->nodes.back() && record.end != path->nodes.back())
    throw_error(ErrorCode::kArgument, "Each relationship of a path must begin or end where the path has got to");
  path->relationships.push_back(id);
  path->nodes.push_back(record.start == path->nodes.back() ? record.end : record.start);
}

Value path_create(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  graph::Path path{{graph::entity_id(args[0])}, {}};
  for (const Value& item : items_at(args, 1)) {
    if (item.is_null()) break;
    if (item.type() != ValueType::kRelationship) throw_type("Relationship", item);
    extend(context, graph::entity_id(item), &path);
  }
  return Value::path(std::move(path));
}

Value path_combine(QueryContext& context, Arguments args) {
  if (any_null(args)) return args[0].is_null() ? args[1] : args[0];
  graph::Path path = args[0].as_path();
  const graph::Path& second = args[1].as_path();
  if (path.nodes.back() != second.nodes.front())
    throw_error(ErrorCode::kArgument, "The second path must begin where the first one ends");
  room_for_many(context, path.nodes.size() + second.nodes.size(), 4 * sizeof(uint64_t));
  path.nodes.insert(path.nodes.end(), second.nodes.begin() + 1, second.nodes.end());
  path.relationships.insert(path.relationships.end(), second.relationships.begin(), second.relationships.end());
  return Value::path(std::move(path));
}

Value path_slice(QueryContext& context, Arguments args) {
  const graph::Path& path = args[0].as_path();
  const int64_t size = std::ssize(path.relationships), length = integer_at(args, 2, -1);
  const int64_t begin = std::clamp<int64_t>(integer_at(args, 1, 0), 0, size);
  const int64_t end = length < 0 ? size : begin + std::min(length, size - begin);
  room_for_many(context, static_cast<uint64_t>(end - begin), 2 * sizeof(uint64_t));
  return Value::path({{path.nodes.begin() + begin, path.nodes.begin() + end + 1},
                      {path.relationships.begin() + begin, path.relationships.begin() + end}});
}

Value elements_of_path(QueryContext&, Arguments args) { return path_elements(args[0].as_path()); }

}  // namespace

void add_entity_functions(FunctionTable& table) {
  constexpr int kBoth = kSeesNull | kReadsEntity;
  add_functions(
      table, "Scalar",
      {{"any.properties(object :: ANY, keys = null :: LIST<STRING>) :: MAP", any_chosen_properties,
        "All or some properties of a node, a relationship or a map, virtual ones too.", kBoth},
       {"any.property(thing :: ANY, key :: STRING) :: ANY", any_property,
        "A property of a node, a relationship or a map, virtual ones too.", kReadsEntity},
       {"create.vNode(labels :: LIST<STRING>, props = {} :: NODE | RELATIONSHIP | MAP) :: NODE", virtual_node_function,
        "A node for display, which is not stored.", kBoth | kChanges | kFindsEntities},
       {"create.vRelationship(from :: NODE, relType :: STRING, props :: NODE | RELATIONSHIP | MAP, to :: NODE) :: "
        "RELATIONSHIP",
        virtual_relationship_function, "A relationship for display, which is not stored.",
        kBoth | kChanges | kFindsEntities},
       {"create.virtual.fromNode(node :: NODE, propertyNames :: LIST<STRING>) :: NODE", virtual_from_node,
        "A node for display with the labels and some properties of another.", kReadsEntity | kChanges | kFindsEntities},
       {"any.isDeleted(object :: NODE | RELATIONSHIP) :: BOOLEAN", any_is_deleted, "Whether an entity was deleted.",
        kBoth},
       {"label.exists(node :: ANY, label :: STRING) :: BOOLEAN", label_exists,
        "Whether a node has a label, or a relationship a type.", kBoth},
       {"node.id(node :: NODE) :: INTEGER", entity_id, "The id of a node."},
       {"node.labels(node :: NODE) :: LIST<ANY>", node_labels, "The labels of a node.", kReadsEntity},
       {"rel.id(rel :: RELATIONSHIP) :: INTEGER", entity_id, "The id of a relationship."},
       {"rel.type(rel :: RELATIONSHIP) :: STRING", rel_type, "The type of a relationship.", kReadsEntity},
       {"rel.startNode(rel :: RELATIONSHIP) :: NODE", rel_start, "The start of a relationship.",
        kReadsEntity | kFindsEntities},
       {"rel.endNode(rel :: RELATIONSHIP) :: NODE", rel_end, "The end of a relationship.",
        kReadsEntity | kFindsEntities},
       {"path.create(startNode :: NODE, rels = [] :: LIST<RELATIONSHIP>) :: PATH", path_create,
        "The path from a node along relationships.", kBoth | kFindsEntities},
       {"path.combine(path1 :: PATH, path2 :: PATH) :: PATH", path_combine, "One path after the other.", kSeesNull},
       {"path.slice(path :: PATH, offset = 0 :: INTEGER, length = -1 :: INTEGER) :: PATH", path_slice,
        "A part of a path."},
       {"path.elements(path :: PATH) :: LIST<ANY>", elements_of_path,
        "The nodes and relationships of a path in turn."}});
}

}  // namespace graft::cypher::apoc
