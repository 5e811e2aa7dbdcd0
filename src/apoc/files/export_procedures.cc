// Registers apoc.export.* for each combination of a text format and a source.
#include <fmt/format.h>

#include "apoc/files/contents.h"
#include "apoc/files/cypher_script.h"
#include "apoc/files/export.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {
namespace {

// source: database, data, graph or statement.
Subgraph exported_part(const ProcedureCall& call, std::string_view source) {
  const Row& a = call.arguments;
  Subgraph part(call.query);
  if (source == "database") part.add_database();
  if (source == "statement") part.add_result(a[0].as_string(), ApocConfig(a.back()).map("params"));
  if (source == "data") part.add(make_list({a[0], a[1]}));
  if (source == "graph") part.add(make_list({option_of(a[0], "nodes"), option_of(a[0], "relationships")}));
  if (ApocConfig(a.back()).flag("nodesOfRelationships", false)) part.add_end_nodes();
  return part;
}

std::string source_text(std::string_view source, size_t nodes, size_t relationships) {
  return fmt::format("{}: nodes({}), rels({})", source, nodes, relationships);
}

struct ExportFormat {
  const char *name, *title;
  void (*write_graph)(const Subgraph&, Export&) = nullptr;  // null: Cypher, whose result has other columns
  void (*write_rows)(NestedStatement&, Export&) = nullptr;  // null: a statement stands for the entities in its result
};

Rows export_text(const ProcedureCall& call, std::string_view source, const ExportFormat& format) {
  if (source == "statement" && format.write_rows != nullptr) {
    const auto statement = start_nested(call.query, call.arguments[0].as_string(),
                                        ApocConfig(call.arguments.back()).map("params"), QueryType::kRead);
    Export out(call, format.name, fmt::format("statement: cols({})", statement->columns().size()));
    format.write_rows(*statement, out);
    return make_rows(out.finish());
  }
  const Subgraph part = exported_part(call, source);
  Export out(call, format.name, source_text(source, part.nodes().size(), part.relationships().size()));
  format.write_graph(part, out);
  return make_rows(out.finish());
}

std::string script_text(const Export& out, const std::vector<std::string>& statements, size_t per_transaction) {
  const std::string format = to_lower(out.config.text("format", "cypher-shell"));
  const bool plain = format == "plain", old = format == "neo4j-shell";
  if (!plain && !old && format != "cypher-shell")
    throw_error(ErrorCode::kArgument, "The format must be cypher-shell, neo4j-shell or plain");
  std::string text;
  for (size_t i = 0; i < statements.size(); ++i) {
    if (!plain && i % per_transaction == 0) text += old ? "BEGIN\n" : ":begin\n";
    append(out.context, statements[i] + ";\n", &text);
    if (!plain && ((i + 1) % per_transaction == 0 || i + 1 == statements.size()))
      text += old ? "COMMIT\n" : ":commit\n";
  }
  return text;
}

Rows export_script(const ProcedureCall& call, std::string_view source, const CypherScript& script) {
  Export out(call, "cypher", source_text(source, script.nodes.size(), script.relationships.size()));
  if (to_lower(out.config.text("cypherFormat", "create")) != "create")
    throw_error(ErrorCode::kArgument, "The only cypherFormat is 'create'");
  const bool separate = out.config.flag("separateFiles", false);
  const auto write = [&](const char* part, const std::vector<std::string>& statements, int64_t per_transaction) {
    const std::string text = script_text(out, statements, static_cast<size_t>(per_transaction));
    if (separate && out.streams()) return Value::string(text);
    if (separate) out.begin_file(part);
    out.write(text);
    return Value();
  };
  // Neo4j does not change schema and data in one transaction, so each statement of the cleanup has its own.
  const Value nodes = write("nodes", script.nodes, out.batch_size),
              schema = write("schema", script.schema, out.batch_size),
              relationships = write("relationships", script.relationships, out.batch_size),
              cleanup = write("cleanup", script.cleanup, 1);
  enum : uint8_t { kFile, kSource, kFormat, kTime = 6, kData = 11 };
  const Row done = out.finish()[0];
  return make_rows({{done[kFile], count_value(1), done[kSource], done[kFormat], count_value(script.nodes.size()),
                     count_value(script.relationships.size()), count_value(script.properties), done[kTime],
                     count_value(script.nodes.size() + script.relationships.size()), Value::integer(out.batch_size),
                     separate ? Value() : done[kData], nodes, relationships, schema, cleanup}});
}

Rows export_schema(const ProcedureCall& call) {
  return export_script(call, "database", make_schema_script(call.query));
}

}  // namespace

void add_export_procedures(ProcedureRegistry& registry) {
  constexpr const char* kScriptColumns =
      " :: (file :: STRING, batches :: INTEGER, source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: "
      "INTEGER, properties :: INTEGER, time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, cypherStatements :: "
      "ANY, nodeStatements :: ANY, relationshipStatements :: ANY, schemaStatements :: ANY, cleanupStatements :: ANY)";
  constexpr const char* kTarget = "file = '' :: STRING?, config = {} :: MAP)";
  constexpr ExportFormat kFormats[] = {{"csv", "CSV", write_csv_graph, write_csv_rows},
                                       {"json", "JSON", write_json_graph, write_json_rows},
                                       {"graphml", "GraphML", write_graphml},
                                       {"cypher", "a Cypher script"}};
  for (const ExportFormat& format : kFormats) {
    const bool is_script = format.write_graph == nullptr;
    const auto add = [&](const char* start, const char* source, const char* subject) {
      const auto body = [=](const ProcedureCall& call) {
        return is_script ? export_script(call, source, make_cypher_script(call.query, exported_part(call, source)))
                         : export_text(call, source, format);
      };
      add_procedures(
          registry,
          {{fmt::format("export.{}.{}{}{}", format.name, start, kTarget, is_script ? kScriptColumns : kProgressColumns),
            body, fmt::format("Exports {} as {}.", subject, format.title), kTakesLong}});
    };
    add("all(", "database", "the whole graph");
    add("data(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>, ", "data", "nodes and relationships");
    add("graph(graph :: MAP, ", "graph", "a result of apoc.graph.*");
    add(format.write_rows == write_csv_rows ? "query(query :: STRING, " : "query(statement :: STRING, ", "statement",
        "the result of a statement");
  }
  add_procedures(registry, {{fmt::format("export.cypher.schema({}{}", kTarget, kScriptColumns), export_schema,
                             "Exports the indexes and constraints as a Cypher script.", kTakesLong}});
}

}  // namespace graft::cypher::apoc
