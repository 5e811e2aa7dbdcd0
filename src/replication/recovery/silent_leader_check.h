#pragma once

// Notices lost commits under a leader that announces no history, because it runs a release before 0.9.0. A machine that
// is restored to the state before its upgrade becomes such a leader. Each finding is certain, but a leader that has
// already refilled a reused term, or that sends only a snapshot, goes unnoticed. Raft role.

#include <functional>
#include <string_view>
#include <utility>

#include "raft/heartbeat.h"
#include "replication/consensus/raft_driver.h"

namespace graft::replication {

class SilentLeaderCheck {
 public:
  // `lacks` is called when the leader is found to lack an entry that is committed here.
  SilentLeaderCheck(RaftDriver& driver, const env::Clock& clock, std::function<void(raft::MemberId leader)> lacks)
      : driver_(driver), clock_(clock), lacks_(std::move(lacks)) {}

  // A restarted leader may lead in the same term again.
  void on_connected() { asked_in_term_ = 0; }
  // `from` is the leader that this member follows.
  void on_message(raft::MemberId from, std::string_view message) {
    if (contradicts_committed_entry(message)) return lacks_(from);
    if (std::exchange(asked_in_term_, driver_.state().term) != driver_.state().term) compare_commit_indexes(from);
  }

 private:
  bool contradicts_committed_entry(std::string_view message) const {
    const std::optional<raft::LogEnd> theirs = raft::entry_before_append(message);
    if (!theirs || theirs->index > driver_.commit_index()) return false;
    const Result<raft::Term> own = driver_.term(theirs->index);
    if (!own.ok() || *own == theirs->term) return false;
    const Result<raft::MessageInfo> info = raft::inspect_message(message);
    return info.ok() && info->term >= driver_.state().term;  // a delayed message may name an entry that was replaced
  }

  // A ReadIndex covers all that was committed before the request.
  void compare_commit_indexes(raft::MemberId leader) {
    driver_.read_index(clock_.monotonic() + driver_.election_timeout(),
                       [this, leader, committed = driver_.commit_index()](const Result<ReadPoint>& point) {
                         if (!point.ok()) asked_in_term_ = 0;
                         else if (point->index < committed) lacks_(leader);
                       });
  }

  RaftDriver& driver_;
  const env::Clock& clock_;
  const std::function<void(raft::MemberId)> lacks_;
  raft::Term asked_in_term_ = 0;
};

}  // namespace graft::replication
