// Procedures for the planner's statistics and plan cache: db.stats.retrieve and db.clearQueryCaches.
#include "cypher/functions/unicode.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/graph_summary.h"
#include "cypher/procedures/schema_text.h"
#include "cypher/runtime/nested_statement.h"
#include "cypher/runtime/query_context.h"
#include "graph/read/proven_rules.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Value;

std::string token_name_in(const graph::Catalog& catalog, graph::EntityKind entity, uint32_t token) {
  return entity == graph::EntityKind::kNode ? catalog.label_name(token) : catalog.type_name(token);
}

Value key_names_in(const graph::Catalog& catalog, const std::vector<graph::PropertyKeyId>& keys) {
  List names;
  for (const graph::PropertyKeyId key : keys) names.push_back(Value::string(catalog.property_key_name(key)));
  return Value::list(std::move(names));
}

Value node_statistics(const graph::GraphView& view) {
  List counts = {Value::map({{"count", count_value(view.node_count())}})};
  for (const std::string& name : view.catalog().labels()) {
    WorkMeter::steps(name.size());
    if (const auto label = view.catalog().label(name))
      counts.push_back(Value::map({{"count", count_value(view.node_count(*label))}, {"label", Value::string(name)}}));
  }
  return Value::list(std::move(counts));
}

Value relationship_statistics(const ProcedureCall& call) {
  const graph::GraphView& view = *call.caller.view;
  const std::vector<std::string> labels = view.catalog().labels();
  List counts = {Value::map({{"count", count_value(view.relationship_count())}})};
  for (const std::string& name : view.catalog().types()) {
    call.query.tick();
    const auto type = view.catalog().type(name);
    if (!type) continue;
    const Value type_name = Value::string(name);
    counts.push_back(
        Value::map({{"count", count_value(view.relationship_count(*type))}, {"relationshipType", type_name}}));
    const auto add = [&](const char* end, const std::map<graph::LabelId, uint64_t>& by_label) {
      for (const auto& [label, count] : by_label) {
        counts.push_back(Value::map({{"count", count_value(count)},
                                     {"relationshipType", type_name},
                                     {end, Value::string(view.catalog().label_name(label))}}));
      }
    };
    const EndCounts ends = count_ends(call, *type, labels);
    add("startLabel", ends.starts);
    add("endLabel", ends.ends);
  }
  return Value::list(std::move(counts));
}

Value index_statistics(const graph::GraphView& view) {
  List indexes;
  for (const graph::IndexDefinition& index : view.catalog().indexes()) {
    List tokens;
    for (const uint32_t token : index.labels_or_types)
      tokens.push_back(Value::string(token_name_in(view.catalog(), index.entity, token)));
    const bool counted = index.kind == graph::IndexKind::kRange || index.kind == graph::IndexKind::kText ||
                         index.kind == graph::IndexKind::kPoint;
    indexes.push_back(Value::map(
        {{index.entity == graph::EntityKind::kNode ? "labels" : "relationshipTypes", Value::list(std::move(tokens))},
         {"properties", key_names_in(view.catalog(), index.keys)},
         {"indexType", Value::string(index_type_name(index.kind))},
         {"indexProvider", Value::string(index_provider_name(index.kind))},
         {"totalSize", count_value(counted ? view.index_entries(index.id) : 0)},
         {"estimatedUniqueSize", count_value(counted ? view.index_distinct(index.id) : 0)},
         {"updatesSinceEstimation", count_value(0)}}));
  }
  return Value::list(std::move(indexes));
}

Value constraint_statistics(const graph::Catalog& catalog) {
  constexpr std::string_view kKinds[] = {"Uniqueness constraint", "Node Key", "Existence constraint",
                                         "Property type constraint"};
  List constraints;
  for (const graph::ConstraintDefinition& c : graph::proven_constraints(catalog)) {
    const auto kind = static_cast<size_t>(c.kind);
    constraints.push_back(
        Value::map({{c.entity == graph::EntityKind::kNode ? "label" : "relationshipType",
                     Value::string(token_name_in(catalog, c.entity, c.label_or_type))},
                    {"properties", key_names_in(catalog, c.keys)},
                    {"type", Value::string(kind < std::size(kKinds) ? kKinds[kind] : constraint_type_name(c))}}));
  }
  return Value::list(std::move(constraints));
}

Value token_statistics(const graph::Catalog& catalog) {
  const auto list = [](const std::vector<std::string>& names) {
    List values;
    for (const std::string& name : names) values.push_back(Value::string(name));
    return Value::list(std::move(values));
  };
  return Value::map({{"labels", list(catalog.labels())},
                     {"relationshipTypes", list(catalog.types())},
                     {"propertyKeys", list(catalog.property_keys())}});
}

std::unique_ptr<ProcedureRows> retrieve_statistics(const ProcedureCall& call) {
  call.query.refuse_briefly();
  const graph::GraphView& view = *call.caller.view;
  const std::string section = to_upper(call.arguments[0].as_string());
  if (section == "TOKENS") return make_rows({{Value::string(section), token_statistics(view.catalog())}});
  if (section == "QUERIES") return make_rows({});  // a server adds them
  if (section != "GRAPH COUNTS") {
    throw_error(ErrorCode::kInvalidOptions, "Unknown section " + graph::to_text(call.arguments[0]) +
                                                ", known sections are [GRAPH COUNTS, TOKENS, QUERIES]");
  }
  return make_rows({{Value::string(section), Value::map({{"nodes", node_statistics(view)},
                                                         {"relationships", relationship_statistics(call)},
                                                         {"indexes", index_statistics(view)},
                                                         {"constraints", constraint_statistics(view.catalog())}})}});
}

std::unique_ptr<ProcedureRows> clear_query_caches(const ProcedureCall& call) {
  call.query.refuse_briefly();
  const size_t plans = call.query.options().nested->clear_plans();
  return make_rows(
      {{Value::string(plans == 0 ? "Query cache already empty."
                                 : "Query caches successfully cleared of " + std::to_string(plans) + " queries.")}});
}

}  // namespace

void add_statistics_procedures(ProcedureRegistry& r) {
  r.add({.name = "db.stats.retrieve",
         .inputs = {{"section", "STRING", {}}, {"config", "MAP", Value::map({})}},
         .outputs = {{"section", "STRING"}, {"data", "MAP"}},
         .admin = true,
         .description = "The graph's counts ('GRAPH COUNTS'), names ('TOKENS') or statements ('QUERIES').",
         .call = retrieve_statistics});
  r.add({.name = "db.clearQueryCaches",
         .outputs = {{"value", "STRING"}},
         .mode = ProcedureMode::kDbms,
         .effects = {Effect::kAsksMember},
         .admin = true,
         .description = "Empties this member's cache of plans.",
         .call = clear_query_caches});
}

}  // namespace graft::cypher
