#include "replication/consensus/leadership_transfer.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/trace.h"
#include "replication/commit/contention/reservations.h"
#include "replication/commit/lane_jobs.h"
#include "replication/commit/requests.h"

namespace graft::replication {
namespace {

// The wait for work that cannot move, if the transfer is optional or urgent, and the wait for the holders of intents.
constexpr env::Duration kBriefWait = std::chrono::milliseconds(300);
constexpr env::Duration kLeavePollInterval = std::chrono::milliseconds(10);
constexpr env::Duration kPlacementInterval = std::chrono::milliseconds(100);
constexpr env::Duration kPlacementAfterWork = std::chrono::seconds(15);  // after kGaveUpWaiting
constexpr env::Duration kReportedWait = std::chrono::seconds(3);
constexpr env::Duration kDrainTimeout = std::chrono::seconds(1);
constexpr env::Duration kDrainToHandOver = std::chrono::milliseconds(100);  // a hung lane never drains
constexpr env::Duration kTransferTimeout = std::chrono::seconds(2);
constexpr env::Duration kLagToGiveWay = std::chrono::seconds(10);
constexpr env::Duration kGiveWayAgain = std::chrono::minutes(1);
// The error of a transfer that ends before the lane has drained.
constexpr ErrorCode kGaveUpWaiting = ErrorCode::kProcedureCallFailed;

}  // namespace

LeadershipTransfer::LeadershipTransfer(Options options, RaftDriver& driver, Chain& chain, Lane& lane,
                                       StatusBoard& board, const WriteAdmission& admission,
                                       const PeerTransport& transport, const PeerDirectory& directory,
                                       PeerReports& reports, const env::Clock& clock, env::RoleHandle raft_role)
    : options_(std::move(options)),
      driver_(driver),
      chain_(chain),
      lane_(lane),
      board_(board),
      admission_(admission),
      transport_(transport),
      directory_(directory),
      reports_(reports),
      clock_(clock),
      role_(std::move(raft_role)),
      handover_(clock, [this] { return hand_over_now(); }) {}

// ---- triggers

void LeadershipTransfer::request(raft::MemberId to, std::string reason, std::function<void(Status)> done) {
  role_.post([this, to, reason = std::move(reason), done = std::move(done)]() mutable {
    if (!driver_.leads()) return done(board_.not_leader_error());
    if (to == options_.self) return done(Status());
    if (to == 0) return start_or_fail({0, has_left_ ? Urgency::kFault : Urgency::kRequested, reason, std::move(done)});
    const std::vector<Member> members = directory_.members();
    const Member* member = find_member(members, to);
    if (!member)
      return done(Error{ErrorCode::kInvalidArgument, fmt::format("node {} is not a member of this cluster", to)});
    if (member->learner || member->promoting)
      return done(Error{ErrorCode::kInvalidArgument, fmt::format("node {} is a learner: it cannot lead", to)});
    // Writes pause during a transfer, so do not start one to a member that would not take over.
    reports_.listen_for(
        {to}, keeps_up(), 2 * board_.speed(to).round_trip.value_or(env::Duration(0)) + board_.latency().request(),
        [this, to, reason, done = std::move(done)](const PeerReports::Unavailable& unavailable) {
          if (unavailable.empty()) return start_or_fail({to, Urgency::kRequested, reason, done});
          done(Error{ErrorCode::kInvalidArgument, fmt::format("node {} does not answer or cannot keep its log up to "
                                                              "date, so it cannot lead; this member remains the leader",
                                                              to)});
        });
  });
}

void LeadershipTransfer::leave(std::function<void()> done) {
  role_.post([this, done = std::move(done)] {
    if (transfer_ && !gives_way_to(Urgency::kStop)) {
      role_.post_after(kLeavePollInterval, [this, done] { leave(done); });
      return;
    }
    const auto left = [this, done](const Status&) {
      has_left_ = true;
      done();
    };
    start_or_fail({0, Urgency::kStop, "this member is stopping", left});
  });
}

void LeadershipTransfer::hand_over_because(std::string reason) {
  role_.post([this, reason = std::move(reason)] {
    if (driver_.leads()) handover_.because(reason);
  });
}

// Followers that doubt this leader's entries may follow another leader, and if this member's state is the wrong one, it
// heals then. Followers that are only slow would be worse leaders.
void LeadershipTransfer::give_way(env::Duration lag) {
  const env::Duration now = clock_.monotonic();
  if (lag < kLagToGiveWay || under_way() || (gave_way_at_ && now - *gave_way_at_ < kGiveWayAgain)) return;
  const auto may_doubt = [&](raft::MemberId id) { return id != options_.self && board_.speed(id).profile.may_doubt; };
  if (std::ranges::none_of(driver_.configuration().voters, may_doubt)) return;
  gave_way_at_ = now;
  env::trace(env::TraceLevel::kWarning, "replica",
             "node {} gives leadership away: most members have not applied its entries for 10 s", options_.self);
  board_.decline_leadership(Handover::kInterval);
  begin(best_successor(), "the followers lag", [](const Status&) {});
}

void LeadershipTransfer::on_raft_state() {
  advance();
  if (!driver_.leads()) return work_->stop_awaiting_arrivals();
  work_->await_arrivals();
  arrivals_end_ = clock_.monotonic() + driver_.election_timeout() + board_.latency().failover();
}

// A member that does not begin to move its transactions within an election timeout counts as failed. A transaction that
// has begun to arrive gets more time to run its statements again, but not to wait for a holder that is held back.
// The reservation timeout plays no role, because it is for silent clients, and this transaction is at work.
void LeadershipTransfer::end_late_arrivals() {
  const RunningWork::Arrivals arrivals = work_->arrivals();
  if (arrivals.awaited == 0) return;
  const env::Duration now = clock_.monotonic();
  if (now < arrivals_end_) return;
  const auto waiting = std::ranges::count_if(lane_.reservations()->waits(),
                                             [](const WriteWait& wait) { return wait.blocked_by.has_value(); });
  if (std::cmp_greater(arrivals.under_way, waiting) && now < arrivals_end_ + kLongestSilenceAtStop) return;
  work_->stop_awaiting_arrivals();
  if (arrivals.awaited == UINT64_MAX) return;
  env::trace(env::TraceLevel::kInfo, "replica",
             "{} of the transactions that held data at the handover have not arrived; other writes go on",
             arrivals.awaited);
}

void LeadershipTransfer::on_leadership(const AppliedPoint& point) {
  const graph::GraphView view(point.version);
  lane_.reservations()->predictor().adopt_lessons(view.system_record(HandoverRecord::kLessonsKey));
  const HandoverRecord record = HandoverRecord::read(view);
  work_->expect_arrivals(record.term + 1 == point.term ? record.holders : HolderCounts());
}

void LeadershipTransfer::on_tick(const raft::RaftStatus& status) {
  end_late_arrivals();
  advance();
  report_blockage();
  if (status.role != raft::Role::kLeader) return log_stall_.clear();
  place_leader();
  if (!log_stall_.observe(clock_.monotonic(), status, successors_fsync_)) return;
  handover_.because(fmt::format("the disk of {} has not written the Raft log for a second", options_.directory));
}

void LeadershipTransfer::report_blockage() {
  if (!driver_.leads() || !placement_.wants_move()) postponed_reason_.clear();
  const bool waits =
      transfer_ && transfer_->phase <= Phase::kBoundWorkEnds && clock_.monotonic() - transfer_->begun >= kReportedWait;
  const std::string& reason = waits ? transfer_->reason : postponed_reason_;
  board_.problems().set(ProblemKind::kHandoverBlocked,
                        reason.empty() ? "" : reason + ", but running writes hold up the handover");
}

void LeadershipTransfer::place_leader() {
  using Kind = LeaderPlacement::Advice::Kind;
  const env::Duration now = clock_.monotonic();
  if (under_way() || now < next_placement_) return;
  next_placement_ = now + kPlacementInterval;
  const raft::MemberId successor = best_successor();
  successors_fsync_ = board_.speed(successor).profile.recent_fsync();
  // A member that leaves has got the leadership from a leader that had not heard of that yet, or by an election.
  if (board_.is_leaving() && !transfer_ && successor != 0 && board_.speed(successor).fit) {
    next_placement_ = now + kTransferTimeout;
    return start_or_fail({0, Urgency::kRequested, "this member is leaving", [](const Status&) {}});
  }
  const auto advice = placement_.observe(now, board_.status(), successor, driver_.sent_bytes());
  if (!advice) return;
  if (advice->kind == Kind::kStepDown || advice->kind == Kind::kImpaired)
    board_.decline_leadership(Handover::kInterval);
  if (advice->kind == Kind::kStepDown) {
    env::trace(env::TraceLevel::kWarning, "replica", "{}; node {} steps down", advice->reason, options_.self);
    return driver_.step_down();
  }
  const Urgency urgency = advice->kind == Kind::kImpaired ? Urgency::kFault : Urgency::kOptional;
  if (urgency == Urgency::kOptional && (transfer_ || now < next_optional_move_)) return;
  const bool for_speed = advice->kind != Kind::kPriority;
  if (for_speed && now < next_move_for_speed_) return;
  // Writes pause during a transfer, so a transfer that fails is not repeated soon.
  const auto ended = [this, for_speed, reason = advice->reason](const Status& moved) {
    const env::Duration end = clock_.monotonic();
    if (!moved.ok() && moved.error().code == kGaveUpWaiting) {
      postponed_reason_ = reason;
      next_optional_move_ = end + kPlacementAfterWork;
      return;
    }
    if (for_speed) next_move_for_speed_ = end + Handover::kInterval;
    if (!moved.ok()) next_placement_ = end + Handover::kInterval;
  };
  start_or_fail({successor, urgency, advice->reason, ended});
}

// ---- choosing a successor

// Among equally good leaders, the voter with the longest log. Voters that can take over at once come first: they
// respond, and are not waiting for a snapshot.
raft::MemberId LeadershipTransfer::best_successor() const {
  const ReplicaStatus status = board_.status();
  const std::vector<raft::MemberId> voters = driver_.configuration().voters;
  const MemberSpeed* best = nullptr;
  bool best_is_available = false;
  raft::LogIndex best_match = 0;
  for (const raft::Progress& progress : driver_.status().progress) {
    if (progress.id == options_.self || std::ranges::find(voters, progress.id) == voters.end()) continue;
    if (!transport_.connected(progress.id) || admission_.is_short(progress.id, clock_.monotonic())) continue;
    const MemberSpeed* speed = status.speed(progress.id);
    if (speed == nullptr || reports_.applied(progress.id) == 0) continue;  // it has no pages
    const bool is_available =
        reports_.silence_of(progress.id) < driver_.election_timeout() && progress.pending_snapshot == 0;
    if (best != nullptr && std::tuple(is_available, leads_better(*speed, *best), progress.match) <=
                               std::tuple(best_is_available, leads_better(*best, *speed), best_match))
      continue;
    best = speed;
    best_is_available = is_available;
    best_match = progress.match;
  }
  return best == nullptr ? 0 : best->id;
}

PeerReports::Ready LeadershipTransfer::keeps_up() const {
  return [this, commit = driver_.status().commit](raft::MemberId id) {
    if (!driver_.leads()) return true;            // the caller's next step fails for that reason
    if (reports_.applied(id) == 0) return false;  // it has no pages
    const auto stored = [&](const raft::Progress& progress) { return progress.id == id && progress.match >= commit; };
    return !admission_.is_short(id, clock_.monotonic()) && std::ranges::any_of(driver_.status().progress, stored);
  };
}

// ---- the transfer

void LeadershipTransfer::begin(raft::MemberId to, std::string_view reason, std::function<void(Status)> done) {
  start_or_fail({to, Urgency::kFault, std::string(reason), std::move(done)});
}

void LeadershipTransfer::start_or_fail(const Transfer& transfer) {
  if (Status begun = start(transfer); !begun.ok()) transfer.done(std::move(begun));
}

Result<raft::MemberId> LeadershipTransfer::hand_over_now() {
  const raft::MemberId to = best_successor();
  const auto ended = [this](const Status& moved) {
    if (!moved.ok() && driver_.leads()) handover_.note_failure();
  };
  GRAFT_TRY(start({to, Urgency::kHung, "", ended}));
  board_.decline_leadership(Handover::kInterval);
  return to;
}

bool LeadershipTransfer::gives_way_to(Urgency urgency) const {
  return transfer_ && transfer_->phase < Phase::kLaneDrains && transfer_->urgency < urgency;
}

Status LeadershipTransfer::start(Transfer transfer) {
  GRAFT_CHECK(role_.is_current() && transfer.to != options_.self);
  if (!driver_.leads()) return board_.not_leader_error();
  if (transfer_ && !gives_way_to(transfer.urgency))
    return Error{ErrorCode::kUnavailable, "leadership is being handed over already"};
  if (transfer.to == 0 && best_successor() == 0)
    return Error{ErrorCode::kUnavailable, "there is no other voter that leadership could go to"};
  if (transfer_) {
    transfer.done = [first = std::move(transfer_->done), second = std::move(transfer.done)](const Status& status) {
      first(status);
      second(status);
    };
  }
  Transfer& started = transfer_.emplace(std::move(transfer));
  started.begun = clock_.monotonic();
  work_->mark_present_work();
  if (started.urgency == Urgency::kHung) {
    work_->close(true);
    enter(Phase::kRecordCommits, env::Duration(0));
  } else if (started.urgency == Urgency::kFault) {
    await_bound_work(started);
  } else {
    enter(Phase::kPresentWorkEnds, kLongestRequestAtStop);
    if (work_->has_present_work())
      env::trace(env::TraceLevel::kInfo, "replica", "{}; the handover waits for running work", started.reason);
  }
  advance();
  return {};
}

void LeadershipTransfer::enter(Phase phase, env::Duration timeout) {
  GRAFT_CHECK(transfer_.has_value());
  transfer_->phase = phase;
  transfer_->deadline = clock_.monotonic() + timeout;
  chain_.set_draining(phase >= Phase::kLaneDrains);
}

void LeadershipTransfer::await_bound_work(Transfer& transfer) {
  work_->hold_new_bound_work();
  transfer.intents_end = clock_.monotonic() + kBriefWait;
  const bool is_brief = transfer.urgency == Urgency::kOptional || transfer.urgency == Urgency::kFault;
  enter(Phase::kBoundWorkEnds, is_brief ? kBriefWait + board_.latency().request()
                                        : transfer.begun + kLongestRequestAtStop - clock_.monotonic());
}

void LeadershipTransfer::advance_wait(Transfer& transfer) {
  const env::Duration now = clock_.monotonic();
  if (transfer.urgency != Urgency::kOptional && now - transfer.begun >= kLongestSilenceAtStop) work_->set_overdue();
  // Members are often stopped together, and a follower tells of its stop only in its next pong.
  const bool awaits_pongs = transfer.urgency == Urgency::kStop && now - transfer.begun < kBriefWait;
  // The next leader would not know of the transactions that are still on their way here.
  if (transfer.phase == Phase::kPresentWorkEnds && !awaits_pongs && !work_->has_present_work() &&
      work_->arrivals().awaited == 0)
    await_bound_work(transfer);
  if (transfer.phase <= Phase::kBoundWorkEnds) {
    const bool is_late = now >= transfer.deadline, may_cut_off = is_late && transfer.urgency >= Urgency::kStop;
    if (transfer.phase == Phase::kBoundWorkEnds && transfer.urgency < Urgency::kFault && !may_cut_off) {
      if (work_->has_bound_work()) transfer.intents_end = now + kBriefWait;
      else if (now < transfer.intents_end && work_->has_intents()) return;
    }
    if ((transfer.phase == Phase::kBoundWorkEnds || may_cut_off) && work_->close(may_cut_off)) {
      enter(Phase::kCommitsEnd, kDrainToHandOver + board_.latency().request());
    } else if (is_late) {
      return end(Error{kGaveUpWaiting,
                       "this member remains the leader, because running writes have not ended in time. SHOW "
                       "TRANSACTIONS lists them: wait for them or terminate them, and try again"});
    }
  }
  if (transfer.phase == Phase::kCommitsEnd && (!work_->has_commits() || now >= transfer.deadline))
    return record_open_transactions(transfer);
  if (transfer.phase == Phase::kRecordCommits && now >= transfer.deadline) drain(transfer);
}

// No statement is answered any more, so the record covers all ids that a client has seen.
void LeadershipTransfer::record_open_transactions(Transfer& transfer) {
  const bool has_writers = work_->has_writers();
  const std::shared_ptr<Leadership> leadership = chain_.leadership();
  std::string lessons = lane_.reservations()->predictor().encode_lessons();
  if ((!has_writers && lessons.empty()) || leadership == nullptr) return drain(transfer);
  enter(Phase::kRecordCommits, kDrainTimeout + board_.latency().request());
  auto write = [has_writers, holders = work_->holders(), leadership,
                lessons = std::move(lessons)](graph::GraphTransaction& transaction) -> Status {
    if (!leadership->alive) return {};
    transaction.set_system_record(HandoverRecord::kLessonsKey, lessons);
    if (!has_writers) return {};
    HandoverRecord record = HandoverRecord::read(transaction.view());
    record.term = leadership->term;
    record.holders = holders;
    const IdPeriod period{leadership->term, leadership->number, leadership->handovers++};
    std::erase_if(record.given, [&](const HandoverRecord::GivenBlocks& given) {
      const raft::Term term = given.period.term;
      // A later term is that of the cluster from whose backup this one was restored.
      return period.includes(given.period) || term > period.term || term + HandoverRecord::kTermsKept < period.term;
    });
    record.given.push_back({period});  // also if all its blocks are committed
    std::ranges::copy(leadership->ids.beyond(transaction.fork().base_version(), period),
                      std::back_inserter(record.given));
    record.write(transaction);
    return {};
  };
  const auto written = [this, role = role_](const Result<raft::LogIndex>&) {
    role.post([this] {
      if (transfer_ && transfer_->phase == Phase::kRecordCommits) drain(*transfer_);
    });
  };
  lane_.submit(std::make_shared<SystemJob>(std::move(write), std::nullopt, written), true);
}

void LeadershipTransfer::drain(Transfer& transfer) {
  if (transfer.to == 0) transfer.to = best_successor();
  const bool is_lost =
      transfer.urgency == Urgency::kOptional ? !board_.speed(transfer.to).fit : !transport_.connected(transfer.to);
  if (transfer.to == 0 || is_lost)
    return end(Error{kGaveUpWaiting, "the successor no longer answers; this member remains the leader"});
  if (!transfer.reason.empty())
    env::trace(env::TraceLevel::kInfo, "replica", "{}; leadership is given to node {}", transfer.reason, transfer.to);
  enter(Phase::kLaneDrains,
        transfer.urgency == Urgency::kHung ? kDrainToHandOver : kDrainTimeout + board_.latency().request());
  advance();
}

void LeadershipTransfer::advance() {
  GRAFT_CHECK(role_.is_current());
  if (!transfer_) return;
  const bool late = clock_.monotonic() >= transfer_->deadline;
  const RaftState state = driver_.state();
  if (state.role != raft::Role::kLeader) {
    if (state.leader != 0) return end(Status());
    if (late || transfer_->phase < Phase::kLaneDrains)
      end(Error{ErrorCode::kUnavailable, "this member stepped down, but no leader has been elected yet"});
  } else if (transfer_->phase < Phase::kLaneDrains) {
    advance_wait(*transfer_);
  } else if (transfer_->phase == Phase::kLaneDrains && (late || chain_.drained())) {
    Status asked = driver_.transfer_leader(transfer_->to);
    if (!asked.ok()) return end(std::move(asked));
    const MemberSpeed target = board_.speed(transfer_->to);
    const QuorumLatency to_target{target.round_trip.value_or(env::Duration(0)), target.profile.recent_fsync()};
    enter(Phase::kRaftTransfers, kTransferTimeout + std::max(board_.latency().election(), to_target.election()));
  } else if (transfer_->phase == Phase::kRaftTransfers && late) {
    end(Error{ErrorCode::kUnavailable, fmt::format("node {} did not take over leadership in time", transfer_->to)});
  }
}

void LeadershipTransfer::end(Status status) {
  GRAFT_CHECK(role_.is_current());
  if (!transfer_) return;
  std::function<void(Status)> done = std::move(transfer_->done);
  transfer_.reset();
  work_->open();
  chain_.set_draining(false);
  lane_.kick();
  done(std::move(status));
}

}  // namespace graft::replication
