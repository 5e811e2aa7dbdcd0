#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "env/role_handle.h"
#include "replication/commit/lane.h"
#include "replication/maintenance/maintenance_job.h"
#include "replication/peers/peer_transport.h"

namespace graft::replication {

// Runs the maintenance jobs while this member leads. The raft role only notices that a job is due, and reads no page.
class MaintenanceScheduler {
 public:
  struct Dependencies {
    raft::MemberId self;
    const Chain& chain;
    Lane& lane;
    const StatusBoard& board;
    const PeerTransport& transport;
    const env::Clock& clock;
    env::RoleHandle raft, background;
  };
  explicit MaintenanceScheduler(Dependencies dependencies) : deps_(std::move(dependencies)) {}

  void add(std::shared_ptr<MaintenanceJob> job);  // before the first tick

  // ---- raft role
  void on_tick();
  void stop() { set_term(0); }  // no tick may follow
  std::vector<PeerProgram> peer_programs() const;

 private:
  struct Entry {
    std::shared_ptr<MaintenanceJob> job;
    MaintenanceJob::Needs needs;
    // Written on the background role, and read on the raft role too.
    std::atomic<env::Duration> due{env::Duration(0)};
    std::atomic<size_t> running_commits{0};
  };

  raft::Term leading_term() const;  // 0 if this member does not lead
  void set_term(raft::Term term);
  bool is_due(const Entry& entry, env::Duration now) const;
  void run_due_jobs(raft::Term term, std::vector<PeerProgram> peers);
  void commit(Entry& entry, graph::DatabaseNo database, MaintenanceRound::Work work);

  const Dependencies deps_;
  std::vector<std::unique_ptr<Entry>> entries_;
  raft::Term term_ = 0;  // leading_term() as of the last tick
  std::atomic<bool> round_is_queued_{false};
};

}  // namespace graft::replication
