#include "server/admin/pools_procedure.h"

#include <algorithm>

#include "base/readable_bytes.h"
#include "graph/access/database_records.h"

namespace graft::server {
namespace {

// As in Neo4j, each figure comes twice, and both times as a string. Graft's memory is all "heap".
std::vector<graph::Value> pool_row(std::string_view name, std::string_view database, const env::MemoryPool& pool) {
  std::vector<graph::Value> row = {graph::Value::string(name), graph::Value::string(database)};
  const uint64_t used = pool.used(), limit = pool.lowest_limit();
  for (const uint64_t bytes : {used, uint64_t{0}, limit - std::min(used, limit), limit}) {
    row.push_back(graph::Value::string(readable_bytes(bytes)));
    row.push_back(graph::Value::string(std::to_string(bytes)));
  }
  return row;
}

}  // namespace

void add_pools_procedure(cypher::ProcedureRegistry& registry, const replication::MemoryBudget& budget,
                         Tenants& tenants) {
  const auto list = [&budget, &tenants](const cypher::ProcedureCall& call) {
    std::vector<std::vector<graph::Value>> rows;
    for (const auto& [name, pool] : budget.by_name()) rows.push_back(pool_row(name, "", *pool));
    for (const Tenant* tenant : tenants.all()) {
      if (tenant->memory().used() == 0) continue;
      if (const auto database = graph::database_by_number(call.caller.view->everything(), tenant->database()))
        rows.push_back(pool_row("database", database->name, tenant->memory()));
    }
    return cypher::make_rows(std::move(rows));
  };
  registry.add(
      {.name = "dbms.listPools",
       .outputs = {{"pool", "STRING"},
                   {"databaseName", "STRING"},
                   {"heapMemoryUsed", "STRING"},
                   {"heapMemoryUsedBytes", "STRING"},
                   {"nativeMemoryUsed", "STRING"},
                   {"nativeMemoryUsedBytes", "STRING"},
                   {"freeMemory", "STRING"},
                   {"freeMemoryBytes", "STRING"},
                   {"totalPoolMemory", "STRING"},
                   {"totalPoolMemoryBytes", "STRING"}},
       .mode = cypher::ProcedureMode::kDbms,
       .effects = {cypher::Effect::kAsksMember},
       .admin = true,
       .description = "This member's memory: of the process, of each consumer, and of the databases that hold some.",
       .call = list});
}

}  // namespace graft::server
