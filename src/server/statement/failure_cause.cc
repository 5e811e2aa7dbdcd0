#include "server/statement/failure_cause.h"

#include "base/error_detail.h"
#include "graph/read/lost_pin.h"
#include "server/statement/database_choice.h"

namespace graft::server {
namespace {

// Whether the error can result from a missing record, name, index or entity. None of these codes means that a commit's
// outcome is unknown.
bool may_be_symptom_of_damage(ErrorCode code) {
  switch (code) {
    case ErrorCode::kCorruption:
    case ErrorCode::kArgument:
    case ErrorCode::kSemantic:
    case ErrorCode::kEntityNotFound:
    case ErrorCode::kIndexNotFound:
    case ErrorCode::kDatabaseNotFound:
    case ErrorCode::kUnsupported:
    case ErrorCode::kUnauthorized:
    case ErrorCode::kForbidden: return true;
    default: return false;
  }
}

}  // namespace

Error failure_cause(const Error& error, const replication::Replica& replica, const RunningTransaction* failed) {
  const bool lost_database = error.code == ErrorCode::kDatabaseNotFound || error.code == ErrorCode::kUnavailable;
  if (!lost_database && !may_be_symptom_of_damage(error.code)) return error;
  const storage::VersionRef newest = replica.applied().version;
  // A member that finds damage soon discards its version, so `newest` may be null.
  if (newest ? storage::is_damaged(newest) : replica.status().state == replication::ReplicaState::kHealing)
    return is_retryable(error.code) ? error : graph::damaged_pages();
  const std::optional<graph::DatabaseNo> used = failed == nullptr ? std::nullopt : failed->used_graph();
  if (!lost_database || !used || !newest) return error;
  const graph::GraphView view(newest);
  if (*used > graph::database_counts(view).last_number || graph::database_by_number(view, *used)) return error;
  return lost_database_error(view, failed->database());
}

Error with_advice(Error error) {
  if (error.detail != ErrorDetail::kInterrupted || error.effect != ErrorEffect::kNone) return error;
  error.message += " The transaction was rolled back.";
  if (is_retryable(error.code)) error.message += " Try again.";
  return error;
}

}  // namespace graft::server
