#pragma once

// Decides when an impaired leader hands over leadership. Raft role.

#include <functional>
#include <optional>
#include <string>

#include "base/result.h"
#include "env/clock.h"
#include "raft/raft_node.h"

namespace graft::replication {

// At most one handover a minute, so that two members with the same trouble do not pass leadership back and forth.
class Handover {
 public:
  static constexpr env::Duration kInterval = std::chrono::minutes(1);
  // Begins a transfer to the best other voter that answers, and returns its id. Fails if there is no such voter, or a
  // transfer is in progress.
  using Begin = std::function<Result<raft::MemberId>()>;

  Handover(const env::Clock& clock, Begin begin) : clock_(clock), begin_(std::move(begin)) {}

  // Call for as long as the reason persists. Returns true if a transfer began. Traces why, or (once) why not.
  bool because(const std::string& reason);
  // The transfer has ended, and this member still leads. Such a transfer does not count as the handover of its minute.
  void note_failure();

 private:
  const env::Clock& clock_;
  Begin begin_;
  env::Duration next_allowed_ = env::Duration::min();
  std::optional<env::Duration> in_vain_since_;
  std::string told_;  // the last reason without a transfer
};

// Detects a leader whose log does not grow although it has entries to write, while another voter has more of them on
// disk.
class LogStall {
 public:
  static constexpr env::Duration kLimit = std::chrono::seconds(1);

  // Once per tick, with the status of a leader. True: the log has been stalled for kLimit.
  // fsync: the time that the successor needs for one, which extends the limit.
  bool observe(env::Duration now, const raft::RaftStatus& status, env::Duration fsync = {});
  void clear() { stalled_ = env::Duration(0); }

 private:
  raft::LogIndex durable_ = 0;
  env::Duration last_{0};
  env::Duration stalled_{0};
};

}  // namespace graft::replication
