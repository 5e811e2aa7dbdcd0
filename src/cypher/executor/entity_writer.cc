#include "cypher/executor/entity_writer.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>
#include <absl/container/flat_hash_set.h>
#include <absl/container/inlined_vector.h>

#include "cypher/executor/executor.h"
#include "cypher/functions/foreign_entities.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/graph_access.h"
#include "cypher/procedures/registry.h"
#include "graph/read/restricted_reads.h"
#include "graph/value/nested_value.h"
#include "graph/write/change_prefetcher.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

bool is_deleted_by_statement(const QueryContext& context, const Value& entity) {
  if (!context.has_deleted()) return false;
  return entity.type() == ValueType::kNode ? context.is_deleted_node(entity.as_node())
                                           : context.is_deleted_relationship(entity.as_relationship());
}

// The rows of CALL { } IN TRANSACTIONS come from the version at the start of the statement. An earlier batch, or
// another client, may since have deleted their entities; there is nothing left to change then. The same goes
// for the parameters of a trigger.
bool is_deleted_meanwhile(const QueryContext& context, const Value& entity) {
  const bool has_old_rows = context.options().batches != nullptr || context.options().deleted_entities != nullptr;
  if (!has_old_rows || is_deleted_by_statement(context, entity)) return false;
  const graph::GraphView& all = context.view().everything();
  return entity.type() == ValueType::kNode ? !all.node_exists(entity.as_node())
                                           : all.relationship(entity.as_relationship()).type == graph::kNoToken;
}

bool is_dialect_unset(const QueryContext& context) {
  const ProcedureRegistry* const procedures = context.options().procedures;
  return procedures != nullptr && procedures->dialect() == Dialect::kUnset;
}

// An application that was moved from TuGraph expects SET n = map to keep the other fields.
void refuse_clearing_field(const graph::GraphView& view, const Value& entity, const std::string& key) {
  const bool is_node = entity.type() == ValueType::kNode;
  const graph::GraphView unrecorded = view.unrecorded();
  for (const uint32_t token : is_node ? unrecorded.labels(entity.as_node())
                                      : std::vector{unrecorded.relationship(entity.as_relationship()).type}) {
    const graph::LabelSchema* schema =
        unrecorded.catalog().schema(is_node ? graph::EntityKind::kNode : graph::EntityKind::kRelationship, token);
    if (schema == nullptr || std::ranges::count(schema->fields, key, &graph::SchemaField::name) == 0) continue;
    throw_error(
        ErrorCode::kArgument,
        "SET with = and a map would clear the field `" + key +
            "` of a typed label, which TuGraph keeps. To keep it, write += or set \"dialect\" to \"tugraph\" in "
            "the configuration. To clear it, give it as null in the map, or set \"dialect\" to \"cypher\".");
  }
}

}  // namespace

LateToken& PropertyKeys::token(std::string_view name) {
  constexpr size_t kMaxKept = 4096, kMaxNameBytes = 128;
  if (const auto found = tokens_.find(name); found != tokens_.end()) return *found->second;
  if (tokens_.size() == kMaxKept || name.size() > kMaxNameBytes) {
    other_ = std::make_unique<LateToken>(LateToken::kPropertyKey, std::string(name));
    return *other_;
  }
  auto token = std::make_unique<LateToken>(LateToken::kPropertyKey, std::string(name));
  const std::string_view own_name = token->name();
  return *tokens_.emplace(own_name, std::move(token)).first->second;
}

LabelNames::LabelNames(Executor& executor, QueryContext& context, const std::vector<std::string>& names,
                       const std::vector<Expr*>& dynamic) {
  for (const std::string& name : names) names_.emplace_back(LateToken::kLabel, name);
  for (const Expr* e : dynamic) dynamic_.push_back(compile(&executor, context, *e));
}

template <class F>
std::vector<graph::LabelId> LabelNames::collect(const Frame& frame, F&& id) {
  std::vector<graph::LabelId> labels;
  labels.reserve(names_.size());
  auto add = [&](graph::LabelId label) {
    if (label != graph::kNoToken) labels.push_back(label);
  };
  for (LateToken& name : names_) add(id(name));
  auto add_dynamic = [&](const Value& v) {
    frame.context.tick();
    if (v.type() != ValueType::kString) throw_type("String or List<String>", v);
    if (v.as_string().empty()) throw_error(ErrorCode::kArgument, "A label cannot be an empty string");
    LateToken token(LateToken::kLabel, std::string(v.as_string()));
    add(id(token));
  };
  for (const EvaluatorPtr& expression : dynamic_) {
    Value v = expression->eval(frame);
    if (v.type() == ValueType::kList) {
      for (const Value& item : v.as_list()) add_dynamic(item);
    } else {
      add_dynamic(v);
    }
  }
  return labels;
}

std::vector<graph::LabelId> LabelNames::make(const Frame& frame) {
  return collect(frame, [&](LateToken& token) { return token.make(frame.context); });
}

std::vector<graph::LabelId> LabelNames::find(const Frame& frame) {
  return collect(frame, [&](LateToken& token) { return token.find(frame.context); });
}

PatternCreator::PatternCreator(Executor& executor, QueryContext& context, const std::vector<CreateNodeItem>& nodes,
                               const std::vector<CreateRelationshipItem>& relationships, bool merge)
    : executor_(executor), context_(context), merge_(merge) {
  auto compiled = [&](const Expr* e) { return e == nullptr ? nullptr : compile(&executor, context, *e); };
  for (const CreateNodeItem& item : nodes) {
    nodes_.push_back(
        {&item, LabelNames(executor, context, item.labels, item.dynamic_labels), compile_properties(item.properties)});
  }
  for (const CreateRelationshipItem& item : relationships) {
    relationships_.push_back({&item, LateToken(LateToken::kType, item.type), compiled(item.dynamic_type),
                              compile_properties(item.properties)});
  }
}

PatternCreator::Properties PatternCreator::compile_properties(const Expr* map) const {
  Properties compiled;
  if (map == nullptr) return compiled;
  const absl::flat_hash_set<std::string_view> keys(map->names.begin(), map->names.end());
  if (map->kind != ExprKind::kMap || keys.size() != map->names.size()) return {{}, compile(&executor_, context_, *map)};
  for (size_t i = 0; i < keys.size(); ++i) {
    compiled.entries.emplace_back(LateToken(LateToken::kPropertyKey, map->names[i]),
                                  compile(&executor_, context_, *map->children[i]));
  }
  return compiled;
}

void PatternCreator::check_mergeable(const std::string& key, const Value& value) const {
  if (merge_ && value.is_null())
    throw_error(ErrorCode::kSemantic, "Cannot merge the pattern because of null property value for '" + key + "'");
}

void PatternCreator::check_found_again(const graph::PropertyList& stored) const {
  if (!merge_) return;
  for (const auto& [key, value] : stored) {
    if (is_nested(value)) check_mergeable_value(context_.view().catalog_data().property_key_name(key), value);
  }
}

graph::PropertyList PatternCreator::properties(const Frame& frame, Properties& source) {
  if (source.map != nullptr) return properties_in(source.map->eval(frame));
  graph::PropertyList properties;
  properties.reserve(source.entries.size());
  // An expression must not see the keys that this entity brings, so all values come first.
  for (const auto& [key, value] : source.entries) properties.emplace_back(graph::kNoToken, value->eval(frame));
  for (size_t i = 0; merge_ && i < properties.size(); ++i)
    check_mergeable(source.entries[i].first.name(), properties[i].second);
  for (size_t i = 0; i < properties.size(); ++i) {
    context_.tick();
    LateToken& key = source.entries[i].first;
    Value& value = properties[i].second;
    if (value.is_null()) continue;
    properties[i].first = key.make(context_);
    if (value.type() == ValueType::kList) value = stored_value(value);
  }
  std::erase_if(properties, [](const auto& property) { return property.first == graph::kNoToken; });
  return properties;
}

graph::PropertyList PatternCreator::properties_in(const Value& map) {
  if (map.type() != ValueType::kMap) return to_properties(context_, map);
  for (const auto& [key, value] : map.as_map()) check_mergeable(key, value);
  graph::PropertyList properties;
  properties.reserve(map.as_map().size());
  for (const auto& [key, value] : map.as_map()) {
    context_.tick();
    if (!value.is_null()) properties.emplace_back(keys_.token(key).make(context_), stored_value(value));
  }
  return properties;
}

void PatternCreator::create(Batch* batch, uint32_t row) {
  Frame frame{context_, batch, row, executor_.locals()};
  for (NodeItem& node : nodes_) {
    graph::PropertyList values = properties(frame, node.properties);
    graph::NodeId id = unwrap(context_.writer().create_node(node.labels.make(frame), values));
    check_found_again(values);
    if (node.item->node != kNoSlot) batch->column(node.item->node).set(row, Value::node(id));
  }
  for (RelationshipItem& relationship : relationships_) create_relationship(frame, relationship, batch, row);
}

graph::NodeId PatternCreator::end_of(const Batch& batch, uint32_t row, Slot slot) const {
  graph::NodeId id = batch.column(slot).node(row);
  if (id == graph::kNoId) {
    const std::string& name = executor_.plan().slots[static_cast<size_t>(slot)].name;
    throw_error(ErrorCode::kArgument, "Failed to create relationship: node `" + name + "` is missing (null)");
  }
  require_node(context_, id);
  return id;
}

graph::TypeId PatternCreator::type_of(const Frame& frame, RelationshipItem& item) const {
  if (item.dynamic_type == nullptr) return item.type.make(context_);
  Value v = item.dynamic_type->eval(frame);
  if (v.type() == ValueType::kList && v.as_list().size() == 1) v = Value(v.as_list()[0]);
  if (v.type() != ValueType::kString || v.as_string().empty()) throw_type("String that is not empty", v);
  return LateToken(LateToken::kType, std::string(v.as_string())).make(context_);
}

void PatternCreator::create_relationship(const Frame& frame, RelationshipItem& item, Batch* batch, uint32_t row) {
  graph::NodeId from = end_of(*batch, row, item.item->from), to = end_of(*batch, row, item.item->to);
  graph::PropertyList values = properties(frame, item.properties);
  graph::RelationshipId id = unwrap(context_.writer().create_relationship(type_of(frame, item), from, to, values));
  check_found_again(values);
  if (item.item->relationship != kNoSlot) batch->column(item.item->relationship).set(row, Value::relationship(id));
}

SetWriter::SetWriter(Executor& executor, QueryContext& context, const std::vector<SetItem>& items, bool remove)
    : executor_(executor), context_(context), set_items_(items), remove_(remove) {
  auto compiled = [&](const Expr* e) { return e == nullptr ? nullptr : compile(&executor, context, *e); };
  for (const SetItem& item : items) {
    items_.push_back({&item, SetTarget(executor, context, *item.target), compiled(item.key_expression),
                      compiled(item.value), LabelNames(executor, context, item.labels, item.dynamic_labels),
                      LateToken(LateToken::kPropertyKey, item.key)});
  }
}

void SetWriter::prefetch(const Batch& batch) {
  if (batch.count() == 1 || !context_.view().reader().is_cold()) return;
  graph::ChangePrefetcher prefetcher(context_.view());
  for (const Item& item : items_) {
    const auto key = context_.view().planning_catalog().property_key(item.property.name());
    if (!key || item.target.plain_slot() == kNoSlot) continue;
    const Column& column = batch.column(item.target.plain_slot());
    const bool nodes = column.form() == Column::Form::kNodes;
    if (!nodes && column.form() != Column::Form::kRelationships) continue;
    for (const uint32_t row : batch.rows()) {
      const auto entity =
          nodes ? graph::EntityRef::node(column.node(row)) : graph::EntityRef::relationship(column.relationship(row));
      prefetcher.add(graph::change::SetProperty{entity, *key, {}});
    }
  }
  prefetcher.finish();
}

// Each combination of labels that a node has ever had is stored, so neighbouring rows change a node's labels at once.
void SetWriter::apply_before(const Batch& batch, uint32_t row, uint32_t next_row) {
  const Item& item = items_[0];
  if (items_.size() == 1 && !item.item->dynamic_labels.empty() && item.target.plain_slot() != kNoSlot) {
    const Column& nodes = batch.column(item.target.plain_slot());
    gathers_labels_ = nodes.form() == Column::Form::kNodes && nodes.node(row) == nodes.node(next_row) &&
                      std::ranges::all_of(item.item->dynamic_labels, ignores_labels);
  }
  const absl::Cleanup end_gathering = [this] { gathers_labels_ = false; };
  apply(batch, row);
}

void SetWriter::apply(const Batch& batch, uint32_t row) {
  Frame frame{context_, &batch, row, executor_.locals()};
  for (size_t i = 0; i < items_.size(); ++i) {
    Item& item = items_[i];
    const SetTarget::Place place = item.target.find(frame);
    const Value& entity = place.subject;
    if (entity.is_null()) continue;
    if (entity.type() != ValueType::kNode && entity.type() != ValueType::kRelationship)
      throw_type("Node or Relationship", entity);
    require_own(entity.word());
    if (item.item->kind == SetItemKind::kLabels && entity.type() == ValueType::kNode)
      require_node(context_, entity.as_node());
    if (is_deleted_meanwhile(context_, entity)) continue;
    if (!place.keys.empty()) {
      change_inside(frame, place, item);
      continue;
    }
    switch (item.item->kind) {
      case SetItemKind::kProperty:
      case SetItemKind::kDynamicProperty: i = set_together(frame, entity, i); break;
      case SetItemKind::kRemoveProperty: set_property(entity, item.property, Value()); break;
      case SetItemKind::kRemoveDynamicProperty: {
        Value key = item.key->eval(frame);
        if (!key.is_null()) set_dynamic(entity, key, Value());
        break;
      }
      case SetItemKind::kReplace: set_properties(entity, item.value->eval(frame), true); break;
      case SetItemKind::kMerge: set_properties(entity, item.value->eval(frame), false); break;
      case SetItemKind::kLabels: set_labels(frame, entity, item); break;
    }
  }
}

// Reads and writes the whole property.
void SetWriter::change_inside(const Frame& frame, const SetTarget::Place& place, Item& item) {
  const bool merges = item.item->kind == SetItemKind::kMerge;
  const Value key = item.key != nullptr ? item.key->eval(frame) : Value::string(item.item->key);
  const Value value = item.value != nullptr ? item.value->eval(frame) : Value();
  if (key.is_null() && item.value == nullptr) return;  // REMOVE
  if (merges && value.is_null()) throw_type("Map, Node or Relationship", value);
  if (place.keys[0].type() != ValueType::kString) throw_type("String", place.keys[0]);
  const std::string name(place.keys[0].as_string());
  if (key.type() != ValueType::kString) {
    throw_error(ErrorCode::kType, "Only the entries of a map can be changed inside `" + name +
                                      "`, and their keys are strings. Set a list as a whole.");
  }
  const bool is_node = place.subject.type() == ValueType::kNode;
  const graph::RestrictedReads* restriction = context_.view().restriction();
  const graph::PropertyKeyId id = keys_.token(name).find(context_);
  // The entries that the user cannot read would be lost.
  if (restriction != nullptr && id != graph::kNoToken &&
      !restriction->sees_property(is_node ? graph::EntityKind::kNode : graph::EntityKind::kRelationship,
                                  is_node ? place.subject.as_node() : place.subject.as_relationship(), id))
    throw_error(ErrorCode::kForbidden, "Changing a part of `" + name + "` needs the right to read that property.");
  const graph::Map entries =
      merges ? properties_of(context_, value).as_map() : graph::Map{{std::string(key.as_string()), value}};
  const Value stored = property_of(context_, place.subject, name);
  const Value changed = with_entries(stored, std::span(place.keys).subspan(1), entries, !merges, name);
  if (!changed.is_null()) set_property(place.subject, keys_.token(name), changed);
}

// Only a transaction with a read set has a use for the addends of an increment.
Increment::Sum SetWriter::evaluate(const Frame& frame, const Value& entity, Item& item) {
  if (context_.writer().read_set() == nullptr) return {item.value->eval(frame)};
  if (!item.increment) item.increment = Increment::of(executor_, context_, *item.item, set_items_);
  const graph::PropertyKeyId key = *item.increment != nullptr ? item.property.find(context_) : graph::kNoToken;
  if (key == graph::kNoToken) return {item.value->eval(frame)};
  return (*item.increment)->evaluate(frame, entity, key);
}

// As in Neo4j, SET n.a = 1, n.b = n.a computes the values of neighbouring items of one variable before it sets any.
size_t SetWriter::set_together(const Frame& frame, const Value& entity, size_t first) {
  size_t last = first;
  while (last + 1 < items_.size() && are_set_together(*items_[last].item, *items_[last + 1].item)) ++last;
  absl::InlinedVector<Value, 4> keys;
  absl::InlinedVector<Increment::Sum, 4> values;
  for (size_t i = first; i <= last; ++i) {
    keys.push_back(items_[i].key == nullptr ? Value() : items_[i].key->eval(frame));
    values.push_back(evaluate(frame, entity, items_[i]));
  }
  for (size_t i = first; i <= last; ++i) {
    const Increment::Sum& computed = values[i - first];
    if (!computed.addends.empty()) increment(entity, items_[i].property.find(context_), computed);
    else if (items_[i].key == nullptr) set_property(entity, items_[i].property, computed.value);
    else set_dynamic(entity, keys[i - first], computed.value);
  }
  return last;
}

void SetWriter::increment(const Value& entity, graph::PropertyKeyId key, const Increment::Sum& sum) {
  context_.tick();
  if (is_deleted_by_statement(context_, entity)) return;
  const bool is_node = entity.type() == ValueType::kNode;
  unwrap(context_.writer().increment_property(is_node ? graph::EntityKind::kNode : graph::EntityKind::kRelationship,
                                              is_node ? entity.as_node() : entity.as_relationship(), key, sum.value,
                                              sum.addends));
}

void SetWriter::set_dynamic(const Value& entity, const Value& key, const Value& value) {
  if (key.type() != ValueType::kString) throw_type("String", key);
  set_property(entity, keys_.token(key.as_string()), value);
}

void SetWriter::write(const Value& entity, graph::PropertyKeyId key, const Value& value) {
  context_.tick();
  if (is_deleted_by_statement(context_, entity)) return;  // as in Neo4j, the value was computed but is not stored
  if (entity.type() == ValueType::kNode) {
    unwrap(context_.writer().set_node_property(entity.as_node(), key, value));
  } else {
    unwrap(context_.writer().set_relationship_property(entity.as_relationship(), key, value));
  }
}

void SetWriter::set_property(const Value& entity, LateToken& key, const Value& value) {
  if (value.is_null()) {
    graph::PropertyKeyId id = key.find(context_);
    if (id != graph::kNoToken) write(entity, id, value);
    return;
  }
  write(entity, key.make(context_), stored_value(value));
}

void SetWriter::set_properties(const Value& entity, const Value& source, bool replace) {
  if (source.is_null()) throw_type("Map, Node or Relationship", source);
  Value map = properties_of(context_, source);
  if (replace) {
    Value old = properties_of(context_, entity);
    for (const auto& [key, value] : old.as_map()) {
      if (map.find(key) != nullptr) continue;
      if (is_dialect_unset(context_)) refuse_clearing_field(context_.view(), entity, key);
      write(entity, context_.writer().property_key(key), Value());
    }
  }
  for (const auto& [key, value] : map.as_map()) set_property(entity, keys_.token(key), value);
}

void SetWriter::set_labels(const Frame& frame, const Value& entity, Item& item) {
  if (entity.type() != ValueType::kNode) throw_type("Node", entity);
  const std::vector<graph::LabelId> labels = remove_ ? item.labels.find(frame) : item.labels.make(frame);
  labels_.insert(labels_.end(), labels.begin(), labels.end());
  if (!gathers_labels_) unwrap(context_.writer().change_labels(entity.as_node(), std::exchange(labels_, {}), !remove_));
}

}  // namespace graft::cypher
