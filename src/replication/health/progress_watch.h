#pragma once

#include <functional>
#include <map>

#include "env/clock.h"
#include "raft/raft_node.h"
#include "replication/disk/write_admission.h"
#include "replication/health/oldest_wait.h"
#include "replication/members/status_board.h"

namespace graft::replication {

// The leader's judgement of whether the log advances, of which members take its entries, and of whether a write waits
// too long on its way to the log. It looks at progress alone, so it needs to know no cause. Pongs carry the judgements
// to the other members. Raft role.
class ProgressWatch {
 public:
  ProgressWatch(StatusBoard& board, const WriteAdmission& admission, std::function<OldestWait()> oldest_wait,
                const env::Clock& clock)
      : board_(board), admission_(admission), oldest_wait_(std::move(oldest_wait)), clock_(clock) {}

  // throttled: flow control holds back all writes.
  void on_tick(const raft::RaftStatus& status, bool throttled);

 private:
  // Tells whether a log position has stood still for too long while it had somewhere to go.
  class Standstill {
   public:
    bool observe(raft::LogIndex position, bool is_behind, env::Duration passed, env::Duration limit);

   private:
    raft::LogIndex position_ = 0;
    env::Duration waited_{0};
    bool is_stuck_ = false;  // until the position moves, also if the limit grows
  };
  std::string cause(bool commits_wait) const;
  void judge_waits(env::Duration now, env::Duration limit);

  StatusBoard& board_;
  const WriteAdmission& admission_;
  const std::function<OldestWait()> oldest_wait_;
  const env::Clock& clock_;
  env::Duration last_tick_{0}, next_look_at_waits_{0};
  env::Duration blocked_at_{0};  // when a write was last seen to wait too long
  raft::Term led_term_ = 0;      // 0: this member does not lead
  Standstill applied_, throttle_;
  std::map<raft::MemberId, Standstill> logs_;
};

}  // namespace graft::replication
