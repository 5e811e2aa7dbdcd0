// Registers apoc.export.* for each combination of a text format and a source.
#include <fmt/format.h>

#include "apoc/files/contents.h"
#include "apoc/files/cypher_script.h"
#include "apoc/files/export.h"

namespace graft::cypher::apoc {
namespace {

// source: database, data, graph or statement.
ExportedGraph exported_part(const ProcedureCall& call, std::string_view source) {
  const Row& a = call.arguments;
  ExportedGraph part(call.query);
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
  void (*write_graph)(const ExportedGraph&, Export&) = nullptr;  // null: Cypher, whose result has other columns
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
  const ExportedGraph part = exported_part(call, source);
  Export out(call, format.name, source_text(source, part.nodes().size(), part.relationships().size()));
  format.write_graph(part, out);
  return make_rows(out.finish());
}

Rows export_script(const ProcedureCall& call, std::string_view source, ExportedGraph part, bool whole_schema) {
  part.add_end_nodes();
  part.sort();
  Export out(call, "cypher", "");
  const ScriptParts parts = write_cypher_script(part, whole_schema, out);
  enum : uint8_t { kFile = 0, kFormat = 2, kTime = 6, kData = 11 };
  const Row done = out.finish()[0];
  return make_rows(
      {{done[kFile], count_value(1), Value::string(source_text(source, out.nodes, out.relationships)), done[kFormat],
        count_value(out.nodes), count_value(out.relationships), count_value(out.properties), done[kTime],
        count_value(out.nodes + out.relationships), Value::integer(out.batch_size),
        parts.nodes.is_null() ? done[kData] : Value(), parts.nodes, parts.relationships, parts.schema, parts.cleanup}});
}

Rows export_schema(const ProcedureCall& call) {
  return export_script(call, "database", ExportedGraph(call.query), /*whole_schema=*/true);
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
        return is_script ? export_script(call, source, exported_part(call, source), /*whole_schema=*/false)
                         : export_text(call, source, format);
      };
      add_procedures(
          registry,
          {{fmt::format("export.{}.{}{}{}", format.name, start, kTarget, is_script ? kScriptColumns : kProgressColumns),
            body, fmt::format("Exports {} as {}.", subject, format.title), kExports}});
    };
    add("all(", "database", "the whole graph");
    add("data(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>, ", "data", "nodes and relationships");
    add("graph(graph :: MAP, ", "graph", "a result of apoc.graph.*");
    add(format.write_rows == write_csv_rows ? "query(query :: STRING, " : "query(statement :: STRING, ", "statement",
        "the result of a statement");
  }
  add_procedures(registry, {{fmt::format("export.cypher.schema({}{}", kTarget, kScriptColumns), export_schema,
                             "Exports the indexes and constraints as a Cypher script.", kExports}});
}

}  // namespace graft::cypher::apoc
