#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "env/clock.h"
#include "env/file.h"
#include "env/member_transport.h"
#include "env/task_runner.h"

namespace graft::replication {

struct CrashAnnouncement {
  std::string directory, cluster_secret;
  env::FileSystem& files;
  env::Clock& clock;
  env::MemberTransport& transport;
  env::TaskRunner& role;  // the transport's
};

// Sends the crash record of a data directory to the other members, in the name of the directory's member. Opens neither
// the log nor the store, so the size of the graph does not matter. Call on `role`. Unless an error is returned, `done`
// is called when every member has answered or timed out.
Status announce_crash(const CrashAnnouncement& announcement, const std::function<void()>& done);

}  // namespace graft::replication
