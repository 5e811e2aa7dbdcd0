#include "cypher/procedures/legacy_indexes.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/procedures/schema_text.h"
#include "graph/search/search_options.h"

namespace graft::cypher {
namespace {

using graph::IndexDefinition;
using graph::IndexKind;
using graph::Value;

constexpr std::string_view kBtreeProvider = "native-btree-1.0", kLuceneProvider = "lucene+native-3.0";

IndexDefinition requested_index(const ProcedureCall& call) {
  const Value &labels = call.arguments[1], &keys = call.arguments[2];
  const std::string_view provider = string_argument(call.arguments[3]);
  if (provider != kBtreeProvider && provider != kLuceneProvider && provider != index_provider_name(IndexKind::kRange))
    throw_error(ErrorCode::kArgument, fmt::format("The provider must be '{}', '{}' or '{}'", kBtreeProvider,
                                                  kLuceneProvider, index_provider_name(IndexKind::kRange)));
  if (list_argument(labels).size() != 1 || list_argument(keys).empty())
    throw_error(ErrorCode::kArgument, "An index needs exactly one label, and at least one property");
  const auto token = [&](auto kind, const Value& name) {
    return LateToken(kind, std::string(string_argument(name))).make(call.query);
  };
  IndexDefinition index;
  index.name = string_argument(call.arguments[0]);
  index.labels_or_types = {token(LateToken::kLabel, labels.list_item(0))};
  for (const Value& name : keys.items()) {
    WorkMeter::steps(index.keys.size());
    const graph::PropertyKeyId key = token(LateToken::kPropertyKey, name);
    if (std::ranges::count(index.keys, key) > 0)
      throw_error(ErrorCode::kArgument, fmt::format("The property `{}` is listed twice", name.as_string()));
    index.keys.push_back(key);
  }
  // Applications drop and rebuild an index if it is not listed with the provider that they requested.
  graph::set_options(Value::map({{"indexProvider", call.arguments[3]}}), &index);
  return index;
}

std::unique_ptr<ProcedureRows> request_with_status(const ProcedureCall& call, std::string_view status) {
  Row row = call.arguments;
  row.back() = Value::string(status);
  return make_rows({std::move(row)});
}

std::unique_ptr<ProcedureRows> create_legacy_index(const ProcedureCall& call) {
  unwrap(writer_of(call).create_index(requested_index(call)));
  return request_with_status(call, "index created");
}

std::unique_ptr<ProcedureRows> create_legacy_constraint(const ProcedureCall& call) {
  const IndexDefinition index = requested_index(call);
  graph::ConstraintDefinition constraint;
  constraint.name = index.name;
  constraint.label_or_type = index.labels_or_types[0];
  constraint.keys = index.keys;
  unwrap(writer_of(call).create_constraint(std::move(constraint)));
  return request_with_status(call, "uniqueness constraint online");
}

Value legacy_provider(const IndexDefinition& index) {
  if (index.kind != IndexKind::kRange) return Value::string(index_provider_name(index.kind));
  const Value options = graph::options_of(index);
  const Value* requested = options.is_null() ? nullptr : options.find("indexProvider");
  return requested != nullptr ? *requested : Value::string(kBtreeProvider);
}

}  // namespace

void add_legacy_index_procedures(ProcedureRegistry& registry) {
  const auto add = [&](const char* name, const char* first_input, const char* description, ProcedureFunction call) {
    registry.add({.name = name,
                  .inputs = {{first_input, "STRING", {}},
                             {"labels", "LIST<STRING>", {}},
                             {"properties", "LIST<STRING>", {}},
                             {"providerName", "STRING", {}},
                             {"config", "MAP", Value::map({})}},
                  .outputs = {{"name", "STRING"},
                              {"labels", "LIST<STRING>"},
                              {"properties", "LIST<STRING>"},
                              {"providerName", "STRING"},
                              {"status", "STRING"}},
                  .mode = ProcedureMode::kSchema,
                  .description = description,
                  .call = std::move(call)});
  };
  add("db.createIndex", "indexName", "Neo4j 4's form of CREATE INDEX. Provider and config have no effect.",
      create_legacy_index);
  add("db.createUniquePropertyConstraint", "constraintName",
      "Neo4j 4's form of CREATE CONSTRAINT ... IS UNIQUE. Provider and config have no effect.",
      create_legacy_constraint);
}

std::vector<ProcedureOutput> legacy_index_columns() {
  return {{"id", "INTEGER"},
          {"name", "STRING"},
          {"state", "STRING"},
          {"populationPercent", "FLOAT"},
          {"uniqueness", "STRING"},
          {"type", "STRING"},
          {"entityType", "STRING"},
          {"labelsOrTypes", "LIST<STRING>"},
          {"properties", "LIST<STRING>"},
          {"provider", "STRING"}};
}

Row legacy_index_row(const graph::GraphView& view, const IndexDefinition& index) {
  const graph::Catalog& catalog = view.catalog();
  const bool of_nodes = index.entity == graph::EntityKind::kNode;
  graph::List tokens, keys;
  for (const uint32_t token : index.labels_or_types)
    tokens.push_back(Value::string(of_nodes ? catalog.label_name(token) : catalog.type_name(token)));
  for (const graph::PropertyKeyId key : index.keys) keys.push_back(Value::string(catalog.property_key_name(key)));
  return {Value::integer(index.id),
          Value::string(index.name),
          Value::string(index.state == graph::IndexState::kOnline   ? "ONLINE"
                        : index.state == graph::IndexState::kFailed ? "FAILED"
                                                                    : "POPULATING"),
          Value::floating(view.index_populated_percent(index)),
          Value::string(index.unique ? "UNIQUE" : "NONUNIQUE"),
          Value::string(index.kind == IndexKind::kRange ? "BTREE" : index_type_name(index.kind)),
          Value::string(of_nodes ? "NODE" : "RELATIONSHIP"),
          Value::list(std::move(tokens)),
          Value::list(std::move(keys)),
          legacy_provider(index)};
}

}  // namespace graft::cypher
