// Relationships find their nodes by a label and a property that the script removes again. The schema comes last: a
// typed schema would refuse that property.

#include <fmt/core.h>

#include "graph/value/cypher_text.h"
#include "graph/value/nested_value.h"
#include "tools/export/exporter.h"
#include "tools/export/nesting_option.h"
#include "tools/export/stored_statements.h"
#include "tools/formats/compressed_file.h"
#include "tools/formats/cypher_text.h"

namespace graft::tools {
namespace {

constexpr size_t kScriptStatementBytes = 64 << 10;

// Reads the graph an extra time, but only in a database that may hold such values.
Result<bool> has_nested_values(Client& client) {
  if (!client.is_graft()) return false;
  Client other = client.session_in(client.target().database);
  if (const auto option = read_nesting_option(other); !option || !option->is_on) return false;
  bool found = false;
  const auto look = [&](const ExportedEntity& entity) {
    for (const auto& [key, value] : entity.properties.as_map()) found = found || graph::is_nested(value);
    return Status();
  };
  GRAFT_TRY(read_entities(client, graph::EntityKind::kNode, "nodes", look));
  if (!found) GRAFT_TRY(read_entities(client, graph::EntityKind::kRelationship, "relationships", look));
  return found;
}

std::string script_statement(bool nodes, const std::string& labels, const std::string& rows) {
  if (nodes)
    return fmt::format("UNWIND [{}] AS row CREATE (n:_GraftExport{} {{_graft_export_id: row[0]}}) SET n += row[1];\n",
                       rows, labels);
  return fmt::format(
      "UNWIND [{}] AS row MATCH (a:_GraftExport {{_graft_export_id: row[0]}}) "
      "MATCH (b:_GraftExport {{_graft_export_id: row[1]}}) CREATE (a)-[r{}]->(b) SET r = row[2];\n",
      rows, labels);
}

Result<uint64_t> write_script_entities(Client& client, graph::EntityKind kind, OutputFile* file) {
  const bool nodes = kind == graph::EntityKind::kNode;
  std::map<std::string, std::string> pending;  // rows by labels
  const auto add = [&](const ExportedEntity& entity) -> Status {
    GRAFT_TRY_ASSIGN(const std::string properties, properties_literal(entity.properties));
    const std::string labels = cypher_labels(entity.names);
    const std::string ids = nodes ? to_text(entity.id) : to_text(entity.start) + ", " + to_text(entity.end);
    std::string& rows = pending[labels];
    if (rows.size() >= kScriptStatementBytes)
      GRAFT_TRY(file->write(script_statement(nodes, labels, std::exchange(rows, {}))));
    rows += fmt::format("{}[{}, {}]", rows.empty() ? "" : ", ", ids, properties);
    return {};
  };
  GRAFT_TRY_ASSIGN(const uint64_t count, read_entities(client, kind, nodes ? "nodes" : "relationships", add));
  for (const auto& [labels, rows] : pending) GRAFT_TRY(file->write(script_statement(nodes, labels, rows)));
  return count;
}

}  // namespace

Result<ExportCounts> export_script(env::FileSystem& files, Client& client, const ExportOptions& options,
                                   const ExportManifest& manifest) {
  const std::string unfinished = options.directory + "/unfinished." + options.extension();
  GRAFT_TRY_ASSIGN(OutputFile file, OutputFile::create(files, unfinished));
  // A database that refuses nested values has to say so before the script has changed anything.
  GRAFT_TRY_ASSIGN(const bool is_nested, has_nested_values(client));
  if (is_nested) GRAFT_TRY(file.write("CREATE (n:_GraftExport {_graft_export_id: {}}) DELETE n;\n"));
  GRAFT_TRY(file.write("CREATE CONSTRAINT _graft_export FOR (n:_GraftExport) REQUIRE n._graft_export_id IS UNIQUE;\n"));
  const auto write_each = [&file](const std::vector<std::string>& statements) -> Status {
    for (const std::string& statement : statements) GRAFT_TRY(file.write(statement + ";\n"));
    return {};
  };
  GRAFT_TRY(write_each(statements_before_data(manifest.description)));
  ExportCounts counts;
  GRAFT_TRY_ASSIGN(counts.nodes, write_script_entities(client, graph::EntityKind::kNode, &file));
  GRAFT_TRY_ASSIGN(counts.relationships, write_script_entities(client, graph::EntityKind::kRelationship, &file));
  GRAFT_TRY(file.write(
      "DROP CONSTRAINT _graft_export;\n"
      "MATCH (n:_GraftExport) CALL { WITH n REMOVE n:_GraftExport, n._graft_export_id } IN TRANSACTIONS;\n"));
  GRAFT_TRY(write_each(manifest.schema));
  GRAFT_TRY(write_each(statements_after_data(manifest.description)));
  GRAFT_TRY(file.close());
  GRAFT_TRY(files.rename(unfinished, options.directory + "/graph." + options.extension()));
  GRAFT_TRY(files.sync_directory(options.directory));
  return counts;
}

}  // namespace graft::tools
