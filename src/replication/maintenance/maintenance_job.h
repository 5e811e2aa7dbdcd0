#pragma once

// Work that the leader does without a client. MaintenanceScheduler decides when a job runs.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"
#include "graph/write/transaction.h"
#include "replication/members/format.h"
#include "replication/members/member.h"

namespace graft::replication {

// The properties of another member's program, as reported in its handshake.
struct PeerProgram {
  Member member;
  std::optional<FormatVersion> newest_format;  // nullopt while the member is away
  std::string text_libraries;                  // empty if unknown
};

// The inputs of one call of MaintenanceJob::poll().
struct MaintenanceRound {
  using Work = std::function<Status(graph::GraphTransaction&)>;

  storage::VersionRef version;  // the applied version, which has the commits of all earlier leaders
  env::Duration now{0};         // the cluster's time since 1970; only for jobs that need the time
  std::vector<PeerProgram> peers;
  // Runs `work` on the lane as a commit of the cluster itself. The job is not polled until all such commits have ended.
  // After a successful commit the job is polled at once, so that a job can divide its work into short commits.
  std::function<void(graph::DatabaseNo database, Work work)> commit;

  uint64_t now_ms() const { return static_cast<uint64_t>(now / std::chrono::milliseconds(1)); }
};

// Called on the background role, where a job may read the disk.
class MaintenanceJob {
 public:
  struct Needs {
    FormatVersion format = kPreviousFormat;
    // The job waits while the cluster's time is unknown. No job may act on one member's clock, which can be wrong.
    bool time = true;
  };

  virtual ~MaintenanceJob() = default;
  virtual Needs needs() const { return {}; }
  // Called only on the leader. Returns the time until the next call, which comes at a tick of Raft.
  virtual env::Duration poll(const MaintenanceRound& round) = 0;
  virtual void on_leadership_lost() {}
};

}  // namespace graft::replication
