#include "server/admin/erasure_procedures.h"

#include "graph/erasure/erasure_records.h"
#include "server/admin/erasure_report.h"
#include "server/statement/refusals.h"
#include "server/statement/requester.h"
#include "server/statement/server_call.h"

namespace graft::server {

namespace {

using graph::Value;

// One call of db.erasure.run.
struct ErasureCall {
  StatementSetting setting;
  replication::Requester requester;
  env::Duration patience;
  bool confirmed;
  ServerCallHandler::Done done;

  void begin(int attempt) const {
    setting.services->replica.begin({}, [*this, attempt](Result<std::unique_ptr<replication::ForkTransaction>> begun) {
      begun.ok() ? rewrite(std::move(begun).value(), attempt) : done(begun.error());
    });
  }

  // Just after many writes, the rewrite pins pages that a checkpoint then wants to release from memory. The next
  // attempt reads those pages from the file.
  void rewrite(std::unique_ptr<replication::ForkTransaction> transaction, int attempt) const {
    constexpr int kAttempts = 3;
    transaction->use(setting.database->number());
    transaction->author = author_of(setting, {});
    transaction->requester = requester;
    setting.services->replica.erase_deleted(
        std::move(transaction), confirmed, [*this, attempt](const Status& rewritten) {
          if (rewritten.ok())
            return setting.services->worker.post([*this] { poll(setting.services->clock.monotonic() + patience); });
          if (rewritten.error().code != ErrorCode::kQueryMemory || attempt == kAttempts) return done(rewritten.error());
          setting.services->worker.post_after(std::chrono::seconds(1), [*this, attempt] { begin(attempt + 1); });
        });
  }

  // Keeps the client waiting until all members that are present have finished, or until the deadline. The members go on
  // even if the call is cancelled.
  void poll(env::Duration deadline) const {
    const StatementServices& services = *setting.services;
    const storage::VersionRef version = services.replica.applied().version;
    if (!version) return done(unavailable_error(services.replica));
    const graph::GraphView view(setting.bound(version));
    const replication::ReplicaStatus status = services.replica.status();
    const auto is_at_work = [&, erasure = graph::newest_erasure(view)](const replication::MemberSpeed& member) {
      return member.profile.erasure < erasure && status.absence(member.id) == nullptr;
    };
    const bool is_cancelled = requester.interruption && requester.interruption();
    if (std::ranges::any_of(status.speeds, is_at_work) && !is_cancelled && services.clock.monotonic() < deadline) {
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

void run_erasure(const StatementSetting& setting, const cypher::ServerCall& call, const Statement& statement,
                 ServerCallHandler::Done done) {
  if (const Status writable = graph::check_writable(setting.database->record); !writable.ok())
    return done(writable.error());
  const std::chrono::seconds patience(std::clamp<int64_t>(call.arguments[0].as_integer(), 0, 86'400));
  ErasureCall{setting, requester_of(setting, statement, statement.canceller, {}), patience,
              call.arguments[1].as_boolean(), std::move(done)}
      .begin(1);
}

}  // namespace

void add_erasure_procedures(cypher::ProcedureRegistry& registry, const replication::Replica& replica) {
  cypher::ProcedureInfo run{
      .name = "db.erasure.run",
      .inputs = {{"waitSeconds", "INTEGER", Value::integer(300)}, {"confirmDeleted", "BOOLEAN", Value::boolean(false)}},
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
