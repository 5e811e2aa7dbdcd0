// apoc.export.cypher.query, data and all. The script is returned to the client: no statement writes a file.
#include <fmt/format.h>

#include "apoc/procedures/cypher_script.h"
#include "apoc/procedures/support.h"
#include "cypher/functions/unicode.h"
#include "cypher/runtime/nested_statement.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

class CypherExport {
 public:
  // The call's last two arguments are the file and the options.
  CypherExport(const ProcedureCall& call, const char* procedure)
      : context_(call.query), config_(call.arguments.back()), begun_(context_.monotonic()) {
    context_.refuse_briefly();
    const Value& file = call.arguments[call.arguments.size() - 2];
    if (!config_.flag("stream", false) && !config_.flag("streamStatements", false) && !file.is_null() &&
        !file.as_string().empty())
      fail_procedure(
          procedure,
          "Export to files is not supported: pass null as the file and {stream: true}, or use lgraph_export");
    if (to_lower(config_.text("cypherFormat", "create")) != "create")
      fail_procedure(procedure, "The only cypherFormat is 'create'");
    const std::string format = to_lower(config_.text("format", "cypher-shell"));
    if (format == "cypher-shell") {
      begin_ = ":begin\n", commit_ = ":commit\n";
    } else if (format == "neo4j-shell") {
      begin_ = "BEGIN\n", commit_ = "COMMIT\n";
    } else if (format != "plain") {
      fail_procedure(procedure, "The format must be cypher-shell, neo4j-shell or plain");
    }
    if (batch_size_ < 1) fail_procedure(procedure, "batchSize must be positive");
  }

  // Adds the stored nodes and relationships that occur anywhere in the value.
  void add(const Value& value) {
    context_.tick();
    switch (value.type()) {
      case ValueType::kNode: return add_node(value.as_node());
      case ValueType::kRelationship: return add_relationship(value.as_relationship());
      case ValueType::kPath:
        for (const graph::NodeId id : value.as_path().nodes) add(Value::node(id));
        for (const graph::RelationshipId id : value.as_path().relationships) add(Value::relationship(id));
        return;
      case ValueType::kList:
        for (const Value& item : value.items()) add(item);
        return;
      case ValueType::kMap:
        for (const auto& entry : value.as_map()) add(entry.second);
        return;
      default: return;
    }
  }

  void add_result(std::string_view text) {
    const auto statement = start_nested(context_, text, config_.map("params"), QueryType::kRead);
    for (Row row; statement->next(&row);) {
      for (const Value& value : row) add(value);
    }
  }

  std::unique_ptr<ProcedureRows> rows(const char* source) const {
    const CypherScript script = make_cypher_script(context_, nodes_, relationships_);
    const auto size = static_cast<size_t>(batch_size_);
    // Neo4j does not change schema and data in one transaction, so each statement of the cleanup has its own.
    const std::string nodes = text_of(script.nodes, size), schema = text_of(script.schema, size),
                      relationships = text_of(script.relationships, size), cleanup = text_of(script.cleanup, 1);
    Row row = {Value(),
               count_value(1),
               Value::string(fmt::format("{}: nodes({}), rels({})", source, nodes_.size(), relationships_.size())),
               Value::string("cypher"),
               count_value(nodes_.size()),
               count_value(relationships_.size()),
               count_value(script.properties),
               Value::integer((context_.monotonic() - begun_) / std::chrono::milliseconds(1)),
               count_value(nodes_.size() + relationships_.size()),
               Value::integer(batch_size_)};
    if (config_.flag("separateFiles", false)) {
      row.insert(row.end(), {Value(), Value::string(nodes), Value::string(relationships), Value::string(schema),
                             Value::string(cleanup)});
    } else {
      row.insert(row.end(),
                 {Value::string(nodes + schema + relationships + cleanup), Value(), Value(), Value(), Value()});
    }
    return make_rows({row});
  }

 private:
  void add_node(graph::NodeId id) {
    if (context_.view().node_exists(id)) nodes_.insert(id);
  }

  void add_relationship(graph::RelationshipId id) {
    const graph::RelationshipRecord r = context_.view().relationship(id);
    if (r.type == graph::kNoToken) return;
    relationships_.insert(id);
    nodes_.insert({r.start, r.end});
  }

  std::string text_of(const std::vector<std::string>& statements, size_t per_transaction) const {
    std::string text;
    for (size_t i = 0; i < statements.size(); ++i) {
      context_.tick();
      if (i % per_transaction == 0) text += begin_;
      text.append(statements[i]).append(";\n");
      if ((i + 1) % per_transaction == 0 || i + 1 == statements.size()) text += commit_;
    }
    return text;
  }

  QueryContext& context_;
  const ApocConfig config_;
  const env::Duration begun_;
  const int64_t batch_size_ = config_.integer("batchSize", 20'000);
  std::string_view begin_, commit_;
  std::set<graph::NodeId> nodes_;
  std::set<graph::RelationshipId> relationships_;
};

std::unique_ptr<ProcedureRows> export_cypher_query(const ProcedureCall& call) {
  CypherExport exported(call, "apoc.export.cypher.query");
  exported.add_result(call.arguments[0].as_string());
  return exported.rows("statement");
}

std::unique_ptr<ProcedureRows> export_cypher_data(const ProcedureCall& call) {
  CypherExport exported(call, "apoc.export.cypher.data");
  exported.add(call.arguments[0]);
  exported.add(call.arguments[1]);
  return exported.rows("data");
}

std::unique_ptr<ProcedureRows> export_cypher_all(const ProcedureCall& call) {
  CypherExport exported(call, "apoc.export.cypher.all");
  exported.add_result("MATCH (n) RETURN n AS entity UNION ALL MATCH ()-[r]->() RETURN r AS entity");
  return exported.rows("database");
}

}  // namespace

void add_apoc_export_procedures(ProcedureRegistry& r) {
  const ProcedureInput file{"file", "STRING?", Value::string("")}, config{"config", "MAP", Value::map({})};
  const std::vector<ProcedureOutput> outputs = {{"file", "STRING"},
                                                {"batches", "INTEGER"},
                                                {"source", "STRING"},
                                                {"format", "STRING"},
                                                {"nodes", "INTEGER"},
                                                {"relationships", "INTEGER"},
                                                {"properties", "INTEGER"},
                                                {"time", "INTEGER"},
                                                {"rows", "INTEGER"},
                                                {"batchSize", "INTEGER"},
                                                {"cypherStatements", "ANY"},
                                                {"nodeStatements", "ANY"},
                                                {"relationshipStatements", "ANY"},
                                                {"schemaStatements", "ANY"},
                                                {"cleanupStatements", "ANY"}};
  r.add_reading("apoc.export.cypher.query", {{"statement", "STRING", {}}, file, config}, outputs,
                "The nodes and relationships that a statement returns, as statements that create them.",
                export_cypher_query);
  r.add_reading("apoc.export.cypher.data",
                {{"nodes", "LIST<NODE>", {}}, {"rels", "LIST<RELATIONSHIP>", {}}, file, config}, outputs,
                "These nodes and relationships as statements that create them.", export_cypher_data);
  r.add_reading("apoc.export.cypher.all", {file, config}, outputs, "The graph as statements that create it.",
                export_cypher_all);
}

}  // namespace graft::cypher
