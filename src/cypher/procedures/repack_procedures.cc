// db.repack.*: rewrites a database's pages in their newest forms (docs/operate/upgrade.md).

#include <array>
#include <cmath>

#include "cypher/access/database_editor.h"
#include "cypher/procedures/builtin.h"
#include "graph/history/event_values.h"
#include "graph/write/maintenance/repack.h"

namespace graft::cypher {
namespace {

using graph::Value;

std::unique_ptr<ProcedureRows> show_repack(const ProcedureCall& call) {
  constexpr std::array kStates{"running", "stopped", "finished"};
  const std::optional<graph::RepackStatus> status = graph::repack_status(call.query.view().everything());
  if (!status) return make_rows({Row{Value::string("not started"), Value::floating(0), Value()}});
  return make_rows(
      {Row{Value::string(kStates.at(static_cast<size_t>(status->state))),
           Value::floating(std::floor(status->percent * 10) / 10), graph::time_value(status->started_ms * 1000)}});
}

std::unique_ptr<ProcedureRows> order_repack(const ProcedureCall& call) {
  graph::start_repack(writer_of(call), dropping_now(call.query).time_ms);
  return show_repack(call);
}

std::unique_ptr<ProcedureRows> cancel_repack(const ProcedureCall& call) {
  graph::stop_repack(writer_of(call), call.query.view().database());
  return show_repack(call);
}

}  // namespace

void add_repack_procedures(ProcedureRegistry& registry) {
  const std::vector<ProcedureOutput> outputs = {
      {"state", "STRING"}, {"percent", "FLOAT"}, {"startedAt", "ZONED DATETIME?"}};
  registry.add({.name = "db.repack.start",
                .outputs = outputs,
                .mode = ProcedureMode::kWrite,
                .effects = {Effect::kReadsGraph, Effect::kChangesDatabases},
                .admin = true,
                .description = "Rewrites the database's texts and indexes in their shortest forms, in the background.",
                .call = order_repack});
  registry.add({.name = "db.repack.stop",
                .outputs = outputs,
                .mode = ProcedureMode::kWrite,
                .effects = {Effect::kReadsGraph, Effect::kChangesDatabases},
                .admin = true,
                .description = "Stops the database's repacking. The pages that have been rewritten stay short.",
                .call = cancel_repack});
  registry.add({.name = "db.repack.status",
                .outputs = outputs,
                .admin = true,
                .description = "The progress of the database's last repacking.",
                .call = show_repack});
}

}  // namespace graft::cypher
