#include "tools/export/graph_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "tools/client/progress.h"
#include "tools/formats/cypher_text.h"

namespace graft::tools {
namespace {

// Uses JSON, since db.createEdgeLabel requires a field.
std::string label_schema_statement(const graph::Catalog& catalog, const graph::LabelSchema& schema) {
  using graph::Value;
  const bool node = schema.entity == graph::EntityKind::kNode;
  graph::List fields, pairs;
  for (const auto& [name, type, optional] : schema.fields)
    fields.push_back(Value::map(
        {{"name", Value::string(name)}, {"type", Value::string(type)}, {"optional", Value::boolean(optional)}}));
  for (const auto& [start, end] : schema.end_labels)
    pairs.push_back(Value::list({Value::string(start), Value::string(end)}));
  const std::string& name = node ? catalog.label_name(schema.label_or_type) : catalog.type_name(schema.label_or_type);
  graph::Map label{{"label", Value::string(name)},
                   {"type", Value::string(node ? "VERTEX" : "EDGE")},
                   {"properties", Value::list(fields)}};
  if (node) label.emplace_back("primary", Value::string(schema.primary));
  else label.emplace_back("constraints", Value::list(pairs));
  return create_label_statement(schema.entity, Value::map(label));
}

}  // namespace

Result<uint64_t> read_entities(Client& client, graph::EntityKind entity, const std::string& title,
                               const std::function<Status(const ExportedEntity&)>& visit) {
  constexpr uint64_t kProgressRows = 1000;
  const bool nodes = entity == graph::EntityKind::kNode;
  const std::string match = nodes ? "MATCH (e) RETURN " : "MATCH ()-[e]->() RETURN ";
  const char* parts = nodes ? "null AS a, null AS b, labels(e)" : "id(startNode(e)), id(endNode(e)), [type(e)]";
  GRAFT_TRY_ASSIGN(const auto total, client.rows(match + "count(e)"));
  Progress progress(title, Progress::Unit::kRows, total.at(0)[0].as_integer());
  uint64_t count = 0;
  GRAFT_TRY(client.run(fmt::format("{}id(e), {}, properties(e)", match, parts), {}, [&](const graph::List& row) {
    ExportedEntity read{row[0], row[1], row[2], {}, row[4]};
    for (const graph::Value& name : row[3].as_list()) read.names.emplace_back(name.as_string());
    std::ranges::sort(read.names);
    if (++count % kProgressRows == 0) progress.advance(kProgressRows);
    return visit(read);
  }));
  return count;
}

Status read_schema(Client& client, ExportManifest* manifest) {
  GRAFT_TRY_ASSIGN(const auto state, client.rows("CALL db.exportCatalog() YIELD catalog, stateSums"));
  GRAFT_TRY_ASSIGN(manifest->catalog, graph::CatalogData::decode(state.at(0)[0].as_bytes()));
  manifest->state_sums = state[0][1].as_string();
  std::set<std::string, std::less<>> implied;  // constraints implied by a typed schema
  for (const graph::LabelSchema& schema : manifest->catalog->schemas()) {
    manifest->schema.push_back(label_schema_statement(*manifest->catalog, schema));
    if (schema.entity == graph::EntityKind::kNode)
      implied.insert("primary_key_" + manifest->catalog->label_name(schema.label_or_type));
  }
  for (const char* show : {"SHOW CONSTRAINTS YIELD name, createStatement",
                           "SHOW INDEXES YIELD name, createStatement, owningConstraint, state "
                           "WHERE owningConstraint IS NULL AND state <> 'FAILED'"}) {
    GRAFT_TRY_ASSIGN(const auto rules, client.rows(show));
    for (const graph::List& rule : rules)
      if (!implied.contains(rule[0].as_string())) manifest->schema.emplace_back(rule[1].as_string());
  }
  return {};
}

}  // namespace graft::tools
