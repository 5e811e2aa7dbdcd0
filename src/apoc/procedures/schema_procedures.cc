// apoc.schema.nodes, apoc.schema.relationships and apoc.schema.properties.distinct.
#include <algorithm>

#include "apoc/procedures/definition.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/schema_text.h"
#include "cypher/runtime/distinct_values.h"
#include "cypher/runtime/query_context.h"
#include "graph/read/proven_rules.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::List;
using graph::Value;

constexpr std::string_view kStates[] = {"POPULATING", "ONLINE", "FAILED"};

// The labels of an entry: one, or a list for a full-text index.
Value labels_value(const graph::Catalog& catalog, const std::vector<uint32_t>& labels) {
  List names;
  for (uint32_t label : labels) names.push_back(Value::string(catalog.label_name(label)));
  return names.size() == 1 ? names[0] : Value::list(std::move(names));
}

List apoc_key_names(const graph::Catalog& catalog, const std::vector<graph::PropertyKeyId>& keys) {
  List names;
  for (graph::PropertyKeyId key : keys) names.push_back(Value::string(catalog.property_key_name(key)));
  return names;
}

// :Person(name,age)
std::string short_text(const Value& labels, const List& keys) {
  auto joined = [](const List& texts) {
    std::string out;
    for (const Value& text : texts) out += (out.empty() ? "" : ",") + std::string(text.as_string());
    return out;
  };
  const bool one = labels.type() == graph::ValueType::kString;
  return ":" + (one ? std::string(labels.as_string()) : "[" + joined(labels.as_list()) + "]") + "(" + joined(keys) +
         ")";
}

Row index_row(const graph::GraphView& view, const graph::IndexDefinition& index) {
  const graph::Catalog& catalog = view.catalog();
  std::string_view type = index_type_name(index.kind);
  for (const graph::ConstraintDefinition& c : graph::proven_constraints(catalog))
    if (c.backing_index == index.id) type = constraint_type_name(c);
  const Value labels = labels_value(catalog, index.labels_or_types);
  const List keys = apoc_key_names(catalog, index.keys);
  const bool counted = index.kind != graph::IndexKind::kFulltext && index.kind != graph::IndexKind::kVector;
  const uint64_t size = counted ? view.index_entries(index.id) : 0;
  const double distinct = counted ? static_cast<double>(view.index_distinct(index.id)) : 0;
  return {Value::string(short_text(labels, keys)),
          labels,
          Value::list(keys),
          Value::string(kStates[static_cast<size_t>(index.state)]),
          Value::string(type),
          Value::string(index.state == graph::IndexState::kFailed ? index.failure : "NO FAILURE"),
          Value::floating(view.index_populated_percent(index)),
          Value::integer(static_cast<int64_t>(size)),
          Value::floating(size == 0 ? 1.0 : std::min(1.0, distinct / static_cast<double>(size))),
          Value::string(index_text(catalog, index))};
}

Row constraint_row(const graph::Catalog& catalog, const graph::ConstraintDefinition& c) {
  const Value label = labels_value(catalog, {c.label_or_type});
  const List keys = apoc_key_names(catalog, c.keys);
  return {Value::string(short_text(label, keys)),
          label,
          Value::list(keys),
          Value::string(""),
          Value::string(constraint_type_name(c)),
          Value::string("NO FAILURE"),
          Value::floating(0),
          Value::integer(0),
          Value::floating(0),
          Value::string(constraint_text(catalog, c))};
}

const List& names_in(const Value& config, const char* key) {
  static const List none;
  const Value* names = config.find(key);
  if (names == nullptr || names->is_null()) return none;
  if (names->type() != graph::ValueType::kList)
    throw_error(ErrorCode::kArgument, std::string(key) + " must be a list of labels");
  return names->as_list();
}

std::unique_ptr<ProcedureRows> schema_nodes(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const List &labels = names_in(call.arguments[0], "labels"), &excluded = names_in(call.arguments[0], "excludeLabels");
  if (!labels.empty() && !excluded.empty())
    throw_error(ErrorCode::kArgument, "Give either labels or excludeLabels, not both");
  auto is_in = [](const List& names, const Value& label) {
    WorkMeter::steps(names.size());
    if (label.type() != graph::ValueType::kList)
      return std::any_of(names.begin(), names.end(), [&](const Value& name) { return equivalent(name, label); });
    return std::any_of(label.as_list().begin(), label.as_list().end(), [&](const Value& one) {
      return std::any_of(names.begin(), names.end(), [&](const Value& name) { return equivalent(name, one); });
    });
  };
  std::vector<Row> rows;
  for (const graph::IndexDefinition& index : view.catalog().indexes())
    if (index.entity == EntityKind::kNode && index.kind != graph::IndexKind::kLookup)
      rows.push_back(index_row(view, index));
  for (const graph::ConstraintDefinition& c : graph::proven_constraints(view.catalog()))
    if (c.entity == EntityKind::kNode && c.backing_index == graph::kNoToken)
      rows.push_back(constraint_row(view.catalog(), c));
  std::erase_if(rows,
                [&](const Row& row) { return is_in(excluded, row[1]) || (!labels.empty() && !is_in(labels, row[1])); });
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> schema_relationships(const ProcedureCall& call) {
  const graph::Catalog& catalog = call.caller.view->catalog();
  const Value wanted = apoc::option_of(call.arguments[0], "relationships"),
              excluded = apoc::option_of(call.arguments[0], "excludeRelationships");
  std::vector<Row> rows;
  const auto add = [&](const auto& rule, const std::vector<uint32_t>& tokens, std::string_view kind,
                       std::string_view state) {
    if (rule.entity != EntityKind::kRelationship) return;
    List types;
    if (tokens.empty()) types.push_back(Value::string("<any-types>"));
    for (const uint32_t type : tokens) types.push_back(Value::string(catalog.type_name(type)));
    const auto is_in = [&](const Value& names) {
      return std::ranges::any_of(types, [&](const Value& type) { return apoc::lists_text(names, type.as_string()); });
    };
    if (is_in(excluded) || (!apoc::items_of(wanted).empty() && !is_in(wanted))) return;
    const Value type = types.size() == 1 ? types[0] : Value::list(types);
    const List keys = apoc_key_names(catalog, rule.keys);
    rows.push_back(
        {Value::string(short_text(type, keys)), Value::string(kind), Value::list(keys), Value::string(state), type});
  };
  for (const graph::ConstraintDefinition& c : graph::proven_constraints(catalog))
    add(c, {c.label_or_type}, constraint_type_name(c), "");
  for (const graph::IndexDefinition& index : catalog.indexes())
    add(index, index.labels_or_types, index_type_name(index.kind), kStates[static_cast<size_t>(index.state)]);
  return make_rows(std::move(rows));
}

// An empty label or key stands for all.
std::unique_ptr<ProcedureRows> distinct_properties(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const std::string_view label_name = call.arguments[0].as_string(), key_name = call.arguments[1].as_string();
  const auto label = view.catalog().label(label_name);
  const auto key = view.catalog().property_key(key_name);
  if ((!label && !label_name.empty()) || (!key && !key_name.empty())) return make_rows({{Value::list({})}});
  DistinctValues seen;
  List values;
  auto add = [&](const Value& v) {
    call.query.tick();
    if (!v.is_null() && seen.insert(v)) values.push_back(v);
  };
  const auto cursor = label ? view.scan_nodes(*label) : view.scan_nodes();
  graph::NodeId some[256];
  while (size_t n = cursor->next(some)) {
    for (size_t i = 0; i < n; ++i) {
      call.query.tick();
      if (key) add(view.node_property(some[i], *key));
      else
        for (const auto& [any, value] : view.node_properties(some[i])) add(value);
    }
  }
  return make_rows({{Value::list(std::move(values))}});
}

}  // namespace

void add_apoc_schema_procedures(ProcedureRegistry& r) {
  r.add_reading("apoc.schema.nodes", {{"config", "MAP", Value::map({})}},
                {{"name", "STRING"},
                 {"label", "ANY"},
                 {"properties", "LIST<STRING>"},
                 {"status", "STRING"},
                 {"type", "STRING"},
                 {"failure", "STRING"},
                 {"populationProgress", "FLOAT"},
                 {"size", "INTEGER"},
                 {"valuesSelectivity", "FLOAT"},
                 {"userDescription", "STRING"}},
                "The indexes and constraints on nodes.", schema_nodes);
  apoc::add_procedures(r, {{"schema.relationships(config = {} :: MAP) :: (name :: STRING, type :: STRING, properties "
                            ":: LIST<STRING>, status :: STRING, relationshipType :: ANY)",
                            schema_relationships, "The indexes and constraints on relationships."}});
  r.add_reading("apoc.schema.properties.distinct", {{"label", "STRING", {}}, {"key", "STRING", {}}},
                {{"value", "LIST<ANY>"}}, "The different values of a property of nodes.", distinct_properties);
}

}  // namespace graft::cypher
