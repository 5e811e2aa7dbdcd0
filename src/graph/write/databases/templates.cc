#include "graph/write/databases/templates.h"

#include <algorithm>
#include <set>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "graph/access/kept_graphs.h"
#include "graph/access/owner.h"
#include "graph/history/change_stream.h"
#include "graph/write/stored_progress.h"

namespace graft::graph {
namespace {

// The permanent receipts come last.
std::optional<Receipt> oldest_idempotency_key(const GraphView& view) {
  std::optional<Receipt> oldest = ReceiptReader(view.reader(), view.meta()).next();
  return oldest && oldest->time_ms != Receipt::kPermanent ? oldest : std::nullopt;
}

// Returns the present name of the statement's owner.
Result<std::string> check_owner_in_template(const GraphView& records, const StoredStatement& statement,
                                            const TemplateStart& start) {
  const Owner owner = Owner::of(statement);
  const std::optional<std::string> name = owner.current_name(records);
  if (!name) {
    return Error{ErrorCode::kForbidden, fmt::format("Mend the template '{}' first. {}", start.source,
                                                    check_owner_may_run(statement, nullptr).error().message)};
  }
  if (owner.is(*start.caller) || start.caller->allows(PrivilegeAction::kImpersonate, *name)) return *name;
  return Error{ErrorCode::kForbidden,
               fmt::format("The {} of the template would run with the rights of its owner, so {} needs the privilege "
                           "IMPERSONATE for that user. AS COPY OF makes a database in which jobs are paused.",
                           statement.title(), start.caller->description())};
}

// The user's privileges that hold in `source` without holding everywhere, restated for `target`.
std::vector<Privilege> privileges_for_tenant(const GraphView& records, const UserRecord& user,
                                             const std::string& source, const std::string& target) {
  const std::optional<DatabaseRecord> home =
      find_database(records, user.home_database.empty() ? kDefaultDatabase : std::string_view(user.home_database));
  std::vector<std::string> roles = user.roles;
  roles.emplace_back(kPublicRole);
  std::vector<Privilege> privileges;
  for (const std::string& name : roles) {
    std::optional<RoleRecord> role = find_role(records, name);
    if (!role || role->disabled) continue;
    for (Privilege& privilege : role->privileges) {
      if (privilege.database != source && !(privilege.database == "HOME" && home && home->name == source)) continue;
      privilege.database = target;
      privilege.immutable = false;
      privileges.push_back(std::move(privilege));
    }
  }
  return privileges;
}

// The grants go to a role of the owner alone, because the other members of the owner's roles must not gain a tenant.
// The denials go along, so that a job may do no more than it does in the template.
Status pass_on_grants(GraphMutations& transaction, const std::string& owner, const TemplateStart& start) {
  constexpr size_t kLongestRoleStem = 100;
  const GraphView& records = transaction.view().everything();
  std::optional<UserRecord> user = find_user(records, owner);
  if (!user) return {};
  const std::vector<Privilege> privileges = privileges_for_tenant(records, *user, start.source, start.target);
  if (privileges.empty()) return {};
  if (!std::ranges::all_of(privileges, &Privilege::deny) && !snapshots_of(records, records.database()).empty()) {
    return Error{ErrorCode::kForbidden,
                 fmt::format("The owners of the template's jobs and triggers would get to read the snapshots of '{}'. "
                             "Drop those snapshots, or that database, first.",
                             start.target)};
  }

  const std::string description = fmt::format("What {} may do in the databases that were made from templates.", owner);
  std::string stem = fmt::format("template_owner_{}", owner).substr(0, kLongestRoleStem);
  std::ranges::replace_if(stem, [](char c) { return !absl::ascii_isalnum(static_cast<unsigned char>(c)); }, '_');
  for (int number = 1;; ++number) {
    const std::string name = number == 1 ? stem : fmt::format("{}_{}", stem, number);
    std::optional<RoleRecord> role = find_role(records, name);
    const bool is_new = !role, is_member = std::ranges::contains(user->roles, name);
    if (is_new) role = RoleRecord{.description = description};
    else if (!is_member || role->disabled || role->description != description) continue;
    for (const Privilege& privilege : privileges) {
      if (!std::ranges::contains(role->privileges, privilege)) role->privileges.push_back(privilege);
    }
    const std::string record = encode_role(*role);
    if (role->privileges.size() > kMaxPrivileges || record.size() > kMaxPrivilegeBytes) {
      if (!is_new) continue;
      return Error{ErrorCode::kArgument, fmt::format("The privileges of '{}' in the template exceed the limits of one "
                                                     "role. Give the jobs and triggers to a user with fewer.",
                                                     owner)};
    }
    transaction.set_system_record(role_key(name), record);
    if (is_member) return {};
    user->roles.insert(std::ranges::lower_bound(user->roles, name), name);
    transaction.set_system_record(user_key(owner), encode_user(*user));
    return {};
  }
}

}  // namespace

TemplateState TemplateState::of(const GraphView& source) {
  return {database_incarnation(source), oldest_idempotency_key(source).has_value()};
}

bool drop_idempotency_keys(GraphMutations& transaction) {
  constexpr size_t kKeysPerStep = 1024;
  for (size_t dropped = 0; const std::optional<Receipt> key = oldest_idempotency_key(transaction.view()); ++dropped) {
    if (dropped == kKeysPerStep) return true;
    transaction.drop_receipt(key->id);
  }
  return false;
}

Status start_stored_statements(GraphMutations& transaction, const TemplateStart& start) {
  const GraphView& view = transaction.view();
  const CatalogData::StoredStatements statements = view.catalog_data().stored_statements();
  std::set<std::string> owners;
  for (const StoredStatementPtr& statement : statements) {
    if (statement->occasion == StoredStatement::Occasion::kCall) continue;
    if (statement->kind == StoredStatement::Kind::kJob && !statement->is_endless_job()) {
      transaction.drop_stored_statement(statement);
      continue;
    }
    const bool is_paused =
        statement->runs_in_background() && read_progress(view, *statement).incarnation != start.state.incarnation;
    StoredProgress progress{.incarnation = is_paused ? 0 : database_incarnation(view)};
    if (statement->occasion == StoredStatement::Occasion::kAfterCommit) progress.cursor = current_cursor(view).text();
    if (statement->occasion == StoredStatement::Occasion::kOnSchedule && !is_paused) {
      GRAFT_TRY_ASSIGN(progress.due_ms, start.first_time_ms(statement->job().schedule));
    }
    GRAFT_TRY(write_progress(transaction, *statement, progress));
    if (is_paused || statement->state != StoredStatement::State::kActive || start.caller == nullptr) continue;
    GRAFT_TRY_ASSIGN(std::string owner, check_owner_in_template(view.everything(), *statement, start));
    owners.insert(std::move(owner));
  }
  for (const std::string& owner : owners) GRAFT_TRY(pass_on_grants(transaction, owner, start));
  return {};
}

}  // namespace graft::graph
