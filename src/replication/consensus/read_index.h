#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/clock.h"
#include "raft/raft_node.h"
#include "replication/commit/consensus.h"

namespace graft::replication {

// Linearizable reads by Raft's ReadIndex (Ongaro's dissertation, section 6.4). All waiters share one round. Raft
// silently drops a request while there is no leader, so requests are retried. Raft role: RaftDriver checks it.
class ReadIndexer {
 public:
  using Callback = Consensus::ReadCallback;
  static constexpr uint32_t kRetryTicks = 5;

  // prefix: unique among members and their restarts.
  ReadIndexer(std::string prefix, const env::Clock& clock) : prefix_(std::move(prefix)), clock_(clock) {}

  void request(env::Duration deadline, Callback done) { waiting_.push_back(Waiter{deadline, std::move(done)}); }
  // Starts a round if there are waiters and no round is in progress.
  void start_round(raft::RaftNode& node);
  void on_read_state(const raft::ReadState& state, raft::Term leader_term);
  void tick(raft::RaftNode& node);
  void abandon(const Error& error);

 private:
  struct Waiter {
    env::Duration deadline;
    Callback done;
  };
  void ask(raft::RaftNode& node);

  std::string prefix_;
  const env::Clock& clock_;
  uint64_t round_ = 0;
  std::string context_;  // of the round in progress; empty: none
  uint32_t ticks_ = 0;
  std::vector<Waiter> asked_;    // waiters of the round in progress
  std::vector<Waiter> waiting_;  // for the next one
};

}  // namespace graft::replication
