#pragma once

#include "env/posix/sql/connection.h"
#include "env/posix/thread_runner.h"

namespace graft::tools::follow {

// Ends a reading session when another session waits for its locks or its snapshot. Otherwise an ALTER TABLE would wait
// for a whole comparison, and all of the application's queries on that table would wait behind the ALTER TABLE.
class LockWatch {
 public:
  Status start(env::PostgresLogin* login, env::SqlConnection& reader);

 private:
  void poll_later();

  std::unique_ptr<env::PostgresSession> session_;
  std::string statement_;
  env::ThreadRunner polls_{"lock watch"};
};

}  // namespace graft::tools::follow
