#pragma once

// The user to whom something belongs that outlives a statement: a projection, an export, a trigger, a job, an
// idempotency key, a connection, a transaction or statistics. A renamed user stays the owner, and a later user of the
// same name does not become the owner.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "graph/access/access_rights.h"
#include "graph/catalog/stored_statement.h"

namespace graft::graph {

struct Owner {
  std::string identity;  // see user_identity()
  std::string name;      // at the time when the user became the owner
  // A user of single sign-on has no record, so the roles of the token stand for one.
  std::optional<std::vector<std::string>> token_roles = std::nullopt;

  // `rights` is null if the server has no authentication. The name then serves as the identity.
  static Owner of(const AccessRights* rights, const std::string& user);
  static Owner of(const StoredStatement& statement) { return {statement.owner_identity, statement.owner_name}; }

  bool is(const AccessRights& user) const { return !identity.empty() && identity == user.identity(); }
  // Both return nothing if the user has been dropped. They read all users only if the name has changed hands.
  std::optional<std::string> current_name(const GraphView& records) const;
  std::shared_ptr<const AccessRights> current_rights(const GraphView& records, std::string_view database) const;
  // Whether `user` is the owner, or has a privilege such as SHOW TRANSACTION for the owner's present name.
  bool is_open_to(const AccessRights& user, PrivilegeAction action, std::string_view database,
                  const GraphView& records) const;
};

// Fails with kUnauthorized if a trigger or job cannot run with these rights of its owner, which are null for a dropped
// user. The message names the remedy.
Status check_owner_may_run(const StoredStatement& statement, const AccessRights* rights);

}  // namespace graft::graph
