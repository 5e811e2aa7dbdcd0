#pragma once

// A member's status, readable at any time: its state, the cluster's records as applied here, and the leader.

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "raft/raft_node.h"
#include "replication/members/latency_meter.h"
#include "replication/members/member_records.h"
#include "replication/members/presence.h"
#include "replication/members/problems.h"

namespace graft::replication {

enum class ReplicaState : uint8_t { kStarting, kWaitingForPeers, kJoining, kServing, kFailed, kRemoved, kHealing };

// Another member that is away (presence.h).
struct Absence {
  raft::MemberId id = 0;
  bool one_way = false;  // it runs, and is heard on one of the two connections
  std::string reason;
};

// The Bolt addresses that members have given for clients, "host:port". Each member tells its own when it connects.
using AdvertisedAddresses = std::map<raft::MemberId, std::string>;

// Where clients reach a member: its advertised address, or else its recorded one.
std::string advertised_address(const Member& member, const AdvertisedAddresses& advertised);

// A member's profile, and the measurements of the member whose status this is.
struct MemberSpeed {
  raft::MemberId id = 0;
  MemberProfile profile;
  std::optional<env::Duration> round_trip;  // typical; nullopt: the member is away, or is the observer itself
  env::Duration pong_silence{0};            // on the connection that carries log entries to the member
  bool slow = false;                        // its disk or links are much slower than the other voters', or it lags
  bool fit = false;                         // it is present, serves, is ready and is not slow
};

struct ReplicaStatus {
  raft::MemberId self = 0;
  ReplicaState state = ReplicaState::kStarting;
  std::string reason;  // human-readable: what it waits for, why it failed
  raft::RaftStatus raft;
  raft::LogIndex log_first = 0, log_last = 0;
  std::vector<Member> members;              // sorted by id
  raft::MemberId leader = 0;                // 0: none known, or it is away
  raft::MemberId reported_leader = 0;       // while `leader` is 0: one that this member only hears of
  env::Duration leaderless_for{0};          // how long `leader` has been 0
  std::vector<Absence> away;                // sorted by id
  std::vector<raft::MemberId> not_serving;  // not filled yet, failed, healing, or cut off from `leader`; sorted
  std::vector<raft::MemberId> not_ready;    // others that are present but not ready; sorted
  bool ready = false;                       // it serves, and has caught up with a leader since its start
  bool starting = false;                    // it is about to serve without anybody's help, so clients should wait
  bool fenced = false;                      // it refuses writes, because a member was promoted (recovery/fence.h)
  AdvertisedAddresses advertised;
  std::string cluster_id;
  uint64_t epoch = 0;
  FormatVersion format = kOldestFormat;  // that the cluster writes
  bool format_held = false;

  std::vector<MemberSpeed> speeds;      // one for each of `members`
  env::Duration failover_allowance{0};  // QuorumLatency::failover

  const MemberSpeed* speed(raft::MemberId id) const;  // null: no such member
  const Absence* absence(raft::MemberId id) const;    // null: it is present
  // It has had no leader for longer than an election takes, so what it reads grows ever older.
  bool is_cut_off() const {
    return state == ReplicaState::kServing && leaderless_for > Presence::kAwayAfter + failover_allowance;
  }
  bool hears_majority() const;  // of the voters, with this member
  // The member is present and has disk space, and the leader does not report that its log stands still. The headline,
  // the warning before a stop and the check of a removal all count the voters by this rule.
  bool takes_entries(raft::MemberId id) const;
  bool has_writing_majority() const;
  // The voters have a majority now, and too few would be ready without this member. False with fewer than three
  // voters, where waiting cannot help.
  bool is_needed_for_majority() const;
};

// kNotLeader, with the leader's Bolt address for the client. leader: 0 when none is known.
Error not_leader_error(const std::vector<Member>& members, const AdvertisedAddresses& advertised,
                       raft::MemberId leader);

// kUnavailable: writes are refused for lack of disk space.
Error no_room_error(const std::string& why);

// The cluster's own records as of what this member has applied.
struct ClusterView {
  ClusterRecord record;
  FormatVersion format = kOldestFormat;
  std::vector<Member> members;  // sorted by id
  std::vector<raft::MemberId> removed;
  bool format_held = false;

  // False until the cluster is founded, and while the data of an older release has not risen to a current format.
  bool takes_clients() const { return !record.id.empty() && format >= kPreviousFormat; }
};

// Thread-safe; callbacks run outside the lock.
class StatusBoard {
 public:
  // Within this time a majority elects a leader, and the others' reports stop naming the last one.
  static constexpr env::Duration kElectionTime = std::chrono::seconds(1);

  // `problems` is null unless other components share the member's problems.
  StatusBoard(raft::MemberId self, const env::Clock& clock, std::shared_ptr<Problems> problems = nullptr)
      : self_(self),
        clock_(clock),
        problems_(problems ? std::move(problems) : std::make_shared<Problems>(self, clock)),
        had_leader_at_(clock.monotonic()) {}
  Problems& problems() { return *problems_; }
  raft::MemberId self() const { return self_; }

  ReplicaStatus status() const;  // without the bounds of the log
  ClusterView cluster() const;
  ClusterRecord cluster_record() const;
  FormatVersion format() const;
  bool is_removed(raft::MemberId id) const;
  bool halted() const;
  bool doubtful() const;  // the state differs from the leader's
  bool in_doubt() const;  // likewise, or an entry cannot be applied
  // Returns kUnavailable, with the reason, when not serving.
  Status check_serving() const;
  Error starting_error() const;  // before anything runs
  Status check_room() const { return problems_->check(ProblemKind::kNoSpace); }
  // What a majority of the voters can store beyond their needs, if this member is among them. As of the last tick.
  uint64_t spare_bytes_of_majority() const { return spare_bytes_of_majority_; }
  Status check_not_fenced() const { return problems_->check(ProblemKind::kFenced); }
  Presence presence(raft::MemberId id) const;
  bool misses_member() const;  // some member is away
  // Drivers may hold routing tables that name a follower as the writer: a member is away or stops, or the leader has
  // just changed.
  bool routes_may_be_stale() const;
  bool is_leaving() const;
  LatencyMeter& meter() { return meter_; }
  QuorumLatency latency() const { return meter_.quorum(); }  // as of the last tick
  // Also for a member that the applied records do not list yet.
  MemberSpeed speed(raft::MemberId id) const;
  // The latest time since 1970 that the clocks of a majority of the voters have reached, so a minority of wrong clocks
  // cannot advance it. nullopt: too few are heard.
  std::optional<env::Duration> cluster_time() const;

  raft::MemberId leader() const;  // as Raft knows it; 0: none
  bool leads() const { return leader() == self_; }
  // A leader that this member can pass writes on to; 0: none, or the cluster is not founded yet.
  raft::MemberId leader_hint() const;
  Error not_leader_error() const;
  // Calls back when a leader is known, or with kUnavailable at the timeout or when this member stops serving.
  // The timeout grows by the time that a failover needs on the measured links and disks.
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
  void set_advertised(raft::MemberId id, const std::string& address);  // empty: none
  void set_raft(const raft::RaftStatus& status);
  void set_leader(raft::MemberId leader);
  void begin_catching_up();  // the files are open
  void set_caught_up();
  void set_erasure(uint64_t finished, std::string leftovers);  // see MemberProfile for these four
  void set_archived(raft::LogIndex index);
  void set_spare_bytes(uint64_t bytes);
  void set_stuck_members(std::vector<raft::MemberId> ids);
  void set_leaving();        // this member is about to stop or to be removed, so it is not ready
  void take_back_leaving();  // undoes one such call
  void set_placement(std::string zone, uint32_t leader_priority);
  // For this long the member reports priority 0, so that leadership does not return to an impaired member.
  void decline_leadership(env::Duration time);
  void set_lagging(raft::MemberId id, bool lagging);

  // ---- from other members
  void on_frame(raft::MemberId from, raft::LogIndex applied);
  void on_pong(raft::MemberId from, const MemberReport& report);
  void on_round_trip(raft::MemberId id, const LatencyEstimate& estimate);
  void on_connection_failed(raft::MemberId id, Direction direction, std::string reason);

 private:
  struct Waiter {
    env::Duration deadline;
    std::function<void(Status)> done;
  };
  struct Peer {
    Presence presence;
    MemberReport report;  // holds while its pongs are heard
    env::Duration reported_at{0};
    bool filled = false;  // it has applied something
  };
  const Peer& peer(raft::MemberId id) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void describe_others(env::Duration now, ReplicaStatus* status) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool is_starting(env::Duration now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  raft::MemberId present_leader(env::Duration now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  raft::MemberId reported_leader(env::Duration now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  raft::MemberId reachable_leader() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // status_board_latency.cc
  MemberProfile own_profile(env::Duration now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  MemberSpeed speed_of(raft::MemberId id, env::Duration now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<MemberSpeed> compare_speeds(env::Duration now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void update_latency(env::Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool is_ready() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return state_ == ReplicaState::kServing && caught_up_ && !differs_ && leaving_ == 0;
  }
  void settle_waiters();

  const raft::MemberId self_;
  const env::Clock& clock_;
  const std::shared_ptr<Problems> problems_;
  LatencyMeter meter_{clock_};
  std::atomic<uint64_t> spare_bytes_of_majority_{UINT64_MAX};

  mutable Mutex mutex_;
  ReplicaState state_ ABSL_GUARDED_BY(mutex_) = ReplicaState::kStarting;
  std::string reason_ ABSL_GUARDED_BY(mutex_);
  bool halted_ ABSL_GUARDED_BY(mutex_) = false;
  bool in_doubt_ ABSL_GUARDED_BY(mutex_) = false;
  bool differs_ ABSL_GUARDED_BY(mutex_) = false;
  ClusterView cluster_ ABSL_GUARDED_BY(mutex_);
  AdvertisedAddresses advertised_ ABSL_GUARDED_BY(mutex_);
  raft::RaftStatus raft_ ABSL_GUARDED_BY(mutex_);
  raft::MemberId leader_ ABSL_GUARDED_BY(mutex_) = 0;
  env::Duration had_leader_at_ ABSL_GUARDED_BY(mutex_);
  std::optional<env::Duration> opened_at_ ABSL_GUARDED_BY(mutex_);
  bool caught_up_ ABSL_GUARDED_BY(mutex_) = false;
  int leaving_ ABSL_GUARDED_BY(mutex_) = 0;
  raft::MemberId last_leader_ ABSL_GUARDED_BY(mutex_) = 0;
  env::Duration stale_routes_until_ ABSL_GUARDED_BY(mutex_){0};
  MemberProfile profile_ ABSL_GUARDED_BY(mutex_);  // without the measured times
  env::Duration declines_until_ ABSL_GUARDED_BY(mutex_){0};
  std::set<raft::MemberId> lagging_ ABSL_GUARDED_BY(mutex_);
  std::map<raft::MemberId, Peer> peers_ ABSL_GUARDED_BY(mutex_);
  std::vector<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
