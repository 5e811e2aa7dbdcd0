#include "server/admin/erasure_procedures.h"

#include <fmt/format.h>

#include "graph/access/kept_graphs.h"
#include "graph/read/stored_format.h"
#include "graph/write/erasures.h"
#include "server/statement/refusals.h"
#include "server/statement/server_call.h"

namespace graft::server {

namespace {

using graph::Value;
using ErasureRows = std::vector<std::vector<Value>>;

void add_erasure_row(ErasureRows* rows, const char* place, const std::string& name, const std::string& remedy) {
  rows->push_back({Value::string(place), Value::string(name), Value::boolean(remedy.empty()),
                   remedy.empty() ? Value() : Value::string(remedy)});
}

ErasureRows members_in_erasure(const replication::ReplicaStatus& status, uint64_t erasure) {
  ErasureRows rows;
  for (const replication::MemberSpeed& member : status.speeds) {
    const char* remedy = "Wait, and call db.erasure.status(). Older transactions and running backups delay the member.";
    if (status.absence(member.id) != nullptr) remedy = "Bring the member back, or remove it and destroy its disk.";
    add_erasure_row(&rows, "member", std::to_string(member.id), member.profile.erasure >= erasure ? "" : remedy);
  }
  return rows;
}

// `view` is bound to the database to report on.
ErasureRows erasure_report(const graph::GraphView& view, const replication::ReplicaStatus& status) {
  std::map<graph::DatabaseNo, graph::Erasure> erasures = graph::last_erasures(view);
  const graph::Erasure erasure = erasures[view.database()];
  const std::optional<graph::DatabaseRecord> database = graph::database_of(view);
  if (erasure.time_ms == 0 || !database) return {};
  ErasureRows rows = members_in_erasure(status, erasure.time_ms);
  for (const graph::DatabaseNo root : erasure.holders) {
    const std::optional<graph::KeptGraph> kept = graph::kept_graph(view, root);
    if (const auto copy = graph::database_by_number(view, root); copy && erasures[root].time_ms <= erasure.time_ms) {
      add_erasure_row(&rows, "copy", copy->name,
                      "Delete the data there too, and call db.erasure.run() in that database.");
    } else if (kept && kept->kind == graph::KeptGraph::Kind::kDropped) {
      add_erasure_row(&rows, "dropped database", kept->name,
                      fmt::format("PURGE DATABASE `{}` ID {}, and erase again.", kept->name, root));
    } else if (const auto owner = kept ? graph::database_by_number(view, kept->owner) : std::nullopt;
               owner && kept->kind == graph::KeptGraph::Kind::kSnapshot) {
      add_erasure_row(&rows, "snapshot", owner->name + "@" + kept->name,
                      "Drop it with db.snapshot.drop, and erase again.");
    }
  }
  const Value time = Value::date_time({static_cast<int64_t>(erasure.time_ms / 1000 + 1), 0, 0, ""});
  add_erasure_row(&rows, "backups", "begun before " + graph::to_text(time),
                  "Make a backup into a new repository, and destroy the older backups, log archives and exports.");
  return rows;
}

// Keeps the client waiting until all members that are present have finished, or until the deadline.
struct ErasureWait {
  StatementSetting setting;
  ServerCallHandler::Done done;

  void poll(env::Duration deadline) const {
    const StatementServices& services = *setting.services;
    const storage::VersionRef version = services.replica.applied().version;
    if (!version) return done(unavailable_error(services.replica));
    const graph::GraphView view(setting.bound(version));
    const replication::ReplicaStatus status = services.replica.status();
    const auto is_at_work = [&, erasure = graph::newest_erasure(view)](const replication::MemberSpeed& member) {
      return member.profile.erasure < erasure && status.absence(member.id) == nullptr;
    };
    if (std::ranges::any_of(status.speeds, is_at_work) && services.clock.monotonic() < deadline) {
      services.worker.post_after(std::chrono::milliseconds(100), [*this, deadline] { poll(deadline); });
      return;
    }
    done(erasure_report(view, status));
  }
};

const std::vector<cypher::ProcedureOutput>& erasure_outputs() {
  static const std::vector<cypher::ProcedureOutput> kOutputs = {
      {"place", "STRING"}, {"name", "STRING"}, {"erased", "BOOLEAN"}, {"remedy", "STRING?"}};
  return kOutputs;
}

void run_erasure(const StatementSetting& setting, const cypher::ServerCall& call, const Statement&,
                 ServerCallHandler::Done done) {
  if (const Status writable = graph::check_writable(setting.database->record); !writable.ok())
    return done(writable.error());
  const ErasureWait wait{setting, std::move(done)};
  const std::chrono::seconds patience(std::clamp<int64_t>(call.arguments[0].as_integer(), 0, 86'400));
  setting.services->replica.begin(
      {}, [wait, patience](Result<std::unique_ptr<replication::ExplicitTransaction>> begun) {
        if (!begun.ok()) return wait.done(begun.error());
        std::unique_ptr<replication::ExplicitTransaction> transaction = std::move(begun).value();
        if (!graph::may_write_format(transaction->graph().view(), graph::kFormatWithErasure)) {
          return wait.done(Error{ErrorCode::kUnsupported,
                                 "An erasure needs format 5: upgrade all members, and call "
                                 "db.bolt.releaseFormat() if it is held"});
        }
        transaction->use(wait.setting.database->number());
        transaction->author = author_of(wait.setting, {});
        wait.setting.services->replica.erase_deleted(std::move(transaction), [wait, patience](const Status& rewritten) {
          if (!rewritten.ok()) return wait.done(rewritten.error());
          wait.setting.services->worker.post(
              [wait, patience] { wait.poll(wait.setting.services->clock.monotonic() + patience); });
        });
      });
}

}  // namespace

void add_erasure_procedures(cypher::ProcedureRegistry& registry, const replication::Replica& replica) {
  cypher::ProcedureInfo run{
      .name = "db.erasure.run",
      .inputs = {{"waitSeconds", "INTEGER", Value::integer(300)}},
      .outputs = erasure_outputs(),
      .mode = cypher::ProcedureMode::kDbms,
      .effects = {cypher::Effect::kReadsGraph, cypher::Effect::kErasesHistory},
      .admin = true,
      .description = "Removes deleted and overwritten values, and the history, from the files of all members."};
  run.server_side = true;
  run.server_handler = ServerCallHandler{run_erasure, CallEffect::kCommits};
  registry.add(std::move(run));
  registry.add({.name = "db.erasure.status",
                .outputs = erasure_outputs(),
                .admin = true,
                .description = "The places that may still hold values from before the database's last erasure.",
                .call = [&replica](const cypher::ProcedureCall& call) {
                  return cypher::make_rows(erasure_report(call.query.view().everything(), replica.status()));
                }});
}

void forget_erased_statements(const SharedServices& services, std::map<graph::DatabaseNo, uint64_t>* seen) {
  const storage::VersionRef version = services.replica.applied().version;
  if (!version) return;
  for (const auto& [database, erasure] : graph::last_erasures(graph::GraphView(version))) {
    if (std::exchange((*seen)[database], erasure.time_ms) == erasure.time_ms) continue;
    services.worker.post([&engine = services.engine, statistics = services.statistics, erased = database,
                          past = services.past->take_unused(env::Duration::max())] {
      if (statistics != nullptr) statistics->clear(erased);
      engine.clear_plans();
    });
  }
}

}  // namespace graft::server
