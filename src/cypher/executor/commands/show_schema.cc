#include <algorithm>

#include <absl/container/flat_hash_map.h>

#include "cypher/executor/commands/show_rows.h"
#include "cypher/procedures/database_options.h"
#include "cypher/procedures/registry.h"
#include "cypher/procedures/schema_text.h"
#include "cypher/search/vector_index.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/pair_unique.h"
#include "graph/read/proven_rules.h"
#include "graph/search/computed_keys.h"
#include "graph/search/search_options.h"
#include "graph/value/cypher_text.h"
#include "graph/write/maintenance/expiry.h"

namespace graft::cypher {

using graph::ConstraintDefinition;
using graph::ConstraintKind;
using graph::EntityKind;
using graph::IndexDefinition;
using graph::IndexKind;
using graph::IndexState;
using graph::List;
using graph::Map;
using graph::Value;

namespace {

Value row_text(std::string_view s) { return Value::string(s); }

std::string_view state_name(IndexState state) {
  return state == IndexState::kOnline ? "ONLINE" : state == IndexState::kFailed ? "FAILED" : "POPULATING";
}

std::string_view entity_name(EntityKind entity) { return entity == EntityKind::kNode ? "NODE" : "RELATIONSHIP"; }

const std::string& token_name(const graph::Catalog& catalog, EntityKind entity, uint32_t token) {
  return entity == EntityKind::kNode ? catalog.label_name(token) : catalog.type_name(token);
}

List token_names(const graph::Catalog& catalog, EntityKind entity, const std::vector<uint32_t>& tokens) {
  List names;
  for (uint32_t token : tokens) names.push_back(row_text(token_name(catalog, entity, token)));
  return names;
}

List key_names(const graph::Catalog& catalog, const std::vector<graph::PropertyKeyId>& keys) {
  List names;
  for (graph::PropertyKeyId key : keys) names.push_back(row_text(catalog.property_key_name(key)));
  return names;
}

std::string pattern(EntityKind entity, const std::string& name) {
  return entity == EntityKind::kNode ? "(n:" + graph::quoted_name(name) + ")"
                                     : "()-[r:" + graph::quoted_name(name) + "]-()";
}

std::string properties_text(const graph::Catalog& catalog, EntityKind entity,
                            const std::vector<graph::PropertyKeyId>& keys) {
  std::string out = "(";
  for (size_t i = 0; i < keys.size(); ++i) {
    if (i != 0) out += ", ";
    out += (entity == EntityKind::kNode ? "n." : "r.") + graph::quoted_name(catalog.property_key_name(keys[i]));
  }
  return out + ")";
}

Value owning_constraint(const graph::Catalog& catalog, graph::IndexId index) {
  for (const ConstraintDefinition& c : catalog.constraints()) {
    if (c.backing_index == index) return row_text(c.name);
  }
  return {};
}

std::string requirement(const ConstraintDefinition& c) {
  switch (c.kind) {
    case ConstraintKind::kUnique: return " IS UNIQUE";
    case ConstraintKind::kKey: return c.entity == EntityKind::kNode ? " IS NODE KEY" : " IS RELATIONSHIP KEY";
    case ConstraintKind::kExists: return " IS NOT NULL";
    default: return " IS :: " + c.property_type;
  }
}

// Null for a part of an element type, which no CREATE CONSTRAINT makes.
Value create_constraint_text(const graph::Catalog& catalog, const ConstraintDefinition& c) {
  if (c.dependent) return {};
  const std::string head = "CREATE CONSTRAINT " + graph::quoted_name(c.name) + " ";
  if (graph::is_shape_rule(c.kind)) return row_text(head + graph::requirement_text(catalog, c));
  return row_text(head + "FOR " + pattern(c.entity, token_name(catalog, c.entity, c.label_or_type)) + " REQUIRE " +
                  properties_text(catalog, c.entity, c.keys) + requirement(c));
}

// The statement that would create it again.
std::string options_text(const IndexDefinition& index) {
  std::string out = "{indexConfig: {";
  Value options = graph::options_of(index);
  const Value* config = options.is_null() ? nullptr : options.find("indexConfig");
  if (config != nullptr) {
    for (const auto& [key, value] : config->as_map())
      out += (out.back() == '{' ? "" : ",") + graph::quoted_name(key) + ": " + graph::to_text(value);
  }
  return out + "}}";
}

// An inner key is shown with its path, as in meta.source.lang.
Value indexed_keys(const graph::Catalog& catalog, const IndexDefinition& index) {
  if (!graph::has_computed_keys(index.kind)) return Value::list(key_names(catalog, index.keys));
  std::string path = catalog.property_key_name(index.keys[0]);
  for (const std::string& key : graph::inner_path_of(index)) path += "." + key;
  return Value::list({row_text(path)});
}

std::string create_index_text(const graph::Catalog& catalog, const IndexDefinition& index) {
  if (graph::is_pair_unique(index)) {
    return "CALL db.addEdgeIndex(" + graph::to_text(row_text(catalog.type_name(index.labels_or_types[0]))) + ", " +
           graph::to_text(row_text(catalog.property_key_name(index.keys[0]))) + ", false, true)";
  }
  const std::string kind = graph::has_computed_keys(index.kind) ? "" : std::string(index_type_name(index.kind)) + " ";
  std::string text = "CREATE " + kind + "INDEX " + graph::quoted_name(index.name) + " FOR ";
  if (index.kind == IndexKind::kLookup || index.labels_or_types.empty()) {
    return text + (index.entity == EntityKind::kNode ? "(n) ON EACH labels(n)" : "()-[r]-() ON EACH type(r)");
  }
  std::string names;
  for (uint32_t token : index.labels_or_types)
    names += (names.empty() ? "" : "|") + graph::quoted_name(token_name(catalog, index.entity, token));
  text += index.entity == EntityKind::kNode ? "(n:" + names + ")" : "()-[r:" + names + "]-()";
  std::string properties = properties_text(catalog, index.entity, index.keys);
  for (const std::string& key : graph::inner_path_of(index))
    properties.insert(properties.size() - 1, "." + graph::quoted_name(key));
  if (index.kind == IndexKind::kItems) properties = "EACH " + properties.substr(1, properties.size() - 2);
  if (index.kind == IndexKind::kFulltext) properties = "EACH [" + properties.substr(1, properties.size() - 2) + "]";
  if (index.kind == IndexKind::kVector && index.keys.size() > 1) {
    const std::string filters = properties_text(catalog, index.entity, {index.keys.begin() + 1, index.keys.end()});
    properties = properties_text(catalog, index.entity, {index.keys[0]}) + " WITH [" +
                 filters.substr(1, filters.size() - 2) + "]";
  }
  text += " ON " + properties;
  if (index.kind == IndexKind::kFulltext || index.kind == IndexKind::kVector) text += " OPTIONS " + options_text(index);
  if (const std::optional<uint64_t> ms = graph::expire_after_ms(index))
    text +=
        " OPTIONS {expireAfter: '" + (*ms % 1000 == 0 ? std::to_string(*ms / 1000) : std::to_string(*ms) + "m") + "s'}";
  return text;
}

Value shown_options(const IndexDefinition& index) {
  Value options = graph::options_of(index);
  bool search = index.kind == IndexKind::kFulltext || index.kind == IndexKind::kVector;
  if (search && !options.is_null()) return options;
  Map shown = {{"indexConfig", Value::map({})}, {"indexProvider", row_text(index_provider_name(index.kind))}};
  if (const std::optional<uint64_t> ms = graph::expire_after_ms(index))
    shown.emplace_back(graph::kExpireAfterOption, duration_of_ms(*ms));
  return Value::map(std::move(shown));
}

std::string_view shown_type(const ConstraintDefinition& c, LanguageVersion language) {
  if (c.kind != ConstraintKind::kUnique || language == LanguageVersion::kCypher5) return constraint_type_name(c);
  return c.entity == EntityKind::kNode ? "NODE_PROPERTY_UNIQUENESS" : "RELATIONSHIP_PROPERTY_UNIQUENESS";
}

// Of a vector index that is online, how much of it this member has in memory.
double population_percent(QueryContext& context, const IndexDefinition& index) {
  const ProcedureRegistry* procedures = context.options().procedures;
  const VectorIndexes* derived = procedures == nullptr ? nullptr : procedures->vector_indexes();
  if (derived != nullptr && index.kind == IndexKind::kVector && index.state == IndexState::kOnline)
    return derived->built_percent(context.view(), index);
  return context.view().index_populated_percent(index);
}

Value instant_of(env::Duration wall) {
  const int64_t ms = wall / std::chrono::milliseconds(1);
  return Value::date_time({ms / 1000, static_cast<int32_t>(ms % 1000) * 1'000'000, 0, {}});
}

// Tools for Neo4j fail on a kind of constraint, or a type of property, that they do not know.
bool is_known_to_neo4j(const ConstraintDefinition& c) {
  if (graph::is_shape_rule(c.kind)) return graph::requires_label(c.kind);
  return !c.property_type.contains("MAP") && !c.property_type.contains("<LIST");
}

void mention_own_kinds(const ExecutionOptions& options) {
  if (options.server == nullptr) return;
  options.server->warn(options.transaction_number,
                       {.code = "Neo.ClientNotification.Schema.ConstraintsNotListed",
                        .title = "The database has further constraints.",
                        .description = "SHOW ALL CONSTRAINTS also lists the kinds of constraints that only Graft has.",
                        .severity = "INFORMATION",
                        .category = "SCHEMA"});
}

void sort_by_name(std::vector<Map>* rows) {
  auto name = [](const Map& row) { return row[1].second.as_string(); };
  std::sort(rows->begin(), rows->end(), [&](const Map& a, const Map& b) { return name(a) < name(b); });
}

}  // namespace

std::vector<Map> show_indexes(QueryContext& context) {
  const graph::Catalog& catalog = context.view().catalog();
  std::vector<Map> rows;
  for (const IndexDefinition& index : catalog.indexes()) {
    bool lookup = index.kind == IndexKind::kLookup;
    ServerInformation::IndexUse use;
    if (ServerInformation* server = context.options().server; server != nullptr && !lookup)
      use = server->index_use(context.view().database(), index.id).value_or(use);
    const bool tracked = use.tracked_since != env::Duration(0);
    rows.push_back({
        {"id", Value::integer(index.id)},
        {"name", row_text(index.name)},
        {"state", row_text(state_name(index.state))},
        {"populationPercent", Value::floating(population_percent(context, index))},
        {"type", row_text(index_type_name(index.kind))},
        {"entityType", row_text(entity_name(index.entity))},
        {"labelsOrTypes", lookup ? Value() : Value::list(token_names(catalog, index.entity, index.labels_or_types))},
        {"properties", lookup ? Value() : indexed_keys(catalog, index)},
        {"indexProvider", row_text(index_provider_name(index.kind))},
        {"owningConstraint", owning_constraint(catalog, index.id)},
        {"lastRead", use.statements != 0 ? instant_of(use.last) : Value()},
        {"readCount", tracked ? Value::integer(static_cast<int64_t>(use.statements)) : Value()},
        {"trackedSince", tracked ? instant_of(use.tracked_since) : Value()},
        {"options", shown_options(index)},
        {"failureMessage", row_text(index.failure)},
        {"createStatement", row_text(create_index_text(catalog, index))},
    });
  }
  sort_by_name(&rows);
  return rows;
}

std::vector<Map> show_constraints(QueryContext& context, bool with_own_kinds) {
  const graph::Catalog& catalog = context.view().catalog();
  std::vector<Map> rows;
  absl::flat_hash_map<uint32_t, Value> index_names;
  for (const IndexDefinition& index : catalog.indexes()) index_names[index.id] = row_text(index.name);
  bool has_left_out = false;
  int64_t number = catalog.constraints().empty() ? 0 : constraint_number(catalog, *catalog.constraints().begin()) - 1;
  for (const ConstraintDefinition& c : catalog.constraints()) {
    ++number;
    if (!graph::is_proven(catalog, c)) continue;
    if (!with_own_kinds && !is_known_to_neo4j(c)) {
      has_left_out = true;
      continue;
    }
    const Value index_name = index_names[c.backing_index];
    const auto tokens = c.kind == ConstraintKind::kAcyclic ? c.shape.tokens : std::vector{c.label_or_type};
    const bool declares_property = c.kind == ConstraintKind::kExists || c.kind == ConstraintKind::kPropertyType;
    rows.push_back({
        {"id", Value::integer(number)},
        {"name", row_text(c.name)},
        {"type", row_text(shown_type(c, context.options().language))},
        {"entityType", row_text(entity_name(c.entity))},
        {"labelsOrTypes", Value::list(token_names(catalog, c.entity, tokens))},
        {"properties", c.keys.empty() ? Value() : Value::list(key_names(catalog, c.keys))},
        {"enforcedLabel", graph::requires_label(c.kind) ? row_text(catalog.label_name(c.shape.tokens[0])) : Value()},
        {"classification", row_text(c.dependent         ? "dependent"
                                    : declares_property ? "independent"
                                                        : "undesignated")},
        {"ownedIndex", index_name},
        {"propertyType", c.property_type.empty() ? Value() : row_text(c.property_type)},
        {"options", index_name.is_null()
                        ? Value()
                        : Value::map({{"indexConfig", Value::map({})},
                                      {"indexProvider", row_text(index_provider_name(IndexKind::kRange))}})},
        {"createStatement", create_constraint_text(catalog, c)},
    });
  }
  if (has_left_out) mention_own_kinds(context.options());
  sort_by_name(&rows);
  return rows;
}

}  // namespace graft::cypher
