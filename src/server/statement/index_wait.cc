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

bool mentions(const Statement& statement, const std::string& name) {
  return statement.text.find(name) != std::string::npos ||
         std::ranges::any_of(statement.parameters, [&](const auto& parameter) {
           return parameter.second.type() == graph::ValueType::kString && parameter.second.as_string() == name;
         });
}

Result<std::vector<graph::SchemaTask>> tasks_of_call(const cypher::ServerCall& call, const graph::GraphView& view) {
  try {
    std::vector<graph::SchemaTask> tasks = cypher::awaited_tasks(call, view.catalog());
    for (graph::SchemaTask& task : tasks) task.database = view.database();
    return tasks;
  } catch (const cypher::QueryError& error) {
    return to_error(error);
  }
}

// On the applied version, also in a transaction: the state of the indexes that it creates is unknown until it commits.
void run_index_wait(const StatementSetting& setting, const cypher::ServerCall& call, const cypher::PreparedQuery&,
                    const ServerCallHandler::Done& done) {
  replication::Replica& replica = setting.services->replica;
  const replication::ReadVersion applied = replica.applied();
  if (!applied.version) return done(unavailable_error(replica));
  auto tasks = tasks_of_call(call, graph::GraphView(setting.bound(applied.version)));
  if (!tasks.ok()) return done(tasks.error());
  const std::chrono::seconds timeout(std::clamp<int64_t>(call.arguments.back().as_integer(), 0, kMaxSeconds));
  replica.await_schema(std::move(tasks).value(), timeout,
                       [done](const Status& status) { status.ok() ? done(cypher::RowBatch()) : done(status.error()); });
}

}  // namespace

void add_index_wait_handlers(cypher::ProcedureRegistry& registry) {
  for (const char* name : {"db.awaitIndex", "db.awaitIndexes"}) {
    const cypher::ProcedureInfo* built_in = registry.find(name);
    GRAFT_CHECK(built_in != nullptr);
    cypher::ProcedureInfo info = *built_in;
    info.server_handler = ServerCallHandler{.run = run_index_wait, .in_transactions = true};
    registry.add(std::move(info));
  }
}

bool may_search_text(const Statement& statement) { return statement.text.find("fulltext.query") != std::string::npos; }

bool await_searched_indexes(RequestFlow& flow, const StatementServices& services, const storage::VersionRef& version,
                            Statement* statement, std::function<void(Status)> done) {
  if (!version) return false;
  const graph::GraphView view(version);
  std::vector<graph::SchemaTask> tasks;
  for (const graph::IndexDefinition& index : view.catalog().indexes()) {
    if (index.kind == graph::IndexKind::kFulltext && index.state == graph::IndexState::kPopulating &&
        mentions(*statement, index.name))
      tasks.push_back({.index = index.id, .may_be_dropped = true, .database = view.database()});
  }
  if (tasks.empty()) return false;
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
  return true;
}

}  // namespace graft::server
