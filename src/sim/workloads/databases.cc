#include "sim/workloads/databases.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "env/trace.h"
#include "graph/access/database_records.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kAdministrators = 2, kTenantClients = 7;

std::string tenant_name(size_t tenant, size_t name) {
  return fmt::format("{}{}", std::array{"left", "right", "link"}.at(name), tenant);
}

// A database's description is the number of the command that created it.
std::string command_text(size_t tenant, const TenantCommand& command, size_t number) {
  constexpr const char* kTexts[] = {"CREATE DATABASE {0} OPTIONS {{description: '{3}'}}",
                                    "CREATE OR REPLACE DATABASE {0} OPTIONS {{description: '{3}'}}",
                                    "CREATE DATABASE {0} AS COPY OF {1} OPTIONS {{description: '{3}'}}",
                                    "DROP DATABASE {0}",
                                    "DROP DATABASE {0} CASCADE ALIASES",
                                    "STOP DATABASE {0}",
                                    "START DATABASE {0}",
                                    "CREATE OR REPLACE ALIAS {2} FOR DATABASE {0}",
                                    "DROP ALIAS {2} FOR DATABASE"};
  return fmt::format(fmt::runtime(kTexts[static_cast<size_t>(command.kind)]), tenant_name(tenant, command.name),
                     tenant_name(tenant, 1 - command.name), tenant_name(tenant, kAliasName), number);
}

}  // namespace

DatabasesWorkload::DatabasesWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kTenantClients), tenants_(kAdministrators), bookmarks_(kTenantClients) {
  for (size_t tenant = 0; tenant < tenants_.size(); tenant++) administered_.push_back(tenant);
}

void DatabasesWorkload::operate(int client) {
  if (client < kAdministrators) return administer(client);
  const size_t tenant =
      random().chance(0.85) ? administered_[random().below(administered_.size())] : random().below(tenants_.size());
  size_t name = random().below(kAliasName + 1);
  for (int tries = 0; tries < 2 && !tenants_[tenant].is_online(name); tries++) name = random().below(kAliasName + 1);
  random().chance(0.6) ? write_items(client, tenant, name) : read_items(client, tenant, name);
}

// ---- commands

// Prefers commands that can succeed, and that leave the databases online long enough to receive some items.
TenantCommand DatabasesWorkload::choose_command(const TenantModel& model) {
  using enum TenantCommand::Kind;
  constexpr TenantCommand::Kind kKinds[] = {kCreate, kCreate, kReplace, kCopy,      kCopy,         kCopy,  kCopy,
                                            kCopy,   kDrop,   kStop,    kStart,     kStart,        kStart, kStart,
                                            kAlias,  kAlias,  kAlias,   kDropAlias, kDropWithAlias};
  while (true) {
    const TenantCommand command{kKinds[random().below(std::size(kKinds))], random().below(2)};
    if (model.after(command) || random().chance(0.1)) return command;
  }
}

void DatabasesWorkload::administer(int client) {
  size_t& tenant = administered_[static_cast<size_t>(client)];
  if (!tenants_[tenant].takes_commands()) {
    tenant = tenants_.size();
    tenants_.emplace_back();
  }
  TenantModel& model = tenants_[tenant];
  const TenantCommand command = choose_command(model);
  const bool copies = command.kind == TenantCommand::Kind::kCopy;
  const size_t number = model.send(command, acknowledged_);
  const std::string text = command_text(tenant, command, number);
  Transaction transaction{.queries = {{text}},
                          .is_explicit = !copies && random().chance(0.3),
                          .database = random().chance(0.5) ? "system" : ""};
  const auto answered = [this, &model, text, number](const Completion& completion) {
    constexpr ErrorCode kRefusals[] = {ErrorCode::kDatabaseNotFound, ErrorCode::kDatabaseExists, ErrorCode::kArgument};
    env::trace(env::TraceLevel::kDebug, "workload", "command {}, {}: outcome {} on {} at log index {} {}", number, text,
               static_cast<int>(completion.outcome), completion.server, completion.index, completion.status);
    acknowledged_ = std::max(acknowledged_, completion.index);
    model.answer(completion.outcome, completion.index,
                 std::ranges::any_of(kRefusals, [&](ErrorCode c) { return completion.status == neo4j_status(c); }),
                 completion.leader_changed);
  };
  write(client, copies ? "copies" : "commands", std::move(transaction), answered);
}

// ---- items

void DatabasesWorkload::choose_database(Transaction* transaction, size_t tenant, size_t name) {
  // If the alias moved between two statements, the second USE would be a mistake.
  if (random().chance(0.7) || (name == kAliasName && transaction->queries.size() > 1)) {
    transaction->database = tenant_name(tenant, name);
    return;
  }
  for (Query& query : transaction->queries)
    query.text = fmt::format("USE {} {}", tenant_name(tenant, name), query.text);
}

void DatabasesWorkload::note_answer(int client, const Completion& completion, TenantAccess* access) {
  access->outcome = completion.outcome;
  access->index = completion.index;
  access->not_found = completion.status == neo4j_status(ErrorCode::kDatabaseNotFound);
  raft::LogIndex& bookmark = bookmarks_[static_cast<size_t>(client)];
  bookmark = std::max(bookmark, completion.index);
}

void DatabasesWorkload::write_items(int client, size_t tenant, size_t name) {
  const std::string create = "CREATE (:Item {number: number, name: $name})-[:HAS]->(:Part)";
  TenantModel& model = tenants_[tenant];
  const auto access = std::make_shared<TenantAccess>(TenantAccess{.name = name, .sees = acknowledged_});
  const int64_t item = items_;
  items_ += 2;
  const graph::Map parameters{{"item", integer(item)}, {"name", name_value(random().below(8))}};
  Transaction transaction{.queries = {{"WITH $item AS number " + create, parameters}}};
  if (const uint64_t dice = random().below(10); dice < 3) {
    // When the second statement is sent, the transaction has its database.
    const auto note_choice = [&model, access](const std::vector<Rows>&) {
      access->commands_sent = model.commands_sent();
      return graph::Map();
    };
    transaction.is_explicit = true;
    transaction.queries.push_back({"WITH $item + 1 AS number " + create, parameters, note_choice});
  } else if (dice < 5) {
    transaction.in_batches = true;
    transaction.queries[0].text =
        "UNWIND [$item, $item + 1] AS number CALL (number) { " + create + " } IN TRANSACTIONS OF 1 ROW";
  }
  choose_database(&transaction, tenant, name);
  const auto answered = [this, &model, client, access, item, in_batches = transaction.in_batches,
                         is_explicit = transaction.is_explicit](const Completion& completion) {
    using enum TenantModel::Batch;
    env::trace(env::TraceLevel::kDebug, "workload",
               "item {} under name {} after log index {}, {}: outcome {} at log index {}", item, access->name,
               access->sees,
               in_batches    ? "in batches"
               : is_explicit ? "explicit"
                             : "autocommit",
               static_cast<int>(completion.outcome), completion.index);
    note_answer(client, completion, access.get());
    access->leader_changed = completion.leader_changed;
    acknowledged_ = std::max(acknowledged_, completion.index);
    // An unanswered statement may yet arrive, and choose a later database.
    if (access->not_found || (!is_explicit && completion.outcome != Outcome::kUnknown))
      access->commands_sent = model.commands_sent();
    model.add_write(item, *access, in_batches ? kFirst : kOnly);
    if (in_batches || is_explicit) model.add_write(item + 1, *access, kSecond);
  };
  write(client, "items", std::move(transaction), answered);
}

void DatabasesWorkload::read_items(int client, size_t tenant, size_t name) {
  Transaction transaction{.queries = {{"MATCH (i:Item)-[:HAS]->(:Part) RETURN collect(i.number)"}},
                          .is_explicit = random().chance(0.3),
                          .read_only = random().chance(0.6)};
  choose_database(&transaction, tenant, name);
  const raft::LogIndex sees = transaction.read_only ? bookmarks_[static_cast<size_t>(client)] : acknowledged_;
  const std::string what = fmt::format("{} {} of {}{}", transaction.is_explicit ? "explicit" : "autocommit",
                                       transaction.read_only ? "read" : "linearizable read", tenant_name(tenant, name),
                                       transaction.database.empty() ? " by USE" : "");
  read(client, "reads", std::move(transaction), [this, client, tenant, name, sees, what](const Completion& completion) {
    env::trace(env::TraceLevel::kDebug, "workload", "{} after log index {}: outcome {} on {} at log index {}", what,
               sees, static_cast<int>(completion.outcome), completion.server, completion.index);
    TenantAccess access{.name = name, .sees = sees, .commands_sent = tenants_[tenant].commands_sent()};
    note_answer(client, completion, &access);
    const bool has_items = completion.outcome == Outcome::kCommitted;
    tenants_[tenant].add_read(access, integers_of(has_items ? completion.results[0].at(0).at(0) : graph::Value()));
  });
}

// ---- checks

void DatabasesWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  const std::vector<graph::DatabaseRecord> databases = graph::all_databases(view);
  if (const uint64_t counted = graph::database_counts(view).databases; counted != databases.size())
    report().violation(fmt::format("{}: {} databases are counted as {}", where, databases.size(), counted));
  for (const auto& [alias, target] : graph::all_aliases(view)) {
    if (std::ranges::find(databases, target, &graph::DatabaseRecord::name) == databases.end())
      report().violation(fmt::format("{}: the alias {} has no database", where, alias));
  }
}

void DatabasesWorkload::check_end(const graph::GraphView& view) {
  if (!nodes_of(view, "Item").empty()) report().violation("the default database has items");
  for (size_t tenant = 0; tenant < tenants_.size(); tenant++) {
    TenantState state;
    std::array<TenantModel::Items, 2> items;
    for (size_t name = 0; name < items.size(); name++) {
      const std::optional<graph::DatabaseRecord> record = graph::find_database(view, tenant_name(tenant, name));
      if (!record || (record->copying && !tenants_[tenant].takes_commands())) continue;  // an interrupted copy stays
      if (record->copying) report().violation(record->name + " is still being copied");
      state.databases[name] = {std::stoul(record->options.description), record->stopped};
      if (graph::alias_target(view, tenant_name(tenant, kAliasName)) == record->name) state.alias_target = name;
      const graph::GraphView own(view.version().in(record->number));
      for (const graph::NodeId node : nodes_of(own, "Item"))
        items[name].push_back(integer_property(own, node, "number"));
    }
    for (const std::string& text : tenants_[tenant].check(state, items))
      report().violation(fmt::format("tenant {}: {}", tenant, text));
  }
}

}  // namespace graft::sim
