#include "server/statement/change_wait.h"

#include <algorithm>

#include "graph/history/history_table.h"

namespace graft::server {

void await_commit(RequestFlow& flow, const StatementSetting& setting, std::shared_ptr<cypher::ChangeWait> wait,
                  std::function<void(Status)> done) {
  // The replica holds on to the session for this long after its client has gone.
  constexpr env::Duration kLongestRead = std::chrono::seconds(5);
  const StatementServices& services = *setting.services;
  const replication::ReadVersion applied = services.replica.applied();
  const env::Duration left = wait->deadline.value_or(env::Duration(0)) - services.clock.monotonic();
  const auto state = [&] {
    return std::pair(graph::read_history_state(applied.version.reader_of(setting.database->number())).last_tx,
                     graph::read_meta(applied.version.reader_of(0)).sums.system);
  };
  if (!applied.version || left <= env::Duration(0) || wait->seen != state()) {
    wait->seen.reset();
    return done({});
  }
  replication::Position next = applied.position;
  ++next.index;
  auto then = [&flow, setting, wait = std::move(wait),
               done = std::move(done)](const Result<replication::ReadVersion>& read) {
    if (!read.ok() && read.error().code != ErrorCode::kBookmarkTimeout) return done(read.error());
    await_commit(flow, setting, wait, done);
  };
  services.replica.read({.bookmarks = {next.bookmark()}, .timeout = std::min(left, kLongestRead)},
                        flow.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
}

}  // namespace graft::server
