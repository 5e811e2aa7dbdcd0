#include "graph/write/databases/erasure_evidence.h"

#include <algorithm>
#include <set>
#include <string>

#include "graph/access/database_records.h"
#include "graph/write/databases/kept_backlog.h"
#include "graph/write/stored_progress.h"

namespace graft::graph {
namespace {

std::string text_and_parameters(const StoredStatement& statement) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.bytes(statement.text);
  encode_value(Value::map(statement.parameters), &bytes);
  return bytes;
}

std::set<std::string> statements_after_rewrite(const GraphView& view) {
  std::set<std::string> kept;
  for (const StoredStatementPtr& statement : view.catalog_data().stored_statements()) {
    const StoredStatementPtr rewritten = erase_finished_job(view, statement);
    if (!rewritten->text.empty()) kept.insert(text_and_parameters(*rewritten));
  }
  return kept;
}

// Kept commits have old values, which the sums do not show.
bool keeps_commits(const GraphView& view) {
  return std::ranges::any_of(view.catalog_data().stored_statements(),
                             [&](const StoredStatementPtr& statement) { return has_kept_backlog(view, *statement); });
}

}  // namespace

bool has_same_values(const GraphView& a, const GraphView& b) {
  const Sums of_a = a.meta().sums, of_b = b.meta().sums;
  return of_a.nodes == of_b.nodes && of_a.properties == of_b.properties && of_a.relationships == of_b.relationships &&
         statements_after_rewrite(a) == statements_after_rewrite(b) && !keeps_commits(a);
}

bool is_evidently_clean(const GraphView& records, const GraphView& copy, const Erasure& erasure) {
  if (copy.meta().node_count == 0 && statements_after_rewrite(copy).empty()) return true;
  return std::ranges::any_of(all_databases(records), [&](const DatabaseRecord& database) {
    if (read_meta(records.version().reader_of(database.number)).sums.properties != copy.meta().sums.properties)
      return false;
    const Origin origin = origin_of(records, database.number);
    return origin.lineage.may_overlap(erasure.lineage) && !erasure.concerns(origin) &&
           has_same_values(copy, GraphView(records.version().in(database.number)));
  });
}

bool has_other_statements(const GraphView& relative, const GraphView& source) {
  const std::set<std::string> kept = statements_after_rewrite(source);
  return std::ranges::any_of(relative.catalog_data().stored_statements(), [&](const StoredStatementPtr& statement) {
    return !statement->text.empty() && !kept.contains(text_and_parameters(*statement));
  });
}

bool keeps_parameters(const GraphView& view) {
  return std::ranges::any_of(view.catalog_data().stored_statements(), [&](const StoredStatementPtr& statement) {
    return !erase_finished_job(view, statement)->parameters.empty();
  });
}

}  // namespace graft::graph
