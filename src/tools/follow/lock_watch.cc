#include "tools/follow/lock_watch.h"

#include "tools/follow/messages.h"
#include "tools/relational/postgres_schema.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {

Status LockWatch::start(env::PostgresLogin* login, env::SqlConnection& reader) {
  // The transaction's id protects a later session that gets the same process id.
  constexpr const char* kOwnTransaction =
      "SELECT pid, virtualtransaction FROM pg_locks WHERE pid = pg_backend_pid() LIMIT 1";
  constexpr const char* kEndIfBlocking = R"(
      WITH locks AS (SELECT * FROM pg_locks)
      SELECT wanted.pid, pg_terminate_backend(held.pid) FROM locks held, locks wanted
      WHERE held.pid = {} AND held.virtualxid = '{}' AND NOT wanted.granted
        AND held.pid = ANY (pg_blocking_pids(wanted.pid)) LIMIT 1)";
  GRAFT_TRY_ASSIGN(const auto own, query_texts<2>(reader, kOwnTransaction));
  statement_ = fmt::format(kEndIfBlocking, own.at(0)[0], own.at(0)[1]);
  GRAFT_TRY_ASSIGN(session_, env::connect_to_postgres(login));
  GRAFT_TRY(configure_postgres_session(*session_));
  poll_later();
  return {};
}

void LockWatch::poll_later() {
  polls_.post_after(std::chrono::milliseconds(200), [this] {
    const auto ended = query_texts<2>(*session_, statement_);
    if (!ended.ok()) warn("migrations may have to wait for this comparison: " + ended.error().message);
    else if (ended->empty()) poll_later();
    else
      warn(
          fmt::format("giving up the snapshot, because the session {} of PostgreSQL waits for it.", ended->front()[0]));
  });
}

}  // namespace graft::tools::follow
