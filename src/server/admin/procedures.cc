#include "server/admin/procedures.h"

#include <absl/strings/escaping.h>
#include <nlohmann/json.hpp>

#include "base/error_detail.h"
#include "base/version.h"
#include "graph/access/denials.h"
#include "graph/catalog/catalog_data.h"
#include "graph/write/transaction.h"
#include "server/admin/backup_calls.h"
#include "server/admin/health_procedures.h"
#include "server/admin/restore_procedures.h"
#include "server/cluster/cluster_transactions.h"
#include "server/cluster/member_calls.h"
#include "server/cluster/routing_table.h"
#include "server/config/advertised.h"
#include "server/statement/index_wait.h"

namespace graft::server {
namespace {

using cypher::Effect;
using cypher::ProcedureCall;
using cypher::ProcedureInfo;
using cypher::ProcedureMode;
using graph::Value;

const char* role_text(raft::Role role) {
  switch (role) {
    case raft::Role::kLeader: return "StateLeader";
    case raft::Role::kCandidate: return "StateCandidate";
    case raft::Role::kPreCandidate: return "StatePreCandidate";
    default: return "StateFollower";
  }
}

std::vector<std::vector<Value>> member_rows(const replication::ReplicaStatus& status) {
  std::vector<std::vector<Value>> rows;
  for (const replication::Member& m : status.members) {
    rows.push_back({Value::integer(static_cast<int64_t>(m.id)), Value::string(m.ip), Value::integer(m.bolt_port),
                    Value::integer(m.bolt_raft_port), Value::boolean(m.id == status.leader),
                    Value::boolean(m.learner)});
  }
  return rows;
}

bool is_voter(const replication::ReplicaStatus& status, raft::MemberId id) {
  for (const replication::Member& m : status.members) {
    if (m.id == id) return !m.learner && !m.promoting;
  }
  return false;
}

ProcedureInfo waiting_procedure(std::string name, std::vector<cypher::ProcedureInput> inputs, std::string description,
                                ServerCallHandler handler, cypher::Effects effects = {Effect::kChangesMembers}) {
  ProcedureInfo info;
  info.effects = effects;
  info.name = std::move(name);
  info.inputs = std::move(inputs);
  info.mode = ProcedureMode::kDbms;
  info.admin = true;
  info.server_side = true;
  info.server_handler = std::move(handler);
  info.description = std::move(description);
  return info;
}

void add_backup_procedures(cypher::ProcedureRegistry& registry) {
  ProcedureInfo begin = waiting_procedure("dbms.backup.begin", {{"linearizable", "BOOLEAN", Value::boolean(true)}},
                                          "For lgraph_backup: pins this member's newest version.",
                                          begin_backup_handler(), {Effect::kTransfersPages, Effect::kBeginsBackup});
  begin.outputs = {{"session", "STRING"}};
  registry.add(std::move(begin));
  ProcedureInfo read = waiting_procedure("dbms.backup.read", {{"session", "STRING", {}}, {"request", "ANY", {}}},
                                         "For lgraph_backup: reads pages of the pinned version, or the log.",
                                         read_backup_handler(), {Effect::kTransfersPages});
  read.outputs = {{"answer", "ANY"}};
  registry.add(std::move(read));
  registry.add(waiting_procedure("dbms.backup.end", {{"session", "STRING", {}}},
                                 "For lgraph_backup: releases the pinned version.", end_backup_handler(),
                                 {Effect::kTransfersPages}));
}

Value config_value(const ConfigKey& key, const Config& config) {
  if (key.secret) return Value::string(value_text(key, config));
  if (key.type == KeyType::kSwitch && config.*key.text != key.word) return Value::boolean(config.*key.text == "true");
  if (key.text != nullptr) return Value::string(config.*key.text);
  if (key.boolean != nullptr) return Value::boolean(config.*key.boolean);
  if (key.small != nullptr) return Value::integer(config.*key.small);
  if (key.medium != nullptr) return Value::integer(config.*key.medium);
  if (key.large != nullptr) return Value::integer(static_cast<int64_t>(config.*key.large));
  graph::List peers;
  for (const replication::Member& m : config.bolt_raft_init_peers) {
    peers.push_back(Value::map({{"bolt_raft_node_id", Value::integer(static_cast<int64_t>(m.id))},
                                {"ip", Value::string(m.ip)},
                                {"bolt_raft_port", Value::integer(m.bolt_raft_port)},
                                {"bolt_port", Value::integer(m.bolt_port)}}));
  }
  return Value::list(std::move(peers));
}

// TuGraph's names; what has no counterpart here is left out.
std::vector<std::vector<Value>> system_rows(env::Duration up, cypher::Dialect dialect) {
  constexpr std::string_view kTuGraphVersion = "4.5.2";  // applications compare it with those that have a feature
  const double seconds = std::chrono::duration<double>(up).count();
  return {{Value::string("lgraph_version"),
           Value::string(dialect == cypher::Dialect::kTuGraph ? kTuGraphVersion : kVersion)},
          {Value::string("up_time"), Value::floating(seconds)},
          {Value::string("cpp_compiler_id"), Value::string("GNU")},
          {Value::string("cpp_compiler_version"), Value::string(__VERSION__)},
          {Value::string("graft_version"), Value::string(kVersion)}};
}

// The settings that Neo4j Browser requests on connecting, and the one that Graft's shell needs.
std::vector<std::vector<Value>> client_rows(const Config& config) {
  const auto row = [](const char* name, const char* help, std::string_view value) -> std::vector<Value> {
    return {Value::string(name),  Value::string(help),  Value::string(value),  Value::boolean(false),
            Value::string(value), Value::string(value), Value::boolean(false), Value::string("a string")};
  };
  return {row("browser.allow_outgoing_connections", "Whether the browser may fetch content from elsewhere.", "false"),
          row("browser.credential_timeout", "How long the browser keeps a login.", "0s"),
          row("browser.post_connect_cmd", "What the browser runs after connecting.", ""),
          row("browser.remote_content_hostname_whitelist", "From where the browser may fetch guides.", ""),
          row("browser.retain_connection_credentials", "Whether the browser keeps the login.", "true"),
          row("browser.retain_editor_history", "Whether the browser keeps the statements typed.", "true"),
          row("dbms.security.auth_enabled", "Whether a login is asked for.", config.disable_auth ? "false" : "true"),
          row("graft.manual_url", "The manual's address. An empty host stands for the host of this connection.",
              manual_url(config, ""))};
}

void add_information_procedures(cypher::ProcedureRegistry& registry, const Config& config, const env::Clock& clock) {
  ProcedureInfo system;
  system.name = "dbms.system.info";
  system.outputs = {{"name", "STRING"}, {"value", "ANY"}};
  system.mode = ProcedureMode::kDbms;
  system.effects = {Effect::kAsksMember};
  system.description = "This server's version and how long it has been up, in seconds.";
  system.call = [&clock, begun = clock.monotonic(), dialect = registry.dialect()](const ProcedureCall&) {
    return cypher::make_rows(system_rows(clock.monotonic() - begun, dialect));
  };
  registry.add(std::move(system));

  ProcedureInfo client;
  client.name = "dbms.clientConfig";
  client.outputs = {{"name", "STRING"},           {"description", "STRING"},  {"value", "STRING"},
                    {"dynamic", "BOOLEAN"},       {"defaultValue", "STRING"}, {"startupValue", "STRING"},
                    {"explicitlySet", "BOOLEAN"}, {"validValues", "STRING"}};
  client.mode = ProcedureMode::kDbms;
  client.effects = {Effect::kAsksMember};
  client.description = "The settings that clients look at.";
  client.call = [&config](const ProcedureCall&) { return cypher::make_rows(client_rows(config)); };
  registry.add(std::move(client));

  ProcedureInfo list;
  list.name = "dbms.config.list";
  list.outputs = {{"name", "STRING"}, {"value", "ANY"}};
  list.mode = ProcedureMode::kDbms;
  list.effects = {Effect::kAsksMember};
  list.admin = true;
  list.description = "This server's configuration.";
  list.call = [&config](const ProcedureCall&) {
    std::vector<std::vector<Value>> rows;
    for (const ConfigKey& key : config_keys()) rows.push_back({Value::string(key.name), config_value(key, config)});
    return cypher::make_rows(std::move(rows));
  };
  registry.add(std::move(list));
}

// Settings come from the configuration alone. The call succeeds if that already is what it asks for.
void add_config_update_procedure(cypher::ProcedureRegistry& registry, const Config& config) {
  ProcedureInfo update;
  update.name = "dbms.config.update";
  update.inputs = {{"updates", "MAP", {}}};
  update.mode = ProcedureMode::kDbms;
  update.effects = {Effect::kAsksMember};
  update.admin = true;
  update.description = "Accepts TuGraph's keys that have no effect here, and values that are already set.";
  update.call = [&config](const ProcedureCall& call) {
    for (const auto& [name, value] : call.arguments[0].as_map()) {
      if (is_tugraph_key(name)) continue;
      const auto key = std::ranges::find(config_keys(), name, &ConfigKey::name);
      if (key == config_keys().end())
        throw cypher::QueryError{ErrorCode::kArgument, "There is no key '" + name + "': dbms.config.list() has all."};
      if (!graph::identical(value, config_value(*key, config))) {
        throw cypher::QueryError{
            ErrorCode::kUnsupported,
            "'" + name +
                "' cannot change while the server runs: set it in lgraph.json, and restart the members one by one."};
      }
    }
    return cypher::make_rows({});
  };
  registry.add(std::move(update));
}

void add_export_procedure(cypher::ProcedureRegistry& registry) {
  ProcedureInfo info;
  info.name = "db.exportCatalog";
  info.outputs = {{"catalog", "ANY"}, {"stateSums", "STRING"}, {"denials", "STRING"}};
  info.admin = true;
  info.description =
      "For lgraph_export: the names and the schema in their stored form, the state sums, and the denials that a copy "
      "inherits.";
  info.call = [](const ProcedureCall& call) {
    const graph::GraphView& view = *call.caller.view;
    if (view.restriction() != nullptr)
      throw cypher::QueryError{ErrorCode::kForbidden, "db.exportCatalog is for users who may read the whole graph."};
    const graph::Denials denials =
        graph::denials_for_copy(view.unrecorded(), graph::database_of(view).value_or(graph::DatabaseRecord()).name);
    return cypher::make_rows(
        {{Value::bytes(view.catalog_data().encode()), Value::string(graph::state_sums(view).to_string()),
          Value::string(absl::Base64Escape(graph::encode_denials(denials)))}});
  };
  registry.add(std::move(info));
}

// Bolt 4.0 to 4.2 clients call this instead of ROUTE. A sole member is listed under the address the client used, unless
// it advertises a host.
void add_routing_procedure(cypher::ProcedureRegistry& registry, const replication::Replica& replica,
                           const Config& config) {
  ProcedureInfo routing;
  routing.name = "dbms.routing.getRoutingTable";
  routing.inputs = {{"context", "MAP", {}}, {"database", "STRING?", Value()}};
  routing.outputs = {{"ttl", "INTEGER"}, {"servers", "LIST<MAP>"}};
  routing.mode = ProcedureMode::kDbms;
  routing.effects = {Effect::kAsksMember};
  routing.description = "Which members take writes, reads and this question.";
  routing.call = [&replica, has_host = !advertised_bolt(config).host.empty()](const ProcedureCall& call) {
    const replication::ReplicaStatus status = replica.status();
    if (status.fenced) throw cypher::QueryError::of({ErrorCode::kUnavailable, status.reason, ErrorDetail::kFenced});
    const Value* address = call.arguments[0].find("address");
    const bool named =
        address != nullptr && address->type() == graph::ValueType::kString && status.members.size() == 1 && !has_host;
    const Value table = routing_table(status, replication::choose_routes(status),
                                      named ? std::string(address->as_string()) : std::string(), {}, 0);
    return cypher::make_rows({{*table.find("ttl"), *table.find("servers")}});
  };
  registry.add(std::move(routing));
}

}  // namespace

const char* state_text(replication::ReplicaState state) {
  switch (state) {
    case replication::ReplicaState::kStarting: return "starting";
    case replication::ReplicaState::kWaitingForPeers: return "waiting for peers";
    case replication::ReplicaState::kJoining: return "joining";
    case replication::ReplicaState::kServing: return "serving";
    case replication::ReplicaState::kFailed: return "failed";
    case replication::ReplicaState::kHealing: return "healing";
    default: return "removed";
  }
}

std::string raft_status_json(const replication::ReplicaStatus& status, const std::string& state_sums) {
  nlohmann::ordered_json json;
  json["id"] = status.raft.id;
  json["term"] = status.raft.term;
  json["vote"] = status.raft.vote;
  json["commit"] = status.raft.commit;
  json["lead"] = status.raft.leader;
  json["raftState"] = role_text(status.raft.role);
  json["applied"] = status.raft.applied;
  nlohmann::ordered_json progress = nlohmann::ordered_json::object();
  for (const raft::Progress& p : status.raft.progress) {
    progress[std::to_string(p.id)] = {
        {"match", p.match}, {"next", p.next}, {"state", p.state}, {"voter", is_voter(status, p.id)}};
  }
  json["progress"] = progress;
  json["raftlog"] = {{"first", status.log_first}, {"last", status.log_last}};
  json["state"] = state_text(status.state);
  if (!status.reason.empty()) json["reason"] = status.reason;
  json["clusterId"] = status.cluster_id;
  json["epoch"] = status.epoch;
  json["format"] = status.format;
  json["formatHeld"] = status.format_held;
  json["newestFormat"] = replication::kNewestFormat;
  json["stateSums"] = state_sums;
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

void add_server_procedures(cypher::ProcedureRegistry& registry, replication::Replica& replica, const Config& config,
                           const env::Clock& clock) {
  add_information_procedures(registry, config, clock);
  add_config_update_procedure(registry, config);
  add_backup_procedures(registry);
  add_index_wait_handlers(registry);
  add_restore_procedures(registry);
  add_routing_procedure(registry, replica, config);
  add_health_procedures(registry, replica);
  add_transaction_procedures(registry);
  add_export_procedure(registry);
  ProcedureInfo list;
  list.name = "db.bolt.listRaftNodes";
  list.outputs = {{"node_id", "INTEGER"},        {"ip", "STRING"},         {"bolt_port", "INTEGER"},
                  {"bolt_raft_port", "INTEGER"}, {"is_leader", "BOOLEAN"}, {"is_learner", "BOOLEAN"}};
  list.description = "The members of the cluster as this member knows them.";
  list.call = [&replica](const ProcedureCall&) { return cypher::make_rows(member_rows(replica.status())); };
  list.mode = ProcedureMode::kDbms;
  list.effects = {Effect::kAsksMember};
  registry.add(std::move(list));

  ProcedureInfo status;
  status.name = "db.bolt.getRaftStatus";
  status.outputs = {{"status", "STRING"}};
  status.mode = ProcedureMode::kDbms;
  status.effects = {Effect::kAsksMember};
  status.description = "This member's Raft state, as JSON.";
  status.call = [&replica](const ProcedureCall& call) {
    // The sums would let a restricted user confirm a guess at hidden data.
    const graph::AccessRights* rights = call.caller.rights;
    const bool hidden = rights != nullptr && (rights->read_access() != nullptr || !rights->check_access().ok());
    const graph::GraphView database(call.caller.view->version().in(call.caller.database));
    const std::string sums = hidden ? "" : graph::state_sums(database).to_string();
    return cypher::make_rows({{Value::string(raft_status_json(replica.status(), sums))}});
  };
  registry.add(std::move(status));

  const std::vector<cypher::ProcedureInput> member = {{"node_id", "INTEGER", {}},
                                                      {"ip", "STRING", {}},
                                                      {"bolt_port", "INTEGER", {}},
                                                      {"bolt_raft_port", "INTEGER", {}}};
  const std::vector<cypher::ProcedureInput> id = {{"node_id", "INTEGER", {}}};
  registry.add(
      waiting_procedure("db.bolt.addRaftNode", member,
                        "Adds a member, or makes a learner one; it gets a vote when it has caught up. On the leader.",
                        add_member_handler(false)));
  registry.add(waiting_procedure("db.bolt.addRaftLearnerNode", member, "Adds a member without a vote. On the leader.",
                                 add_member_handler(true)));
  registry.add(waiting_procedure(
      "db.bolt.removeRaftNode", {id[0], {"force", "BOOLEAN", Value::boolean(false)}},
      "Removes a member. Refused when too few of the others answer to decide anything, unless forced. On the leader.",
      remove_member_handler()));
  registry.add(waiting_procedure("db.bolt.updateRaftNode", member,
                                 "Tells the cluster that a member has another address. On the leader.",
                                 change_address_handler()));
  registry.add(waiting_procedure("db.bolt.transferRaftLeader", id, "Makes another member the leader. On the leader.",
                                 transfer_leadership_handler()));
  registry.add(waiting_procedure("db.bolt.holdFormat", {},
                                 "Keeps the cluster's format, so that an upgrade can be rolled back. On the leader.",
                                 hold_format_handler(true)));
  registry.add(waiting_procedure("db.bolt.releaseFormat", {},
                                 "Lets the format rise once all members read a newer one. On the leader.",
                                 hold_format_handler(false)));
}

}  // namespace graft::server
