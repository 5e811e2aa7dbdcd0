#include "cypher/functions/entities.h"

#include <algorithm>
#include <functional>

#include "cypher/functions/spatial.h"
#include "cypher/functions/temporal.h"
#include "graph/catalog/catalog_data.h"
#include "graph/read/lost_pin.h"

namespace graft::cypher {

using graph::Map;
using graph::Value;
using graph::ValueType;

namespace {

[[noreturn]] void throw_deleted(std::string_view what, uint64_t id) {
  throw_error(ErrorCode::kEntityNotFound,
              std::string(what) + " with id " + std::to_string(id) + " has been deleted in this transaction");
}

// Returns reader(entity). The pages of a foreign graph read as absent once its pin is lost, so that is an error.
template <class Reader>
auto read_resolved(QueryContext& context, const Value& subject, const Reader& reader) {
  const graph::ResolvedEntity entity = resolve(context, subject);
  auto result = std::invoke(reader, entity);
  const graph::ForeignGraph* foreign = entity.foreign_graph();
  if (foreign != nullptr && foreign->view->pin_cancelled()) throw_error(graph::lost_pin(*foreign->view));
  return result;
}

Value named_property(QueryContext& context, const Value& subject, std::string_view key) {
  return read_resolved(context, subject, [&](const graph::ResolvedEntity& entity) { return entity.property(key); });
}

graph::EntityKind entity_kind_of(const Value& entity) {
  return entity.type() == ValueType::kNode ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
}

Value list_element(const Value& list, const Value& index) {
  if (index.type() != ValueType::kInteger) throw_type("Integer", index);
  const __int128 size = list.list_size();
  const __int128 i = index.as_integer() + (index.as_integer() < 0 ? size : 0);
  return i < 0 || i >= size ? Value() : list.list_item(static_cast<size_t>(i));
}

Value read_property(QueryContext& context, const Value& subject, graph::PropertyKeyId key) {
  if (key == graph::kNoToken) return {};
  const graph::EntityKind kind = entity_kind_of(subject);
  if (context.last_state_of(kind, subject.word()) == nullptr)
    return context.property_cache().read(kind, subject.word(), key);
  return named_property(context, subject, context.view().catalog().property_key_name(key));
}

Value property_map(QueryContext& context, const Value& subject) {
  return read_resolved(context, subject, [&](const graph::ResolvedEntity& entity) {
    if (entity.is_virtual()) return Value::map({});  // see made_entities.h
    const graph::EntityKind kind = entity_kind_of(subject);
    Value map = entity.is_stored() ? context.property_cache().find_map(kind, subject.word()) : Value();
    if (!map.is_null()) return map;
    Map entries = entity.properties();
    std::ranges::sort(entries, {}, &Map::value_type::first);
    map = Value::map(std::move(entries));
    if (entity.is_stored()) context.property_cache().keep_map(kind, subject.word(), map);
    return map;
  });
}

}  // namespace

graph::ResolvedEntity resolve(QueryContext& context, const Value& entity) {
  const graph::EntityKind kind = entity_kind_of(entity);
  const uint64_t id = graph::entity_id(entity);
  return {&context.view(), context.made_entities().get(), kind, id, context.last_state_of(kind, id)};
}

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
  return read_property(context, Value::node(id), key);
}

Value relationship_property(QueryContext& context, graph::RelationshipId id, graph::PropertyKeyId key) {
  require_relationship(context, id);
  return read_property(context, Value::relationship(id), key);
}

Value node_properties(QueryContext& context, graph::NodeId id) {
  if (context.is_deleted_node(id)) return Value::map({});
  return property_map(context, Value::node(id));
}

Value relationship_properties(QueryContext& context, graph::RelationshipId id) {
  if (context.is_deleted_relationship(id)) return Value::map({});
  return property_map(context, Value::relationship(id));
}

Value label_names(QueryContext& context, graph::NodeId id) {
  require_node(context, id);
  return read_resolved(context, Value::node(id), &graph::ResolvedEntity::labels);
}

Value relationship_type_name(QueryContext& context, graph::RelationshipId id) {
  if (const graph::TypeId type = context.deleted_relationship_type(id); type != graph::kNoToken) {
    const std::string& name = context.view().catalog().type_name(type);
    return name.empty() ? Value() : Value::string(name);
  }
  return read_resolved(context, Value::relationship(id), &graph::ResolvedEntity::type);
}

graph::RelationshipRecord relationship_record(QueryContext& context, graph::RelationshipId id) {
  require_relationship(context, id);
  return read_resolved(context, Value::relationship(id), &graph::ResolvedEntity::record);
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
  if (graph::is_foreign(subject)) return named_property(context, subject, key);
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
    case ValueType::kNode: return node_properties(context, subject.word());
    case ValueType::kRelationship: return relationship_properties(context, subject.word());
    default: throw_type("Map, Node or Relationship", subject);
  }
}

}  // namespace graft::cypher
