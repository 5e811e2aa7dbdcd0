#pragma once

#include <list>
#include <memory>
#include <string>

#include "backup/source.h"
#include "base/mutex.h"

namespace graft::backup {

// The versions that a member keeps pinned for its clients' backups. Thread-safe. Ending a session may free much memory:
// not on the io role. Must not outlive the replica.
class Sessions {
 public:
  // A client that was killed does not end its session.
  static constexpr std::chrono::minutes kIdleTime{5};
  static constexpr size_t kMost = 16;  // beyond this, the longest-idle session is evicted

  Sessions(const replication::Replica& replica, const env::Clock& clock, env::Random& random)
      : replica_(replica), clock_(clock), random_(random) {}

  Result<std::string> begin();  // returns the session's id
  Result<std::string> answer(std::string_view id, std::string_view request);
  void end(std::string_view id);
  // Ends idle sessions from now on. Stop the role before this object is destroyed.
  void expire_on(env::TaskRunner& role);

 private:
  struct Session {
    std::string id;
    std::shared_ptr<const PinnedVersion> version;
    env::Duration used;
  };
  std::shared_ptr<const PinnedVersion> use(std::string_view id);

  const replication::Replica& replica_;
  const env::Clock& clock_;
  env::Random& random_;
  Mutex mutex_;
  std::list<Session> sessions_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::backup
