#include "graph/access/access_records.h"

#include <algorithm>

#include "base/codec.h"

namespace graft::graph {
namespace {

using enum PrivilegeAction;

constexpr std::string_view kUserPrefix = "user/", kRolePrefix = "role/";
constexpr uint8_t kAdminOrNot = 1;  // the first form of a user: administrator or not, and the password
constexpr uint8_t kWithRoles = 2;
constexpr uint8_t kWithIdentity = 3;
constexpr uint8_t kRoleForm = 1;
constexpr uint8_t kChangeRequired = 1, kSuspended = 2;
constexpr uint8_t kDropped = 1, kDisabled = 2;

Privilege on_graph(PrivilegeAction action, EntityKind kind) { return {.action = action, .kind = kind}; }
Privilege on_database(PrivilegeAction action) { return {.action = action}; }
Privilege on_dbms(PrivilegeAction action) { return {.action = action, .database = ""}; }

std::vector<Privilege> public_privileges() {
  return {
      {.action = kAccess, .database = "HOME"}, on_dbms(kExecuteProcedure), on_dbms(kExecuteFunction), on_dbms(kLoad)};
}

// Each of Neo4j's roles extends the privileges of the previous one.
std::vector<Privilege> built_in_privileges(std::string_view role) {
  if (role == kPublicRole) return public_privileges();
  std::vector<Privilege> out = {on_database(kAccess), on_graph(kMatch, EntityKind::kNode),
                                on_graph(kMatch, EntityKind::kRelationship), on_database(kShowConstraint),
                                on_database(kShowIndex)};
  if (role == "reader") return out;
  for (EntityKind kind : {EntityKind::kNode, EntityKind::kRelationship}) out.push_back(on_graph(kWrite, kind));
  if (role == "editor") return out;
  out.push_back(on_database(kNameManagement));
  if (role == "publisher") return out;
  for (PrivilegeAction action : {kConstraintManagement, kIndexManagement}) out.push_back(on_database(action));
  if (role == "architect") return out;
  for (PrivilegeAction action : {kStart, kStop, kTransactionManagement}) out.push_back(on_database(action));
  for (PrivilegeAction action : {kAllOnDbms, kLoad}) out.push_back(on_dbms(action));
  return out;
}

constexpr std::string_view kBuiltInRoles[] = {kPublicRole, "reader", "editor", "publisher", "architect", kAdminRole};

// Nothing: malformed. *dropped: a built-in role is gone.
std::optional<RoleRecord> decode_role(std::string_view record, bool* dropped) {
  ByteReader reader(record);
  const uint8_t form = reader.u8(), flags = reader.u8();
  RoleRecord role;
  role.description = reader.bytes();
  *dropped = (flags & kDropped) != 0;
  role.disabled = (flags & kDisabled) != 0;
  for (uint64_t left = reader.varint(); left > 0 && reader.ok(); --left)
    role.privileges.push_back(decode_privilege(&reader));
  if (!reader.ok() || !reader.done() || form != kRoleForm) return std::nullopt;
  return role;
}

std::string encode_role(const RoleRecord& role, uint8_t flags) {
  std::string out;
  ByteWriter writer(&out);
  writer.u8(kRoleForm);
  writer.u8(flags);
  writer.bytes(role.description);
  writer.varint(role.privileges.size());
  for (const Privilege& privilege : role.privileges) encode_privilege(privilege, &writer);
  return out;
}

}  // namespace

// ---- users

std::string user_key(std::string_view name) { return std::string(kUserPrefix) + std::string(name); }

std::string encode_user(const UserRecord& user) {
  std::string out;
  ByteWriter writer(&out);
  const UserRecord plain{.password_hash = user.password_hash, .roles = {std::string(kAdminRole)}};
  if (user == plain) {
    writer.u8(kAdminOrNot);
    writer.u8(1);
    writer.bytes(user.password_hash);
    return out;
  }
  writer.u8(user.identity.empty() ? kWithRoles : kWithIdentity);
  writer.u8(
      static_cast<uint8_t>((user.password_change_required ? kChangeRequired : 0) | (user.suspended ? kSuspended : 0)));
  writer.bytes(user.password_hash);
  writer.bytes(user.home_database);
  writer.bytes(user.description);
  writer.varint(user.roles.size());
  for (const std::string& role : user.roles) writer.bytes(role);
  if (user.identity.empty()) return out;
  writer.bytes(user.identity);
  writer.varint(user.former_names.size());
  for (const std::string& name : user.former_names) writer.bytes(name);
  return out;
}

std::optional<UserRecord> decode_user(std::string_view record) {
  ByteReader reader(record);
  const uint8_t form = reader.u8(), flags = reader.u8();
  UserRecord user;
  user.password_hash = reader.bytes();
  if (form == kAdminOrNot) {
    if (flags == 1) user.roles.emplace_back(kAdminRole);
  } else {
    user.password_change_required = (flags & kChangeRequired) != 0;
    user.suspended = (flags & kSuspended) != 0;
    user.home_database = reader.bytes();
    user.description = reader.bytes();
    for (uint64_t left = reader.varint(); left > 0 && reader.ok(); --left) user.roles.emplace_back(reader.bytes());
  }
  if (form == kWithIdentity) {
    user.identity = reader.bytes();
    for (uint64_t left = reader.varint(); left > 0 && reader.ok(); --left)
      user.former_names.emplace_back(reader.bytes());
  }
  if (!reader.ok() || !reader.done() || form > kWithIdentity) return std::nullopt;
  return user;
}

std::optional<UserRecord> find_user(const GraphView& view, std::string_view name) {
  return decode_user(view.system_record(user_key(name)));
}

std::map<std::string, UserRecord> all_users(const GraphView& view) {
  std::map<std::string, UserRecord> out;
  for (const auto& [key, record] : view.system_records(kUserPrefix)) {
    if (std::optional<UserRecord> user = decode_user(record))
      out.emplace(key.substr(kUserPrefix.size()), std::move(*user));
  }
  return out;
}

std::optional<std::string> user_with_identity(const GraphView& view, std::string_view identity) {
  for (const auto& [name, user] : all_users(view)) {
    if (user_identity(name, user) == identity) return name;
  }
  return std::nullopt;
}

// ---- roles

std::string role_key(std::string_view name) { return std::string(kRolePrefix) + std::string(name); }

std::string encode_role(const RoleRecord& role) { return encode_role(role, role.disabled ? kDisabled : 0); }
std::string dropped_role() { return encode_role({}, kDropped); }

bool is_built_in_role(std::string_view name) {
  return std::find(std::begin(kBuiltInRoles), std::end(kBuiltInRoles), name) != std::end(kBuiltInRoles);
}

std::optional<RoleRecord> find_role(const GraphView& view, std::string_view name) {
  const std::string record = view.system_record(role_key(name));
  if (record.empty()) {
    if (!is_built_in_role(name)) return std::nullopt;
    return RoleRecord{.privileges = built_in_privileges(name)};
  }
  bool dropped = false;
  std::optional<RoleRecord> role = decode_role(record, &dropped);
  return dropped ? std::nullopt : role;
}

std::map<std::string, RoleRecord> all_roles(const GraphView& view) {
  std::map<std::string, RoleRecord> out;
  for (std::string_view name : kBuiltInRoles) {
    if (std::optional<RoleRecord> role = find_role(view, name)) out.emplace(name, std::move(*role));
  }
  for (const auto& [key, record] : view.system_records(kRolePrefix)) {
    bool dropped = false;
    std::optional<RoleRecord> role = decode_role(record, &dropped);
    if (role && !dropped) out.insert_or_assign(key.substr(kRolePrefix.size()), std::move(*role));
  }
  return out;
}

// The records of databases leave the low half of the sum alone: see system_item.
Sum128 access_version(const GraphView& view) { return {view.system_sum().low, 0}; }

}  // namespace graft::graph
