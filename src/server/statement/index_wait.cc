#include "server/statement/index_wait.h"

#include <algorithm>

#include "cypher/query.h"
#include "server/statement/refusals.h"
#include "server/statement/server_call.h"

namespace graft::server {
namespace {

// Longer than anybody waits, and far below where adding it to the clock's time would overflow.
constexpr int64_t kMaxSeconds = 100LL * 365 * 24 * 3600;
// A member that is cut off from the leader would wait for ever.
constexpr env::Duration kMaxSearchWait = std::chrono::seconds(30);

using AwaitedTasks = Result<std::vector<graph::SchemaTask>>;

AwaitedTasks task_of_named_index(const cypher::ServerCall& call, const graph::GraphView& view) {
  const std::string name(call.arguments[0].as_string());
  if (const graph::IndexDefinition* index = view.catalog().index(name))
    return std::vector<graph::SchemaTask>{{.index = index->id, .database = view.database()}};
  return Error{ErrorCode::kIndexNotFound, "No such index '" + name + "'"};
}

AwaitedTasks tasks_of_all_indexes(const cypher::ServerCall&, const graph::GraphView& view) {
  std::vector<graph::SchemaTask> tasks;
  for (const graph::IndexDefinition& index : view.catalog().indexes()) {
    if (index.state != graph::IndexState::kOnline)
      tasks.push_back({.index = index.id, .may_be_dropped = true, .database = view.database()});
  }
  return tasks;
}

// On the applied version, also in a transaction: the state of the indexes that it creates is unknown until it commits.
template <AwaitedTasks (*tasks_of)(const cypher::ServerCall&, const graph::GraphView&)>
void run_index_wait(const StatementSetting& setting, const cypher::ServerCall& call, const Statement&,
                    const ServerCallHandler::Done& done) {
  replication::Replica& replica = setting.services->replica;
  const replication::ReadVersion applied = replica.applied();
  if (!applied.version) return done(unavailable_error(replica));
  AwaitedTasks tasks = tasks_of(call, graph::GraphView(setting.bound(applied.version)));
  if (!tasks.ok()) return done(tasks.error());
  const std::chrono::seconds timeout(std::clamp<int64_t>(call.arguments.back().as_integer(), 0, kMaxSeconds));
  replica.await_schema(std::move(tasks).value(), timeout, [done](const Status& status) {
    status.ok() ? done(ServerCallHandler::Rows()) : done(status.error());
  });
}

}  // namespace

void add_index_wait_handlers(cypher::ProcedureRegistry& registry) {
  const auto add = [&](const char* name, auto run) {
    const cypher::ProcedureInfo* built_in = registry.find(name);
    GRAFT_CHECK(built_in != nullptr);
    cypher::ProcedureInfo info = *built_in;
    info.server_handler = ServerCallHandler{.run = run};
    registry.add(std::move(info));
  };
  add("db.awaitIndex", run_index_wait<task_of_named_index>);
  add("db.awaitIndexes", run_index_wait<tasks_of_all_indexes>);
}

std::vector<graph::SchemaTask> unfinished_searched_indexes(const cypher::PreparedQuery& query,
                                                           const Statement& statement, const graph::GraphView& view) {
  std::vector<graph::SchemaTask> tasks;
  for (const graph::IndexDefinition* index : view.planning_catalog().indexes_of_kind(graph::IndexKind::kFulltext)) {
    if (index->state != graph::IndexState::kPopulating) continue;
    if (std::ranges::count(query.searched_indexes(statement.parameters), index->name) != 0)
      tasks.push_back({.index = index->id, .may_be_dropped = true, .database = view.database()});
  }
  return tasks;
}

void await_indexes(RequestFlow& flow, const StatementServices& services, std::vector<graph::SchemaTask> tasks,
                   Statement* statement, std::function<void(Status)> done) {
  const bool limited = statement->timeout > env::Duration(0);
  // Whatever has become of the index, the statement finds out by itself.
  auto waited = [statement, limited, &clock = services.clock, begun = services.clock.monotonic(),
                 done = std::move(done)](const Status&) {
    if (!limited) return done({});
    statement->timeout -= clock.monotonic() - begun;
    if (statement->timeout > env::Duration(0)) return done({});
    done(Error{statement->timeout_code,
               "The query has reached its time limit while its full-text index was being built"});
  };
  services.replica.await_schema(std::move(tasks),
                                limited ? std::min(statement->timeout, kMaxSearchWait) : kMaxSearchWait,
                                flow.callback<void>(RequestFlow::Wait::kVersion, std::move(waited)));
}

}  // namespace graft::server
