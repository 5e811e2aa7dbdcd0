#include "cypher/functions/entities.h"

#include <algorithm>

#include "cypher/functions/foreign_entities.h"
#include "cypher/functions/made_entities.h"
#include "cypher/functions/spatial.h"
#include "cypher/functions/temporal.h"
#include "graph/catalog/catalog_data.h"
#include "graph/history/deleted_entities.h"

namespace graft::cypher {

using graph::Map;
using graph::Value;
using graph::ValueType;

namespace {

[[noreturn]] void throw_deleted(std::string_view what, uint64_t id) {
  throw_error(ErrorCode::kEntityNotFound,
              std::string(what) + " with id " + std::to_string(id) + " has been deleted in this transaction");
}

Value to_map(const graph::GraphView& view, const graph::PropertyList& properties) {
  Map map;
  map.reserve(properties.size());
  for (const auto& [key, value] : properties) map.emplace_back(view.catalog().property_key_name(key), value);
  std::sort(map.begin(), map.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  return Value::map(std::move(map));
}

Value stored_map(const graph::GraphView& view, graph::EntityKind entity, uint64_t id) {
  return to_map(view, entity == graph::EntityKind::kNode ? view.node_properties(id) : view.relationship_properties(id));
}

Value names_of(const graph::GraphView& view, const std::vector<graph::LabelId>& labels) {
  graph::List names;
  for (const graph::LabelId label : labels) names.push_back(Value::string(view.catalog().label_name(label)));
  return Value::list(std::move(names));
}

Value foreign_property(const ForeignEntity& entity, ValueType type, std::string_view name) {
  return entity.read([&](const graph::GraphView& view, uint64_t id) {
    const std::optional<graph::PropertyKeyId> key = view.catalog().property_key(name);
    if (!key) return Value();
    return type == ValueType::kNode ? view.node_property(id, *key) : view.relationship_property(id, *key);
  });
}

Value list_element(const Value& list, const Value& index) {
  if (index.type() != ValueType::kInteger) throw_type("Integer", index);
  const __int128 size = list.list_size();
  const __int128 i = index.as_integer() + (index.as_integer() < 0 ? size : 0);
  return i < 0 || i >= size ? Value() : list.list_item(static_cast<size_t>(i));
}

Value read_property(QueryContext& context, graph::EntityKind entity, uint64_t id, graph::PropertyKeyId key) {
  if (key == graph::kNoToken) return {};
  const graph::DeletedEntity* deleted = context.last_state_of(entity, id);
  if (deleted == nullptr) return context.property_cache().read(entity, id, key);
  const Value* value = graph::find_property(deleted->properties, key);
  return value == nullptr ? Value() : *value;
}

Value property_map(QueryContext& context, graph::EntityKind entity, uint64_t id) {
  if (const graph::DeletedEntity* deleted = context.last_state_of(entity, id))
    return to_map(context.view(), deleted->properties);
  if (const auto foreign = find_foreign(context, id))
    return foreign->read([&](const graph::GraphView& view, uint64_t own) { return stored_map(view, entity, own); });
  Value map = context.property_cache().find_map(entity, id);
  if (!map.is_null()) return map;
  map = stored_map(context.view(), entity, id);
  context.property_cache().keep_map(entity, id, map);
  return map;
}

}  // namespace

uint32_t LateToken::look_up(const QueryContext& context) {
  const graph::Catalog& catalog = context.view().catalog();
  const uint64_t revision = context.view().catalog_data().revision();  // the version would be hashed for each new name
  if (std::exchange(version_, revision) == revision) return id_;
  std::optional<uint32_t> found = kind_ == kLabel  ? catalog.label(name_)
                                  : kind_ == kType ? catalog.type(name_)
                                                   : catalog.property_key(name_);
  if (found.has_value()) id_ = *found;
  return id_;
}

uint32_t LateToken::make(QueryContext& context) {
  graph::GraphMutations& writer = context.writer();
  // db.dropDB or the rollback of a batch may have taken the name away since the last call.
  const graph::CatalogData& catalog = writer.view().catalog_data();
  if ((kind_ == kLabel  ? catalog.label_tokens()
       : kind_ == kType ? catalog.type_tokens()
                        : catalog.key_tokens())
          .has(id_))
    return id_;
  context.tick();
  id_ = kind_ == kLabel ? writer.label(name_) : kind_ == kType ? writer.type(name_) : writer.property_key(name_);
  if (id_ == graph::kNoToken) throw_error(writer.name_error());
  return id_;
}

void require_node(const QueryContext& context, graph::NodeId id) {
  if (context.is_deleted_node(id)) throw_deleted("Node", id);
}

void require_relationship(const QueryContext& context, graph::RelationshipId id) {
  if (context.is_deleted_relationship(id)) throw_deleted("Relationship", id);
}

Value node_property(QueryContext& context, graph::NodeId id, graph::PropertyKeyId key) {
  require_node(context, id);
  return read_property(context, graph::EntityKind::kNode, id, key);
}

Value relationship_property(QueryContext& context, graph::RelationshipId id, graph::PropertyKeyId key) {
  require_relationship(context, id);
  return read_property(context, graph::EntityKind::kRelationship, id, key);
}

Value node_properties(QueryContext& context, graph::NodeId id) {
  if (context.is_deleted_node(id)) return Value::map({});
  return property_map(context, graph::EntityKind::kNode, id);
}

Value relationship_properties(QueryContext& context, graph::RelationshipId id) {
  if (context.is_deleted_relationship(id)) return Value::map({});
  return property_map(context, graph::EntityKind::kRelationship, id);
}

std::vector<graph::LabelId> node_labels(const QueryContext& context, graph::NodeId id) {
  const graph::DeletedEntity* deleted = context.last_state_of(graph::EntityKind::kNode, id);
  return deleted != nullptr ? deleted->labels : context.view().labels(id);
}

bool node_has_label(const QueryContext& context, graph::NodeId id, graph::LabelId label) {
  const graph::DeletedEntity* deleted = context.last_state_of(graph::EntityKind::kNode, id);
  return deleted != nullptr ? std::ranges::count(deleted->labels, label) != 0 : context.view().has_label(id, label);
}

graph::RelationshipRecord stored_relationship(const QueryContext& context, graph::RelationshipId id) {
  const graph::DeletedEntity* deleted = context.last_state_of(graph::EntityKind::kRelationship, id);
  return deleted != nullptr ? deleted->relationship : context.view().relationship(id);
}

Value label_names(QueryContext& context, graph::NodeId id) {
  if (const graph::MadeEntity* made = find_made(context, id)) return made->labels;
  if (const auto foreign = find_foreign(context, id))
    return foreign->read([](const graph::GraphView& view, uint64_t own) { return names_of(view, view.labels(own)); });
  require_node(context, id);
  return names_of(context.view(), node_labels(context, id));
}

Value relationship_type_name(QueryContext& context, graph::RelationshipId id) {
  if (const graph::MadeEntity* made = find_made(context, id)) return made->type;
  if (const auto foreign = find_foreign(context, id)) {
    return foreign->read([](const graph::GraphView& view, uint64_t own) {
      return Value::string(view.catalog().type_name(view.relationship(own).type));
    });
  }
  graph::TypeId type = context.deleted_relationship_type(id);
  if (type == graph::kNoToken) type = stored_relationship(context, id).type;
  const std::string& name = context.view().catalog().type_name(type);
  return name.empty() ? Value() : Value::string(name);
}

graph::RelationshipRecord relationship_record(QueryContext& context, graph::RelationshipId id) {
  if (const graph::MadeEntity* made = find_made(context, id)) return {graph::kNoToken, made->start, made->end};
  if (const auto foreign = find_foreign(context, id)) {
    const auto record =
        foreign->read([](const graph::GraphView& view, uint64_t own) { return view.relationship(own); });
    return {graph::kNoToken, record.start | foreign->graph.tag, record.end | foreign->graph.tag};
  }
  require_relationship(context, id);
  return stored_relationship(context, id);
}

Value path_elements(const graph::Path& path) {
  WorkMeter::room_for(2 * path.nodes.size() * sizeof(Value));
  graph::List items{Value::node(path.nodes[0])};
  for (size_t i = 0; i < path.relationships.size(); ++i) {
    items.push_back(Value::relationship(path.relationships[i]));
    items.push_back(Value::node(path.nodes[i + 1]));
  }
  return Value::list(std::move(items));
}

Value property_of(QueryContext& context, const Value& subject, std::string_view key) {
  if (const auto foreign = find_foreign(context, subject)) return foreign_property(*foreign, subject.type(), key);
  switch (subject.type()) {
    case ValueType::kNull: return {};
    case ValueType::kMap: {
      const Value* found = subject.find(key);
      return found == nullptr ? Value() : *found;
    }
    case ValueType::kNode:
      return node_property(context, subject.as_node(),
                           context.view().catalog().property_key(key).value_or(graph::kNoToken));
    case ValueType::kRelationship:
      return relationship_property(context, subject.as_relationship(),
                                   context.view().catalog().property_key(key).value_or(graph::kNoToken));
    case ValueType::kPoint: return point_component(subject.as_point(), key);
    case ValueType::kDate:
    case ValueType::kTime:
    case ValueType::kLocalTime:
    case ValueType::kDateTime:
    case ValueType::kLocalDateTime:
    case ValueType::kDuration: {
      Value component;
      if (temporal_component(subject, key, &component)) return component;
      throw_error(ErrorCode::kType, "No such field: " + std::string(key) + " in a value of type " +
                                        std::string(graph::type_name(subject.type())));
    }
    default: throw_type("Map, Node, Relationship, Point, Duration or a temporal value", subject);
  }
}

Value element_of(QueryContext& context, const Value& subject, const Value& key) {
  if (subject.is_null() || key.is_null()) return {};
  if (subject.type() == ValueType::kList) return list_element(subject, key);
  if (key.type() != ValueType::kString) {
    if (subject.type() == ValueType::kMap || subject.type() == ValueType::kNode ||
        subject.type() == ValueType::kRelationship) {
      throw_type("String", key);
    }
    throw_type("List", subject);
  }
  switch (subject.type()) {
    case ValueType::kString:
    case ValueType::kBoolean:
    case ValueType::kInteger:
    case ValueType::kFloat:
    case ValueType::kPath: throw_type("Map, Node or Relationship", subject);
    default: return property_of(context, subject, key.as_string());
  }
}

Value properties_of(QueryContext& context, const Value& subject) {
  switch (subject.type()) {
    case ValueType::kNull:
    case ValueType::kMap: return subject;
    case ValueType::kNode: return node_properties(context, subject.as_node());
    case ValueType::kRelationship: return relationship_properties(context, subject.as_relationship());
    default: throw_type("Map, Node or Relationship", subject);
  }
}

}  // namespace graft::cypher
