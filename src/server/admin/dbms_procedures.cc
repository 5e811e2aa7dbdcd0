#include "server/admin/dbms_procedures.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "env/transport.h"
#include "graph/access/access_rights.h"
#include "replication/members/member_records.h"
#include "server/audit/iso_time.h"

namespace graft::server {
namespace {

using cypher::ProcedureCall;
using graph::Value;
using DbmsRows = std::unique_ptr<cypher::ProcedureRows>;

std::shared_ptr<RunningTransaction> callers_transaction(const ProcedureCall& call, const TransactionRegistry& all) {
  auto transaction = all.find(call.query.options().transaction_number);
  if (transaction == nullptr) cypher::throw_error(ErrorCode::kTransactionTerminated, "The transaction has ended.");
  return transaction;
}

DbmsRows set_metadata(const ProcedureCall& call, const TransactionRegistry& transactions) {
  constexpr size_t kMaxBytes = 2048;  // as in Neo4j; no memory limit covers it
  size_t bytes = 0;
  for (const auto& [key, value] : call.arguments[0].as_map()) bytes += key.size() + graph::to_text(value).size();
  if (bytes > kMaxBytes) {
    cypher::throw_error(ErrorCode::kProcedureCallFailed,
                        fmt::format("Invalid transaction meta-data: its keys and values have {} characters, and the "
                                    "limit is {}.",
                                    bytes, kMaxBytes));
  }
  callers_transaction(call, transactions)->set_metadata(call.arguments[0].as_map());
  return cypher::make_rows({});
}

DbmsRows list_config(const ProcedureCall& call) {
  const std::string wanted = absl::AsciiStrToLower(std::string(call.arguments[0].as_string()));
  std::vector<std::vector<Value>> rows;
  for (graph::Map& entries : call.query.options().server->settings(call.caller)) {
    const Value setting = Value::map(std::move(entries));
    if (setting.find("name")->as_string().find(wanted) == std::string_view::npos) continue;
    std::vector<Value>& row = rows.emplace_back();
    for (const char* column : {"name", "description", "value", "isDynamic", "defaultValue", "startupValue",
                               "isExplicitlySet", "validValues"})
      row.push_back(*setting.find(column));
  }
  return cypher::make_rows(std::move(rows));
}

// A user sees the connections of the users for whom they have SHOW TRANSACTION on the database `default`.
DbmsRows list_connections(const ProcedureCall& call, const ConnectionRegistry& connections,
                          const std::string& address) {
  const graph::AccessRights* rights = call.caller.rights;
  std::vector<std::vector<Value>> rows;
  for (const OpenConnection& c : connections.all()) {
    if (rights != nullptr && !c.owner.is_open_to(*rights, graph::PrivilegeAction::kShowTransaction,
                                                 graph::kDefaultDatabase, call.query.view()))
      continue;
    rows.push_back({Value::string(fmt::format("bolt-{}", c.number)), Value::string(iso_time(c.wall)),
                    Value::string("bolt"), Value::string(c.owner.name), Value::string(c.user_agent),
                    Value::string(address), Value::string(c.client_address)});
  }
  return cypher::make_rows(std::move(rows));
}

DbmsRows dbms_info(const ProcedureCall& call) {
  const std::string id = replication::cluster_record(call.caller.view->everything()).id;
  return cypher::make_rows({{Value::string(id), Value::string("system"), Value()}});
}

DbmsRows current_user_row(const ProcedureCall& call) {
  graph::List roles, flags;
  if (const graph::AccessRights* rights = call.caller.rights) {
    for (const std::string& role : rights->roles()) {
      if (role != graph::kPublicRole) roles.push_back(Value::string(role));
    }
    roles.push_back(Value::string(graph::kPublicRole));
    if (rights->password_change_required()) flags.push_back(Value::string("password_change_required"));
  }
  return cypher::make_rows({{Value::string(call.caller.user), Value::list(roles), Value::list(flags)}});
}

}  // namespace

void add_dbms_procedures(cypher::ProcedureRegistry& registry, const Config& config,
                         const std::shared_ptr<TransactionRegistry>& transactions,
                         const std::shared_ptr<ConnectionRegistry>& connections) {
  constexpr auto kDbms = cypher::ProcedureMode::kDbms;
  constexpr cypher::Effects kAsksMember = {cypher::Effect::kAsksMember};
  registry.add({.name = "tx.setMetaData",
                .inputs = {{"data", "MAP", {}}},
                .mode = kDbms,
                .effects = kAsksMember,
                .description = "Replaces what SHOW TRANSACTIONS shows as the metaData of this transaction.",
                .call = [transactions](const ProcedureCall& call) { return set_metadata(call, *transactions); }});
  registry.add({.name = "tx.getMetaData",
                .outputs = {{"metadata", "MAP"}},
                .mode = kDbms,
                .effects = kAsksMember,
                .description = "The metadata of this transaction.",
                .call = [transactions](const ProcedureCall& call) {
                  return cypher::make_rows({{Value::map(callers_transaction(call, *transactions)->metadata())}});
                }});
  registry.add({.name = "dbms.info",
                .outputs = {{"id", "STRING"}, {"name", "STRING"}, {"creationDate", "STRING"}},
                .mode = kDbms,
                .effects = kAsksMember,
                .description = "The cluster's id.",
                .call = dbms_info});
  registry.add({.name = "dbms.showCurrentUser",
                .outputs = {{"username", "STRING"}, {"roles", "LIST<STRING>"}, {"flags", "LIST<STRING>"}},
                .mode = kDbms,
                .effects = {cypher::Effect::kReadsRecords},
                .description = "The user who calls it, with that user's roles.",
                .call = current_user_row});
  registry.add({.name = "dbms.listCapabilities",
                .outputs = {{"name", "STRING"}, {"description", "STRING"}, {"value", "ANY"}},
                .mode = kDbms,
                .effects = kAsksMember,
                .description = "No rows.",
                .call = [](const ProcedureCall&) { return cypher::make_rows({}); }});
  registry.add({.name = "dbms.listConfig",
                .inputs = {{"searchString", "STRING", Value::string("")}},
                .outputs = {{"name", "STRING"},
                            {"description", "STRING"},
                            {"value", "STRING"},
                            {"dynamic", "BOOLEAN"},
                            {"defaultValue", "STRING"},
                            {"startupValue", "STRING"},
                            {"explicitlySet", "BOOLEAN"},
                            {"validValues", "STRING"}},
                .mode = kDbms,
                .effects = kAsksMember,
                .admin = true,
                .description = "The settings whose names contain the text.",
                .call = list_config});
  registry.add({.name = "dbms.listConnections",
                .outputs = {{"connectionId", "STRING"},
                            {"connectTime", "STRING"},
                            {"connector", "STRING"},
                            {"username", "STRING"},
                            {"userAgent", "STRING"},
                            {"serverAddress", "STRING"},
                            {"clientAddress", "STRING"}},
                .mode = kDbms,
                .effects = kAsksMember,
                .description = "The clients that are logged in on this member.",
                .call = [connections, address = env::Address{own_member(config).ip, config.bolt_port}.to_string()](
                            const ProcedureCall& call) { return list_connections(call, *connections, address); }});
}

}  // namespace graft::server
