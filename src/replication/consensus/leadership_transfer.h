#pragma once

#include <functional>
#include <optional>
#include <string>

#include "replication/commit/lane.h"
#include "replication/consensus/handover.h"
#include "replication/consensus/leader_placement.h"
#include "replication/consensus/raft_driver.h"
#include "replication/consensus/running_work.h"
#include "replication/disk/write_admission.h"
#include "replication/peers/peer_directory.h"
#include "replication/peers/peer_reports.h"

namespace graft::replication {

// Transfers leadership to another member: on request, because this leader is impaired, or to a better leader
// (leader_placement.h). Raft role unless noted.
//
// Every planned transfer takes the same steps (ADR 0037). First the present work ends, while new work is admitted as
// usual. Then new work that cannot move is held back, until none is left. Then all work pauses: the last commits end,
// the open transactions are recorded, the lane drains, and Raft hands over.
class LeadershipTransfer {
 public:
  struct Options {
    raft::MemberId self = 0;
    std::string directory;  // for messages
  };
  LeadershipTransfer(Options options, RaftDriver& driver, Chain& chain, Lane& lane, StatusBoard& board,
                     const WriteAdmission& admission, const PeerTransport& transport, const PeerDirectory& directory,
                     PeerReports& reports, const env::Clock& clock, env::RoleHandle raft_role);

  // See Replica; any role.
  void request(raft::MemberId to, std::string reason, std::function<void(Status)> done);
  void hand_over_because(std::string reason);
  // Before a stop: lets running work finish, and then hands over. Any role.
  void leave(std::function<void()> done);
  RunningWork& work() { return *work_; }  // any role

  // Hands over because of a fault. If the transfer cannot begin, done gets the error immediately.
  void begin(raft::MemberId to, std::string_view reason, std::function<void(Status)> done);
  // Most members have not applied this leader's entries for `lag`.
  void give_way(env::Duration lag);
  void on_tick(const raft::RaftStatus& status);
  void on_raft_state();
  void on_leadership(const AppliedPoint& point);  // apply role; before clients can see the leadership
  void abandon(const Error& error) { end(error); }
  // Tests whether a member has disk space and has stored everything that is committed at this call.
  PeerReports::Ready keeps_up() const;
  // Whether a transfer has begun that a fault would not speed up.
  bool under_way() const { return transfer_ && !gives_way_to(Urgency::kFault); }

 private:
  // In ascending order. A transfer that still waits for work gives way to a more urgent transfer.
  enum class Urgency : uint8_t {
    kOptional,   // to a better leader: holds work back only briefly, and then gives up
    kRequested,  // by an operator: gives up after kLongestRequestAtStop
    kStop,       // cuts off the work that is left after that time
    kFault,      // cuts off the work that is left after a brief wait
    kHung,       // waits for no work
  };
  enum class Phase : uint8_t {
    kPresentWorkEnds,
    kBoundWorkEnds,
    kCommitsEnd,
    kRecordCommits,
    kLaneDrains,
    kRaftTransfers
  };
  struct Transfer {
    raft::MemberId to = 0;  // 0: the best successor, which is chosen after the wait
    Urgency urgency = Urgency::kOptional;
    std::string reason;  // empty: the caller writes the trace
    std::function<void(Status)> done;
    Phase phase = Phase::kPresentWorkEnds;
    env::Duration begun{0}, deadline{0};  // of the transfer, and of the phase
    env::Duration intents_end{0};         // in kBoundWorkEnds
  };
  raft::MemberId best_successor() const;
  bool gives_way_to(Urgency urgency) const;
  // On error, no transfer has begun and done is not called.
  Status start(Transfer transfer);
  void start_or_fail(const Transfer& transfer);
  void await_bound_work(Transfer& transfer);
  void advance_wait(Transfer& transfer);
  void record_open_transactions(Transfer& transfer);
  void drain(Transfer& transfer);
  Result<raft::MemberId> hand_over_now();
  void advance();
  void enter(Phase phase, env::Duration timeout);
  void end_late_arrivals();
  void place_leader();
  void report_blockage();
  void end(Status status);

  const Options options_;
  RaftDriver& driver_;
  Chain& chain_;
  Lane& lane_;
  StatusBoard& board_;
  const WriteAdmission& admission_;
  const PeerTransport& transport_;
  const PeerDirectory& directory_;
  PeerReports& reports_;
  const env::Clock& clock_;
  env::RoleHandle role_;
  const std::shared_ptr<RunningWork> work_ = std::make_shared<RunningWork>();
  std::optional<Transfer> transfer_;
  Handover handover_;
  LogStall log_stall_;
  LeaderPlacement placement_;
  env::Duration next_placement_{0}, next_move_for_speed_{0}, next_optional_move_{0};
  env::Duration successors_fsync_{0};
  std::string postponed_reason_;  // of an optional transfer that has given up, while that transfer is still wanted
  bool has_left_ = false;         // a stop has had its wait
  std::optional<env::Duration> gave_way_at_;
  env::Duration arrivals_end_{0};  // see RunningWork::await_arrivals
};

}  // namespace graft::replication
