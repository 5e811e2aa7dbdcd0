#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "replication/commit/lane_jobs.h"
#include "replication/consensus/departures.h"
#include "replication/consensus/leadership_transfer.h"

namespace graft::replication {

// Adds, promotes, moves and removes members: one change at a time, on the leader. A change is a change set in the same
// entry that changes Raft's configuration. Any role unless noted.
class MembershipChanges {
 public:
  using Done = std::function<void(Status)>;
  struct Options {
    raft::MemberId self = 0;
    env::Duration tick_interval{0};
    uint32_t heartbeat_ticks = 0;
    Departures::Drain drain_clients;
  };
  MembershipChanges(Options options, RaftDriver& driver, const Chain& chain, Lane& lane, StatusBoard& board,
                    LeadershipTransfer& transfer, PeerDirectory& directory, PeerReports& reports,
                    const env::Clock& clock, env::RoleHandle raft_role, env::RoleHandle apply_role);

  // See Replica.
  void add(Member member, Done done);
  void remove(const RemovalRequest& request, Done done);
  void change_address(Member member, Done done);
  void hold_format(bool held, Done done);

  // Handle kRegister and kRemove calls from other nodes.
  void answer_register(const Hello& hello, Respond respond);
  void answer_remove(const std::string& request, Respond respond);

  // Raft role.
  Departures& departures() { return departures_; }
  void on_tick(const raft::RaftStatus& status);
  // A configuration entry has been applied here; voters: of the configuration before it.
  void on_applied(raft::LogIndex index, std::vector<raft::MemberId> voters);

 private:
  bool last_change_settled() const;
  void submit_change(SystemJob::Work work, std::optional<ConfigurationChange> change, Done done);
  void try_change(SystemJob::Work work, std::optional<ConfigurationChange> change, env::Duration deadline, Done done);
  Status check_majority_without(raft::MemberId id, const PeerReports::Unavailable& unavailable) const;
  void check_removable(raft::MemberId id, bool force, Done done);
  void remove_self(const RemovalRequest& request, Done done);
  void ask_for_own_removal(bool force, const Done& done);
  void remove_departed(const RemovalRequest& request, Done done);
  void promote(raft::MemberId id);
  void record_keys();
  void bind(const Member& record, const Hello& hello, std::function<void(Status)> done);

  const Options options_;
  RaftDriver& driver_;
  const Chain& chain_;
  Lane& lane_;
  StatusBoard& board_;
  LeadershipTransfer& transfer_;
  PeerDirectory& directory_;
  PeerReports& reports_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  env::RoleHandle apply_role_;

  // raft role
  Departures departures_{options_.drain_clients, board_, directory_, clock_};
  bool in_flight_ = false;
  raft::LogIndex last_change_ = 0;                  // newest configuration entry applied here
  std::vector<raft::MemberId> voters_before_;       // the voters before last_change_
  std::map<raft::MemberId, uint32_t> close_ticks_;  // consecutive ticks a learner to be promoted has kept up
};

}  // namespace graft::replication
