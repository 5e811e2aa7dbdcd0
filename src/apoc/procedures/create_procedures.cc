// apoc.create.* and apoc.atomic.*: CREATE, SET and REMOVE with labels, types and property keys that are values.
#include <algorithm>
#include <cmath>

#include "apoc/procedures/definition.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/made_entities.h"
#include "cypher/functions/stored_values.h"
#include "cypher/procedures/entity_changes.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

Value without_null_items(const Value& list) {
  graph::List items = list.as_list();
  std::erase_if(items, [](const Value& item) { return item.is_null(); });
  return Value::list(std::move(items));
}

Value create_stored_node(const ProcedureCall& call, const Value& properties) {
  const std::vector<graph::LabelId> labels = make_labels(call, without_null_items(call.arguments[0]));
  const Value map = properties.is_null() ? Value::map({}) : properties_of(call.query, properties);
  return Value::node(unwrap(writer_of(call).create_node(labels, to_properties(call.query, map))));
}

Value create_made_node(const ProcedureCall& call, const Value& properties) {
  return make_virtual_node(call.query, call.arguments[0], properties);
}

// One node for a map, or one for each map in a list.
template <Value (*create)(const ProcedureCall&, const Value&)>
std::unique_ptr<ProcedureRows> create_nodes_by(const ProcedureCall& call) {
  const Value& given = call.arguments[1];
  std::vector<Row> rows;
  for (const Value& properties : given.type() == ValueType::kList ? given.items() : std::span(&given, 1)) {
    call.query.tick();
    rows.push_back({create(call, properties)});
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> create_stored_relationship(const ProcedureCall& call) {
  const graph::NodeId start = call.arguments[0].as_node(), end = call.arguments[3].as_node();
  const std::string_view type = call.arguments[1].as_string();
  if (type.empty()) throw_error(ErrorCode::kArgument, "A relationship type cannot be an empty string");
  require_node(call.query, start);
  require_node(call.query, end);
  graph::GraphMutations& transaction = writer_of(call);
  const graph::PropertyList properties = to_properties(call.query, call.arguments[2]);
  return make_rows(
      {{Value::relationship(unwrap(transaction.create_relationship(transaction.type(type), start, end, properties)))}});
}

std::unique_ptr<ProcedureRows> create_made_relationship(const ProcedureCall& call) {
  const Row& a = call.arguments;
  return make_rows({{make_virtual_relationship(call.query, a[0], a[1], a[2], a[3])}});
}

enum class LabelEdit : uint8_t { kAdd, kRemove, kReplace };

template <LabelEdit edit>
std::unique_ptr<ProcedureRows> edit_labels(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const Value names = without_null_items(call.arguments[1]);
  std::vector<graph::LabelId> labels;
  if (edit == LabelEdit::kRemove) {
    for (const Value& name : names.items()) {
      call.query.tick();
      if (const auto label = view.catalog().label(string_argument(name))) labels.push_back(*label);
    }
  } else {
    labels = make_labels(call, names);
  }
  std::ranges::sort(labels);
  std::vector<Row> rows;
  for (graph::NodeId id : nodes_in(call, call.arguments[0])) {
    call.query.tick();
    if (edit != LabelEdit::kAdd) {
      std::vector<graph::LabelId> removed = view.labels(id);
      std::erase_if(removed, [&](graph::LabelId label) {
        return std::ranges::binary_search(labels, label) != (edit == LabelEdit::kRemove);
      });
      unwrap(writer_of(call).change_labels(id, std::move(removed), false));
    }
    if (edit != LabelEdit::kRemove) set_labels(call, id, labels);
    rows.push_back({Value::node(id)});
  }
  return make_rows(std::move(rows));
}

// The arguments after the first are a key and a value, lists of both, or a list of keys to remove.
graph::Map property_edits(const ProcedureCall& call) {
  const Row& a = call.arguments;
  if (a[1].type() == ValueType::kString) return {{std::string(a[1].as_string()), a[2]}};
  if (a.size() > 2 && a[1].list_size() != a[2].list_size())
    throw_error(ErrorCode::kArgument, "keys and values lists have to be not null and of same size");
  graph::Map edits;
  for (size_t i = 0; i < a[1].list_size(); ++i) {
    call.query.tick();
    edits.emplace_back(string_argument(a[1].list_item(i)), a.size() > 2 ? a[2].list_item(i) : Value());
  }
  return edits;
}

template <ValueType type>
std::unique_ptr<ProcedureRows> edit_properties(const ProcedureCall& call) {
  constexpr bool kNodes = type == ValueType::kNode;
  graph::Map edits = property_edits(call);
  std::erase_if(edits, [&](const auto& edit) {  // removing must not create the key
    return edit.second.is_null() && !call.caller.view->catalog().property_key(edit.first);
  });
  std::vector<Row> rows;
  for (uint64_t id : kNodes ? nodes_in(call, call.arguments[0]) : relationships_in(call, call.arguments[0])) {
    call.query.tick();
    rows.push_back({kNodes ? Value::node(id) : Value::relationship(id)});
    set_properties(call, rows.back()[0], edits);
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> create_uuids(const ProcedureCall& call) {
  static const FunctionInfo* const random_uuid = builtin_function("randomUUID");
  std::vector<Row> rows;
  for (int64_t i = 0; i < call.arguments[0].as_integer(); ++i) {
    call.query.tick();
    rows.push_back({Value::integer(i), random_uuid->call(call.query, {})});
  }
  return make_rows(std::move(rows));
}

// The result has the type of the old value.
template <bool subtract>
Value atomic_sum(const ProcedureCall& call, const Value& old) {
  const Value& operand = call.arguments[2];
  const double amount = operand.as_number();
  if (old.type() == ValueType::kFloat) return Value::floating(old.as_float() + (subtract ? -amount : amount));
  if (old.type() != ValueType::kInteger) throw_type("Integer or Float", old);
  const bool whole = operand.type() == ValueType::kInteger;
  if (!whole && !(std::abs(amount) < 0x1p63)) throw_error(ErrorCode::kArithmetic, "long overflow");
  const int64_t step = whole ? operand.as_integer() : static_cast<int64_t>(amount);
  int64_t sum = 0;
  if (subtract ? __builtin_sub_overflow(old.as_integer(), step, &sum)
               : __builtin_add_overflow(old.as_integer(), step, &sum))
    throw_error(ErrorCode::kArithmetic, "long overflow");
  return Value::integer(sum);
}

Value atomic_concatenation(const ProcedureCall& call, const Value& old) {
  const std::string text = old.type() == ValueType::kString ? std::string(old.as_string()) : graph::to_text(old);
  return Value::string(text + std::string(call.arguments[2].as_string()));
}

template <bool insert>
Value atomic_list_edit(const ProcedureCall& call, const Value& old) {
  graph::List items = insert && old.type() != ValueType::kList ? graph::List{old} : list_argument(old);
  const int64_t at = call.arguments[2].as_integer(), size = std::ssize(items);
  if (at < 0 || (!insert && at >= size))
    throw_error(ErrorCode::kProcedureCallFailed,
                "Position " + std::to_string(at) + " is out of range for array of length " + std::to_string(size));
  insert ? items.insert(items.begin() + std::min(at, size), call.arguments[3]) : items.erase(items.begin() + at);
  return make_list(std::move(items));
}

Value atomic_expression(const ProcedureCall& call, const Value&) {
  const auto rows =
      apoc::rows_of(call.query, "WITH $0 AS n RETURN " + std::string(call.arguments[2].as_string()), call.arguments);
  if (rows.size() != 1) throw_error(ErrorCode::kArgument, "The operation must be one expression, such as n.count + 1");
  return rows[0][0];
}

// Transactions are serializable, so no update is lost and none has to be tried again here.
template <Value (*update)(const ProcedureCall&, const Value&)>
std::unique_ptr<ProcedureRows> update_atomically(const ProcedureCall& call) {
  const Value& entity = call.arguments[0];
  if (entity.type() != ValueType::kNode && entity.type() != ValueType::kRelationship)
    throw_type("Node or Relationship", entity);
  const std::string key(call.arguments[1].as_string());
  const Value old = property_of(call.query, entity, key);
  if (old.is_null()) throw_error(ErrorCode::kProcedureCallFailed, "No such property, '" + key + "'.");
  const Value updated = update(call, old);
  set_properties(call, entity, {{key, updated}});
  return make_rows({{entity, call.arguments[1], old, updated}});
}

void add_apoc_atomic_procedures(ProcedureRegistry& r) {
  const auto add = [&](const char* name, std::vector<ProcedureInput> inputs, const char* description,
                       ProcedureFunction call) {
    inputs.insert(inputs.begin(), {{"container", "ANY", {}}, {"propertyName", "STRING", {}}});
    inputs.push_back({"retryAttempts", "INTEGER", Value::integer(5)});
    r.add({.name = name,
           .inputs = std::move(inputs),
           .outputs = {{"container", "ANY"}, {"property", "STRING"}, {"oldValue", "ANY"}, {"newValue", "ANY"}},
           .mode = ProcedureMode::kWrite,
           .description = description,
           .call = std::move(call)});
  };
  const ProcedureInput number{"number", "NUMBER", {}}, position{"position", "INTEGER", {}};
  add("apoc.atomic.insert", {position, {"value", "ANY", {}}}, "Inserts into a list property.",
      update_atomically<atomic_list_edit<true>>);
  add("apoc.atomic.remove", {position}, "Removes from a list property.", update_atomically<atomic_list_edit<false>>);
  add("apoc.atomic.update", {{"operation", "STRING", {}}}, "Sets a property to an expression in which n is the entity.",
      apoc::failing_as("apoc.atomic.update", update_atomically<atomic_expression>));
  add("apoc.atomic.add", {number}, "Adds to a property.", update_atomically<atomic_sum<false>>);
  add("apoc.atomic.subtract", {number}, "Subtracts from a property.", update_atomically<atomic_sum<true>>);
  add("apoc.atomic.concat", {{"string", "STRING", {}}}, "Appends to a property.",
      update_atomically<atomic_concatenation>);
}

}  // namespace

void add_apoc_create_procedures(ProcedureRegistry& r) {
  const auto add = [&](const std::string& name, std::vector<ProcedureInput> inputs, ProcedureOutput output,
                       const char* description, ProcedureFunction call) {
    r.add({.name = "apoc.create." + name,
           .inputs = std::move(inputs),
           .outputs = {std::move(output)},
           .mode = ProcedureMode::kWrite,
           .description = description,
           .call = std::move(call)});
  };
  const ProcedureOutput node{"node", "NODE"}, rel{"rel", "RELATIONSHIP"};
  const ProcedureInput nodes{"nodes", "ANY", {}}, rels{"rels", "ANY", {}}, labels{"labels", "LIST<STRING>", {}},
      props{"props", "MAP", {}}, many_props{"props", "LIST<MAP>", {}}, key{"key", "STRING", {}},
      value{"value", "ANY", {}}, keys{"keys", "LIST<STRING>", {}}, values{"values", "LIST<ANY>", {}};
  const std::vector<ProcedureInput> link = {{"from", "NODE", {}}, {"relType", "STRING", {}}, props, {"to", "NODE", {}}};
  const ProcedureFunction of_nodes = edit_properties<ValueType::kNode>,
                          of_rels = edit_properties<ValueType::kRelationship>;
  add("node", {labels, props}, node, "Creates a node.", create_nodes_by<create_stored_node>);
  add("nodes", {labels, many_props}, node, "Creates a node for each map.", create_nodes_by<create_stored_node>);
  add("relationship", link, rel, "Creates a relationship.", create_stored_relationship);
  add("addLabels", {nodes, labels}, node, "Adds labels to a node or to each node in a list.",
      edit_labels<LabelEdit::kAdd>);
  add("removeLabels", {nodes, labels}, node, "Removes labels from nodes.", edit_labels<LabelEdit::kRemove>);
  add("setLabels", {nodes, labels}, node, "Replaces the labels of nodes.", edit_labels<LabelEdit::kReplace>);
  add("setProperty", {nodes, key, value}, node, "Sets a property of nodes.", of_nodes);
  add("setProperties", {nodes, keys, values}, node, "Sets properties of nodes.", of_nodes);
  add("removeProperties", {nodes, keys}, node, "Removes properties of nodes.", of_nodes);
  add("setRelProperty", {rels, key, value}, rel, "Sets a property of relationships.", of_rels);
  add("setRelProperties", {rels, keys, values}, rel, "Sets properties of relationships.", of_rels);
  add("removeRelProperties", {rels, keys}, rel, "Removes properties of relationships.", of_rels);
  r.add_reading("apoc.create.vNode", {labels, props}, {node}, "A node for display, which is not stored.",
                create_nodes_by<create_made_node>);
  r.add_reading("apoc.create.vNodes", {labels, many_props}, {node}, "A node for display for each map.",
                create_nodes_by<create_made_node>);
  r.add_reading("apoc.create.vRelationship", link, {rel}, "A relationship for display, which is not stored.",
                create_made_relationship);
  r.add_reading("apoc.create.uuids", {{"count", "INTEGER", {}}}, {{"row", "INTEGER"}, {"uuid", "STRING"}},
                "Random UUIDs.", create_uuids);
  add_apoc_atomic_procedures(r);
}

}  // namespace graft::cypher
