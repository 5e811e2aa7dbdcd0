#include "tools/backup/database_restore.h"

#include <fmt/format.h>

#include "cypher/procedures/restore.h"
#include "env/ordered_tasks.h"
#include "env/posix/thread_runner.h"
#include "graph/catalog/shape_rules.h"
#include "graph/read/stored_format.h"
#include "graph/search/computed_keys.h"
#include "graph/write/databases/database_changes.h"
#include "graph/write/databases/graph_copy.h"
#include "graph/write/databases/kept_backlog.h"
#include "replication/commit/fork_writer.h"
#include "replication/members/member_records.h"
#include "server/admin/restore_procedures.h"
#include "tables/progress.h"

namespace graft::tools {
namespace {

Result<graph::Value> only_value(const Result<std::vector<graph::List>>& rows, graph::ValueType type) {
  if (!rows.ok()) return rows.error();
  if (rows->size() == 1 && rows->front().size() == 1 && rows->front()[0].type() == type) return rows->front()[0];
  return Error{ErrorCode::kUnsupported, "unexpected answer: use the lgraph_backup of the server's version"};
}

uint64_t entities_in(const graph::GraphView& view) { return view.meta().node_count + view.meta().relationship_count; }

// Sets up the database `copy` like the unfinished one in the cluster, however old the backup is. Both then make the
// same indexes, and accept the same data. The cluster itself refuses the schema for which its format is too old.
Status prepare_copy(replication::SeedWriter& scratch, graph::DatabaseNo source, graph::DatabaseNo copy) {
  const graph::GraphView view(scratch.store().applied().in(source));
  uint8_t format = replication::kPreviousFormat;
  for (const graph::ConstraintDefinition& rule : view.catalog().constraints())
    if (rule.shape.shared_keys_hash != 0) format = std::max(format, graph::kFormatWithSharedKeysHash);
  replication::ForkWriter writer(scratch.fork());
  replication::set_cluster_format(writer.in(0), format);
  const graph::DatabaseRecord record{.name = std::string(graph::kCopyingSuffix), .number = copy, .copying = true};
  graph::put_database(writer.in(0), record);
  writer.in(0).set_system_record(graph::database_number_key(copy), record.name);
  return scratch.commit(writer.release_fork());
}

Status separate_from_history(replication::SeedWriter& scratch, graph::DatabaseNo source) {
  std::unique_ptr<storage::Fork> fork;
  {
    const graph::GraphView view(scratch.store().applied().in(source));
    if (!graph::may_write_format(view, graph::kFormatWithKeptBacklogs) ||
        !graph::has_background_statements(view.catalog_data()))
      return {};
    for (const std::string& warning : graph::backlog_warnings(view, "The restored database"))
      fmt::print(stderr, "lgraph_backup: warning: {}\n", warning);
    fork = scratch.store().fork(view.version());
    graph::keep_trigger_backlogs(*fork, view.reader(), source, graph::current_cursor(view).tx);
  }
  return scratch.commit(std::move(fork));
}

}  // namespace

DatabaseRestore::~DatabaseRestore() {
  if (id_.is_null() || client_.run("CALL dbms.graph.cancelRestore($id)", {{"id", id_}}).ok()) return;
  const std::string warning =
      "warning: the unfinished database " + unfinished_ + " may be left: try again, or drop it\n";
  std::fputs(warning.c_str(), stderr);
}

Status DatabaseRestore::begin(const std::string& name) {
  const Result<graph::Value> id = only_value(
      client_.rows_with_retries("CALL dbms.graph.beginRestore($name, $replace)",
                                {{"name", graph::Value::string(name)}, {"replace", graph::Value::boolean(replace_)}}),
      graph::ValueType::kInteger);
  if (id.ok()) {
    id_ = *id;
    return learn_names(name);
  }
  if (id.error().code != ErrorCode::kDatabaseExists || replace_) return id.error();
  return Error{id.error().code,
               id.error().message + " Restore beside it with --as NAME, or in its place with --replace."};
}

Status DatabaseRestore::learn_names(const std::string& given) {
  unfinished_ = given + std::string(graph::kRestoringSuffix);
  const auto name_of = [&](std::string_view statement, const graph::Value& key) -> Result<std::string> {
    const auto rows = client_.rows_with_retries(statement, {{"key", key}});
    if (rows.ok() && rows->empty()) return std::string();
    GRAFT_TRY_ASSIGN(const graph::Value name, only_value(rows, graph::ValueType::kString));
    return std::string(name.as_string());
  };
  GRAFT_TRY_ASSIGN(const std::string name,
                   name_of("SHOW DATABASES YIELD name, databaseID WHERE databaseID = toString($key) RETURN name", id_));
  if (!name.ends_with(graph::kRestoringSuffix)) return cypher::restore_is_gone();
  unfinished_ = name;
  GRAFT_TRY_ASSIGN(replaced_,
                   name_of("SHOW DATABASE $key YIELD name",
                           graph::Value::string(name.substr(0, name.size() - graph::kRestoringSuffix.size()))));
  return {};
}

Status DatabaseRestore::send(replication::SeedWriter& scratch, graph::DatabaseNo source) {
  GRAFT_TRY(separate_from_history(scratch, source));
  const auto view_of = [&](graph::DatabaseNo number) { return graph::GraphView(scratch.store().applied().in(number)); };
  const graph::DatabaseNo copy = graph::database_counts(view_of(0)).last_number + 1;
  GRAFT_TRY(prepare_copy(scratch, source, copy));
  graph::IdAllocator ids(view_of(copy));
  Progress progress("sending", Progress::Unit::kRows, entities_in(view_of(source)));
  env::ThreadRunner sender("sender");
  env::OrderedTasks<Status> sent(sender);  // the server commits one step while the next is made
  for (graph::CopyPosition at; at.phase != graph::CopyPosition::Phase::kDone;) {
    graph::GraphTransaction transaction(scratch.store().fork(scratch.store().applied().in(copy)), ids, nullptr);
    const uint64_t before = entities_in(transaction.view());
    GRAFT_TRY_ASSIGN(at, graph::copy_step(view_of(source), at, transaction, nullptr));
    if (!transaction.has_changes()) continue;
    progress.advance(entities_in(transaction.view()) - before);
    graph::Map step{{"changes", graph::Value::bytes(transaction.take_change_set())},
                    {"id", id_},
                    {"sums", graph::Value::string(server::restored_sums(transaction.view()))}};
    if (!sent.empty()) GRAFT_TRY(sent.take());
    sent.add([this, step = std::move(step)]() -> Status {
      GRAFT_TRY(client_.rows_with_retries("CALL dbms.graph.continueRestore($id, $changes, $sums)", step));
      return {};
    });
    GRAFT_TRY(scratch.commit(transaction.release_fork()));
  }
  if (!sent.empty()) GRAFT_TRY(sent.take());
  return scratch.store().health();  // damaged pages read as absent
}

Status DatabaseRestore::copy_state(const graph::DatabaseRecord& source) {
  if (!replaced_.empty()) return {};
  const graph::Map unfinished{{"name", graph::Value::string(unfinished_)}};
  if (source.read_only) GRAFT_TRY(client_.rows_with_retries("ALTER DATABASE $name SET ACCESS READ ONLY", unfinished));
  if (source.stopped) GRAFT_TRY(client_.rows_with_retries("STOP DATABASE $name", unfinished));
  return {};
}

Result<std::string> DatabaseRestore::finish(const graph::DatabaseDescription& description,
                                            const graph::Lineage& lineage, Client* session,
                                            const std::function<Status()>& check) {
  Client& client = session != nullptr ? *session : client_;
  graph::List names;
  for (const std::string& name : lineage.names()) names.push_back(graph::Value::string(name));
  const graph::Map parameters{{"denials", graph::Value::string(description.denials_text())},
                              {"id", id_},
                              {"lineage", graph::Value::list(std::move(names))},
                              {"options", cypher::shown_database_options(description.options)},
                              {"replace", graph::Value::boolean(replace_)},
                              {"source", graph::Value::string(description.source)}};
  const bool may_inherit = !description.denials.empty() || !description.source.empty();
  const std::string statement =
      fmt::format("CALL dbms.graph.finishRestore($id, $replace, $options, $lineage) YIELD name {} RETURN name",
                  may_inherit ? "CALL dbms.graph.inheritDenials($denials, name, $source)" : "");
  graph::Value name;
  const auto open = [&]() -> Status {
    if (check) GRAFT_TRY(check());
    GRAFT_TRY_ASSIGN(name, only_value(client.rows(statement, parameters), graph::ValueType::kString));
    return {};
  };
  // After an attempt whose outcome is unknown, `check` might see the new content, and fail for that reason.
  GRAFT_TRY(check ? client.transaction_with_retries(open)
                  : Client::repeat_until_done([&] { return client.transaction(open); }));
  id_ = {};
  return std::string(name.as_string());
}

}  // namespace graft::tools
