#include "tools/export/graph_reader.h"

#include <fmt/core.h>

#include <algorithm>

#include "env/posix/clock.h"
#include "env/posix/terminal.h"
#include "tables/answer_parts.h"
#include "tables/progress.h"

namespace graft::tools {
namespace {

// The bookmark of a read names the last transaction that the database has committed.
Result<std::string> last_neo4j_commit(Client& client) {
  client.forget_bookmark();
  GRAFT_TRY(count_entities(client, graph::EntityKind::kNode));
  if (client.bookmark().empty())
    return Error{ErrorCode::kUnsupported, "the server is neither Neo4j nor Graft: it does not tell its last commit"};
  return client.bookmark();
}

Result<int64_t> last_commit(Client& client) {
  GRAFT_TRY_ASSIGN(const auto rows, client.rows("CALL db.history() YIELD txId RETURN txId LIMIT 1"));
  return rows.empty() ? 0 : rows[0][0].as_integer();
}

// A trigger would never fire in the copy for the commits of its backlog. So this waits for a version in which the
// triggers have processed all commits from before the copy began. Under steady writes, no version may be without any.
Status read_when_triggers_have_caught_up(Client& client, const std::function<Status()>& read) {
  constexpr const char* kBehind =
      "CALL apoc.trigger.list() YIELD name, backlog, paused WHERE backlog > 0 RETURN name, backlog, paused";
  // The past has no backlogs, and the export of a user who may not list triggers has no triggers.
  if (client.target().allow_stale || client.target().database.find('@') != std::string::npos)
    return client.transaction(read);
  if (const Status listed = client.run(kBehind); !listed.ok())
    return listed.error().code == ErrorCode::kForbidden ? client.transaction(read) : listed;
  const env::PosixClock clock;
  const env::Duration deadline = clock.monotonic() + std::chrono::seconds(10);
  const Result<int64_t> first = last_commit(client);  // the user may lack the right to see it
  std::vector<graph::List> behind;
  while (clock.monotonic() < deadline) {
    GRAFT_TRY(client.transaction([&]() -> Status {
      GRAFT_TRY_ASSIGN(behind, client.rows(kBehind));
      if (!behind.empty() && first.ok()) {
        GRAFT_TRY_ASSIGN(const int64_t last, last_commit(client));
        std::erase_if(behind, [&](const graph::List& trigger) {
          return !trigger[2].as_boolean() && trigger[1].as_integer() <= last - *first;
        });
      }
      return behind.empty() ? read() : Status();
    }));
    if (behind.empty()) return {};
    env::pause_for(std::chrono::milliseconds(10));
  }
  return Error{ErrorCode::kConflict,
               fmt::format("the trigger {} has not processed all commits, and would not fire for them in a copy. Let "
                           "it catch up (see apoc.trigger.list() and apoc.trigger.resume), take a backup, which keeps "
                           "the backlog, or give "
                           "up those runs with --allow-stale",
                           graph::to_text(behind.at(0).at(0)))};
}

}  // namespace

Error source_changed() {
  return {ErrorCode::kConflict, "the database was changed while it was being read: stop its writers, and try again"};
}

Status read_one_version(Client& client, const std::function<Status()>& read) {
  if (client.is_graft()) return read_when_triggers_have_caught_up(client, read);
  if (client.is_tugraph())
    return Error{ErrorCode::kUnsupported, "the server is a TuGraph: copy it with lgraph_import --from"};
  GRAFT_TRY_ASSIGN(const std::string before, last_neo4j_commit(client));
  Status done = read();
  if (!done.ok() && done.error().code == ErrorCode::kUnavailable) return done;
  const Result<std::string> after = last_neo4j_commit(client);
  if (after.ok() && *after != before) return source_changed();  // which is then the likely cause of an error too
  return done.ok() && !after.ok() ? after.error() : done;
}

Result<uint64_t> count_entities(Client& client, graph::EntityKind entity) {
  const char* pattern = entity == graph::EntityKind::kNode ? "(e)" : "()-[e]->()";
  GRAFT_TRY_ASSIGN(const auto rows, client.rows(fmt::format("MATCH {} RETURN count(e)", pattern)));
  if (rows.size() != 1 || rows[0].size() != 1 || rows[0][0].type() != graph::ValueType::kInteger)
    return malformed_answer();
  return static_cast<uint64_t>(rows[0][0].as_integer());
}

Result<uint64_t> read_entities(Client& client, graph::EntityKind entity, const std::string& title,
                               const std::function<Status(const ExportedEntity&)>& visit) {
  constexpr uint64_t kProgressRows = 1000;
  const bool nodes = entity == graph::EntityKind::kNode;
  const std::string match = nodes ? "MATCH (e) RETURN " : "MATCH ()-[e]->() RETURN ";
  const char* parts = nodes ? "null AS a, null AS b, labels(e)" : "id(startNode(e)), id(endNode(e)), [type(e)]";
  GRAFT_TRY_ASSIGN(const uint64_t total, count_entities(client, entity));
  Progress progress(title, Progress::Unit::kRows, total);
  uint64_t count = 0;
  GRAFT_TRY(client.run(fmt::format("{}id(e), {}, properties(e)", match, parts), {}, [&](const graph::List& row) {
    ExportedEntity read{row[0], row[1], row[2], {}, row[4]};
    for (const graph::Value& name : row[3].as_list()) read.names.emplace_back(name.as_string());
    std::ranges::sort(read.names);
    if (++count % kProgressRows == 0) progress.advance(kProgressRows);
    return visit(read);
  }));
  return count;
}

Status read_catalog(Client& client, ExportManifest* manifest) {
  if (!client.is_graft()) return {};
  GRAFT_TRY_ASSIGN(const graph::List rows, client.named_rows("CALL db.exportCatalog()"));
  if (rows.size() != 1 || part_of(rows[0], "catalog").type() != graph::ValueType::kBytes) return malformed_answer();
  GRAFT_TRY_ASSIGN(manifest->description.catalog, graph::CatalogData::decode(part_of(rows[0], "catalog").as_bytes()));
  manifest->state_sums = text_of(part_of(rows[0], "stateSums"));
  if (!manifest->description.set_denials_from_text(text_of(part_of(rows[0], "denials")))) return malformed_answer();
  return {};
}

Result<std::vector<SchemaRule>> read_schema(Client& client, ExportManifest* manifest) {
  GRAFT_TRY(read_catalog(client, manifest));
  const auto ask = [&client](const std::string& statement) { return client.named_rows(statement); };
  GRAFT_TRY_ASSIGN(auto rules, read_schema_rules(ask, manifest->description.catalog.get()));
  for (const SchemaRule& rule : rules)
    if (rule.needless.empty()) manifest->schema.push_back(rule.statement);
  return rules;
}

}  // namespace graft::tools
