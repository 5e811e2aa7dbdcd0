#pragma once

// One user's rights in one database, compiled from the privileges of the user's roles in one version. Immutable. An
// action is allowed if a privilege grants it and none denies it.

#include <atomic>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "base/checksum.h"
#include "base/result.h"
#include "graph/access/access_records.h"
#include "graph/access/database_records.h"
#include "graph/read/access_rule.h"
#include "graph/read/read_access.h"

namespace graft::graph {

class AccessRights {
 public:
  // Reads the rights from `view`. A missing or suspended user has no roles and no rights.
  // database: its name, not an alias; it need not exist.
  // given_roles: those of a user from an identity provider, who has no record; null for all others.
  AccessRights(const GraphView& view, std::string user, std::string_view database = kDefaultDatabase,
               const std::vector<std::string>* given_roles = nullptr);
  // The same user's rights in another database.
  AccessRights(const AccessRights& elsewhere, std::string_view database);

  // Whether they still hold in `view`.
  bool hold_in(const GraphView& view) const;

  const std::string& user() const { return user_; }
  const std::string& identity() const { return identity_; }         // see user_identity(); empty for a missing user
  const std::vector<std::string>& roles() const { return roles_; }  // sorted
  const std::string& database() const { return database_; }
  const std::string& home_database() const { return home_; }  // its own name, if it exists
  // Neither missing nor suspended.
  bool is_active() const { return active_; }
  bool is_external() const { return external_; }  // made with given_roles
  bool password_change_required() const { return password_change_required_; }

  // Everything is allowed: no checks are needed.
  bool unlimited() const { return unlimited_; }
  // Is granted what the role admin is, whatever is denied.
  bool is_administrator() const;
  bool administers_database() const {
    return unlimited_ || is_administrator() || allows(PrivilegeAction::kAllOnDatabase);
  }
  // An administrator from whom no denial hides data, users or roles, in any database.
  bool may_read_everything() const;
  bool is_denied_writes_in(std::string_view database) const;  // any change of nodes or relationships
  // The part of the graph visible to the user; null: all of it.
  const std::shared_ptr<const ReadAccess>& read_access() const { return read_access_; }

  // An action on the database or the DBMS. name: whose transactions, which procedure or function.
  bool allows(PrivilegeAction action, std::string_view name = {}) const;
  // The same in any database.
  bool allows_in(std::string_view database, PrivilegeAction action, std::string_view name = {}) const;
  bool is_denied(PrivilegeAction action, std::string_view name) const;
  bool is_granted_for_some(PrivilegeAction action) const;  // for at least one name, whatever is denied
  bool may_write_anything() const;
  // Whether the user may know that this database exists, or that it does not.
  bool may_know_of(std::string_view database) const;
  // An admin procedure has to be allowed as such, or by its name with elevated privileges.
  bool allows_procedure(std::string_view name, bool admin) const;

  // Graph changes. Errors: kForbidden, with Neo4j's messages. names: the labels, or the type.
  using Names = std::span<const std::string_view>;
  Status check_create(EntityKind kind, Names names) const;
  Status check_delete(EntityKind kind, Names names) const;
  Status check_delete_all() const;
  Status check_set_property(EntityKind kind, Names names, std::string_view key) const;
  Status check_label(std::string_view label, bool add) const;
  Status check_schema(PrivilegeAction action) const;    // kCreateIndex ... kDropConstraint
  Status check_new_name(PrivilegeAction action) const;  // kCreateLabel, kCreateType, kCreatePropertyKey
  Status check_access() const;                          // to the database at all
  // Past states, snapshots and undo.
  Status check_history() const;

  // "user 'joe' with roles [PUBLIC, reader]"
  std::string description() const;

 private:
  std::vector<Privilege> read_roles(const GraphView& view, const UserRecord& user);
  void choose_privileges();
  bool concerns(const Privilege& privilege, std::string_view database) const;
  std::string on_graph(std::string_view what, std::string_view verdict) const;
  bool has_denial(absl::FunctionRef<bool(const Privilege&)> is_meant) const;  // in any database
  bool allows_element(PrivilegeAction action, EntityKind kind, Names names) const;

  const std::string user_, database_;
  std::string given_home_ = std::string(kDefaultDatabase);  // may be an alias
  std::string home_, identity_;
  const Sum128 version_;
  mutable std::atomic<uint64_t> home_version_;  // the last database_version in which given_home_ stood for home_
  std::vector<std::string> roles_;
  std::shared_ptr<const std::vector<Privilege>> in_all_databases_;
  std::vector<Privilege> privileges_;  // those that concern the database or the DBMS
  const bool external_;
  bool active_ = false, password_change_required_ = false, unlimited_ = false;
  std::shared_ptr<const ReadAccess> read_access_;
};

// The read rules implied by these privileges.
AccessRules read_rules(std::span<const Privilege> privileges);

}  // namespace graft::graph
