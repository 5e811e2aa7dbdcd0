#include "server/statement/database_choice.h"

#include "base/error_detail.h"
#include "graph/access/kept_graphs.h"
#include "graph/access/owner.h"
#include "server/auth/users.h"
#include "server/statement/refusals.h"
#include "server/statement/statement.h"

namespace graft::server {
namespace {

// All causes give the same error, so that the error does not reveal which users exist.
Status check_impersonation(const graph::GraphView& newest, const StatementSetting& setting) {
  const auto own = setting.services->rights->of(setting.impersonator, setting.external.get(), newest);
  if (own->password_change_required()) return password_expired_error();
  if (own->allows(graph::PrivilegeAction::kImpersonate, setting.user)) {
    const std::optional<graph::UserRecord> user = graph::find_user(newest, setting.user);
    if (user && !user->suspended) return {};
  }
  return Error{ErrorCode::kForbidden, "Cannot impersonate user '" + setting.user +
                                          "'. That user must exist and be active, and " + own->description() +
                                          " needs the privilege IMPERSONATE."};
}

// Rights are looked up by user name. The password stamp detects that the name now belongs to a different login.
Status take_rights(const graph::GraphView& newest, const std::string& database, StatementSetting* setting) {
  // An impersonating session starts with the authenticated user's rights, which are replaced here.
  const bool hold = setting->rights->hold_in(newest) && setting->rights->user() == setting->user;
  if (!hold && setting->password_stamp != 0) {
    const uint64_t now = password_stamp(newest.system_record(graph::user_key(setting->authenticated_user())));
    if (now != 0 && now != setting->password_stamp) return login_expired_error();
  }
  if (!hold && setting->is_stored) {
    std::optional<std::string> name = graph::Owner::of(setting->rights.get(), setting->user).current_name(newest);
    if (!name) return Error{ErrorCode::kUnauthorized, "The job's owner was dropped or replaced during the run."};
    setting->user = *std::move(name);
  }
  if (!hold && !setting->impersonator.empty()) GRAFT_TRY(check_impersonation(newest, *setting));
  if (!hold || setting->rights->database() != database) setting->rights = setting->rights_in(database, newest);
  if (setting->is_stored && !setting->rights->is_active())
    return Error{ErrorCode::kUnauthorized, "The job's owner was suspended during the run."};
  return {};
}

Status renew_database(const graph::GraphView& newest, StatementSetting* setting) {
  if (setting->database->system) return {};
  std::optional<graph::DatabaseRecord> record = graph::database_by_number(newest, setting->database->number());
  if (!record || record->undrops != setting->database->record.undrops)
    return lost_database_error(newest, setting->database->record.name);
  if (*record == setting->database->record) return {};
  auto renewed = std::make_shared<DatabaseChoice>(*setting->database);
  renewed->record = std::move(*record);
  setting->database = std::move(renewed);
  return {};
}

// Returns the same error as for a forbidden database, unless the user may learn that the database does not exist.
Error refuse_unknown(const graph::GraphView& newest, std::string_view name, const StatementSetting& setting) {
  if (setting.rights == nullptr || setting.rights->may_know_of(name)) return graph::no_such_database(name);
  const Status allowed = graph::AccessRights(newest, setting.user, name,
                                             setting.rights->is_external() ? &setting.external->roles : nullptr)
                             .check_access();
  // may_know_of() and check_access() can disagree if pages are damaged.
  return allowed.ok() ? graph::no_such_database(name) : allowed.error();
}

}  // namespace

const std::shared_ptr<const DatabaseChoice>& DatabaseChoice::first() {
  static const auto choice = std::make_shared<const DatabaseChoice>();
  return choice;
}

Status choose_database(const graph::GraphView& newest, std::string_view name, StatementSetting* setting) {
  if (setting->rights != nullptr) GRAFT_TRY(take_rights(newest, setting->rights->database(), setting));
  const std::string_view moment = cypher::split_moment(name).moment;
  name = cypher::split_moment(name).name;
  const bool home = name.empty();
  if (home) name = setting->rights == nullptr ? graph::kDefaultDatabase : setting->rights->home_database();
  auto choice = std::make_shared<DatabaseChoice>();
  if (const std::optional<graph::DatabaseRecord> composite = graph::composite_around(newest, name)) {
    if (setting->rights != nullptr) GRAFT_TRY(setting->rights_in(composite->name, newest)->check_access());
    GRAFT_TRY(graph::check_online(*composite));
    choice->composite = composite->name;
  }
  if (graph::is_system_database(name)) {
    choice->system = true;
  } else if (std::optional<graph::DatabaseRecord> record = graph::find_database(newest, name)) {
    choice->record = std::move(*record);
    if (choice->record.composite) choice->composite = choice->record.name;
  } else if (home) {
    choice->system = true;
    choice->homeless = graph::no_such_database(name);
  } else {
    return refuse_unknown(newest, name, *setting);
  }
  setting->database = choice;
  // Check rights first, so that no other error reveals that the database exists.
  GRAFT_TRY(renew_rights(newest, setting));
  if (moment.empty()) return {};
  if (choice->system)
    return choice->homeless.value_or(Error{ErrorCode::kArgument, "The database 'system' has no history."});
  GRAFT_TRY(graph::check_has_graph(choice->record));
  if (setting->rights != nullptr) GRAFT_TRY(setting->rights->check_history());
  if (graph::find_snapshot(newest, choice->number(), moment)) {
    choice->moment = graph::Value::string(moment);
  } else {
    GRAFT_TRY_ASSIGN(choice->moment, cypher::parse_moment(moment));
  }
  choice->moment_text = moment;
  return {};
}

std::string home_database_name(const StatementSetting& setting) {
  return setting.rights == nullptr ? std::string(graph::kDefaultDatabase) : setting.rights->home_database();
}

bool may_be_new(std::string_view name) {
  return !name.empty() && name != graph::kDefaultDatabase && name != graph::kDefaultAlias &&
         !graph::is_system_database(name);
}

bool names_moment(std::string_view name) { return !cypher::split_moment(name).moment.empty(); }

Status renew_rights(const graph::GraphView& newest, StatementSetting* setting) {
  if (setting->rights == nullptr) return {};
  GRAFT_TRY(take_rights(newest, setting->database->record.name, setting));
  const graph::AccessRights& rights = *setting->rights;
  if (rights.unlimited() || (rights.is_active() && setting->database->system)) return {};
  GRAFT_TRY(rights.check_access());
  return setting->database->is_past() ? rights.check_history() : Status();
}

Status renew_setting(StatementSetting* setting) {
  const replication::Replica& replica = setting->services->replica;
  const replication::ReadVersion newest = replica.applied();
  if (!newest.version) return unavailable_error(replica);
  const graph::GraphView view(newest.version);
  GRAFT_TRY(renew_database(view, setting));
  return renew_rights(view, setting);
}

Result<graph::DatabaseNo> snapshot_root(const graph::GraphView& view, const DatabaseChoice& choice) {
  if (const auto snapshot = graph::find_snapshot(view, choice.number(), choice.moment_text)) return snapshot->number;
  return Error{ErrorCode::kArgument, "The snapshot '" + choice.moment_text + "' has been dropped."};
}

Error lost_database_error(const graph::GraphView& newest, std::string_view name) {
  if (!graph::find_database(newest, name)) return graph::dropped_database();
  return {ErrorCode::kUnavailable,
          "The database '" + std::string(name) +
              "' has been replaced. The transaction began in the one that has been dropped.",
          ErrorDetail::kInterrupted};
}

}  // namespace graft::server
