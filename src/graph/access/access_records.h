#pragma once

// Users and roles in the replicated state: one system record each. A change takes effect on a member as soon as
// it has applied it.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/checksum.h"
#include "graph/access/privilege.h"
#include "graph/read/view.h"

namespace graft::graph {

inline constexpr std::string_view kPublicRole = "PUBLIC";  // every user has it; it is in no record
inline constexpr std::string_view kAdminRole = "admin";

struct UserRecord {
  std::string password_hash;  // argon2id, in its own text form with salt and costs
  bool password_change_required = false;
  bool suspended = false;
  std::string home_database;              // empty: the default one
  std::string description;                // TuGraph's
  std::vector<std::string> roles;         // sorted; without PUBLIC
  std::string identity;                   // see user_identity(); empty if the name serves as the identity
  std::vector<std::string> former_names;  // distinct; the history knows the author of a commit only by name
  bool operator==(const UserRecord&) const = default;
};

// Identifies the owner of stored things. From format 6 on, the identity survives RENAME USER, and no
// later user gets the same identity. A user who is older than that format is identified by the name of that time, and
// so is a user from an identity provider.
inline std::string user_identity(const std::string& name, const UserRecord& user) {
  return user.identity.empty() ? name : user.identity;
}
// Returns the present name, or nullopt if no user record has this identity. Reads all users.
std::optional<std::string> user_with_identity(const GraphView& view, std::string_view identity);

std::string user_key(std::string_view name);  // of the system record
// In the oldest form that can hold it. Older programs refuse the logins of users whose records they cannot read.
std::string encode_user(const UserRecord& user);
std::optional<UserRecord> decode_user(std::string_view record);  // nothing: absent or malformed
std::optional<UserRecord> find_user(const GraphView& view, std::string_view name);
std::map<std::string, UserRecord> all_users(const GraphView& view);

struct RoleRecord {
  std::string description;            // TuGraph's
  bool disabled = false;              // TuGraph's: its privileges do not count
  std::vector<Privilege> privileges;  // no two are equal
  bool operator==(const RoleRecord&) const = default;
};

// The built-in roles have no record until they are changed.
std::string role_key(std::string_view name);
std::string encode_role(const RoleRecord& role);
std::string dropped_role();  // the record of a built-in role that was dropped
std::optional<RoleRecord> find_role(const GraphView& view, std::string_view name);
std::map<std::string, RoleRecord> all_roles(const GraphView& view);
bool is_built_in_role(std::string_view name);

// Changes with every change of a user or role, and seldom otherwise. Takes next to no time.
Sum128 access_version(const GraphView& view);

}  // namespace graft::graph
