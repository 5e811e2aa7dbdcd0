#include "cypher/runtime/internal_error.h"

#include <algorithm>
#include <atomic>
#include <stdexcept>

#include "base/failed_check.h"
#include "env/crash/stack_trace.h"
#include "env/printable.h"
#include "env/trace_limited.h"

namespace graft::cypher {
namespace {

// The sources that work only on one statement's own state. A failed check anywhere else aborts, because storage, a
// commit or replication may be inconsistent.
constexpr std::string_view kContainedSources[] = {"src/cypher/", "src/algorithms/",  "src/apoc/",
                                                  "src/gds/",    "src/tugraph/",     "src/libraries/",
                                                  "src/tables/", "src/graph/value/", "src/base/result."};
// The exceptions among those sources: structures that all statements share.
constexpr std::string_view kSharedSources[] = {"src/cypher/plan_cache.", "src/cypher/regex/regex_cache.",
                                               "src/cypher/search/hnsw.", "src/cypher/search/vector_index."};

std::atomic<uint64_t> internal_errors{0};

struct FailedCheck : std::logic_error {
  using std::logic_error::logic_error;
  std::string stack = env::stack_trace();
};

void throw_if_contained(const char* file, const char* message) {
  std::string_view path = file;
  path.remove_prefix(std::min(path.rfind("src/"), path.size()));
  const auto covers = [&](std::string_view prefix) { return path.starts_with(prefix); };
  if (env::RunningStatement::current() != nullptr && std::uncaught_exceptions() == 0 &&
      std::ranges::any_of(kContainedSources, covers) && std::ranges::none_of(kSharedSources, covers))
    throw FailedCheck(message);
}

}  // namespace

void contain_failed_checks() { set_failed_check_handler(throw_if_contained); }

Error internal_error(const std::exception& exception) {
  ++internal_errors;
  const env::StatementIdentity* const running = env::RunningStatement::current();
  const env::StatementIdentity statement = running != nullptr ? *running : env::StatementIdentity();
  // The stack of a library's exception has been unwound by now, so only its outer part is known.
  const auto* const check = dynamic_cast<const FailedCheck*>(&exception);
  const std::string cause = env::printable(exception.what());
  env::trace_limited(env::TraceLevel::kError, "bug",
                     "{}; client {}, user '{}', database '{}'; statement: {}; stack: {}", cause, statement.client,
                     env::printable(statement.user), statement.database, env::printable(statement.text, 2000),
                     check != nullptr ? check->stack : env::stack_trace());
  return {ErrorCode::kInternal,
          "The statement failed because of a bug in Graft. Write the statement in another way, and please report the "
          "bug with the server's log. Cause: " +
              cause};
}

uint64_t internal_error_count() { return internal_errors; }

}  // namespace graft::cypher
