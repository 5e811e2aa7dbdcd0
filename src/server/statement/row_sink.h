#pragma once

// Takes rows out of an execution. The results of reads and the runs of writes share this step.

#include <optional>

#include <absl/functional/function_ref.h>

#include "cypher/query.h"

namespace graft::server {

using RowSink = absl::FunctionRef<Status(cypher::Execution&, const cypher::RowBatch&, bool is_last)>;

// Passes the next rows to the sink. Returns true at the end, where EXPLAIN and PROFILE set *profile.
inline Result<bool> pass_rows(cypher::Execution& execution, const cypher::PreparedQuery& query, size_t max_rows,
                              RowSink sink, std::optional<cypher::PlanDescription>* profile) {
  bool ended = false;
  GRAFT_TRY_ASSIGN(cypher::RowBatch batch, execution.next(max_rows, &ended));
  GRAFT_TRY(sink(execution, batch, ended));
  if (ended && query.mode() == cypher::QueryMode::kNormal) return true;
  GRAFT_TRY(execution.run_within([&] {
    if (ended) *profile = execution.profile();
    batch = {};  // the rows count as the statement's memory until they are freed within the statement
    return Status();
  }));
  return ended;
}

}  // namespace graft::server
