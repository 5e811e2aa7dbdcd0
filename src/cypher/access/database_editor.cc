#include "cypher/access/database_editor.h"

#include <algorithm>
#include <limits>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "base/error_detail.h"
#include "base/utf8.h"
#include "cypher/access/copy_warnings.h"
#include "graph/erasure/erasure_records.h"
#include "graph/read/stored_format.h"
#include "graph/read/stored_size.h"
#include "graph/value/nested_value.h"
#include "graph/write/databases/database_changes.h"
#include "graph/write/databases/templates.h"

namespace graft::cypher {

using graph::DatabaseRecord;
using graph::PrivilegeAction;

namespace {

[[noreturn]] void refuse_database_name(std::string_view name, std::string_view rule) {
  constexpr size_t kShown = 80;  // bytes
  throw_error(ErrorCode::kArgument, fmt::format("The name '{}' is not valid: {}.", abbreviated(name, kShown), rule));
}

[[noreturn]] void refuse_taken_name(std::string_view name, std::string_view advice = "") {
  throw_error(ErrorCode::kDatabaseExists,
              fmt::format("A database or alias with the name '{}' already exists.{}", name, advice));
}

// An application from Neo4j creates its database, and then waits in vain for SHOW DATABASES to list the name.
constexpr std::string_view kDefaultAliasAdvice =
    " SHOW DATABASES does not list 'neo4j', because it is only an alias of the database 'default'. To get a real "
    "database of that name, see docs/migrate/from-neo4j.md#a-real-database-called-neo4j on the server's HTTP port.";

void warn_of_default_alias(const QueryContext& context) {
  const ExecutionOptions& options = context.options();
  if (options.server == nullptr) return;
  options.server->warn(options.transaction_number,
                       {.code = "Neo.ClientNotification.Database.DatabaseNameIsAlias",
                        .title = "The name of the database is an alias.",
                        .description = fmt::format("No database was created.{}", kDefaultAliasAdvice),
                        .severity = "WARNING",
                        .category = "GENERIC"});
}

void warn_of_cut_copy(const QueryContext& context, const graph::GraphView& source) {
  const ExecutionOptions& options = context.options();
  if (options.server == nullptr) return;
  for (Notification& warning : copy_warnings(source))
    options.server->warn(options.transaction_number, std::move(warning));
}

void require_complete(const DatabaseRecord& database) {
  if (const Status complete = graph::check_complete(database); !complete.ok()) throw_error(complete.error());
}

[[noreturn]] void refuse_unknown_dropped(std::string_view name, const std::optional<std::string>& id) {
  constexpr size_t kShown = 80;  // bytes
  throw_error(
      ErrorCode::kDatabaseNotFound,
      fmt::format("There is no dropped database '{}'{}. SHOW DROPPED DATABASES lists those that have not been "
                  "purged; a backup may have it.",
                  abbreviated(name, kShown), id ? " with the id " + std::string(abbreviated(*id, kShown)) : ""));
}

bool is_ascii_alphanumeric(char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)); }

}  // namespace

void require_format(const QueryContext& context, uint8_t format, std::string_view what) {
  if (!graph::may_write_format(context.view(), format)) throw_error(graph::format_is_too_old(what, format));
}

graph::Dropping dropping_now(const QueryContext& context) {
  ServerInformation* const server = context.options().server;
  const env::Duration own = context.now(), start = server == nullptr ? own : server->retention_start();
  // The statement's own clock gives the same time when the statement is run again.
  const env::Duration now = start - own > std::chrono::seconds(10) ? start : own;
  return {context.options().procedure_context.user, static_cast<uint64_t>(now / std::chrono::milliseconds(1))};
}

std::string checked_database_name(std::string_view name) {
  const bool plain =
      std::ranges::all_of(name, [](char c) { return is_ascii_alphanumeric(c) || c == '.' || c == '-' || c == '_'; });
  if (!plain || name.size() < 3 || name.size() > 63 || !is_ascii_alphanumeric(name.front()))
    refuse_database_name(name, "use 3 to 63 ASCII letters, digits, '.', '-' and '_', and begin with a letter or digit");
  std::string lower = absl::AsciiStrToLower(std::string(name));
  if (lower.starts_with(graph::kSystemDatabase))
    refuse_database_name(name, "names that begin with 'system' are reserved");
  return lower;
}

std::string checked_graph_name(std::string_view name) {
  const bool plain = std::ranges::all_of(
      name, [](char c) { return is_ascii_alphanumeric(c) || c == '_' || static_cast<unsigned char>(c) >= 0x80; });
  if (!plain || name.empty() || name.size() > 64 || absl::ascii_isdigit(static_cast<unsigned char>(name.front())))
    refuse_database_name(name, "use 1 to 64 bytes of letters, digits and '_', and do not begin with a digit");
  // Privileges store HOME for the home database, and `default` is the home of users without one.
  const std::string lower = absl::AsciiStrToLower(std::string(name));
  if (lower == graph::kSystemDatabase || name == "HOME") refuse_database_name(name, "it is reserved");
  return lower == graph::kDefaultDatabase ? lower : std::string(name);
}

DatabaseRecord DatabaseEditor::known(const std::string& name) const {
  if (graph::is_system_database(name))
    throw_error(ErrorCode::kForbidden, "The database 'system' cannot be changed, stopped, dropped or given an alias.");
  std::optional<DatabaseRecord> database = graph::find_database(view(), name);
  if (!database) throw_error(ErrorCode::kDatabaseNotFound, graph::no_such_database(name).message);
  return *std::move(database);
}

std::optional<DatabaseRecord> DatabaseEditor::find(const std::string& name, bool if_exists) const {
  return if_exists && !graph::is_system_database(name) ? graph::find_database(view(), name) : known(name);
}

uint64_t DatabaseEditor::now_ms() const {
  return static_cast<uint64_t>(context_.options().clock->wall() / std::chrono::milliseconds(1));
}

graph::GraphMutations& DatabaseEditor::writer() { return context_.writer(); }

// `before` is the database that has the name now, if any. Returns false if IF NOT EXISTS makes the command a no-op.
bool DatabaseEditor::may_create(const std::optional<DatabaseRecord>& before, const std::string& name, IfThere if_there,
                                bool composite) const {
  require_privilege(context_, PrivilegeAction::kCreateDatabase, "CREATE DATABASE");
  if (if_there == IfThere::kReplace) require_privilege(context_, PrivilegeAction::kDropDatabase, "DROP DATABASE");
  if (before && if_there == IfThere::kReplace && before->composite != composite)
    refuse_taken_name(name, " A composite database and a standard one cannot replace each other: drop it first.");
  if (!before || if_there == IfThere::kReplace) return true;
  const bool is_default_alias = name == graph::kDefaultAlias && before->name == graph::kDefaultDatabase;
  if (if_there == IfThere::kFail) refuse_taken_name(name, is_default_alias ? kDefaultAliasAdvice : "");
  require_complete(*before);  // an unfinished copy may still fail
  if (is_default_alias) warn_of_default_alias(context_);
  return false;
}

void DatabaseEditor::require_outside_composites(const std::string& name) const {
  if (const std::optional<DatabaseRecord> composite = graph::composite_around(view(), name)) {
    refuse_database_name(name, fmt::format("names that begin with '{0}.' belong to the aliases of the composite "
                                           "database '{0}'",
                                           composite->name));
  }
}

graph::DatabaseNo DatabaseEditor::add(DatabaseRecord database) {
  require_outside_composites(database.name);
  graph::DatabaseCounts counts = graph::database_counts(view());
  if (counts.last_number == std::numeric_limits<graph::DatabaseNo>::max() - 1)
    throw_error(ErrorCode::kDatabaseFull, "This cluster has used up its numbers for databases.");
  database.number = ++counts.last_number;
  database.created_ms = database.started_ms = now_ms();
  ++counts.databases;
  graph::put_database(writer(), database);
  writer().set_system_record(graph::database_number_key(database.number), database.name);
  writer().set_system_record(graph::kDatabaseCountsKey, graph::encode_database_counts(counts));
  // An unfinished database may hold anything until its source is recorded. No earlier erasure concerns an empty one.
  graph::KeptChanges(writer()).put_origin(database.number, database.copying
                                                               ? graph::Origin{graph::Lineage(graph::Lineage::kAny), 0}
                                                               : graph::fresh_origin(view()));
  return database.number;
}

void DatabaseEditor::create(const std::string& name, graph::DatabaseOptions options, IfThere if_there) {
  const std::optional<DatabaseRecord> before = graph::find_database(view(), name);
  if (!may_create(before, name, if_there)) return;
  if (before) {
    graph::Dropping dropping = dropping_now(context_);
    dropping.is_replaced = true;
    graph::erase_database(writer(), *before, &dropping, [this] { context_.check(); });
  }
  add({.name = before ? before->name : name, .options = std::move(options)});
}

void DatabaseEditor::create_composite(const std::string& name, graph::DatabaseOptions options, IfThere if_there) {
  const std::optional<DatabaseRecord> before = graph::find_database(view(), name);
  if (!may_create(before, name, if_there, true)) return;
  if (before) drop(name, false, false);
  if (!graph::aliases_within(view(), name).empty() || !view().system_records(graph::database_key(name) + ".").empty())
    refuse_database_name(name, fmt::format("the name of a database or alias already begins with '{}.'", name));
  add({.name = name, .read_only = true, .options = std::move(options), .composite = true});
}

graph::DatabaseNo DatabaseEditor::create_unfinished(const std::string& name, graph::DatabaseOptions options) {
  if (const std::optional<DatabaseRecord> before = graph::find_database(view(), name)) {
    require_complete(*before);
    refuse_taken_name(name);
  }
  return add({.name = name, .copying = true, .options = std::move(options)});
}

void DatabaseEditor::create_copy(const std::string& name,
                                 const std::function<void(graph::DatabaseOptions*)>& set_options, IfThere if_there,
                                 bool from_template) {
  DatabaseCopy* copy = context_.options().copy.get();
  if (copy == nullptr) {
    throw_error({ErrorCode::kTransactionStartFailed,
                 fmt::format("CREATE DATABASE ... {} commits in many steps: run it in an auto-commit transaction.",
                             from_template ? "FROM TEMPLATE" : "AS COPY OF"),
                 ErrorDetail::kNeedsAutocommit});
  }
  copy->target.reset();
  const std::optional<DatabaseRecord> before = graph::find_database(view(), name);
  if (!may_create(before, name, if_there)) return;
  if (before) require_complete(*before);
  const std::optional<graph::KeptGraph> kept = graph::kept_graph(view(), copy->source);
  const std::optional<DatabaseRecord> original = graph::database_by_number(view(), kept ? kept->owner : copy->source);
  if (!original || (kept && kept->kind != graph::KeptGraph::Kind::kSnapshot))
    throw_error(ErrorCode::kDatabaseNotFound, "The source of the copy has been dropped.");
  if (from_template && (kept || copy->past != nullptr)) {
    throw_error(ErrorCode::kArgument,
                "A template is the present state of a database, and no snapshot or past moment. Make a template of "
                "that state with AS COPY OF, and resume its jobs and triggers.");
  }
  const graph::GraphView committed(view().version().in(copy->source));
  const auto description = std::make_shared<graph::DatabaseDescription>(graph::DatabaseDescription::of_copy(
      copy->past != nullptr ? *copy->past : committed, before ? before->options : graph::DatabaseOptions(),
      graph::denials_for_copy(view(), original->name), original->name));
  if (from_template) description->options = original->options;
  set_options(&description->options);
  const graph::DatabaseNo target =
      create_unfinished(before ? before->name + std::string(graph::kCopyingSuffix) : name, description->options);
  if (from_template) {
    share_pages(committed, target);
    copy->template_state = std::make_shared<graph::TemplateState>(graph::TemplateState::of(committed));
  } else if (copy->past == nullptr) {
    return copy_at_once(committed, target, before ? before->name : name, *description);
  }
  copy->target = target;
  copy->description = description;
}

void DatabaseEditor::share_pages(const graph::GraphView& source, graph::DatabaseNo target) {
  unwrap(graph::check_family_size(view(), source.database()));
  unwrap(writer().copy_graph(source.database(), target));
  // The shared pages of a graph that has ever had nodes may still hold deleted values.
  const bool shares_values = !graph::holds_no_values(source) || source.meta().next_node_block != 0;
  graph::KeptChanges(writer()).put_origin(
      target, shares_values ? graph::origin_of(view(), source.database()) : graph::fresh_origin(view()));
}

void DatabaseEditor::copy_at_once(const graph::GraphView& source, graph::DatabaseNo target, const std::string& name,
                                  const graph::DatabaseDescription& description) {
  if (description.options.max_bytes) context_.refuse_briefly();  // measuring reads the source's page maps
  share_pages(source, target);
  const DatabaseRecord unfinished = graph::database_by_number(view(), target).value();
  DatabaseRecord opened = unfinished;
  opened.name = name;
  unwrap(graph::finish_database(writer(), unfinished, opened, description, source, dropping_now(context_)));
  warn_of_cut_copy(context_, source);
}

void DatabaseEditor::erase(const DatabaseRecord& database, bool destroy) {
  const graph::Dropping dropping = dropping_now(context_);
  graph::erase_database(writer(), database, destroy ? nullptr : &dropping, [this] { context_.check(); });
}

std::optional<graph::KeptGraph> DatabaseEditor::find_dropped(const std::string& name,
                                                             const std::optional<std::string>& id) const {
  constexpr size_t kLongestName = 128;
  std::optional<graph::KeptGraph> found;
  if (name.size() > kLongestName) return found;
  for (graph::KeptGraph& dropped : graph::dropped_databases(view(), name))
    if (!id || *id == std::to_string(dropped.number)) found = std::move(dropped);
  return found;
}

// Dropping a database removed the grants that said who may see it, so only an administrator may undrop it.
void DatabaseEditor::undrop(const std::string& name, const std::optional<std::string>& id,
                            const std::string& new_name) {
  require_privilege(context_, PrivilegeAction::kCreateDatabase, "UNDROP DATABASE");
  const graph::AccessRights* rights = context_.options().procedure_context.rights;
  if (rights != nullptr && !rights->may_read_everything())
    throw_error(ErrorCode::kForbidden, "UNDROP DATABASE needs an administrator who is denied no reading.");
  const std::optional<graph::KeptGraph> dropped = find_dropped(name, id);
  if (!dropped) refuse_unknown_dropped(name, id);
  const std::string& wanted = new_name.empty() ? dropped->name : new_name;
  if (graph::find_database(view(), wanted)) {
    throw_error(ErrorCode::kDatabaseExists,
                fmt::format("A database or alias with the name '{}' already exists. Give the dropped one another: "
                            "UNDROP DATABASE `{}` AS name.",
                            wanted, dropped->name));
  }
  require_outside_composites(wanted);
  unwrap(graph::undrop_database(writer(), *dropped, wanted));
}

void DatabaseEditor::purge(const std::string& name, const std::optional<std::string>& id, bool if_exists) {
  require_privilege(context_, PrivilegeAction::kDropDatabase, "PURGE DATABASE");
  const std::optional<graph::KeptGraph> dropped = find_dropped(name, id);
  if (dropped) graph::KeptChanges(writer()).purge(*dropped);
  else if (!if_exists) refuse_unknown_dropped(name, id);
}

void DatabaseEditor::drop(const std::string& name, bool if_exists, bool with_aliases, bool destroy) {
  require_privilege(context_, PrivilegeAction::kDropDatabase, "DROP DATABASE");
  const std::optional<DatabaseRecord> database = find(name, if_exists);
  if (!database) return;
  for (const auto& [alias, target] :
       database->composite ? graph::aliases_within(view(), database->name) : graph::all_aliases(view())) {
    if (!database->composite && target != database->name) continue;
    if (!with_aliases) {
      throw_error(ErrorCode::kArgument, fmt::format("The database '{}' has the alias '{}': drop that first, or add "
                                                    "CASCADE ALIASES.",
                                                    database->name, alias));
    }
    require_privilege(context_, PrivilegeAction::kDropAlias, "DROP ALIAS");
    graph::erase_alias(writer(), alias);
  }
  erase(*database, destroy || database->composite);
}

void DatabaseEditor::drop_composite(const std::string& name, bool if_exists, bool with_aliases) {
  require_privilege(context_, PrivilegeAction::kDropDatabase, "DROP DATABASE");
  if (const std::optional<DatabaseRecord> database = find(name, if_exists); database && !database->composite)
    throw_error(ErrorCode::kArgument, fmt::format("'{}' is no composite database: use DROP DATABASE.", name));
  drop(name, if_exists, with_aliases);
}

void DatabaseEditor::set_stopped(const std::string& name, bool stopped) {
  const PrivilegeAction action = stopped ? PrivilegeAction::kStop : PrivilegeAction::kStart;
  const std::optional<DatabaseRecord> found = graph::find_database(view(), name);
  const graph::AccessRights* rights = context_.options().procedure_context.rights;
  if (rights != nullptr && !rights->allows_in(found ? found->name : name, action))
    refuse_command(stopped ? "STOP DATABASE" : "START DATABASE");
  DatabaseRecord database = known(name);
  if (std::exchange(database.stopped, stopped) == stopped) return;
  (stopped ? database.stopped_ms : database.started_ms) = now_ms();
  graph::put_database(writer(), database);
}

void DatabaseEditor::alter(const std::string& name, bool if_exists, std::optional<bool> read_only,
                           const std::function<void(graph::DatabaseOptions*)>& change_options) {
  if (read_only) require_privilege(context_, PrivilegeAction::kSetDatabaseAccess, "ALTER DATABASE");
  if (change_options) require_privilege(context_, PrivilegeAction::kAlterDatabase, "ALTER DATABASE");
  const std::optional<DatabaseRecord> before = find(name, if_exists);
  if (!before) return;
  if (read_only) unwrap(graph::check_has_graph(*before));
  DatabaseRecord database = *before;
  database.read_only = read_only.value_or(database.read_only);
  if (change_options) change_options(&database.options);
  if (database != *before) graph::put_database(writer(), database);
}

// ---- aliases

bool DatabaseEditor::has_alias(const std::string& alias, bool if_exists) const {
  if (graph::alias_target(view(), alias)) return true;
  if (if_exists) return false;
  throw_error(ErrorCode::kDatabaseNotFound,
              fmt::format("There is no alias '{}': SHOW ALIASES FOR DATABASE lists those that exist.", alias));
}

void DatabaseEditor::put_alias(const std::string& alias, const std::string& target) {
  const DatabaseRecord database = known(target);
  if (database.composite)
    throw_error(ErrorCode::kArgument, fmt::format("An alias cannot stand for the composite database '{}'.", target));
  writer().set_system_record(graph::alias_key(alias), database.name);
}

void DatabaseEditor::put_alias_properties(const std::string& alias, const graph::Value& properties) {
  constexpr size_t kMaxBytes = 16 << 10;
  if (properties.is_null()) return;
  if (properties.type() != graph::ValueType::kMap) throw_type("Map", properties);
  std::string record;
  if (graph::is_storable(properties)) graph::encode_value(properties, &record);
  if (record.empty() || record.size() > kMaxBytes)
    throw_error(ErrorCode::kArgument, "The properties of an alias must be storable values of at most 16 KiB in all.");
  writer().set_system_record(graph::alias_properties_key(alias), record);
}

void DatabaseEditor::create_alias(const std::string& alias, const std::string& target, const graph::Value& properties,
                                  IfThere if_there) {
  require_privilege(context_, PrivilegeAction::kCreateAlias, "CREATE ALIAS");
  if (if_there == IfThere::kReplace) require_privilege(context_, PrivilegeAction::kDropAlias, "DROP ALIAS");
  if (graph::find_database(view(), alias)) {
    if (if_there == IfThere::kKeep) return;
    if (if_there == IfThere::kFail || !has_alias(alias, true)) refuse_taken_name(alias);
  }
  put_alias(alias, target);
  const bool has_former = !graph::alias_properties(view(), alias).as_map().empty();
  put_alias_properties(alias, properties.is_null() && has_former ? graph::Value::map({}) : properties);
}

void DatabaseEditor::alter_alias(const std::string& alias, const std::optional<std::string>& target,
                                 const graph::Value& properties, bool if_exists) {
  require_privilege(context_, PrivilegeAction::kAlterAlias, "ALTER ALIAS");
  if (!has_alias(alias, if_exists)) return;
  if (target) put_alias(alias, *target);
  put_alias_properties(alias, properties);
}

void DatabaseEditor::drop_alias(const std::string& alias, bool if_exists) {
  require_privilege(context_, PrivilegeAction::kDropAlias, "DROP ALIAS");
  if (has_alias(alias, if_exists)) graph::erase_alias(writer(), alias);
}

}  // namespace graft::cypher
