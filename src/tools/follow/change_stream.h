#pragma once

#include <mutex>

#include "env/posix/sql/connection.h"
#include "env/posix/thread_runner.h"
#include "tools/follow/pgoutput.h"

namespace graft::tools::follow {

// The committed changes of a replication slot. For one thread. A thread of its own keeps the connection alive while the
// caller is busy with a long commit.
class ChangeStream {
 public:
  // PostgreSQL starts at `from` or at the slot's confirmed position, whichever is later.
  Status open(env::PostgresLogin* login, const std::string& slot, const std::string& publication, Lsn from);
  // Returns a message that is valid until the next call, or null if the stream has paused for `patience`.
  // kIo: PostgreSQL cannot decode its log.
  Result<const StreamMessage*> next(env::Duration patience);
  // Lets PostgreSQL discard the log before `stored`.
  Status confirm(Lsn stored);
  Status request_keepalive();

 private:
  void send_heartbeats();

  std::mutex mutex_;  // guards the next two members
  std::unique_ptr<env::PostgresSession> session_;
  Lsn confirmed_ = 0;
  StreamMessage message_;
  env::ThreadRunner heartbeats_{"heartbeat"};
};

}  // namespace graft::tools::follow
