#pragma once

// Reports the members' health and the cluster's event history to operators, and writes both to the trace.
//
// Each member records its own events, and elections. The leader records absences, returns, and changes of membership.
// Raft role unless noted.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "replication/health/cluster_problems.h"
#include "replication/health/history.h"
#include "replication/health/history_file.h"
#include "replication/health/leader_watch.h"
#include "replication/health/member_health.h"
#include "replication/health/problem_events.h"
#include "replication/health/quarantine.h"
#include "replication/peers/peer_directory.h"

namespace graft::replication {

class ClusterMonitor {
 public:
  struct Options {
    raft::MemberId self = 0;
    env::Duration election_timeout{0};
    std::string directory;
    std::shared_ptr<Quarantine> quarantine;
    std::string cluster_id;              // empty: not known yet
    std::function<bool()> filling;       // whether a snapshot is being received
    std::function<std::string()> fence;  // see SelfReport
    std::function<std::optional<Branch>(const std::vector<MemberHealth>&)> review_branch;  // see DivergenceWatch
  };
  // Reads the files of the history and the quarantine. Any thread.
  ClusterMonitor(Options options, StatusBoard& board, const PeerDirectory& directory, env::FileSystem& fs,
                 const env::Clock& clock, env::RoleHandle raft_role, env::RoleHandle background);

  void start();
  void stop() { stopped_ = true; }  // the file is left alone from here on

  // ---- any role; at most a tenth of a second old
  std::vector<MemberHealth> health() const;  // sorted by id
  std::vector<ClusterEvent> events() const;  // oldest first
  ClusterProblems problems() const;

  // ---- from and for other members
  void on_peer_applied(raft::MemberId id, raft::LogIndex applied);
  void on_peer_report(raft::MemberId id, SelfReport report);
  void on_quarantine(std::string_view bytes) { options_.quarantine->merge(decode_quarantine(bytes), clock_.wall()); }
  void on_message(raft::MemberId from);
  std::string self_report() const;
  std::string encoded_history() const { return encode_history(history_, cluster_id_); }

  // ---- from this member
  void on_raft_state(raft::Term term, raft::MemberId leader);
  void on_applied(raft::Term term, raft::LogIndex index);
  void on_members_changed();
  void on_snapshot_installed(raft::MemberId from, raft::LogIndex index, env::Duration took);

 private:
  struct Watched {
    HealthTracker tracker;
    MemberHealth shown;
    uint64_t fetched = 0;  // checksum of its history at the last fetch
    bool fetching = false;
  };
  void poll();
  void look();
  bool is_attentive() const;
  void report_self(const ReplicaStatus& status);
  void judge_members(const ReplicaStatus& status);
  void record_absence(const MemberHealth& health);
  void note_majority();
  void check_outage();
  void merge(const History& other);
  ClusterEvent event(const char* kind, raft::MemberId member, std::string_view what, std::string detail) const;
  void record(ClusterEvent event);
  void publish_history();
  void publish_quarantine();

  const Options options_;
  StatusBoard& board_;
  const PeerDirectory& directory_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  HistoryFile file_, quarantine_file_;
  std::vector<QuarantineEntry> quarantined_;  // as last published
  LeaderWatch leaders_;
  ProblemEvents problem_events_{options_.self};
  std::string cluster_id_;
  History history_;
  bool history_changed_ = true;
  SelfReport self_report_{.ready = false};
  std::vector<Member> members_;
  std::map<raft::MemberId, Watched> watched_;  // including this member
  raft::LogIndex commit_ = 0;                  // highest known commit index
  const env::Duration started_wall_;
  env::Duration last_poll_, attentive_from_{0}, elected_at_{0};
  bool stopped_ = false;

  mutable Mutex mutex_;
  std::vector<MemberHealth> health_ ABSL_GUARDED_BY(mutex_);
  std::vector<ClusterEvent> events_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
