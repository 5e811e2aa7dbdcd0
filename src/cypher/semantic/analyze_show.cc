#include <algorithm>

#include "base/error_detail.h"
#include "cypher/semantic/analyzer_impl.h"
#include "cypher/semantic/command_effects.h"

namespace graft::cypher {
namespace {

struct ShowColumn {
  std::string name;
  bool by_default;              // shown without YIELD
  bool is_of_cypher25 = false;  // Cypher 5 shows it only if YIELD names it
};

const std::vector<ShowColumn>& show_columns(ShowKind kind) {
  static const std::vector<ShowColumn> kIndexes = {{"id", true},
                                                   {"name", true},
                                                   {"state", true},
                                                   {"populationPercent", true},
                                                   {"type", true},
                                                   {"entityType", true},
                                                   {"labelsOrTypes", true},
                                                   {"properties", true},
                                                   {"indexProvider", true},
                                                   {"owningConstraint", true},
                                                   {"lastRead", true},
                                                   {"readCount", true},
                                                   {"trackedSince", false},
                                                   {"options", false},
                                                   {"failureMessage", false},
                                                   {"createStatement", false}};
  static const std::vector<ShowColumn> kConstraints = {{"id", true},
                                                       {"name", true},
                                                       {"type", true},
                                                       {"entityType", true},
                                                       {"labelsOrTypes", true},
                                                       {"properties", true},
                                                       {"enforcedLabel", true, true},
                                                       {"ownedIndex", true},
                                                       {"propertyType", true},
                                                       {"classification", false, true},
                                                       {"options", false},
                                                       {"createStatement", false}};
  static const std::vector<ShowColumn> kGraphType = {{"specification", true}};
  static const std::vector<ShowColumn> kProcedures = {{"name", true},
                                                      {"description", true},
                                                      {"mode", true},
                                                      {"worksOnSystem", true},
                                                      {"signature", false},
                                                      {"argumentDescription", false},
                                                      {"returnDescription", false},
                                                      {"admin", false},
                                                      {"rolesExecution", false},
                                                      {"rolesBoostedExecution", false},
                                                      {"isDeprecated", false},
                                                      {"deprecatedBy", false},
                                                      {"option", false}};
  static const std::vector<ShowColumn> kFunctions = {{"name", true},
                                                     {"category", true},
                                                     {"description", true},
                                                     {"signature", false},
                                                     {"isBuiltIn", false},
                                                     {"argumentDescription", false},
                                                     {"returnDescription", false},
                                                     {"aggregating", false},
                                                     {"rolesExecution", false},
                                                     {"rolesBoostedExecution", false},
                                                     {"isDeprecated", false},
                                                     {"deprecatedBy", false}};
  static const std::vector<ShowColumn> kDatabases = {{"name", true},
                                                     {"type", true},
                                                     {"aliases", true},
                                                     {"access", true},
                                                     {"databaseID", false},
                                                     {"serverID", false},
                                                     {"address", true},
                                                     {"role", true},
                                                     {"writer", true},
                                                     {"requestedStatus", true},
                                                     {"currentStatus", true},
                                                     {"statusMessage", true},
                                                     {"default", true},
                                                     {"home", true},
                                                     {"currentPrimariesCount", false},
                                                     {"currentSecondariesCount", false},
                                                     {"requestedPrimariesCount", false},
                                                     {"requestedSecondariesCount", false},
                                                     {"creationTime", false},
                                                     {"lastStartTime", false},
                                                     {"lastStopTime", false},
                                                     {"store", false},
                                                     {"lastCommittedTxn", false},
                                                     {"replicationLag", false},
                                                     {"constituents", true},
                                                     {"options", false},
                                                     {"currentSize", false},
                                                     {"sizeOnDisk", false},
                                                     {"usedMemory", false},
                                                     {"currentTransactions", false},
                                                     {"defaultLanguage", false}};
  static const std::vector<ShowColumn> kTransactions = {{"database", true},
                                                        {"transactionId", true},
                                                        {"currentQueryId", true},
                                                        {"outerTransactionId", false},
                                                        {"connectionId", true},
                                                        {"clientAddress", true},
                                                        {"username", true},
                                                        {"metaData", false},
                                                        {"currentQuery", true},
                                                        {"parameters", false},
                                                        {"planner", false},
                                                        {"runtime", false},
                                                        {"indexes", false},
                                                        {"startTime", true},
                                                        {"currentQueryStartTime", false},
                                                        {"protocol", false},
                                                        {"requestUri", false},
                                                        {"status", true},
                                                        {"currentQueryStatus", false},
                                                        {"statusDetails", false},
                                                        {"resourceInformation", false},
                                                        {"activeLockCount", false},
                                                        {"currentQueryActiveLockCount", false},
                                                        {"elapsedTime", true},
                                                        {"cpuTime", false},
                                                        {"waitTime", false},
                                                        {"idleTime", false},
                                                        {"currentQueryElapsedTime", false},
                                                        {"currentQueryCpuTime", false},
                                                        {"currentQueryWaitTime", false},
                                                        {"currentQueryIdleTime", false},
                                                        {"currentQueryAllocatedBytes", false},
                                                        {"allocatedDirectBytes", false},
                                                        {"estimatedUsedHeapMemory", false},
                                                        {"pageHits", false},
                                                        {"pageFaults", false},
                                                        {"currentQueryPageHits", false},
                                                        {"currentQueryPageFaults", false},
                                                        {"initializationStackTrace", false}};
  static const std::vector<ShowColumn> kTerminated = {{"transactionId", true}, {"username", true}, {"message", true}};
  static const std::vector<ShowColumn> kSettings = {
      {"name", true},         {"value", true},         {"isDynamic", true},        {"defaultValue", true},
      {"description", true},  {"startupValue", false}, {"isExplicitlySet", false}, {"validValues", false},
      {"isDeprecated", false}};
  static const std::vector<ShowColumn> kUsers = {
      {"user", true}, {"roles", true}, {"passwordChangeRequired", true}, {"suspended", true}, {"home", true}};
  static const std::vector<ShowColumn> kRoles = {{"role", true}};
  static const std::vector<ShowColumn> kRoleMembers = {{"role", true}, {"member", true}};
  static const std::vector<ShowColumn> kPrivileges = {{"access", true},   {"action", true},  {"resource", true},
                                                      {"graph", true},    {"segment", true}, {"role", true},
                                                      {"immutable", true}};
  static const std::vector<ShowColumn> kUserPrivileges = {{"access", true},    {"action", true},  {"resource", true},
                                                          {"graph", true},     {"segment", true}, {"role", true},
                                                          {"immutable", true}, {"user", true}};
  static const std::vector<ShowColumn> kAliases = {{"name", true},     {"composite", true},  {"database", true},
                                                   {"location", true}, {"url", true},        {"user", true},
                                                   {"driver", false},  {"properties", false}};
  static const std::vector<ShowColumn> kDropped = {{"name", true},          {"id", true},        {"droppedAt", true},
                                                   {"droppedBy", true},     {"expiresAt", true}, {"nodes", true},
                                                   {"relationships", true}, {"bytes", true}};
  static const std::vector<ShowColumn> kServers = {{"serverId", false},
                                                   {"name", true},
                                                   {"address", true},
                                                   {"httpAddress", false},
                                                   {"httpsAddress", false},
                                                   {"state", true},
                                                   {"health", true},
                                                   {"hosting", true},
                                                   {"requestedHosting", false},
                                                   {"tags", false},
                                                   {"allowedDatabases", false},
                                                   {"deniedDatabases", false},
                                                   {"modeConstraint", false},
                                                   {"version", false}};
  switch (kind) {
    case ShowKind::kServers: return kServers;
    case ShowKind::kDroppedDatabases: return kDropped;
    case ShowKind::kAliases: return kAliases;
    case ShowKind::kRoles: return kRoles;
    case ShowKind::kRoleMembers: return kRoleMembers;
    case ShowKind::kPrivileges: return kPrivileges;
    case ShowKind::kUserPrivileges: return kUserPrivileges;
    case ShowKind::kIndexes: return kIndexes;
    case ShowKind::kConstraints: return kConstraints;
    case ShowKind::kGraphType: return kGraphType;
    case ShowKind::kProcedures: return kProcedures;
    case ShowKind::kFunctions: return kFunctions;
    case ShowKind::kDatabases: return kDatabases;
    case ShowKind::kTransactions: return kTransactions;
    case ShowKind::kTerminateTransactions: return kTerminated;
    case ShowKind::kSettings: return kSettings;
    case ShowKind::kUsers:
    case ShowKind::kCurrentUser: return kUsers;
  }
  return kIndexes;
}

std::vector<ShowColumn> columns_as_commands(ShowKind kind) {
  if (kind == ShowKind::kUsers) return {{"command", true}, {"user", false}, {"roles", false}};
  if (kind == ShowKind::kRoles) return {{"command", true}, {"role", false}, {"immutable", false}};
  if (kind == ShowKind::kRoleMembers)
    return {{"command", true}, {"role", false}, {"member", true}, {"immutable", false}};
  std::vector<ShowColumn> columns = {{"command", true},
                                     {"access", false, true},
                                     {"action", false, true},
                                     {"roles", false, true},
                                     {"immutable", false}};
  if (kind == ShowKind::kUserPrivileges) columns.push_back({"users", true, true});
  return columns;
}

std::vector<ShowColumn> columns_of_show(const ShowCommand& c) {
  std::vector<ShowColumn> columns = c.as_commands ? columns_as_commands(c.show) : show_columns(c.show);
  if (c.with_auth) columns.insert(columns.end(), {{"provider", true}, {"auth", true}});
  return columns;
}

bool reads_no_graph(const Clause* c) {
  using enum ClauseKind;
  return c->kind == kShow || c->kind == kWith || c->kind == kUnwind || c->kind == kReturn;
}

}  // namespace

// Commands about users, roles and databases do not mix with clauses on a graph, and most are statements of their own.
void Analyzer::check_show_place(const SingleQuery& part, size_t at, QueryRole role) {
  const ShowCommand& c = *part.clauses[at]->as<ShowClause>().command;
  if (c.show == ShowKind::kDatabases || c.show == ShowKind::kCurrentUser) {
    if (role != QueryRole::kStatement || !std::ranges::all_of(part.clauses, reads_no_graph))
      fail("This SHOW can only be combined with other SHOW commands, WITH, UNWIND and RETURN", c.position);
  } else if (effects_of(c).has(Effect::kReadsRecords)) {
    const bool alone = role == QueryRole::kStatement && part.clauses.size() == 2 && result_of(part.clauses) != nullptr;
    if (!alone) fail("This SHOW can only be combined with a RETURN behind its YIELD", c.position);
  }
  if (role == QueryRole::kExists || role == QueryRole::kCollect)
    fail("A subquery expression cannot contain SHOW or TERMINATE", c.position);
}

// Assigns slots to the wanted fields, then analyses the rest of YIELD and WHERE over them.
void Analyzer::show(ShowCommand* c, Scope* scope, const Scope& fixed) {
  out_.effects.add(effects_of(*c));
  const std::vector<ShowColumn> columns = columns_of_show(*c);
  for (Expr* name : c->names) plain(name, *scope, "a command");
  if (!c->has_yield || c->yield_star) {
    for (const ShowColumn& column : columns) {
      // SHOW DEFAULT DATABASE and SHOW HOME DATABASE lack these columns, as in Neo4j.
      if ((c->default_database || c->home_database) && (column.name == "default" || column.name == "home")) continue;
      if (column.is_of_cypher25 && language_ == LanguageVersion::kCypher5) continue;
      if (column.by_default || c->yield_star) c->yields.push_back({column.name, column.name, c->position, kNoSlot});
    }
  }
  for (YieldItem& item : c->yields) {
    const bool known = std::any_of(columns.begin(), columns.end(),
                                   [&](const ShowColumn& column) { return column.name == item.field; });
    if (!known) {
      std::vector<std::string> names;
      for (const ShowColumn& column : columns) names.push_back(column.name);
      const std::string near = nearest_name(item.field, names);
      fail("Trying to YIELD non-existing column: `" + item.field + "`" +
               (near.empty() ? "" : ": did you mean `" + near + "`?"),
           item.position, ErrorDetail::kUnknownColumn);
    }
    item.slot = new_slot(item.name);
    declare(scope, item.name, item.slot, Type{}, item.position);
  }
  Scope visible = *scope;  // ORDER BY and WHERE of YIELD name AS n may use both names
  for (const YieldItem& item : c->yields) visible.emplace(item.field, VariableInfo{item.slot, Type{}});
  if (c->where) predicate(c->where, visible, "WHERE");
  if (c->yield_projection) {
    expand_star(c->yield_projection, *scope, fixed);
    projection(c->yield_projection, &visible, fixed);
    *scope = std::move(visible);
  }
}

}  // namespace graft::cypher
