// TuGraph's procedures that list labels, schemas, indexes and counts.
#include <nlohmann/json.hpp>

#include <algorithm>

#include "cypher/functions/unicode.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/legacy_indexes.h"
#include "cypher/runtime/query_context.h"
#include "graph/read/pair_unique.h"
#include "tugraph/label_description.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::Value;

Value text(std::string_view s) { return Value::string(s); }
const graph::GraphView& view_of(const ProcedureCall& call) { return *call.caller.view; }

std::unique_ptr<ProcedureRows> labels(const ProcedureCall& call) {
  return make_rows(names_in_use(call, EntityKind::kNode));
}
std::unique_ptr<ProcedureRows> types(const ProcedureCall& call) {
  return make_rows(names_in_use(call, EntityKind::kRelationship));
}

std::unique_ptr<ProcedureRows> types_in_two_columns(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const Row& row : names_in_use(call, EntityKind::kRelationship)) rows.push_back({row[0], row[0]});
  return make_rows(std::move(rows));
}

std::string label_or_type_name(const graph::Catalog& catalog, EntityKind entity, uint32_t token) {
  return entity == EntityKind::kNode ? catalog.label_name(token) : catalog.type_name(token);
}

constexpr int kFieldColumns = 5;

std::vector<Row> field_rows(const graph::Catalog& catalog, const graph::IndexDefinition& index) {
  std::vector<Row> rows;
  for (uint32_t token : index.labels_or_types) {
    for (graph::PropertyKeyId key : index.keys) {
      rows.push_back({text(label_or_type_name(catalog, index.entity, token)), text(catalog.property_key_name(key)),
                      text(index.entity == EntityKind::kNode ? "vertex" : "edge"), Value::boolean(index.unique),
                      Value::boolean(graph::is_pair_unique(index))});
    }
  }
  return rows;
}

std::vector<Row> index_rows(const graph::Catalog& catalog, std::string_view only_label) {
  std::vector<Row> rows;
  for (const graph::IndexDefinition& index : catalog.indexes()) {
    for (Row& row : field_rows(catalog, index))
      if (only_label.empty() || row[0].as_string() == only_label) rows.push_back(std::move(row));
  }
  return rows;
}

std::unique_ptr<ProcedureRows> indexes(const ProcedureCall& call) {
  return make_rows(index_rows(view_of(call).catalog(), ""));
}

// A statement that yields only Neo4j's columns expects Neo4j's rows: one for each index.
std::unique_ptr<ProcedureRows> indexes_with_legacy_columns(const ProcedureCall& call) {
  const bool by_field =
      call.yielded == nullptr || std::count(call.yielded->begin(), call.yielded->begin() + kFieldColumns, true) > 0;
  const graph::Catalog& catalog = view_of(call).catalog();
  std::vector<Row> rows;
  for (const graph::IndexDefinition& index : catalog.indexes()) {
    call.query.tick();
    const Row legacy = legacy_index_row(view_of(call), index);
    for (Row& row : by_field ? field_rows(catalog, index) : std::vector<Row>{Row(kFieldColumns)}) {
      row.insert(row.end(), legacy.begin(), legacy.end());
      rows.push_back(std::move(row));
    }
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> label_indexes(const ProcedureCall& call) {
  std::string kind = to_lower(call.arguments[1].as_string());
  if (kind != "vertex" && kind != "edge")
    throw_error(ErrorCode::kArgument, "The kind of label must be 'vertex' or 'edge', not '" + kind + "'");
  std::vector<Row> rows;
  for (Row& row : index_rows(view_of(call).catalog(), call.arguments[0].as_string())) {
    if (row[2].as_string() == kind) rows.push_back({row[0], row[1], row[3], row[4]});
  }
  return make_rows(std::move(rows));
}

const graph::LabelSchema& schema_named(const graph::Catalog& catalog, EntityKind entity, std::string_view name) {
  auto token = entity == EntityKind::kNode ? catalog.label(name) : catalog.type(name);
  const graph::LabelSchema* schema = token ? catalog.schema(entity, *token) : nullptr;
  if (schema == nullptr) throw_error(ErrorCode::kLabelNotFound, "No schema was made for '" + std::string(name) + "'");
  return *schema;
}

std::unique_ptr<ProcedureRows> label_schema(const ProcedureCall& call) {
  std::string kind = to_lower(call.arguments[0].as_string());
  if (kind != "vertex" && kind != "edge")
    throw_error(ErrorCode::kArgument, "The kind of label must be 'vertex' or 'edge', not '" + kind + "'");
  std::vector<Row> rows;
  for (const graph::SchemaField& f :
       schema_named(view_of(call).catalog(), kind == "vertex" ? EntityKind::kNode : EntityKind::kRelationship,
                    call.arguments[1].as_string())
           .fields) {
    rows.push_back({text(f.name), text(f.type), Value::boolean(f.optional)});
  }
  return make_rows(std::move(rows));
}

template <EntityKind entity>
std::unique_ptr<ProcedureRows> schema_as_map(const ProcedureCall& call) {
  std::string_view name = call.arguments[0].as_string();
  const graph::LabelSchema& schema = schema_named(view_of(call).catalog(), entity, name);
  graph::List properties;
  for (const graph::SchemaField& f : schema.fields) {
    graph::Map property{{"name", text(f.name)}, {"type", text(f.type)}, {"optional", Value::boolean(f.optional)}};
    // Outside the dialect, programs know these maps without their indexes.
    const graph::IndexDefinition* index = field_index(view_of(call).catalog(), schema, f.name);
    const bool as_tugraph = call.query.options().procedures->dialect() == Dialect::kTuGraph;
    if (index != nullptr && (as_tugraph || graph::is_pair_unique(*index))) {
      property.insert(property.end(), {{"index", Value::boolean(true)},
                                       {"unique", Value::boolean(index->unique)},
                                       {"pair_unique", Value::boolean(graph::is_pair_unique(*index))}});
    }
    properties.push_back(Value::map(std::move(property)));
  }
  graph::Map map{{"label", text(name)},
                 {"type", text(entity == EntityKind::kNode ? "VERTEX" : "EDGE")},
                 {"properties", Value::list(std::move(properties))}};
  if constexpr (entity == EntityKind::kNode) {
    map.emplace_back("primary", text(schema.primary));
  } else {
    graph::List pairs;
    for (const auto& [start, end] : schema.end_labels) pairs.push_back(Value::list({text(start), text(end)}));
    map.emplace_back("constraints", Value::list(std::move(pairs)));
  }
  return make_rows({{Value::map(std::move(map))}});
}

std::unique_ptr<ProcedureRows> meta_count(const ProcedureCall& call) {
  return make_rows({{text("vertex"), count_value(view_of(call).node_count())},
                    {text("edge"), count_value(view_of(call).relationship_count())}});
}

std::unique_ptr<ProcedureRows> meta_count_detail(const ProcedureCall& call) {
  std::vector<Row> rows;
  const graph::Catalog& catalog = view_of(call).catalog();
  for (const std::string& name : catalog.labels())
    rows.push_back({Value::boolean(true), text(name), count_value(view_of(call).node_count(*catalog.label(name)))});
  for (const std::string& name : catalog.types())
    rows.push_back(
        {Value::boolean(false), text(name), count_value(view_of(call).relationship_count(*catalog.type(name)))});
  return make_rows(std::move(rows));
}

nlohmann::ordered_json schema_as_json(const graph::Catalog& catalog, EntityKind entity, const std::string& name,
                                      const graph::LabelSchema& schema) {
  nlohmann::ordered_json out;
  out["label"] = name;
  out["type"] = entity == EntityKind::kNode ? "VERTEX" : "EDGE";
  out["detach_property"] = true;
  if (entity == EntityKind::kNode) {
    out["primary"] = schema.primary;
  } else {
    out["constraints"] = nlohmann::ordered_json::array();
    for (const auto& [start, end] : schema.end_labels) out["constraints"].push_back({start, end});
  }
  out["properties"] = nlohmann::ordered_json::array();
  for (const graph::SchemaField& f : schema.fields) {
    nlohmann::ordered_json property{{"name", f.name}, {"type", f.type}, {"optional", f.optional}};
    if (const graph::IndexDefinition* index = field_index(catalog, schema, f.name)) {
      property["index"] = true;
      property["unique"] = index->unique;
      if (graph::is_pair_unique(*index)) property["pair_unique"] = true;
    }
    out["properties"].push_back(std::move(property));
  }
  return out;
}

std::unique_ptr<ProcedureRows> graph_schema(const ProcedureCall& call) {
  const graph::Catalog& catalog = call.caller.view->catalog();
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const std::string& name : catalog.labels())
    if (const graph::LabelSchema* s = catalog.schema(EntityKind::kNode, *catalog.label(name)))
      all.push_back(schema_as_json(catalog, EntityKind::kNode, name, *s));
  for (const std::string& name : catalog.types())
    if (const graph::LabelSchema* s = catalog.schema(EntityKind::kRelationship, *catalog.type(name)))
      all.push_back(schema_as_json(catalog, EntityKind::kRelationship, name, *s));
  nlohmann::ordered_json schema;
  schema["schema"] = std::move(all);
  return make_rows({{Value::string(schema.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace))}});
}

}  // namespace

void add_catalog_procedures(ProcedureRegistry& r) {
  r.add_reading("db.vertexLabels", {}, {{"label", "STRING"}}, "The labels in use.", labels);
  if (r.dialect() == Dialect::kTuGraph) {
    r.add_reading("db.edgeLabels", {}, {{"label", "STRING"}}, "The relationship types in use.", types);
  } else {
    r.add_reading("db.edgeLabels", {}, {{"edgeLabels", "STRING"}, {"label", "STRING"}},
                  "The relationship types in use, in both columns.", types_in_two_columns);
  }
  std::vector<ProcedureOutput> index_columns{{"label", "STRING"},
                                             {"field", "STRING"},
                                             {"label_type", "STRING"},
                                             {"unique", "BOOLEAN"},
                                             {"pair_unique", "BOOLEAN"}};
  if (r.dialect() == Dialect::kTuGraph) {
    r.add_reading("db.indexes", {}, index_columns, "All indexes, a row for each field.", indexes);
  } else {
    for (const ProcedureOutput& column : legacy_index_columns()) index_columns.push_back(column);
    r.add_reading(
        "db.indexes", {}, index_columns,
        "All indexes, a row for each field; a row for each index if only Neo4j 4's columns, from id on, are yielded.",
        indexes_with_legacy_columns);
  }
  r.add_reading("db.listLabelIndexes",
                {{"label_name", "STRING", {}}, {"label_type", "STRING", Value::string("vertex")}},
                {{"label", "STRING"}, {"field", "STRING"}, {"unique", "BOOLEAN"}, {"pair_unique", "BOOLEAN"}},
                "The indexes of one label.", label_indexes);
  r.add_reading("db.getLabelSchema", {{"label_type", "STRING", {}}, {"label_name", "STRING", {}}},
                {{"name", "STRING"}, {"type", "STRING"}, {"optional", "BOOLEAN"}},
                "The fields of a label that was made with a schema.", label_schema);
  r.add_reading("db.getVertexSchema", {{"label", "STRING", {}}}, {{"schema", "MAP"}}, "A label's schema.",
                schema_as_map<EntityKind::kNode>);
  r.add_reading("db.getEdgeSchema", {{"label", "STRING", {}}}, {{"schema", "MAP"}}, "A relationship type's schema.",
                schema_as_map<EntityKind::kRelationship>);
  r.add_reading("dbms.graph.getGraphSchema", {}, {{"schema", "STRING"}}, "All typed schemas, as JSON.", graph_schema);
  r.add_reading("dbms.meta.count", {}, {{"type", "STRING"}, {"number", "INTEGER"}},
                "How many nodes and relationships there are.", meta_count);
  r.add_reading("dbms.meta.countDetail", {}, {{"is_vertex", "BOOLEAN"}, {"label", "STRING"}, {"count", "INTEGER"}},
                "How many nodes of each label and relationships of each type.", meta_count_detail);
}

}  // namespace graft::cypher
