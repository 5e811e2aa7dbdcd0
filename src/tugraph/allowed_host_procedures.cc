// TuGraph's list of the addresses from which clients may log in (graph/access/allowed_hosts.h).

#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"
#include "env/host.h"
#include "graph/access/allowed_hosts.h"
#include "tugraph/tugraph_procedures.h"

namespace graft::cypher {
namespace {

using graph::Value;

std::unique_ptr<ProcedureRows> list_allowed_hosts(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const auto& [key, value] : call.caller.view->system_records(graph::kAllowedHostPrefix))
    rows.push_back({Value::string(std::string_view(key).substr(graph::kAllowedHostPrefix.size()))});
  return make_rows(std::move(rows));
}

template <bool allow>
std::unique_ptr<ProcedureRows> change_allowed_hosts(const ProcedureCall& call) {
  graph::GraphMutations& transaction = writer_of(call);
  int64_t changed = 0;
  for (const Value& host : call.arguments) {
    call.query.tick();
    const std::string ip = env::canonical_ip(host.as_string());
    if (ip.empty())
      throw_error(ErrorCode::kArgument, graph::to_text(host) + " is no IP address: names and ranges cannot be listed");
    const std::string key = graph::allowed_host_key(ip);
    if (transaction.view().system_record(key).empty() != allow) continue;
    transaction.set_system_record(key, allow ? "1" : "");
    ++changed;
  }
  return make_rows({{Value::integer(changed)}});
}

}  // namespace

void add_allowed_host_procedures(ProcedureRegistry& r) {
  r.add({.name = "dbms.security.listAllowedHosts",
         .outputs = {{"host", "STRING"}},
         .effects = {Effect::kReadsRecords},
         .admin = true,
         .description = "The addresses from which clients may log in at members with enable_ip_check.",
         .call = list_allowed_hosts});
  const auto add_change = [&](const char* name, const char* output, const char* description, ProcedureFunction call) {
    r.add({.name = name,
           .inputs = {{"hosts", "STRING", {}}},
           .variadic = true,
           .outputs = {{output, "INTEGER"}},
           .mode = ProcedureMode::kWrite,
           .effects = {Effect::kChangesUsers},
           .admin = true,
           .description = description,
           .call = std::move(call)});
  };
  add_change("dbms.security.addAllowedHosts", "num_added", "Allows logins from these IP addresses.",
             change_allowed_hosts<true>);
  add_change("dbms.security.deleteAllowedHosts", "record_affected", "Removes IP addresses from the allowed ones.",
             change_allowed_hosts<false>);
}

}  // namespace graft::cypher
