#pragma once

// CREATE DATABASE ... FROM TEMPLATE. The new database begins as an unfinished copy (database_changes.h). The commits
// that complete it remove what belongs to the template's own past, and start what is active in the template.

#include <cstdint>
#include <string>

#include <absl/functional/function_ref.h>

#include "graph/access/access_rights.h"
#include "graph/catalog/stored_statement.h"
#include "graph/write/mutations.h"

namespace graft::graph {

// What those commits have to know of the template, as of the copy.
struct TemplateState {
  static TemplateState of(const GraphView& source);

  uint64_t incarnation = 0;  // see StoredProgress
  bool has_idempotency_keys = false;
};

// Drops some of the keys. Returns whether any are left.
bool drop_idempotency_keys(GraphMutations& transaction);

struct TemplateStart {
  TemplateState state;
  std::string source, target;  // the names of the template and of the new database
  const AccessRights* caller;  // null if the server has no authentication
  absl::FunctionRef<Result<uint64_t>(const Schedule&)> first_time_ms;
};
// Removes the one-time jobs, and lets the other jobs and the triggers begin anew. The owners of the active ones get
// their grants on the template in the new database too. Fails with kForbidden if the caller may not act for an owner.
Status start_stored_statements(GraphMutations& transaction, const TemplateStart& start);

}  // namespace graft::graph
