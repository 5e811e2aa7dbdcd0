#include "cypher/access/access_editor.h"

#include <algorithm>
#include <set>
#include <tuple>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "base/secret.h"
#include "cypher/access/database_editor.h"
#include "cypher/parser/access_command.h"
#include "cypher/runtime/kept_effects.h"
#include "graph/access/denials.h"
#include "graph/access/password.h"
#include "graph/read/stored_format.h"

namespace graft::cypher {

using graph::Privilege;
using graph::PrivilegeAction;
using graph::RoleRecord;
using graph::UserRecord;

namespace {

constexpr size_t kLongestName = 128, kLongestPassword = 4096;

template <class... Parts>
[[noreturn]] void reject(fmt::format_string<Parts...> text, Parts&&... parts) {
  throw_error(ErrorCode::kArgument, fmt::format(text, std::forward<Parts>(parts)...));
}

void check_user_name(const std::string& name) {
  const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
    return static_cast<unsigned char>(c) > ' ' && c != ',' && c != ':' && c != '\x7f';
  });
  if (name.empty()) reject("The provided username is empty.");
  if (!plain || name.size() > kLongestName) {
    reject("Username '{}' contains illegal characters, or more than {}. Use none of ',', ':' and whitespace.", name,
           kLongestName);
  }
}

void check_role_name(const std::string& name) {
  const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  });
  if (name.empty()) reject("The provided role name is empty.");
  if (!plain || name.size() > kLongestName) {
    reject("Role name '{}' contains illegal characters. Use simple ascii characters, numbers and underscores.", name);
  }
}

// Maps an alias, or a name in another case, to the database's own name.
std::string checked_database(const graph::GraphView& view, const std::string& name, const std::string& failure) {
  if (graph::is_system_database(name)) return std::string(graph::kSystemDatabase);
  if (const auto database = graph::find_database(view, name)) return database->name;
  throw_error(ErrorCode::kDatabaseNotFound, fmt::format("{}: Database '{}' does not exist.", failure, name));
}

Privilege with_checked_database(const graph::GraphView& view, Privilege privilege, const std::string& failure) {
  if (!privilege.database.empty() && privilege.database != "*" && privilege.database != "HOME")
    privilege.database = checked_database(view, privilege.database, failure);
  return privilege;
}

// Refuses a denial that would forbid nothing. Its database has been checked.
void check_is_enforced(QueryContext& context, const Privilege& denial, const std::string& failure) {
  using enum PrivilegeAction;
  context.tick();
  if (denial.action == kExecuteBoostedFunction)
    reject("{}: Functions always run with their caller's privileges. Deny EXECUTE FUNCTION instead.", failure);
  if (graph::is_system_database(denial.database)) {
    reject("{}: The database 'system' has no graph, and is open to every user. Deny privileges ON DBMS instead.",
           failure);
  }
  const std::optional<graph::DatabaseRecord> database = graph::find_database(context.view(), denial.database);
  if (database && database->name == denial.database && database->composite && graph::needs_graph(denial.action)) {
    reject(
        "{}: The composite database '{}' has no graph of its own. Deny this on the databases that its aliases stand "
        "for, or deny ACCESS to it.",
        failure, database->name);
  }
}

struct ByPrivilegeTarget {
  bool operator()(const Privilege& a, const Privilege& b) const {
    return std::tie(a.action, a.kind, a.database, a.element, a.detail) <
           std::tie(b.action, b.kind, b.database, b.element, b.detail);
  }
};
using PrivilegeTargets = std::set<Privilege, ByPrivilegeTarget>;

bool has_administrator(QueryContext& context) {
  const auto administers = [&](const std::string& user) {
    context.check();
    const graph::AccessRights rights(context.view(), user);
    return rights.allows(PrivilegeAction::kAssignPrivilege) && rights.allows(PrivilegeAction::kRemovePrivilege);
  };
  return administers(context.options().procedure_context.user) ||
         std::ranges::any_of(graph::all_users(context.view()),
                             [&](const auto& user) { return administers(user.first); });
}

}  // namespace

void change_access(QueryContext& context, const std::function<void()>& change) {
  // Without authentication any change can be undone.
  const bool guarded = context.options().procedure_context.rights != nullptr && has_administrator(context);
  change();
  if (!guarded || has_administrator(context)) return;
  reject(
      "This change would lock out all administrators: no active user could assign and remove privileges any more. "
      "First give a user another role with ALL ON DBMS, and deny privileges only to roles that this user does not "
      "have.");
}

void require_privilege(const QueryContext& context, PrivilegeAction action, std::string_view command) {
  const graph::AccessRights* rights = context.options().procedure_context.rights;
  if (rights != nullptr && !rights->allows(action)) refuse_command(command);
}

void refuse_command(std::string_view command) {
  throw_error(ErrorCode::kForbidden,
              fmt::format("Permission denied for {}. Try executing SHOW USER PRIVILEGES to determine the missing or "
                          "denied privileges. In case of missing privileges, they need to be granted (See GRANT). In "
                          "case of denied privileges, they need to be revoked (See REVOKE) and granted.",
                          command));
}

// ---- users

namespace {

// Hashing is slow on purpose, and a run after a conflict holds up all other writers. So a statement does it once.
struct KeptHash {
  Secret password;
  std::string hash;
};

std::string hash_once(std::string_view password, const ExecutionOptions& options) {
  const auto is_same = [&](const KeptHash& kept) { return kept.password.view() == password; };
  if (const auto* kept = take_kept_effect<KeptHash>(options, is_same)) return kept->hash;
  std::string hash = graph::hash_password(password, *options.random);
  keep_effect(options, KeptHash{Secret(password), hash});
  return hash;
}

bool verify_once(const std::string& hash, std::string_view password, const ExecutionOptions& options) {
  const auto is_same = [&](const KeptHash& kept) { return kept.password.view() == password && kept.hash == hash; };
  if (take_kept_effect<KeptHash>(options, is_same) != nullptr) return true;
  if (!graph::verify_password(hash, password)) return false;
  keep_effect(options, KeptHash{Secret(password), hash});
  return true;
}

}  // namespace

void AccessEditor::apply(const UserSettings& settings, UserRecord* user) {
  if (settings.is_hashed) {
    if (!graph::is_password_hash(*settings.password)) {
      reject(
          "An ENCRYPTED PASSWORD has to be a hash from Graft's SHOW USERS AS COMMANDS. For a user of Neo4j, set a new "
          "password instead.");
    }
    user->password_hash = *settings.password;
  } else if (settings.password) {
    if (settings.password->empty()) reject("A password cannot be empty.");
    if (settings.password->size() > kLongestPassword) reject("A password can have at most {} bytes.", kLongestPassword);
    user->password_hash = hash_once(*settings.password, context_.options());
  }
  if (settings.change_required) user->password_change_required = *settings.change_required;
  if (settings.suspended) user->suspended = *settings.suspended;
  if (!settings.home_database) return;
  const std::string& home = *settings.home_database;
  user->home_database = home.empty() ? home : checked_database(view(), home, "Failed to set the home database");
  // An alias is resolved at each use.
  if (graph::alias_target(view(), home)) user->home_database = absl::AsciiStrToLower(home);
}

void AccessEditor::create_user(const std::string& name, const UserSettings& settings, IfThere if_there) {
  require(PrivilegeAction::kCreateUser, "CREATE USER");
  if (if_there == IfThere::kReplace) require(PrivilegeAction::kDropUser, "DROP USER");
  check_user_name(name);
  if (!view().system_record(graph::user_key(name)).empty()) {
    if (if_there == IfThere::kKeep) return;
    if (if_there == IfThere::kFail) reject("Failed to create the specified user '{}': User already exists.", name);
    if (name == caller()) reject("Failed to replace the specified user '{}': Deleting yourself is not allowed.", name);
  }
  UserRecord user{.password_change_required = true};
  apply(settings, &user);
  const uint64_t high = context_.random(), low = context_.random();
  user.identity = fmt::format("{:016x}{:016x}", high, low);
  put_user(name, user);
}

void AccessEditor::alter_user(const std::string& name, const UserSettings& settings, bool if_exists) {
  if (settings.password || settings.change_required) require(PrivilegeAction::kSetPasswords, "ALTER USER");
  if (settings.suspended) require(PrivilegeAction::kSetUserStatus, "ALTER USER");
  if (settings.home_database) require(PrivilegeAction::kSetUserHome, "ALTER USER");
  std::optional<UserRecord> user = graph::find_user(view(), name);
  if (!user && if_exists) return;
  if (!user) reject("Failed to alter the specified user '{}': User does not exist.", name);
  if (settings.suspended && name == caller()) {
    reject("Failed to alter the specified user '{}': Changing your own activation status is not allowed.", name);
  }
  apply(settings, &*user);
  put_user(name, *user);
}

void AccessEditor::change_own_password(std::string_view present, std::string_view wanted) {
  std::optional<UserRecord> user = graph::find_user(view(), caller());
  const std::string failure = fmt::format("User '{}' failed to alter their own password", caller());
  if (const graph::AccessRights* rights = context_.options().procedure_context.rights;
      rights != nullptr && rights->is_external())
    reject("{}: It is kept by the identity provider, and has to be changed there.", failure);
  if (!user || !verify_once(user->password_hash, present, context_.options())) {
    throw_error(ErrorCode::kArgument, failure + ": Invalid principal or credentials.");
  }
  if (present == wanted) reject("{}: Old password and new password cannot be the same.", failure);
  apply({.password = wanted, .change_required = false}, &*user);
  put_user(caller(), *user);
}

void AccessEditor::rename_user(const std::string& name, const std::string& to, bool if_exists) {
  require(PrivilegeAction::kRenameUser, "RENAME USER");
  check_user_name(to);
  std::optional<UserRecord> user = graph::find_user(view(), name);
  if (!user && if_exists) return;
  if (!user) reject("Failed to rename the specified user '{}' to '{}': The user '{}' does not exist.", name, to, name);
  if (!view().system_record(graph::user_key(to)).empty())
    reject("Failed to rename the specified user '{}' to '{}': User '{}' already exists.", name, to, to);
  user->identity = graph::user_identity(name, *user);
  if (std::ranges::count(user->former_names, name) == 0) user->former_names.push_back(name);
  put_user(to, *user);
  context_.writer().set_system_record(graph::user_key(name), "");
}

void AccessEditor::drop_user(const std::string& name, bool if_exists) {
  require(PrivilegeAction::kDropUser, "DROP USER");
  if (name == caller()) reject("Failed to delete the specified user '{}': Deleting yourself is not allowed.", name);
  if (view().system_record(graph::user_key(name)).empty()) {
    if (if_exists) return;
    reject("Failed to delete the specified user '{}': User does not exist.", name);
  }
  context_.writer().set_system_record(graph::user_key(name), "");
}

void AccessEditor::put_user(const std::string& name, const UserRecord& user) {
  context_.writer().set_system_record(graph::user_key(name), graph::encode_user(user));
}

// ---- roles

void AccessEditor::create_role(const std::string& name, const std::string& copied, IfThere if_there) {
  require(PrivilegeAction::kCreateRole, "CREATE ROLE");
  if (if_there == IfThere::kReplace) require(PrivilegeAction::kDropRole, "DROP ROLE");
  if (!copied.empty()) {
    require(PrivilegeAction::kShowPrivilege, "SHOW PRIVILEGE");
    require(PrivilegeAction::kAssignPrivilege, "GRANT");
  }
  check_role_name(name);
  if (name == graph::kPublicRole)
    reject("Failed to create the specified role '{}': '{}' is a reserved role.", name, name);
  if (graph::find_role(view(), name)) {
    if (if_there == IfThere::kKeep) return;
    if (if_there == IfThere::kFail) reject("Failed to create the specified role '{}': Role already exists.", name);
    replace_role(name, "");
  }
  RoleRecord role;
  if (!copied.empty()) {
    const std::optional<RoleRecord> source = graph::find_role(view(), copied);
    if (!source) reject("Failed to create a role as copy of '{}': Role does not exist.", copied);
    role.privileges = source->privileges;
  }
  put_role(name, role);
  copy_kept_denials(copied, name);
}

void AccessEditor::rename_role(const std::string& name, const std::string& to, bool if_exists) {
  require(PrivilegeAction::kRenameRole, "RENAME ROLE");
  check_role_name(to);
  if (name == graph::kPublicRole || to == graph::kPublicRole) {
    reject("Failed to rename the specified role '{}' to '{}': '{}' is a reserved role.", name, to, graph::kPublicRole);
  }
  const std::optional<RoleRecord> role = graph::find_role(view(), name);
  if (!role && if_exists) return;
  if (!role) reject("Failed to rename the specified role '{}' to '{}': The role '{}' does not exist.", name, to, name);
  if (graph::find_role(view(), to))
    reject("Failed to rename the specified role '{}' to '{}': Role '{}' already exists.", name, to, to);
  put_role(to, *role);
  copy_kept_denials(name, to);
  replace_role(name, to);
  context_.writer().set_system_record(std::string(graph::kRenamedRolePrefix) + name, to);
  erase_role(name);
}

void AccessEditor::drop_role(const std::string& name, bool if_exists) {
  require(PrivilegeAction::kDropRole, "DROP ROLE");
  if (name == graph::kPublicRole)
    reject("Failed to delete the specified role '{}': '{}' is a reserved role.", name, name);
  if (!graph::find_role(view(), name)) {
    if (if_exists) return;
    reject("Failed to delete the specified role '{}': Role does not exist.", name);
  }
  replace_role(name, "");
  erase_role(name);
}

void AccessEditor::erase_role(const std::string& name) {
  copy_kept_denials("", name);
  context_.writer().set_system_record(graph::role_key(name),
                                      graph::is_built_in_role(name) ? graph::dropped_role() : std::string());
}

void AccessEditor::put_role(const std::string& name, const RoleRecord& role) {
  context_.writer().set_system_record(graph::role_key(name), graph::encode_role(role));
}

void AccessEditor::replace_role(const std::string& role, const std::string& by) {
  for (auto& [name, user] : graph::all_users(view())) {
    context_.tick();
    UserRecord changed = user;
    if (std::erase(changed.roles, role) == 0) continue;
    if (!by.empty()) changed.roles.push_back(by);
    std::sort(changed.roles.begin(), changed.roles.end());
    put_user(name, changed);
  }
}

void AccessEditor::copy_kept_denials(const std::string& from, const std::string& to) {
  for (const auto& [key, record] : view().system_records(graph::kKeptDenialsPrefix)) {
    context_.tick();
    graph::Denials denials;
    for (const graph::Denial& denial : graph::decode_denials(record).value_or(graph::Denials())) {
      if (denial.role != to) denials.push_back(denial);
      if (denial.role == from) denials.push_back({to, denial.privilege});
    }
    if (const std::string changed = graph::encode_denials(denials); changed != record)
      context_.writer().set_system_record(key, changed);
  }
}

void AccessEditor::grant_role(const std::string& role, const std::string& user) {
  require(PrivilegeAction::kAssignRole, "GRANT ROLE");
  const std::string failure = fmt::format("Failed to grant role '{}' to user '{}'", role, user);
  if (!graph::find_role(view(), role)) reject("{}: Role does not exist.", failure);
  std::optional<UserRecord> record = graph::find_user(view(), user);
  if (!record) reject("{}: User does not exist.", failure);
  std::vector<std::string>& roles = record->roles;
  const auto at = std::lower_bound(roles.begin(), roles.end(), role);
  if (role == graph::kPublicRole || (at != roles.end() && *at == role)) return;
  roles.insert(at, role);
  put_user(user, *record);
}

void AccessEditor::revoke_role(const std::string& role, const std::string& user) {
  require(PrivilegeAction::kRemoveRole, "REVOKE ROLE");
  if (role == graph::kPublicRole)
    reject("Failed to revoke role '{}' from user '{}': '{}' is a reserved role.", role, user, role);
  std::optional<UserRecord> record = graph::find_user(view(), user);
  if (record && std::erase(record->roles, role) > 0) put_user(user, *record);
}

// ---- privileges

// Immutable privileges can be changed only on a server started without authentication.
void AccessEditor::refuse_immutable(const Privilege& privilege) const {
  if (privilege.immutable && context_.options().procedure_context.rights != nullptr)
    reject("Immutable privileges can only be changed while authentication is disabled.");
}

void AccessEditor::grant(const std::vector<Privilege>& privileges, const std::string& role) {
  const bool deny = privileges.front().deny;
  require(PrivilegeAction::kAssignPrivilege, deny ? "DENY" : "GRANT");
  refuse_immutable(privileges.front());
  if (privileges.front().action == PrivilegeAction::kShowUserCredentials)
    require_format(context_, graph::kFormatWithShowUserCredentials, "The privilege SHOW USER CREDENTIALS");
  const std::string failure = fmt::format("Failed to {} privilege to role '{}'", deny ? "deny" : "grant", role);
  std::optional<RoleRecord> record = graph::find_role(view(), role);
  if (!record) reject("{}: Role does not exist.", failure);
  std::vector<Privilege>& all = record->privileges;
  const size_t before = all.size();
  PrivilegeTargets present;
  for (const Privilege& p : all)
    if (p.deny == deny) present.insert(p);
  for (const Privilege& given : privileges) {
    const Privilege privilege = with_checked_database(view(), given, failure);
    if (deny) check_is_enforced(context_, privilege, failure);
    if (present.insert(privilege).second) all.push_back(privilege);
  }
  if (all.size() == before) return;
  if (all.size() > kMaxPrivileges || graph::encode_role(*record).size() > kMaxPrivilegeBytes) {
    reject("{}: A role can have at most {} privileges, of {} MiB in all. Use * or a second role.", failure,
           kMaxPrivileges, kMaxPrivilegeBytes >> 20);
  }
  put_role(role, *record);
}

void AccessEditor::revoke(const std::vector<Privilege>& privileges, const std::string& role, bool grants,
                          bool denials) {
  require(PrivilegeAction::kRemovePrivilege, "REVOKE");
  const std::string failure = fmt::format("Failed to revoke privilege from role '{}'", role);
  std::optional<RoleRecord> record = graph::find_role(view(), role);
  if (!record) reject("{}: Role does not exist.", failure);
  PrivilegeTargets named;
  for (const Privilege& p : privileges) named.insert(with_checked_database(view(), p, failure));
  const size_t taken = std::erase_if(record->privileges, [&](const Privilege& p) {
    const bool meant =
        named.contains(p) && (p.deny ? denials : grants) && (p.immutable || !privileges.front().immutable);
    if (meant) refuse_immutable(p);
    return meant;
  });
  if (taken > 0) put_role(role, *record);
}

}  // namespace graft::cypher
