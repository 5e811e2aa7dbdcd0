#include "cypher/functions/made_entities.h"

#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

// A chain of entities that hold one another would escape the limit on the depth of values.
void refuse_made_within(QueryContext& context, const Value& value) {
  context.tick();
  if (find_made(context, value) != nullptr)
    throw_error(ErrorCode::kType, "A property of a virtual node or relationship cannot hold another one");
  if (value.type() == ValueType::kList) {
    for (const Value& item : value.items()) refuse_made_within(context, item);
  } else if (value.type() == ValueType::kMap) {
    for (const auto& entry : value.as_map()) refuse_made_within(context, entry.second);
  } else if (value.type() == ValueType::kPath) {
    for (const uint64_t id : value.as_path().nodes) refuse_made_within(context, Value::node(id));
    for (const uint64_t id : value.as_path().relationships) refuse_made_within(context, Value::relationship(id));
  }
}

uint64_t add_made(QueryContext& context, graph::MadeEntity entity, const Value& properties) {
  const Value given = properties.is_null() ? Value::map({}) : properties_of(context, properties);
  refuse_made_within(context, given);
  graph::Map kept = given.as_map();
  std::erase_if(kept, [](const auto& entry) { return entry.second.is_null(); });
  entity.properties = Value::map(std::move(kept));
  return made_entities_of(context).add(std::move(entity));
}

}  // namespace

graph::MadeEntities& made_entities_of(QueryContext& context) {
  std::shared_ptr<graph::MadeEntities>& made = context.made_entities();
  if (made == nullptr) made = std::make_shared<graph::MadeEntities>(context.random());
  return *made;
}

Value make_virtual_node(QueryContext& context, const Value& labels, const Value& properties) {
  graph::List names;
  if (!labels.is_null()) {
    for (const Value& label : list_argument(labels)) {
      context.tick();
      if (!label.is_null()) names.push_back(Value::string(string_argument(label)));
    }
  }
  return Value::node(add_made(context, {.labels = Value::list(std::move(names))}, properties));
}

Value make_virtual_relationship(QueryContext& context, const Value& start, const Value& type, const Value& properties,
                                const Value& end) {
  for (const Value* node : {&start, &end}) {
    if (node->type() != ValueType::kNode) throw_type("Node", *node);
  }
  if (type.type() != ValueType::kString) throw_type("String", type);
  return Value::relationship(
      add_made(context, {.type = type, .start = graph::entity_id(start), .end = graph::entity_id(end)}, properties));
}

const graph::MadeEntity* find_made(QueryContext& context, const Value& value) {
  const bool is_entity = value.type() == ValueType::kNode || value.type() == ValueType::kRelationship;
  return is_entity ? find_made(context, value.word()) : nullptr;
}

}  // namespace graft::cypher
