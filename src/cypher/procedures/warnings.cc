#include "cypher/procedures/warnings.h"

#include "base/user_text.h"
#include "base/utf8.h"
#include "graph/write/databases/kept_backlog.h"

namespace graft::cypher {

void warn_client(const QueryContext& context, std::string description) {
  const ExecutionOptions& options = context.options();
  if (options.server == nullptr) return;
  options.server->warn(options.transaction_number, {.code = "Neo.ClientNotification.Procedure.ProcedureWarning",
                                                    .title = "The query used a procedure that generated a warning.",
                                                    .description = std::move(description),
                                                    .severity = "WARNING",
                                                    .category = "GENERIC"});
}

void warn_of_lost_definitions(const QueryContext& context, const graph::CatalogData::StoredStatements& before) {
  constexpr size_t kMaxListBytes = 2000;
  std::string lost;
  for (const graph::StoredStatementPtr& old : before) {
    const auto now = graph::find_stored_statement(context.view().catalog_data(), old->kind, old->name);
    if (now == nullptr || now->text != old->text || now->state != old->state)
      lost += (lost.empty() ? "" : ", ") + old->title();
  }
  if (lost.empty()) return;
  warn_client(context, "These definitions were removed or replaced together with the graph: " +
                           abbreviated(lost, kMaxListBytes) + ". Install them again if they are still needed.");
}

void warn_of_cut_backlogs(const QueryContext& context, graph::DatabaseNo source, std::string_view separated) {
  const graph::GraphView committed(context.view().version().in(source));
  for (std::string& warning : graph::backlog_warnings(committed, separated)) warn_client(context, std::move(warning));
}

}  // namespace graft::cypher
