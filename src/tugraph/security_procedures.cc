// TuGraph's dbms.security.*: users, roles, and the roles' access to whole graphs.

#include <algorithm>
#include <map>
#include <set>

#include "cypher/access/access_editor.h"
#include "cypher/functions/unicode.h"
#include "cypher/parser/access_command.h"
#include "cypher/procedures/builtin.h"
#include "tugraph/tugraph_procedures.h"

namespace graft::cypher {
namespace {

using graph::EntityKind;
using graph::Map;
using graph::Privilege;
using graph::PrivilegeAction;
using graph::RoleRecord;
using graph::UserRecord;
using graph::Value;

std::string string_at(const ProcedureCall& call, size_t i) { return std::string(call.arguments[i].as_string()); }

std::string description_at(const ProcedureCall& call, size_t i) {
  constexpr size_t kMaxBytes = 4096;
  if (call.arguments[i].as_string().size() > kMaxBytes)
    throw_error(ErrorCode::kArgument, "A description can have at most " + std::to_string(kMaxBytes) + " bytes.");
  return string_at(call, i);
}

std::vector<std::string> strings_at(const ProcedureCall& call, size_t i) {
  std::vector<std::string> out;
  for (const Value& item : call.arguments[i].as_list()) {
    if (item.type() != graph::ValueType::kString) throw_type("List<String>", call.arguments[i]);
    call.query.room_for(item.as_string().size());
    call.query.tick();
    out.emplace_back(item.as_string());
  }
  return out;
}

UserRecord known_user(const ProcedureCall& call, const std::string& name) {
  std::optional<UserRecord> user = graph::find_user(call.query.view(), name);
  if (!user) throw_error(ErrorCode::kArgument, "There is no user '" + name + "'.");
  return *std::move(user);
}

RoleRecord known_role(const ProcedureCall& call, const std::string& name) {
  std::optional<RoleRecord> role = graph::find_role(call.query.view(), name);
  if (!role) throw_error(ErrorCode::kArgument, "There is no role '" + name + "'.");
  return *std::move(role);
}

// ---- levels of access

// Each has the privileges of those before it.
enum class Level : uint8_t { kNone, kRead, kWrite, kFull };
constexpr std::string_view kLevels[] = {"NONE", "READ", "WRITE", "FULL"};

struct LevelPrivilege {
  Level level;
  PrivilegeAction action;
};
constexpr LevelPrivilege kLevelPrivileges[] = {
    {Level::kRead, PrivilegeAction::kAccess},          {Level::kRead, PrivilegeAction::kMatch},
    {Level::kRead, PrivilegeAction::kShowIndex},       {Level::kRead, PrivilegeAction::kShowConstraint},
    {Level::kWrite, PrivilegeAction::kWrite},          {Level::kFull, PrivilegeAction::kNameManagement},
    {Level::kFull, PrivilegeAction::kIndexManagement}, {Level::kFull, PrivilegeAction::kConstraintManagement},
};

Level level_of(std::string_view name) {
  for (size_t i = 0; i < std::size(kLevels); ++i) {
    if (to_lower(name) == to_lower(kLevels[i])) return static_cast<Level>(i);
  }
  throw_error(ErrorCode::kArgument, "'" + std::string(name) + "' is no access level: use NONE, READ, WRITE or FULL.");
}

using Levels = std::map<std::string, Level>;  // by graph; without NONE

Level level_of(const RoleRecord& role, const std::string& graph) {
  const auto grants = [&](PrivilegeAction action) {
    return std::any_of(role.privileges.begin(), role.privileges.end(), [&](const Privilege& p) {
      return !p.deny && (p.database == "*" || p.database == graph) && p.element.empty() &&
             graph::covers(p.action, action);
    });
  };
  if (!grants(PrivilegeAction::kTraverse)) return Level::kNone;
  if (!grants(PrivilegeAction::kCreateElement)) return Level::kRead;
  return grants(PrivilegeAction::kCreateIndex) ? Level::kFull : Level::kWrite;
}

bool names_one_graph(const Privilege& p) {
  return !p.database.empty() && p.database != "*" && p.database != "HOME" && !graph::is_system_database(p.database);
}

// Raises *levels to those of the role.
void add_levels(const ProcedureCall& call, const RoleRecord& role, Levels* levels) {
  std::set<std::string> graphs;
  for (const Privilege& p : role.privileges) {
    if (names_one_graph(p)) graphs.insert(p.database);
  }
  if (level_of(role, "*") != Level::kNone) {
    for (const graph::DatabaseRecord& database : graph::all_databases(call.query.view())) graphs.insert(database.name);
  }
  for (const std::string& graph : graphs) {
    call.query.check();
    if (const Level level = level_of(role, graph); level != Level::kNone)
      (*levels)[graph] = std::max((*levels)[graph], level);
  }
}

Value permissions(const Levels& levels) {
  Map map;
  for (const auto& [graph, level] : levels) map.emplace_back(graph, Value::string(kLevels[static_cast<size_t>(level)]));
  return Value::map(std::move(map));
}

void grant_level(const std::string& graph, Level level, std::vector<Privilege>* privileges) {
  for (const auto& [least, action] : kLevelPrivileges) {
    if (level < least) continue;
    Privilege privilege{.action = action, .database = graph};
    privileges->push_back(privilege);
    if (action != PrivilegeAction::kMatch && action != PrivilegeAction::kWrite) continue;
    privilege.kind = EntityKind::kRelationship;
    privileges->push_back(std::move(privilege));
  }
}

// Replaces privileges on * by the same ones on each graph, so that one graph's can change.
void name_each_graph(const ProcedureCall& call, RoleRecord* role) {
  std::vector<Privilege> named, on_all;
  for (Privilege& p : role->privileges) (p.database == "*" ? on_all : named).push_back(std::move(p));
  for (Privilege& p : on_all) {
    for (const graph::DatabaseRecord& database : graph::all_databases(call.query.view())) {
      call.query.check();
      p.database = database.name;
      if (named.size() <= kMaxPrivileges && std::ranges::find(named, p) == named.end()) named.push_back(p);
    }
  }
  role->privileges = std::move(named);
}

// {default: 'READ'} replaces the role's previous access to those graphs. rebuild: the others have no level.
void set_levels(const ProcedureCall& call, bool rebuild) {
  require_privilege(call.query, PrivilegeAction::kAssignPrivilege, "GRANT");
  require_privilege(call.query, PrivilegeAction::kRemovePrivilege, "REVOKE");
  Levels wanted;
  for (const auto& [name, level] : call.arguments[1].as_map()) {
    const std::optional<graph::DatabaseRecord> database = graph::find_database(call.query.view(), name);
    if (!database)
      throw_error(ErrorCode::kDatabaseNotFound,
                  "There is no graph '" + name + "': dbms.graph.listGraphs() lists them.");
    if (level.type() != graph::ValueType::kString) throw_type("String", level);
    wanted[database->name] = level_of(level.as_string());
  }
  const std::string name = string_at(call, 0);
  RoleRecord role = known_role(call, name);
  if (wanted.empty() && !rebuild) return;
  if (!rebuild) name_each_graph(call, &role);
  const bool too_many = role.privileges.size() > kMaxPrivileges;
  std::erase_if(role.privileges, [&](const Privilege& p) {
    return rebuild ? p.database == "*" || names_one_graph(p) : wanted.contains(p.database);
  });
  for (const auto& [graph, level] : wanted) grant_level(graph, level, &role.privileges);
  if (too_many || role.privileges.size() > kMaxPrivileges) {
    throw_error(ErrorCode::kArgument, "A role can have at most " + std::to_string(kMaxPrivileges) +
                                          " privileges, and a level takes up to 10 of them. Use a second role.");
  }
  AccessEditor(call.query).put_role(name, role);
}

// ---- users

// As in TuGraph, a user comes with a role of the same name.
void create_user(const ProcedureCall& call) {
  AccessEditor editor(call.query);
  const std::string name = string_at(call, 0);
  editor.create_user(name, {.password = call.arguments[1].as_string(), .change_required = false});
  if (!graph::find_role(call.query.view(), name)) editor.create_role(name);
  editor.grant_role(name, name);
}

void delete_user(const ProcedureCall& call) {
  AccessEditor editor(call.query);
  const std::string name = string_at(call, 0);
  editor.drop_user(name);
  if (!graph::is_built_in_role(name)) editor.drop_role(name, true);
}

// The highest among the user's enabled roles.
Levels levels_of(const ProcedureCall& call, const UserRecord& user) {
  Levels levels;
  for (const std::string& name : user.roles) {
    call.query.check();
    const std::optional<RoleRecord> role = graph::find_role(call.query.view(), name);
    if (role && !role->disabled) add_levels(call, *role, &levels);
  }
  return levels;
}

// memory_limit: that of one statement, which is the same for all users.
Value user_info(const ProcedureCall& call, const UserRecord& user) {
  graph::List roles;
  for (const std::string& name : user.roles) roles.push_back(Value::string(name));
  return Value::map({{"auth_method", Value::string("builtin")},
                     {"description", Value::string(user.description)},
                     {"disabled", Value::boolean(user.suspended)},
                     {"memory_limit", Value::integer(static_cast<int64_t>(call.query.options().memory_budget_bytes))},
                     {"permissions", permissions(levels_of(call, user))},
                     {"roles", Value::list(std::move(roles))}});
}

Value role_info(const ProcedureCall& call, const RoleRecord& role) {
  Levels levels;
  add_levels(call, role, &levels);
  return Value::map({{"description", Value::string(role.description)},
                     {"disabled", Value::boolean(role.disabled)},
                     {"field_permissions", Value()},
                     {"permissions", permissions(levels)}});
}

std::unique_ptr<ProcedureRows> list_users(const ProcedureCall& call) {
  require_privilege(call.query, PrivilegeAction::kShowUser, "SHOW USER");
  std::vector<Row> rows;
  for (const auto& [name, user] : graph::all_users(call.query.view()))
    rows.push_back({Value::string(name), user_info(call, user)});
  return make_rows(std::move(rows));
}

UserRecord user_to_show(const ProcedureCall& call) {
  const std::string name = string_at(call, 0);
  if (name != call.caller.user) require_privilege(call.query, PrivilegeAction::kShowUser, "SHOW USER");
  return known_user(call, name);
}

std::unique_ptr<ProcedureRows> get_user(const ProcedureCall& call) {
  return make_rows({{user_info(call, user_to_show(call))}});
}

// {graph: level}. Outside TuGraph's dialect the map also has the entries of getUserInfo.
std::unique_ptr<ProcedureRows> get_user_permissions(const ProcedureCall& call) {
  const UserRecord user = user_to_show(call);
  Map entries = permissions(levels_of(call, user)).as_map();
  if (dialect_of(call) != Dialect::kTuGraph) {
    const Value info = user_info(call, user);
    std::erase_if(entries, [&](const auto& entry) { return info.find(entry.first) != nullptr; });
    entries.insert(entries.end(), info.as_map().begin(), info.as_map().end());
  }
  return make_rows({{Value::map(std::move(entries))}});
}

std::unique_ptr<ProcedureRows> list_roles(const ProcedureCall& call) {
  require_privilege(call.query, PrivilegeAction::kShowRole, "SHOW ROLE");
  std::vector<Row> rows;
  for (const auto& [name, role] : graph::all_roles(call.query.view()))
    rows.push_back({Value::string(name), role_info(call, role)});
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> get_role(const ProcedureCall& call) {
  require_privilege(call.query, PrivilegeAction::kShowRole, "SHOW ROLE");
  return make_rows({{role_info(call, known_role(call, string_at(call, 0)))}});
}

void describe_user(const ProcedureCall& call, const std::string& name, std::string description) {
  if (name != call.caller.user) require_privilege(call.query, PrivilegeAction::kAlterUser, "ALTER USER");
  UserRecord user = known_user(call, name);
  user.description = std::move(description);
  AccessEditor(call.query).put_user(name, user);
}

template <class Change>
void change_role(const ProcedureCall& call, Change&& change) {
  require_privilege(call.query, PrivilegeAction::kRoleManagement, "ROLE MANAGEMENT");
  const std::string name = string_at(call, 0);
  RoleRecord role = known_role(call, name);
  change(role);
  AccessEditor(call.query).put_role(name, role);
}

void set_roles(const ProcedureCall& call) {
  AccessEditor editor(call.query);
  const std::string name = string_at(call, 0);
  const std::vector<std::string> wanted = strings_at(call, 1);
  for (const std::string& role : known_user(call, name).roles) {
    call.query.check();
    if (std::find(wanted.begin(), wanted.end(), role) == wanted.end()) editor.revoke_role(role, name);
  }
  for (const std::string& role : wanted) editor.grant_role(role, name);
}

class SecurityAdder {
 public:
  explicit SecurityAdder(ProcedureRegistry& registry) : registry_(registry) {}

  void reads(std::string name, std::vector<ProcedureInput> inputs, std::vector<ProcedureOutput> outputs,
             std::string description, ProcedureFunction call) {
    registry_.add_reading(std::move(name), std::move(inputs), std::move(outputs), std::move(description),
                          std::move(call), {Effect::kReadsRecords});
  }
  void changes(std::string name, std::vector<ProcedureInput> inputs, std::string description,
               std::function<void(const ProcedureCall&)> change, Effect effect = Effect::kChangesUsers) {
    ProcedureInfo info;
    info.name = std::move(name);
    info.inputs = std::move(inputs);
    info.mode = ProcedureMode::kWrite;
    info.effects = {effect};
    info.takes_long = true;  // like the commands
    info.description = std::move(description);
    info.call = [change = std::move(change)](const ProcedureCall& call) {
      change_access(call.query, [&] { change(call); });
      return make_rows({});
    };
    registry_.add(std::move(info));
  }

 private:
  ProcedureRegistry& registry_;
};

const ProcedureInput kUser{"user_name", "STRING", {}}, kRole{"role_name", "STRING", {}},
    kDescription{"description", "STRING", {}}, kDisable{"disable", "BOOLEAN", {}}, kRoles{"roles", "LIST<STRING>", {}},
    kAccessLevel{"access_level", "MAP", {}};

void add_user_procedures(SecurityAdder add) {
  add.changes("dbms.security.createUser", {kUser, {"password", "STRING", {}}},
              "Creates a user, and a role of the same name.", create_user);
  add.changes("dbms.security.deleteUser", {kUser}, "Removes a user, and the role of the same name.", delete_user);
  add.changes(
      "dbms.security.changePassword", {{"current_password", "STRING", {}}, {"new_password", "STRING", {}}},
      "Changes the password of the user who calls it.",
      [](const ProcedureCall& call) {
        AccessEditor(call.query).change_own_password(call.arguments[0].as_string(), call.arguments[1].as_string());
      },
      Effect::kChangesOwnPassword);
  add.changes("dbms.security.changeUserPassword", {kUser, {"new_password", "STRING", {}}}, "Changes a user's password.",
              [](const ProcedureCall& call) {
                AccessEditor(call.query).alter_user(string_at(call, 0), {.password = call.arguments[1].as_string()});
              });
  add.changes("dbms.security.disableUser", {kUser, kDisable},
              "Keeps a user from logging in, or lets the user in again.", [](const ProcedureCall& call) {
                AccessEditor(call.query).alter_user(string_at(call, 0), {.suspended = call.arguments[1].as_boolean()});
              });
  add.changes("dbms.security.setUserDesc", {kUser, kDescription}, "Describes a user.",
              [](const ProcedureCall& call) { describe_user(call, string_at(call, 0), description_at(call, 1)); });
  add.changes("dbms.security.setCurrentDesc", {kDescription}, "Describes the user who calls it.",
              [](const ProcedureCall& call) { describe_user(call, call.caller.user, description_at(call, 0)); });
  add.reads("dbms.security.listUsers", {}, {{"user_name", "STRING"}, {"user_info", "MAP"}}, "All users.", list_users);
  add.reads("dbms.security.getUserInfo", {kUser}, {{"user_info", "MAP"}}, "One user.", get_user);
  add.reads("dbms.security.getUserPermissions", {kUser}, {{"user_info", "MAP"}}, "A user's level of access, by graph.",
            get_user_permissions);
  add.reads("dbms.security.showCurrentUser", {}, {{"current_user", "STRING"}}, "The user who calls it.",
            [](const ProcedureCall& call) { return make_rows({{Value::string(call.caller.user)}}); });
}

void add_role_procedures(SecurityAdder add) {
  add.changes("dbms.security.createRole", {kRole, kDescription}, "Creates a role without privileges.",
              [](const ProcedureCall& call) {
                AccessEditor(call.query).create_role(string_at(call, 0));
                change_role(call, [&](RoleRecord& role) { role.description = description_at(call, 1); });
              });
  add.changes("dbms.security.deleteRole", {kRole}, "Removes a role.",
              [](const ProcedureCall& call) { AccessEditor(call.query).drop_role(string_at(call, 0)); });
  add.changes("dbms.security.disableRole", {kRole, kDisable},
              "Takes a role's privileges out of force, or puts them back.", [](const ProcedureCall& call) {
                change_role(call, [&](RoleRecord& role) { role.disabled = call.arguments[1].as_boolean(); });
              });
  add.changes("dbms.security.modRoleDesc", {kRole, kDescription}, "Describes a role.", [](const ProcedureCall& call) {
    change_role(call, [&](RoleRecord& role) { role.description = description_at(call, 1); });
  });
  add.changes("dbms.security.modRoleAccessLevel", {kRole, kAccessLevel},
              "Sets what a role may do with each graph that is named: {default: 'NONE' | 'READ' | 'WRITE' | 'FULL'}.",
              [](const ProcedureCall& call) { set_levels(call, false); });
  add.changes("dbms.security.rebuildRoleAccessLevel", {kRole, kAccessLevel},
              "As modRoleAccessLevel; a graph that is not named gets NONE.",
              [](const ProcedureCall& call) { set_levels(call, true); });
  add.changes("dbms.security.addUserRoles", {kUser, kRoles}, "Gives a user roles.", [](const ProcedureCall& call) {
    for (const std::string& role : strings_at(call, 1)) AccessEditor(call.query).grant_role(role, string_at(call, 0));
  });
  add.changes("dbms.security.deleteUserRoles", {kUser, kRoles}, "Takes roles from a user.",
              [](const ProcedureCall& call) {
                for (const std::string& role : strings_at(call, 1))
                  AccessEditor(call.query).revoke_role(role, string_at(call, 0));
              });
  add.changes("dbms.security.rebuildUserRoles", {kUser, kRoles}, "Gives a user these roles and no others.", set_roles);
  add.reads("dbms.security.listRoles", {}, {{"role_name", "STRING"}, {"role_info", "MAP"}}, "All roles.", list_roles);
  add.reads("dbms.security.getRoleInfo", {kRole}, {{"role_info", "MAP"}}, "One role.", get_role);
}

}  // namespace

void add_security_procedures(ProcedureRegistry& registry) {
  add_user_procedures(SecurityAdder(registry));
  add_role_procedures(SecurityAdder(registry));
}

}  // namespace graft::cypher
