#pragma once

// A member's status, readable at any time: its state, the cluster's records as applied here, and the leader.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "raft/raft_node.h"
#include "replication/members/member_records.h"

namespace graft::replication {

enum class ReplicaState : uint8_t { kStarting, kWaitingForPeers, kJoining, kServing, kFailed, kRemoved, kHealing };

struct ReplicaStatus {
  ReplicaState state = ReplicaState::kStarting;
  std::string reason;  // human-readable: what it waits for, why it failed
  raft::RaftStatus raft;
  raft::LogIndex log_first = 0, log_last = 0;
  std::vector<Member> members;              // sorted by id
  raft::MemberId leader = 0;                // 0: none known, or the connection to it is lost
  std::vector<raft::MemberId> unfilled;     // others that have no graph to read yet; sorted
  std::vector<raft::MemberId> unreachable;  // others that refuse, reset or ignore this node's connection; sorted
  std::string cluster_id;
  uint64_t epoch = 0;
  FormatVersion format = kOldestFormat;  // that the cluster writes
  bool format_held = false;
};

// kNotLeader, with the leader's Bolt address for the client. leader: 0 when none is known.
Error not_leader_error(const std::vector<Member>& members, raft::MemberId leader);

// kUnavailable: writes are refused for lack of disk space.
Error no_room_error(const std::string& why);

// The cluster's own records as of what this member has applied.
struct ClusterView {
  ClusterRecord record;
  FormatVersion format = kOldestFormat;
  std::vector<Member> members;  // sorted by id
  std::vector<raft::MemberId> removed;
  bool format_held = false;
};

// Thread-safe; callbacks run outside the lock.
class StatusBoard {
 public:
  StatusBoard(raft::MemberId self, const env::Clock& clock) : self_(self), clock_(clock) {}

  ReplicaStatus status() const;  // without the bounds of the log
  ClusterView cluster() const;
  ClusterRecord cluster_record() const;
  FormatVersion format() const;
  bool is_removed(raft::MemberId id) const;
  bool halted() const;
  bool doubtful() const;  // the state differs from the leader's
  // Returns kUnavailable, with the reason, when not serving.
  Status check_serving() const;
  Error starting_error() const;  // before anything runs
  Status check_room() const;

  raft::MemberId leader() const;  // as Raft knows it; 0: none
  bool leads() const { return leader() == self_; }
  raft::MemberId leader_hint() const;  // 0 also while the leader cannot be reached, or before the cluster is founded
  Error not_leader_error() const;
  // Calls back when a leader is known, or with kUnavailable at the timeout or when this member stops serving.
  void wait_for_leader(env::Duration timeout, std::function<void(Status)> done);
  void expire_waiters();  // call periodically

  void set_state(ReplicaState state, std::string reason);
  // Traces each new reason once.
  void set_waiting(ReplicaState state, const std::string& reason);
  // Stops serving permanently. False: it has stopped already, and the first reason stands.
  bool halt(ReplicaState state, const std::string& reason);
  // A member that is not removed serves from here on. remark: shown to operators if nothing else is wrong.
  void set_cluster(ClusterView cluster, const std::string& remark);
  // The member cannot vouch for what it has applied. differs: its state is not the leader's.
  void begin_doubt(const std::string& reason, bool differs);
  void end_doubt();
  void set_no_room(std::string why);  // empty: client writes are accepted
  void set_raft(const raft::RaftStatus& status);
  void set_leader(raft::MemberId leader);
  void set_reachable(raft::MemberId id);
  void set_unreachable(raft::MemberId id);
  void set_filled(raft::MemberId id);  // it has applied something
  void heard_from(raft::MemberId id);  // a Raft message arrived

 private:
  struct Waiter {
    env::Duration deadline;
    std::function<void(Status)> done;
  };
  bool leader_known() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void settle_waiters();

  const raft::MemberId self_;
  const env::Clock& clock_;

  mutable Mutex mutex_;
  ReplicaState state_ ABSL_GUARDED_BY(mutex_) = ReplicaState::kStarting;
  std::string reason_ ABSL_GUARDED_BY(mutex_);
  bool halted_ ABSL_GUARDED_BY(mutex_) = false;
  bool in_doubt_ ABSL_GUARDED_BY(mutex_) = false;
  bool differs_ ABSL_GUARDED_BY(mutex_) = false;
  std::string no_room_ ABSL_GUARDED_BY(mutex_);
  ClusterView cluster_ ABSL_GUARDED_BY(mutex_);
  raft::RaftStatus raft_ ABSL_GUARDED_BY(mutex_);
  raft::MemberId leader_ ABSL_GUARDED_BY(mutex_) = 0;
  bool leader_unreachable_ ABSL_GUARDED_BY(mutex_) = false;
  std::set<raft::MemberId> unreachable_ ABSL_GUARDED_BY(mutex_);
  std::set<raft::MemberId> filled_ ABSL_GUARDED_BY(mutex_);
  std::vector<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
