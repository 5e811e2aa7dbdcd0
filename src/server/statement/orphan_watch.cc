#include "server/statement/orphan_watch.h"

#include "env/printable.h"
#include "env/trace_limited.h"
#include "graph/access/owner.h"

namespace graft::server {
namespace {

void read_triggers_of(const graph::GraphView& view, OrphanWatch::Triggers* all) {
  all->erase(view.database());
  for (const graph::StoredStatementPtr& stored : view.catalog_data().stored_statements()) {
    if (stored->kind == graph::StoredStatement::Kind::kTrigger &&
        stored->state != graph::StoredStatement::State::kStopped)
      (*all)[view.database()].push_back(stored);
  }
}

// Snapshots, dropped databases and unfinished copies have triggers too, but run none.
std::optional<std::string> name_of_complete_database(const graph::GraphView& records, graph::DatabaseNo number) {
  const std::optional<graph::DatabaseRecord> database = graph::database_by_number(records, number);
  return database && !database->copying ? std::optional(database->name) : std::nullopt;
}

Status check_not_orphaned(const graph::GraphView& records, const std::string& database,
                          const graph::StoredStatement& trigger) {
  return graph::check_owner_may_run(trigger, graph::Owner::of(trigger).current_rights(records, database).get());
}

bool loses_write_privilege(const graph::GraphView& before, const graph::GraphView& now, const std::string& database,
                           const graph::Owner& owner) {
  using enum graph::PrivilegeAction;
  const auto had = owner.current_rights(before, database), has = owner.current_rights(now, database);
  if (had == nullptr || has == nullptr || has->unlimited()) return false;
  for (const auto action : {kCreateElement, kDeleteElement, kSetLabel, kRemoveLabel, kSetProperty}) {
    if (had->is_granted_for_some(action) && !has->is_granted_for_some(action)) return true;
  }
  return has->is_denied_writes_in(database) && !had->is_denied_writes_in(database);
}

// `why` is kForbidden if the trigger still runs, and fails only where a write needs the lost privilege.
void report_orphan(const StatementSetting& setting, const Statement& statement, const std::string& database,
                   const graph::StoredStatement& trigger, const Error& why) {
  const char* effect = trigger.guards_commits() ? "refuses all writes" : "has a trigger that cannot run";
  if (why.code == ErrorCode::kForbidden)
    effect = trigger.guards_commits() ? "may refuse writes" : "has a trigger that may fail";
  std::string text = fmt::format("With this change, the database '{}' {}. {}", database, effect, why.message);
  env::trace_limited(env::TraceLevel::kWarning, "stored", "a command of {}: {}", env::printable(setting.user),
                     env::printable(text));
  if (setting.rights != nullptr && !setting.rights->may_know_of(database))
    text = fmt::format("With this change, a database {}. The leader's log names the trigger whose owner lacks rights.",
                       effect);
  if (const std::shared_ptr<RunningTransaction> entry = statement.entry.lock()) {
    entry->warn({.code = "Neo.ClientNotification.Procedure.ProcedureWarning",
                 .title = "A trigger's owner cannot run the trigger.",
                 .description = std::move(text),
                 .severity = "WARNING",
                 .category = "GENERIC"});
  }
}

}  // namespace

void OrphanWatch::Index::update(const storage::VersionRef& version) {
  read_triggers_of(graph::GraphView(version.in(0)), &triggers);
  for (const graph::DatabaseNo changed : version.changed_roots(&roots))
    read_triggers_of(graph::GraphView(version.in(changed)), &triggers);
}

void OrphanWatch::follow(const storage::VersionRef& version) {
  const MutexLock lock(mutex_);
  index_.update(version);
}

void OrphanWatch::forget() {
  const MutexLock lock(mutex_);
  index_ = {};
}

OrphanWatch::Triggers OrphanWatch::triggers_in(const storage::VersionRef& version) const {
  Index index = [&] {
    const MutexLock lock(mutex_);
    return index_;
  }();
  index.update(version);
  return std::move(index.triggers);
}

void warn_of_orphans(const StatementSetting& setting, const Statement& statement, const cypher::PreparedQuery& query,
                     const graph::GraphView& written) {
  const cypher::Effects effects = query.effects();
  if (!effects.changes_records() || setting.services->orphans == nullptr) return;
  if (statement.copy != nullptr) return;  // see warn_of_copied_orphans()
  const graph::GraphView now = written.everything().unrecorded(), before(written.version());
  OrphanWatch::Triggers all = setting.services->orphans->triggers_in(written.version());
  const std::vector<graph::StoredStatementPtr> own_before = all[now.database()];
  read_triggers_of(now, &all);  // a restored snapshot has other triggers
  for (const auto& [number, triggers] : all) {
    const auto name = name_of_complete_database(now, number), old_name = name_of_complete_database(before, number);
    if (!name) continue;
    for (const graph::StoredStatementPtr& trigger : triggers) {
      const bool is_new = name != old_name ||
                          (number == now.database() &&
                           std::ranges::count(own_before, trigger->revision, &graph::StoredStatement::revision) == 0);
      if (!is_new && !effects.changes_users()) continue;
      const Status fit = check_not_orphaned(now, *name, *trigger);
      if (!fit.ok() && (is_new || check_not_orphaned(before, *name, *trigger).ok()))
        report_orphan(setting, statement, *name, *trigger, fit.error());
      if (fit.ok() && loses_write_privilege(before, now, *name, graph::Owner::of(*trigger))) {
        report_orphan(
            setting, statement, *name, *trigger,
            {ErrorCode::kForbidden, "The owner of the " + trigger->title() +
                                        " loses a write privilege. If the trigger needs that privilege, restore the "
                                        "privilege, or choose another owner with apoc.trigger.setOwner(name, user)."});
      }
    }
  }
}

void warn_of_copied_orphans(const StatementSetting& setting, const Statement& statement, graph::DatabaseNo last_old) {
  const storage::VersionRef version = setting.services->replica.applied().version;
  if (!version || setting.services->orphans == nullptr) return;
  const graph::GraphView now(version);
  OrphanWatch::Triggers copied;
  for (auto root = version.root_after(last_old); root; root = version.root_after(*root))
    read_triggers_of(graph::GraphView(version.in(*root)), &copied);
  for (const auto& [number, triggers] : copied) {
    const auto name = name_of_complete_database(now, number);
    if (!name) continue;
    for (const graph::StoredStatementPtr& trigger : triggers) {
      if (const Status fit = check_not_orphaned(now, *name, *trigger); !fit.ok())
        report_orphan(setting, statement, *name, *trigger, fit.error());
    }
  }
}

}  // namespace graft::server
