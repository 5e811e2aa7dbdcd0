#pragma once

// A server's own backups. Only the leader takes them. It reads from the repository when the next one is due, so
// restarts and elections neither skip nor repeat one.

#include <atomic>
#include <memory>
#include <string>

#include "backup/archive.h"
#include "base/mutex.h"

namespace graft::backup {

class Schedule {
 public:
  struct Options {
    std::string location;  // see open_object_store; empty: no backups
    env::Duration interval{0};
    size_t keep = 0;  // 0: all
    bool archive = false;
    std::string key_file = {};  // empty: the repository is plain
  };

  // role: a dedicated runner, since it blocks on I/O. Stop it before this object is destroyed.
  Schedule(Options options, replication::Replica& replica, env::TaskRunner& role, const env::Clock& clock,
           env::Random& random, prometheus::Registry& metrics, replication::Problems& problems);

  Status start(env::FileSystem& fs);      // kInvalidArgument: the location is malformed, or lacks credentials
  void watch_on(env::TaskRunner& watch);  // after start: another role reports a repository that hangs
  void cancel() { cancelled_ = true; }    // any thread: the work in progress ends soon
  std::string report() const;             // any thread: one line on how the backups are going; empty without a schedule

 private:
  // The leader's cached view of the repository.
  struct Known {
    env::Duration due{0};         // of the next backup, by the wall clock
    raft::LogIndex archived = 0;  // 0: the archive can only begin with a backup
    raft::LogIndex base = 0;      // of the finished backup that the archive continues; 0: none
  };

  // What report() says. Only the leader knows it.
  struct Health {
    bool leads = false;
    env::Duration last_backup{0};  // 0: none is known
    env::Duration failing_since{0};
    std::string failure, retention_failure;  // empty: none
  };

  void tick();
  void end_tick(const Status& done);
  void read_files(const ClusterFiles& files);
  Status lead(raft::Term term, const ClusterFiles& files, bool confirmed);
  Result<Source> pin(bool confirmed) const;
  Status check_base(const std::string& cluster);
  Status archive(const Source& source);
  Status check_running() const;  // at each step of the work
  Status keep_up();
  Status take_backup(const Source& source);
  void remove_old_backups(const std::string& cluster);
  void note_backup(env::Duration time);
  void note_failure(const std::string& reason);

  const Options options_;
  replication::Replica& replica_;
  env::TaskRunner& role_;
  const env::Clock& clock_;
  env::Random& random_;
  replication::Problems& problems_;
  prometheus::Gauge& last_success_;
  prometheus::Counter& failures_;
  std::atomic<bool> cancelled_{false};
  mutable std::atomic<int64_t> ticks_without_step_{0};  // counted, so that a pause of the process is no hang
  std::unique_ptr<ObjectStore> store_;
  std::unique_ptr<Repository> repository_;
  raft::Term known_in_ = 0;  // the term in which known_ was read; 0: read it again
  Known known_;
  env::Duration next_archive_{0};  // monotonic
  mutable Mutex mutex_;
  Health health_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::backup
