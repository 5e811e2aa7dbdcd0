#pragma once

// Keeps members with different histories apart, as after a majority has returned to older files. Raft would have such a
// member skip the leader's entries, or replace its committed ones by a snapshot.
// docs/internals/adr/0038-comparing-histories.md
//
// On each connection a member sends its history ahead of its Raft messages, and again when its role or term changes. So
// the comparison costs no round trip. The receiver drops the messages
//  - of a member whose committed entries contradict its own. That member gets no vote, and deposes no leader;
//  - of a leader that lacks entries that are committed here.
// When such a member leads, and no leader of the own history is heard, the receiver stops serving. Raft role.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "replication/consensus/raft_driver.h"
#include "replication/recovery/log_history.h"

namespace graft::replication {

class HistoryComparison {
 public:
  // diverged: stops serving, and leaves the files as they are.
  HistoryComparison(raft::MemberId self, const Chain& chain, const raft::LogFile& log, const RaftDriver& driver,
                    const env::Clock& clock, std::function<void(const std::string& cause)> diverged)
      : self_(self), chain_(chain), log_(log), driver_(driver), clock_(clock), diverged_(std::move(diverged)) {}

  std::optional<LogHistory> own() const;

  // ---- sending
  void on_raft_state() { informed_.clear(); }
  void on_connected(raft::MemberId id) { informed_.erase(id); }
  // Puts this member's history ahead of the messages to members that do not have it yet.
  void announce(std::vector<raft::OutgoingMessage>* messages);

  // ---- receiving
  // False: the message is a history, or Raft must not see it.
  bool admits(raft::MemberId from, std::string_view message);
  bool admits_snapshot(const storage::CheckpointMeta& snapshot) const;
  // A snapshot may come from another member than the leader, and so bring entries that nobody has compared.
  void on_snapshot_installed();

  // ---- the findings
  // The first index at which that member has committed another entry than this member.
  std::optional<raft::LogIndex> contradiction_with(raft::MemberId id) const;
  // Whether that member has announced that it leads in `term`, with a history that proves it to have this whole log.
  bool leads_with_whole_log(raft::MemberId id, raft::Term term) const;
  // The first lacking entry in a cause that was passed to `diverged`; 0 if the cause names none.
  static raft::LogIndex first_entry_named_in(std::string_view cause);

 private:
  struct Peer {
    LogHistory history;
    std::optional<raft::LogIndex> first_contradiction = {};
    std::optional<raft::LogIndex> first_lacking = {};  // only of a leader
  };
  void compare(Peer* peer) const;
  bool admits_from_differing(raft::MemberId from, const Peer& peer, std::string_view message);
  void stop_for(raft::MemberId leader, raft::LogIndex first_lacking);

  const raft::MemberId self_;
  const Chain& chain_;
  const raft::LogFile& log_;
  const RaftDriver& driver_;
  const env::Clock& clock_;
  const std::function<void(const std::string&)> diverged_;
  std::set<raft::MemberId> informed_;
  std::map<raft::MemberId, Peer> peers_;
  std::optional<env::Duration> leader_heard_at_;
};

}  // namespace graft::replication
