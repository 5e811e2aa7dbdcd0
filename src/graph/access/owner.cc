#include "graph/access/owner.h"

#include <fmt/format.h>

namespace graft::graph {

Owner Owner::of(const AccessRights* rights, const std::string& user) {
  Owner owner{rights == nullptr ? user : rights->identity(), user};
  if (rights != nullptr && rights->is_external()) owner.token_roles = rights->roles();
  return owner;
}

std::optional<std::string> Owner::current_name(const GraphView& records) const {
  if (token_roles) return name;
  const std::optional<UserRecord> user = find_user(records, name);
  return user && user_identity(name, *user) == identity ? name : user_with_identity(records, identity);
}

std::shared_ptr<const AccessRights> Owner::current_rights(const GraphView& records, std::string_view database) const {
  const std::optional<std::string> user = current_name(records);
  if (!user) return nullptr;
  return std::make_shared<const AccessRights>(records, *user, database, token_roles ? &*token_roles : nullptr);
}

bool Owner::is_open_to(const AccessRights& user, PrivilegeAction action, std::string_view database,
                       const GraphView& records) const {
  if (is(user) || user.unlimited()) return true;
  const GraphView all = records.everything().unrecorded();
  if (const std::optional<std::string> present = current_name(all)) return user.allows_in(database, action, *present);
  // A privilege for the name of a dropped owner may be meant for a namesake.
  return user.allows_in(database, action, name) && (!find_user(all, name) || user.allows_in(database, action));
}

Status check_owner_may_run(const StoredStatement& statement, const AccessRights* rights) {
  const bool is_trigger = statement.kind == StoredStatement::Kind::kTrigger;
  const auto refuse = [&](std::string_view cause, std::string_view remedy = "Restore that user's rights, or choose") {
    return Error{ErrorCode::kUnauthorized,
                 fmt::format("The owner of the {} {}. {} another owner with apoc.{}.setOwner(name, user).",
                             statement.title(), cause, remedy, is_trigger ? "trigger" : "periodic")};
  };
  if (rights == nullptr) return refuse("has been dropped or replaced, or is a user of another cluster", "Choose");
  if (!rights->is_active()) return refuse("is suspended");
  if (!rights->unlimited() && !rights->check_access().ok()) return refuse("has no access to the database");
  if (is_trigger && (rights->read_access() != nullptr || !rights->administers_database()))
    return refuse("has to administer the database and to read its whole graph");
  return {};
}

}  // namespace graft::graph
