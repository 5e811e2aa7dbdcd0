// SHOW USERS, CURRENT USER, ROLES and PRIVILEGES.

#include <algorithm>
#include <map>
#include <set>

#include "cypher/access/access_editor.h"
#include "cypher/executor/commands/show_rows.h"
#include "graph/access/access_rights.h"
#include "graph/value/cypher_text.h"

namespace graft::cypher {

using graph::List;
using graph::Map;
using graph::Privilege;
using graph::PrivilegeAction;
using graph::RoleRecord;
using graph::UserRecord;
using graph::Value;

namespace {

Value text_value(std::string_view s) { return Value::string(s); }

Map user_row(const std::string& name, const UserRecord& user) {
  List roles;
  for (const std::string& role : user.roles) roles.push_back(text_value(role));
  roles.push_back(text_value(graph::kPublicRole));
  return {{"user", text_value(name)},
          {"roles", Value::list(std::move(roles))},
          {"passwordChangeRequired", Value::boolean(user.password_change_required)},
          {"suspended", Value::boolean(user.suspended)},
          {"home", user.home_database.empty() ? Value() : text_value(user.home_database)}};
}

std::string create_user_text(const std::string& name, const UserRecord& user) {
  std::string text = "CREATE USER " + graph::cypher_name(name);
  if (user.suspended) text += " SET STATUS SUSPENDED";
  if (!user.home_database.empty()) text += " SET HOME DATABASE " + graph::cypher_name(user.home_database);
  text += " SET AUTH PROVIDER 'native' { SET ENCRYPTED PASSWORD '" + user.password_hash + "'";
  return text + (user.password_change_required ? " }" : " SET PASSWORD CHANGE NOT REQUIRED }");
}

std::vector<Map> show_users(const QueryContext& context, const ShowCommand& command) {
  require_privilege(context, PrivilegeAction::kShowUser, "SHOW USER");
  if (command.as_commands) require_privilege(context, PrivilegeAction::kShowUserCredentials, "SHOW USER CREDENTIALS");
  std::vector<Map> rows;
  for (const auto& [name, user] : graph::all_users(context.view())) {
    Map& row = rows.emplace_back(user_row(name, user));
    if (command.as_commands) row.emplace_back("command", text_value(create_user_text(name, user)));
    if (!command.with_auth) continue;
    row.emplace_back("provider", text_value("native"));
    row.emplace_back("auth", Value::map({{"changeRequired", Value::boolean(user.password_change_required)},
                                         {"password", text_value("***")}}));
  }
  return rows;
}

// A caller from an identity provider has no record, only roles.
std::optional<UserRecord> user_named(const QueryContext& context, const std::string& name) {
  const graph::AccessRights* rights = context.options().procedure_context.rights;
  if (rights == nullptr || !rights->is_external() || name != rights->user())
    return graph::find_user(context.view(), name);
  UserRecord user{.roles = rights->roles()};
  std::erase(user.roles, graph::kPublicRole);
  return user;
}

// Without authentication there may be no such user.
std::vector<Map> show_current_user(const QueryContext& context) {
  const std::string& name = context.options().procedure_context.user;
  if (const std::optional<UserRecord> user = user_named(context, name)) return {user_row(name, *user)};
  return {{{"user", text_value(name)}}};
}

// The members of each role.
std::map<std::string, std::set<std::string>> members(const graph::GraphView& view) {
  std::map<std::string, std::set<std::string>> out;
  for (const auto& [name, user] : graph::all_users(view)) {
    out[std::string(graph::kPublicRole)].insert(name);
    for (const std::string& role : user.roles) out[role].insert(name);
  }
  return out;
}

Map role_row(const ShowCommand& command, const std::string& role, const std::string* member = nullptr) {
  Map row = {{"role", text_value(role)}, {"member", member == nullptr ? Value() : text_value(*member)}};
  if (!command.as_commands) return row;
  const std::string name = graph::cypher_name(role);
  const std::string text =
      member == nullptr ? "CREATE ROLE " + name : "GRANT ROLE " + name + " TO USER " + graph::cypher_name(*member);
  row.insert(row.end(), {{"command", text_value(text)}, {"immutable", Value::boolean(false)}});
  return row;
}

std::vector<Map> show_roles(const QueryContext& context, const ShowCommand& command) {
  const bool with_users = command.show == ShowKind::kRoleMembers;
  require_privilege(context, PrivilegeAction::kShowRole, "SHOW ROLE");
  if (with_users) require_privilege(context, PrivilegeAction::kShowUser, "SHOW USER");
  const bool needs_members = command.filter == "POPULATED" || (with_users && command.as_commands);
  std::vector<Map> rows;
  const auto members_of = members(context.view());
  for (const auto& [name, role] : graph::all_roles(context.view())) {
    if (command.as_commands && name == graph::kPublicRole) continue;  // no command creates or grants it
    const auto found = members_of.find(name);
    if (found != members_of.end() && with_users) {
      for (const std::string& member : found->second) rows.push_back(role_row(command, name, &member));
    } else if (found != members_of.end() || !needs_members) {
      rows.push_back(role_row(command, name));
    }
  }
  return rows;
}

Map privilege_row(const Privilege& privilege, const std::string& role, const std::string& user) {
  return {{"access", text_value(privilege.deny ? "DENIED" : "GRANTED")},
          {"action", text_value(graph::info_of(privilege.action).name)},
          {"resource", text_value(graph::resource_text(privilege))},
          {"graph", text_value(privilege.database.empty() ? "*" : privilege.database)},
          {"segment", text_value(graph::segment_text(privilege))},
          {"role", text_value(role)},
          {"immutable", Value::boolean(privilege.immutable)},
          {"user", text_value(user)}};
}

// Role and, for SHOW USER, user.
using Holders = std::vector<std::pair<std::string, std::string>>;

Holders holders(const QueryContext& context, const ShowCommand& command, const std::vector<std::string>& names) {
  const graph::GraphView& view = context.view();
  const std::string& caller = context.options().procedure_context.user;
  Holders out;
  if (!command.of_users) {
    require_privilege(context, PrivilegeAction::kShowPrivilege, "SHOW PRIVILEGE");
    for (const auto& [role, record] : graph::all_roles(view)) {
      WorkMeter::steps(names.size());
      if (names.empty() || std::find(names.begin(), names.end(), role) != names.end()) out.emplace_back(role, "");
    }
    return out;
  }
  for (const std::string& name : names.empty() ? std::vector<std::string>{caller} : names) {
    if (name != caller) {
      require_privilege(context, PrivilegeAction::kShowPrivilege, "SHOW PRIVILEGE and/or SHOW USER");
      require_privilege(context, PrivilegeAction::kShowUser, "SHOW PRIVILEGE and/or SHOW USER");
    }
    const std::optional<UserRecord> user = user_named(context, name);
    if (!user) continue;
    WorkMeter::steps(1 + user->roles.size());
    out.emplace_back(graph::kPublicRole, name);
    for (const std::string& role : user->roles) out.emplace_back(role, name);
  }
  return out;
}

std::vector<Map> show_privileges(const QueryContext& context, const ShowCommand& command,
                                 const std::vector<std::string>& names) {
  std::vector<Map> rows;
  struct Grant {
    Privilege privilege;
    std::string role;
    List users;
  };
  std::map<std::string, Grant> by_command;
  for (const auto& [name, user] : holders(context, command, names)) {
    const std::optional<RoleRecord> role = graph::find_role(context.view(), name);
    if (!role) continue;
    WorkMeter::steps(1 + role->privileges.size());
    for (const Privilege& privilege : role->privileges) {
      if (!command.as_commands) {
        rows.push_back(privilege_row(privilege, name, user));
        continue;
      }
      const std::string text = graph::command_text(privilege, name, command.as_revoke);
      List& users = by_command.try_emplace(text, privilege, name).first->second.users;
      if (users.empty() || users.back().as_string() != user) users.push_back(text_value(user));
    }
  }
  for (auto& [text, grant] : by_command) {
    Map& row = rows.emplace_back(privilege_row(grant.privilege, grant.role, ""));
    row.insert(row.end(), {{"command", text_value(text)},
                           {"roles", Value::list({text_value(grant.role)})},
                           {"users", Value::list(std::move(grant.users))}});
  }
  return rows;
}

}  // namespace

std::vector<Map> show_access(const QueryContext& context, const ShowCommand& command,
                             const std::vector<std::string>& names) {
  context.refuse_briefly();  // users and roles are read whole
  switch (command.show) {
    case ShowKind::kUsers: return show_users(context, command);
    case ShowKind::kCurrentUser: return show_current_user(context);
    case ShowKind::kRoles:
    case ShowKind::kRoleMembers: return show_roles(context, command);
    default: return show_privileges(context, command, names);
  }
}

}  // namespace graft::cypher
