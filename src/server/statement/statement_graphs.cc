#include "server/statement/statement_graphs.h"

#include <fmt/format.h>

#include "base/check.h"
#include "server/statement/admission.h"

namespace graft::server {

// One of the transactions that a tenant may have.
class StatementGraphs::TenantPlace {
 public:
  explicit TenantPlace(Tenant& tenant) : tenant_(tenant) {}
  TenantPlace(const TenantPlace&) = delete;
  TenantPlace& operator=(const TenantPlace&) = delete;
  ~TenantPlace() { tenant_.remove_transaction(); }

 private:
  Tenant& tenant_;
};

Result<std::shared_ptr<const StatementGraphs::TenantPlace>> StatementGraphs::take_place(
    const StatementSetting& setting) {
  Tenant& tenant = setting.tenant();
  std::shared_ptr<const TenantPlace> place = places_[&tenant].lock();
  if (place != nullptr || &tenant == &setting_.tenant()) return place;
  const graph::DatabaseRecord& database = setting.database->record;
  if (!tenant.add_transaction(database.options.limits.transactions.value_or(UINT64_MAX)))
    return too_many_transactions(database);
  places_[&tenant] = place = std::make_shared<const TenantPlace>(tenant);
  return place;
}

// The member caches only a few states, and the rows of a statement may come back to any number of them.
Result<PastVersions::View> StatementGraphs::past_of(std::string_view name, const StatementSetting& setting) {
  GRAFT_CHECK(now_.has_value());
  if (const auto found = pasts_.find(name); found != pasts_.end() && !found->second->pin_cancelled())
    return found->second;
  if (is_half_full(*setting.memory_pool())) pasts_.clear();
  GRAFT_TRY_ASSIGN(PastVersions::View view,
                   setting.services->past->at(setting, limits_, setting.bound(version_), *now_));
  return pasts_[std::string(name)] = std::move(view);
}

Result<cypher::OpenedGraph> StatementGraphs::open(std::string_view name, env::Duration now) {
  if (!now_) now_ = now;
  if (cypher::split_moment(name).name.empty()) return Error{ErrorCode::kArgument, "The name of a graph is empty."};
  StatementSetting setting = setting_;
  GRAFT_TRY(choose_database(graph::GraphView(version_), name, &setting));
  if (setting.database->system)
    return Error{ErrorCode::kSemantic,
                 "The database 'system' has no graph, so only a statement's first USE can name it."};
  GRAFT_TRY(graph::check_complete(setting.database->record));
  GRAFT_TRY(renew_setting(&setting));  // the newest rights and limits apply
  GRAFT_TRY(graph::check_has_graph(setting.database->record));
  GRAFT_TRY(graph::check_online(setting.database->record));
  if (writes_ && !setting.database->is_past()) return write_beside_other_graph(fmt::format("'{}'", name));
  if (!setting.database->same_as(*setting_.database)) GRAFT_TRY(check_fresh_enough(*setting.database, freshness_));
  setting.choose_tenant(false);
  GRAFT_TRY_ASSIGN(std::shared_ptr<const TenantPlace> place, take_place(setting));

  Statement part;
  apply_time_limit(setting.database->record, &part);
  PastVersions::View view;
  if (setting.database->is_past()) {
    GRAFT_TRY_ASSIGN(view, past_of(name, setting));
  } else {
    view = std::make_shared<const graph::GraphView>(setting.bound(version_));
  }
  view = visible_part(std::move(view), setting);
  cypher::ExecutionOptions options = execution_options(setting, part, *view, nullptr);
  return cypher::OpenedGraph{std::move(view), std::move(options),
                             std::make_shared<std::pair<StatementSetting, std::shared_ptr<const TenantPlace>>>(
                                 std::move(setting), std::move(place))};
}

Error write_beside_other_graph(std::string_view graph) {
  return {ErrorCode::kSemantic,
          fmt::format("A transaction that reads the present of another database ({}) cannot write, because that "
                      "database may change before the commit. Read a fixed state of it with USE ... AT, or read it in "
                      "a transaction of its own and pass the rows as parameters.",
                      graph)};
}

Status check_fresh_enough(const DatabaseChoice& other, Freshness freshness) {
  if (!other.record.options.linearizable_reads || other.is_past() || freshness == Freshness::kLinearizable) return {};
  return Error{
      ErrorCode::kSemantic,
      fmt::format("The database '{}' has linearizable reads, but this transaction began elsewhere and may lack "
                  "its latest commits. Read that database in the transaction's first statement, or use the "
                  "access mode WRITE.",
                  other.name())};
}

}  // namespace graft::server
