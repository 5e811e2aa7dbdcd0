#include "cypher/access/database_editor.h"

#include <algorithm>
#include <limits>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "base/utf8.h"
#include "graph/read/stored_format.h"

namespace graft::cypher {

using graph::DatabaseRecord;
using graph::PrivilegeAction;

namespace {

[[noreturn]] void refuse_database_name(std::string_view name, std::string_view rule) {
  constexpr size_t kShown = 80;  // bytes
  throw_error(ErrorCode::kArgument, fmt::format("The name '{}' is not valid: {}.", abbreviated(name, kShown), rule));
}

[[noreturn]] void refuse_taken_name(std::string_view name) {
  throw_error(ErrorCode::kDatabaseExists, fmt::format("A database or alias with the name '{}' already exists.", name));
}

bool is_ascii_alphanumeric(char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)); }

}  // namespace

void require_database_format(const QueryContext& context, std::string_view what) {
  if (graph::may_write_format(context.view(), graph::kFormatWithDatabases)) return;
  throw_error(ErrorCode::kUnsupported,
              fmt::format("{} needs format {}: upgrade all members, and call db.bolt.releaseFormat() if it is held",
                          what, graph::kFormatWithDatabases));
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

void DatabaseEditor::set_record(std::string_view key, std::string_view value) {
  require_database_format(context_, "Changing databases and aliases");
  context_.writer().set_system_record(key, value);
}

void DatabaseEditor::put(const DatabaseRecord& database) {
  set_record(graph::database_key(database.name), graph::encode_database(database));
}

void DatabaseEditor::create(const std::string& name, graph::DatabaseOptions options, IfThere if_there) {
  require_privilege(context_, PrivilegeAction::kCreateDatabase, "CREATE DATABASE");
  if (if_there == IfThere::kReplace) require_privilege(context_, PrivilegeAction::kDropDatabase, "DROP DATABASE");
  DatabaseRecord database{.name = name, .created_ms = now_ms(), .options = std::move(options)};
  if (const std::optional<DatabaseRecord> before = graph::find_database(view(), name)) {
    if (if_there == IfThere::kKeep) return;
    if (if_there == IfThere::kFail) refuse_taken_name(name);
    erase(*before);
    database.name = before->name;
  }
  graph::DatabaseCounts counts = graph::database_counts(view());
  if (counts.last_number == std::numeric_limits<graph::DatabaseNo>::max() - 1)
    throw_error(ErrorCode::kDatabaseFull, "This cluster has used up its numbers for databases.");
  database.number = ++counts.last_number;
  database.started_ms = database.created_ms;
  ++counts.databases;
  put(database);
  set_record(graph::database_number_key(database.number), database.name);
  set_record(graph::kDatabaseCountsKey, graph::encode_database_counts(counts));
}

void DatabaseEditor::create_copy(const std::string& name, graph::DatabaseOptions options, IfThere if_there) {
  DatabaseCopy* copy = context_.options().copy.get();
  if (copy == nullptr) {
    throw_error(ErrorCode::kTransactionStartFailed,
                "CREATE DATABASE ... AS COPY OF commits in many steps: run it in an auto-commit transaction.");
  }
  copy->target.reset();
  const std::optional<DatabaseRecord> before = graph::find_database(view(), name);
  if (before && before->number == copy->source && if_there == IfThere::kReplace) {
    throw_error(
        ErrorCode::kArgument,
        "A database cannot be replaced by a copy of itself, since a failure would lose both. Copy it to another "
        "name, and point an alias there.");
  }
  create(name, std::move(options), if_there);
  if (before && if_there == IfThere::kKeep) return;
  DatabaseRecord database = known(before ? before->name : name);
  database.copying = true;
  put(database);
  copy->target = database.number;
}

// Privileges go by name: the next database of that name must not inherit them.
void DatabaseEditor::erase(const DatabaseRecord& database) {
  set_record(graph::database_key(database.name), database.name == graph::kDefaultDatabase ? graph::kDroppedRecord : "");
  set_record(graph::database_number_key(database.number), database.number == 0 ? graph::kDroppedRecord : "");
  graph::DatabaseCounts counts = graph::database_counts(view());
  --counts.databases;
  set_record(graph::kDatabaseCountsKey, graph::encode_database_counts(counts));
  for (auto& [name, role] : graph::all_roles(view())) {
    context_.check();
    if (std::erase_if(role.privileges, [&](const graph::Privilege& p) { return p.database == database.name; }) > 0)
      AccessEditor(context_).put_role(name, role);
  }
}

void DatabaseEditor::drop(const std::string& name, bool if_exists, bool with_aliases) {
  require_privilege(context_, PrivilegeAction::kDropDatabase, "DROP DATABASE");
  const std::optional<DatabaseRecord> database = find(name, if_exists);
  if (!database) return;
  for (const auto& [alias, target] : graph::all_aliases(view())) {
    if (target != database->name) continue;
    if (!with_aliases) {
      throw_error(ErrorCode::kArgument, fmt::format("The database '{}' has the alias '{}': drop that first, or add "
                                                    "CASCADE ALIASES.",
                                                    database->name, alias));
    }
    require_privilege(context_, PrivilegeAction::kDropAlias, "DROP ALIAS");
    erase_alias(alias);
  }
  erase(*database);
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
  put(database);
}

void DatabaseEditor::alter(const std::string& name, bool if_exists, std::optional<bool> read_only,
                           const std::function<void(graph::DatabaseOptions*)>& change_options) {
  if (read_only) require_privilege(context_, PrivilegeAction::kSetDatabaseAccess, "ALTER DATABASE");
  if (change_options) require_privilege(context_, PrivilegeAction::kAlterDatabase, "ALTER DATABASE");
  const std::optional<DatabaseRecord> before = find(name, if_exists);
  if (!before) return;
  DatabaseRecord database = *before;
  database.read_only = read_only.value_or(database.read_only);
  if (change_options) change_options(&database.options);
  if (database != *before) put(database);
}

// ---- aliases

bool DatabaseEditor::has_alias(const std::string& alias, bool if_exists) const {
  if (graph::alias_target(view(), alias)) return true;
  if (if_exists) return false;
  throw_error(ErrorCode::kDatabaseNotFound,
              fmt::format("There is no alias '{}': SHOW ALIASES FOR DATABASE lists those that exist.", alias));
}

void DatabaseEditor::erase_alias(const std::string& alias) {
  const std::string key = graph::alias_key(alias);
  set_record(key, key == graph::alias_key(graph::kDefaultAlias) ? graph::kDroppedRecord : "");
}

void DatabaseEditor::create_alias(const std::string& alias, const std::string& target, IfThere if_there) {
  require_privilege(context_, PrivilegeAction::kCreateAlias, "CREATE ALIAS");
  if (if_there == IfThere::kReplace) require_privilege(context_, PrivilegeAction::kDropAlias, "DROP ALIAS");
  if (graph::find_database(view(), alias)) {
    if (if_there == IfThere::kKeep) return;
    if (if_there == IfThere::kFail || !has_alias(alias, true)) refuse_taken_name(alias);
  }
  set_record(graph::alias_key(alias), known(target).name);
}

void DatabaseEditor::alter_alias(const std::string& alias, const std::string& target, bool if_exists) {
  require_privilege(context_, PrivilegeAction::kAlterAlias, "ALTER ALIAS");
  if (has_alias(alias, if_exists)) set_record(graph::alias_key(alias), known(target).name);
}

void DatabaseEditor::drop_alias(const std::string& alias, bool if_exists) {
  require_privilege(context_, PrivilegeAction::kDropAlias, "DROP ALIAS");
  if (has_alias(alias, if_exists)) erase_alias(alias);
}

}  // namespace graft::cypher
