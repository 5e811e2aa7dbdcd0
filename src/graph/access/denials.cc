#include "graph/access/denials.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "graph/access/access_records.h"
#include "graph/access/database_records.h"
#include "graph/access/kept_graphs.h"

namespace graft::graph {
namespace {

// The roles of the users who are at home in the database, or with `in_composite`, in a composite database that stands
// for it. Any role may be that of a user from an identity provider, whose home is `default`.
std::set<std::string> roles_at_home_in(const GraphView& records, const std::string& database, bool in_composite) {
  std::set<std::string> roles;
  if (database == kDefaultDatabase && !in_composite) {
    for (const auto& [name, role] : all_roles(records)) roles.insert(name);
    return roles;
  }
  for (const auto& [name, user] : all_users(records)) {
    const std::optional<DatabaseRecord> home =
        find_database(records, user.home_database.empty() ? kDefaultDatabase : std::string_view(user.home_database));
    if (!home) continue;
    if (in_composite ? !std::ranges::contains(constituents_of(records, home->name), database) : home->name != database)
      continue;
    roles.insert(user.roles.begin(), user.roles.end());
    roles.emplace(kPublicRole);
  }
  return roles;
}

std::string without_database(Privilege privilege) {
  privilege.database.clear();
  std::string bytes;
  ByteWriter out(&bytes);
  encode_privilege(privilege, &out);
  return bytes;
}

Denials hiding_parts_of(Denials denials) {
  using enum PrivilegeAction;
  Denials hiding;
  for (Denial& denial : denials) {
    PrivilegeAction& action = denial.privilege.action;
    if (action == kAllOnDatabase) action = kAccess;
    if (action == kAllOnGraph || action == kMerge) action = kMatch;
    if (action == kAccess || covers(kMatch, action)) hiding.push_back(std::move(denial));
  }
  return hiding;
}

}  // namespace

bool needs_graph(PrivilegeAction action) {
  using enum PrivilegeAction;
  return action != kAccess && action != kAllOnDatabase && action != kStart && action != kStop &&
         !covers(kTransactionManagement, action);
}

std::vector<std::string> constituents_of(const GraphView& records, const std::string& home) {
  std::vector<std::string> names;
  if (const std::optional<DatabaseRecord> database = find_database(records, home); database && database->composite)
    for (const auto& [alias, target] : aliases_within(records, database->name)) names.push_back(target);
  return names;
}

Denials denials_of(const GraphView& records, const std::string& database) {
  Denials denials;
  std::optional<std::set<std::string>> at_home, in_composite;  // these read all users, so only on demand
  for (const auto& [name, role] : all_roles(records)) {
    for (const Privilege& privilege : role.privileges) {
      if (!privilege.deny) continue;
      bool applies = privilege.database == database;
      if (privilege.database == "HOME") {
        if (!at_home) at_home = roles_at_home_in(records, database, false);
        if (!in_composite) in_composite = roles_at_home_in(records, database, true);
        applies = at_home->contains(name) || (needs_graph(privilege.action) && in_composite->contains(name));
      }
      if (applies) denials.push_back({name, privilege});
    }
  }
  return denials;
}

Denials denials_for_copy(const GraphView& records, const std::string& database) {
  return hiding_parts_of(denials_of(records, database));
}

Denials denials_for_copy_of_dropped(const GraphView& records, const std::string& database) {
  const std::vector<KeptGraph> dropped = dropped_databases(records, database);
  if (dropped.empty()) return {};
  return hiding_parts_of(
      decode_denials(records.system_record(kept_denials_key(dropped.back().number))).value_or(Denials()));
}

Status inherit_denials(const GraphView& records, const Denials& denials, const std::string& source,
                       const std::string& target,
                       absl::FunctionRef<void(std::string_view key, std::string_view value)> set) {
  std::map<std::string, std::vector<Privilege>> by_role;
  for (const auto& [role, privilege] : denials) {
    // A denial ON HOME still applies if the name stays.
    if (privilege.database != "HOME" || source != target) by_role[role].push_back(privilege);
  }
  for (auto& [name, privileges] : by_role) {
    std::optional<RoleRecord> role = find_role(records, name);
    if (!role) continue;
    std::set<std::string> present;
    for (const Privilege& privilege : role->privileges) {
      if (privilege.database == target || privilege.database == "*") present.insert(without_database(privilege));
    }
    const size_t before = role->privileges.size();
    for (Privilege& privilege : privileges) {
      privilege.database = target;
      if (present.insert(without_database(privilege)).second) role->privileges.push_back(privilege);
    }
    if (role->privileges.size() == before) continue;
    const std::string record = encode_role(*role);
    if (role->privileges.size() > kMaxPrivileges || record.size() > kMaxPrivilegeBytes) {
      return Error{ErrorCode::kArgument,
                   fmt::format("The database '{}' has to inherit the denials of the role '{}', which would then have "
                               "more than {} privileges or {} MiB. Deny with * in place of the database's name.",
                               target, name, kMaxPrivileges, kMaxPrivilegeBytes >> 20)};
    }
    set(role_key(name), record);
  }
  return {};
}

std::set<std::string> possible_names_of_role(const GraphView& records, std::string role) {
  std::set<std::string> names;
  while (!role.empty() && names.insert(role).second)
    role = records.system_record(std::string(kRenamedRolePrefix) + role);
  return names;
}

std::string kept_denials_key(DatabaseNo root) { return fmt::format("{}{}", kKeptDenialsPrefix, root); }

std::string encode_denials(const Denials& denials) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const auto& [role, privilege] : denials) {
    out.bytes(role);
    encode_privilege(privilege, &out);
  }
  return bytes;
}

std::optional<Denials> decode_denials(std::string_view encoded) {
  Denials denials;
  for (ByteReader in(encoded); !in.done();) {
    const Denial& denial = denials.emplace_back(Denial{std::string(in.bytes()), decode_privilege(&in)});
    if (!in.ok() || !denial.privilege.deny) return std::nullopt;
    const PrivilegeScope scope = info_of(denial.privilege.action).scope;
    if (scope != PrivilegeScope::kGraph && scope != PrivilegeScope::kDatabase) return std::nullopt;
  }
  return denials;
}

}  // namespace graft::graph
