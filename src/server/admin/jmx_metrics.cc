#include "server/admin/jmx_metrics.h"

#include <fnmatch.h>

#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "replication/recovery/page_file_in_use.h"

namespace graft::server {
namespace {

using graph::Value;

uint64_t size_of(Result<std::unique_ptr<env::File>> file) {
  if (!file.ok()) return 0;
  const Result<uint64_t> size = file.value()->size();
  return size.ok() ? size.value() : 0;
}

uint64_t log_bytes(env::FileSystem& files, const std::string& directory) {
  const Result<std::vector<std::string>> names = files.list(directory);
  uint64_t bytes = 0;
  if (names.ok())
    for (const std::string& name : names.value())
      bytes += size_of(files.open(directory + "/" + name, env::OpenMode::kRead));
  return bytes;
}

struct Metric {
  const char* name;
  std::function<uint64_t()> value;
};

std::vector<Metric> metrics_of(const graph::GraphView& view, const replication::Replica& replica,
                               env::FileSystem& files, const std::string& directory) {
  auto pages = [&] { return size_of(replication::open_page_file_in_use(files, directory)); };
  return {{"ids_in_use.node", [&] { return view.node_count(); }},
          {"ids_in_use.property", [&] { return view.catalog().property_keys().size(); }},
          {"ids_in_use.relationship", [&] { return view.relationship_count(); }},
          {"ids_in_use.relationship_type", [&] { return view.catalog().types().size(); }},
          {"store.size.database", pages},
          {"store.size.total", [&, pages] { return pages() + log_bytes(files, directory + "/log"); }},
          {"transaction.last_committed_tx_id", [&] { return replica.status().raft.applied; }}};
}

// The bean name that the query refers to; empty: none. Clients call the database by either name, and Neo4j 4's names
// may lack ".database".
std::string name_meant(const std::string& query, std::string_view metric) {
  for (const char* prefix : {"database.default.", "database.neo4j.", "default.", "neo4j."}) {
    std::string name = std::string("neo4j.metrics:name=neo4j.").append(prefix).append(metric);
    if (fnmatch(query.c_str(), name.c_str(), 0) == 0) return name;
  }
  return {};
}

}  // namespace

void add_jmx_procedure(cypher::ProcedureRegistry& registry, const replication::Replica& replica, env::FileSystem& files,
                       std::string directory) {
  cypher::ProcedureInfo jmx;
  jmx.name = "dbms.queryJmx";
  jmx.inputs = {{"query", "STRING", {}}};
  jmx.outputs = {{"name", "STRING"}, {"description", "STRING"}, {"attributes", "MAP"}};
  jmx.mode = cypher::ProcedureMode::kDbms;
  // Its totals are guarded like the schema: they need access to the database, and are 0 in `system`.
  jmx.effects = {cypher::Effect::kAsksMember, cypher::Effect::kListsSchema};
  jmx.description = "Numbers about this server, under the names of Neo4j's metrics.";
  jmx.call = [&replica, &files, directory = std::move(directory)](const cypher::ProcedureCall& call) {
    std::vector<std::vector<Value>> rows;
    const std::string query(call.arguments[0].as_string());
    if (call.caller.view == nullptr) return cypher::make_rows({});
    for (const Metric& metric : metrics_of(*call.caller.view, replica, files, directory)) {
      const std::string name = name_meant(query, metric.name);
      if (name.empty()) continue;
      const Value attribute = Value::map({{"value", Value::integer(static_cast<int64_t>(metric.value()))}});
      rows.push_back(
          {Value::string(name), Value::string("A number about this server"), Value::map({{"Value", attribute}})});
    }
    return cypher::make_rows(std::move(rows));
  };
  registry.add(std::move(jmx));
}

}  // namespace graft::server
