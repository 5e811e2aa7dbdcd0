#include "server/session/index_wait.h"

#include <algorithm>

#include "cypher/query.h"
#include "server/session/statement.h"

namespace graft::server {
namespace {

// Longer than anybody waits, and far below where adding it to the clock's time would overflow.
constexpr int64_t kMaxSeconds = 100LL * 365 * 24 * 3600;

}  // namespace

Result<IndexWait> index_wait(const cypher::ServerCall& call, const graph::Catalog& catalog) {
  try {
    const int64_t seconds = std::clamp<int64_t>(call.arguments.back().as_integer(), 0, kMaxSeconds);
    return IndexWait{cypher::awaited_tasks(call, catalog), std::chrono::seconds(seconds)};
  } catch (const cypher::QueryError& error) {
    return to_error(error);
  }
}

}  // namespace graft::server
