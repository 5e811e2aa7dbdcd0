#include "graph/access/access_rights.h"
#include "graph/access/denials.h"
#include "graph/value/cypher_text.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace graft::graph {
namespace {

using enum PrivilegeAction;

Error forbidden(std::string message) { return {ErrorCode::kForbidden, std::move(message)}; }

bool is_named(const Privilege& privilege, std::string_view name) {
  const PrivilegeDetail detail = info_of(privilege.action).detail;
  if (privilege.detail.empty() || detail == PrivilegeDetail::kNone) return true;
  if (detail != PrivilegeDetail::kNames) return privilege.detail == name;
  if (!privilege.deny) return matches_pattern(name, privilege.detail);
  // A call may spell a name in any case, so a denial may too.
  return matches_pattern(absl::AsciiStrToLower(std::string(name)), absl::AsciiStrToLower(privilege.detail));
}

constexpr PrivilegeAction kElementWrites[] = {kCreateElement, kDeleteElement, kSetProperty};
// The actions of the built-in admin role, besides reading and writing.
constexpr PrivilegeAction kAllActions[] = {
    kAccess,
    kCreateIndex,
    kDropIndex,
    kShowIndex,
    kCreateConstraint,
    kDropConstraint,
    kShowConstraint,
    kCreateLabel,
    kCreateType,
    kCreatePropertyKey,
    kShowTransaction,
    kTerminateTransaction,
    kExecuteProcedure,
    kExecuteBoostedProcedure,
    kExecuteAdminProcedures,
    kExecuteFunction,
    kCreateUser,
    kRenameUser,
    kSetPasswords,
    kSetUserStatus,
    kSetUserHome,
    kDropUser,
    kShowUser,
    kCreateRole,
    kRenameRole,
    kDropRole,
    kAssignRole,
    kRemoveRole,
    kShowRole,
    kShowPrivilege,
    kAssignPrivilege,
    kRemovePrivilege,
    kShowSettings,
    kLoad,
};

bool grants_everything(std::span<const Privilege> grants) {
  const auto has = [&](PrivilegeAction action, std::optional<EntityKind> kind) {
    return std::ranges::any_of(grants, [&](const Privilege& p) {
      return covers(p.action, action) &&
             (kind ? p.kind == *kind && p.element.empty() && p.detail.empty() : is_named(p, {}));
    });
  };
  return std::ranges::all_of(
             kElementWrites,
             [&](PrivilegeAction a) { return has(a, EntityKind::kNode) && has(a, EntityKind::kRelationship); }) &&
         has(kSetLabel, EntityKind::kNode) && has(kRemoveLabel, EntityKind::kNode) &&
         std::ranges::all_of(kAllActions, [&](PrivilegeAction a) { return has(a, std::nullopt); });
}

bool covers_any(const Privilege& privilege, std::initializer_list<PrivilegeAction> actions) {
  return std::ranges::any_of(actions, [&](PrivilegeAction action) { return covers(privilege.action, action); });
}

// Changes with every change of a database or an alias, which access_version leaves out.
uint64_t database_version(const GraphView& view) { return view.system_sum().high; }

std::string own_database_name(const GraphView& view, const std::string& name) {
  const std::optional<DatabaseRecord> database = find_database(view.unrecorded(), name);
  return database ? database->name : name;
}

}  // namespace

AccessRights::AccessRights(const GraphView& view, std::string user, std::string_view database,
                           const std::vector<std::string>* given_roles)
    : user_(std::move(user)),
      database_(database),
      version_(access_version(view)),
      home_version_(database_version(view)),
      external_(given_roles != nullptr) {
  std::optional<UserRecord> record = external_ ? UserRecord{.roles = *given_roles} : find_user(view, user_);
  if (external_)
    std::erase_if(record->roles,
                  [&](const std::string& role) { return role == kPublicRole || !find_role(view, role); });
  if (record && !record->home_database.empty() && !is_system_database(record->home_database))
    given_home_ = record->home_database;
  home_ = own_database_name(view, given_home_);
  if (record) {
    identity_ = user_identity(user_, *record);
    password_change_required_ = record->password_change_required;
    active_ = !record->suspended;
  }
  in_all_databases_ =
      std::make_shared<std::vector<Privilege>>(active_ ? read_roles(view, *record) : std::vector<Privilege>());
  choose_privileges();
}

AccessRights::AccessRights(const AccessRights& elsewhere, std::string_view database)
    : user_(elsewhere.user_),
      database_(database),
      given_home_(elsewhere.given_home_),
      home_(elsewhere.home_),
      identity_(elsewhere.identity_),
      version_(elsewhere.version_),
      home_version_(elsewhere.home_version_.load()),
      roles_(elsewhere.roles_),
      in_all_databases_(elsewhere.in_all_databases_),
      external_(elsewhere.external_),
      active_(elsewhere.active_),
      password_change_required_(elsewhere.password_change_required_) {
  choose_privileges();
}

void AccessRights::choose_privileges() {
  for (const Privilege& p : *in_all_databases_) {
    if (concerns(p, database_)) privileges_.push_back(p);
  }
  read_access_ = ReadAccess::of(read_rules(privileges_));
  unlimited_ =
      read_access_ == nullptr && !has_denial([](const Privilege&) { return true; }) && grants_everything(privileges_);
}

bool AccessRights::hold_in(const GraphView& view) const {
  if (access_version(view) != version_) return false;
  const uint64_t databases = database_version(view);
  if (databases == home_version_) return true;
  const std::optional<DatabaseRecord> home = find_database(view.unrecorded(), given_home_);
  if ((home ? home->name : given_home_) != home_ || (home && home->composite))
    return false;  // it may have other aliases
  home_version_ = databases;
  return true;
}

std::vector<Privilege> AccessRights::read_roles(const GraphView& view, const UserRecord& user) {
  roles_ = user.roles;
  roles_.emplace_back(kPublicRole);
  std::sort(roles_.begin(), roles_.end());
  std::vector<Privilege> privileges;
  for (const std::string& name : roles_) {
    const std::optional<RoleRecord> role = find_role(view, name);
    if (!role || role->disabled) continue;
    for (const Privilege& p : role->privileges) {
      if (!is_system_database(p.database)) privileges.push_back(p);
      if (!p.deny || p.database != "HOME" || !needs_graph(p.action)) continue;
      for (Privilege each = p; std::string& database : constituents_of(view.unrecorded(), home_)) {
        each.database = std::move(database);
        privileges.push_back(each);
      }
    }
  }
  return privileges;
}

bool AccessRights::concerns(const Privilege& privilege, std::string_view database) const {
  const std::string& named = privilege.database == "HOME" ? home_ : privilege.database;
  return named.empty() || named == "*" || named == database;
}

std::string AccessRights::on_graph(std::string_view what, std::string_view verdict) const {
  return fmt::format("{} on database '{}' is {} for {}.", what, database_, verdict, description());
}

bool AccessRights::has_denial(absl::FunctionRef<bool(const Privilege&)> is_meant) const {
  const auto denies = [&](const Privilege& p) { return p.deny && is_meant(p); };
  return std::ranges::any_of(*in_all_databases_, denies);
}

// One who is denied nothing can assign any privilege, and so needs none for the other databases.
bool AccessRights::is_administrator() const {
  if (unlimited_) return true;
  std::vector<Privilege> grants = privileges_;
  std::erase_if(grants, [](const Privilege& p) { return p.deny || (!p.database.empty() && p.database != "*"); });
  return grants_everything(grants) && ReadAccess::of(read_rules(grants)) == nullptr;
}

bool AccessRights::may_read_everything() const {
  return is_administrator() && !has_denial([](const Privilege& p) {
           return covers_any(p, {kAccess, kTraverse, kRead, kShowUser, kShowRole, kShowPrivilege});
         });
}

bool AccessRights::is_denied_writes_in(std::string_view database) const {
  return has_denial([&](const Privilege& p) {
    return concerns(p, database) &&
           covers_any(p, {kCreateElement, kDeleteElement, kSetLabel, kRemoveLabel, kSetProperty});
  });
}

// ---- reading

AccessRules read_rules(std::span<const Privilege> privileges) {
  AccessRules rules;
  for (const Privilege& p : privileges) {
    // DENY MATCH {key} leaves the element where it is.
    const bool whole = p.detail.empty() || !p.deny;
    if (covers(p.action, kTraverse) && whole) rules.push_back({p.deny, AccessAction::kTraverse, p.kind, p.element, ""});
    if (covers(p.action, kRead)) rules.push_back({p.deny, AccessAction::kRead, p.kind, p.element, p.detail});
  }
  return rules;
}

// ---- the database and the DBMS

bool AccessRights::is_denied(PrivilegeAction action, std::string_view name) const {
  return std::any_of(privileges_.begin(), privileges_.end(),
                     [&](const Privilege& p) { return p.deny && covers(p.action, action) && is_named(p, name); });
}

bool AccessRights::allows(PrivilegeAction action, std::string_view name) const {
  return !is_denied(action, name) && std::any_of(privileges_.begin(), privileges_.end(), [&](const Privilege& p) {
    return !p.deny && covers(p.action, action) && is_named(p, name);
  });
}

bool AccessRights::allows_in(std::string_view database, PrivilegeAction action, std::string_view name) const {
  bool granted = false;
  for (const Privilege& p : *in_all_databases_) {
    if (!concerns(p, database) || !covers(p.action, action) || !is_named(p, name)) continue;
    if (p.deny) return false;
    granted = true;
  }
  return granted;
}

bool AccessRights::may_write_anything() const {
  using enum PrivilegeAction;
  return unlimited() ||
         std::ranges::any_of(std::array{kCreateElement, kDeleteElement, kSetLabel, kRemoveLabel, kSetProperty},
                             [&](PrivilegeAction action) { return is_granted_for_some(action); });
}

bool AccessRights::is_granted_for_some(PrivilegeAction action) const {
  return std::ranges::any_of(privileges_, [&](const Privilege& p) { return !p.deny && covers(p.action, action); });
}

bool AccessRights::may_know_of(std::string_view database) const {
  return database == home_ || allows_in(database, kAccess) || allows_in(database, kStart) ||
         allows_in(database, kStop) || allows(kCreateDatabase) || allows(kDropDatabase) || allows(kSetDatabaseAccess);
}

bool AccessRights::allows_procedure(std::string_view name, bool admin) const {
  if (!admin) return allows(kExecuteProcedure, name);
  if (is_denied(kExecuteProcedure, name) || is_denied(kExecuteBoostedProcedure, name)) return false;
  return allows(kExecuteAdminProcedures) ||
         (allows(kExecuteProcedure, name) && allows(kExecuteBoostedProcedure, name) &&
          !is_denied(kExecuteAdminProcedures, name));
}

// ---- changes

// Every label must be allowed: a privilege on one label does not cover a node that also has another.
bool AccessRights::allows_element(PrivilegeAction action, EntityKind kind, Names names) const {
  const auto has = [&](bool deny, auto&& is_meant) {
    return std::any_of(privileges_.begin(), privileges_.end(), [&](const Privilege& p) {
      return p.deny == deny && p.kind == kind && covers(p.action, action) && is_meant(p.element);
    });
  };
  const auto is_one = [&](const std::string& element) {
    return element.empty() || std::find(names.begin(), names.end(), element) != names.end();
  };
  if (has(true, is_one)) return false;
  if (has(false, [](const std::string& element) { return element.empty(); })) return true;
  return !names.empty() && std::all_of(names.begin(), names.end(), [&](std::string_view name) {
    return has(false, [&](const std::string& element) { return element == name; });
  });
}

Status AccessRights::check_create(EntityKind kind, Names names) const {
  if (allows_element(kCreateElement, kind, names)) return {};
  const std::string what = kind == EntityKind::kNode
                               ? fmt::format("Create node with labels '{}'", fmt::join(names, ","))
                               : fmt::format("Create relationship with type '{}'", fmt::join(names, ","));
  return forbidden(on_graph(what, "not allowed"));
}

Status AccessRights::check_delete(EntityKind kind, Names names) const {
  if (allows_element(kDeleteElement, kind, names)) return {};
  const std::string what = kind == EntityKind::kNode
                               ? fmt::format("Delete node with labels '{}'", fmt::join(names, ","))
                               : fmt::format("Delete relationship with type '{}'", fmt::join(names, ","));
  return forbidden(on_graph(what, "not allowed"));
}

Status AccessRights::check_delete_all() const {
  const bool spared = std::any_of(privileges_.begin(), privileges_.end(),
                                  [](const Privilege& p) { return p.deny && covers(p.action, kDeleteElement); });
  if (spared) return forbidden(on_graph("Delete of everything", "denied"));
  GRAFT_TRY(check_delete(EntityKind::kNode, {}));
  return check_delete(EntityKind::kRelationship, {});
}

Status AccessRights::check_set_property(EntityKind kind, Names names, std::string_view key) const {
  const auto has = [&](bool deny) {
    return std::any_of(privileges_.begin(), privileges_.end(), [&](const Privilege& p) {
      return p.deny == deny && p.kind == kind && covers(p.action, kSetProperty) &&
             (p.detail.empty() || p.detail == key) &&
             (p.element.empty() || std::find(names.begin(), names.end(), p.element) != names.end());
    });
  };
  if (!has(true) && has(false)) return {};
  return forbidden(on_graph(fmt::format("Set property for property '{}'", key), "not allowed"));
}

Status AccessRights::check_label(std::string_view label, bool add) const {
  if (allows(add ? kSetLabel : kRemoveLabel, label)) return {};
  return forbidden(on_graph(fmt::format("{0} label for label '{1}'", add ? "Set" : "Remove", label), "not allowed"));
}

Status AccessRights::check_schema(PrivilegeAction action) const {
  if (allows(action)) return {};
  return forbidden(on_graph(fmt::format("Schema operation '{}'", info_of(action).name),
                            is_denied(action, {}) ? "denied" : "not allowed"));
}

Status AccessRights::check_new_name(PrivilegeAction action) const {
  if (allows(action)) return {};
  const std::string_view what = action == kCreateLabel  ? "node label"
                                : action == kCreateType ? "relationship type"
                                                        : "property name";
  return forbidden(on_graph(fmt::format("Creating new {}", what), is_denied(action, {}) ? "denied" : "not allowed") +
                   fmt::format(" See GRANT {} ON DATABASE `{}`...", words_of(info_of(action)), database_));
}

Status AccessRights::check_access() const {
  if (allows(kAccess)) return {};
  return forbidden(fmt::format("Database access is not allowed for {}.", description()));
}

// The role admin is older than the privilege, so neither its record nor the record of a copy of it has a grant.
Status AccessRights::check_history() const {
  if (unlimited_ || allows(kReadHistory)) return {};
  if (is_denied(kReadHistory, {})) return forbidden(on_graph("Reading the past", "denied"));
  if (std::ranges::count(roles_, kAdminRole) != 0 || is_administrator()) return {};
  return forbidden(fmt::format("{} An administrator can allow it: GRANT READ HISTORY ON DATABASE {} TO role.",
                               on_graph("Reading the past", "not allowed"), quoted_name(database_)));
}

std::string AccessRights::description() const {
  return fmt::format("user '{}' with roles [{}]", user_, fmt::join(roles_, ", "));
}

}  // namespace graft::graph
