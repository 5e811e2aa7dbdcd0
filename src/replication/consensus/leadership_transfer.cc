#include "replication/consensus/leadership_transfer.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/trace.h"
#include "replication/commit/requests.h"

namespace graft::replication {
namespace {

// Bounds of the time in which open transactions may end while new transactions wait.
constexpr env::Duration kLastTransactions = std::chrono::milliseconds(300);
constexpr env::Duration kLastLongTransactions = std::chrono::seconds(10);
constexpr env::Duration kLeavePollInterval = std::chrono::milliseconds(10);
constexpr env::Duration kPlacementInterval = std::chrono::milliseconds(100);
constexpr env::Duration kDrainTimeout = std::chrono::seconds(1);
constexpr env::Duration kDrainToHandOver = std::chrono::milliseconds(100);  // a hung lane never drains
constexpr env::Duration kTransferTimeout = std::chrono::seconds(2);
constexpr env::Duration kLagToGiveWay = std::chrono::seconds(10);
constexpr env::Duration kGiveWayAgain = std::chrono::minutes(1);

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
    if (to == 0) return begin(best_successor(), reason, std::move(done));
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
          if (unavailable.empty()) return begin(to, reason, done);
          done(Error{ErrorCode::kInvalidArgument, fmt::format("node {} does not answer or cannot keep its log up to "
                                                              "date, so it cannot lead; this member remains the leader",
                                                              to)});
        });
  });
}

void LeadershipTransfer::leave(std::function<void()> done) {
  role_.post([this, done = std::move(done)]() mutable {
    const std::shared_ptr<Leadership> leadership = chain_.leadership();
    leave_after(leadership != nullptr ? leadership->forks.newest_ticket() : 0, clock_.monotonic(), std::move(done));
  });
}

void LeadershipTransfer::leave_after(uint64_t ticket, env::Duration begun, std::function<void()> done) {
  const raft::MemberId successor = best_successor();
  if (successor == 0) return done();
  const std::shared_ptr<Leadership> leadership = chain_.leadership();
  const bool waits = transfer_ || (leadership != nullptr && leadership->forks.has_open_up_to(ticket));
  if (const env::Duration waited = clock_.monotonic() - begun; !waits || waited >= kLongestRequestAtStop) {
    // Transactions that began during the wait are likely to take as long as the awaited ones.
    time_for_long_transactions_ = waits ? env::Duration(0) : std::min(2 * waited, kLastLongTransactions);
    return begin(successor, "this member is stopping", [done = std::move(done)](const Status&) { done(); });
  }
  role_.post_after(kLeavePollInterval,
                   [this, ticket, begun, done = std::move(done)] { leave_after(ticket, begun, done); });
}

void LeadershipTransfer::hand_over_because(std::string reason) {
  role_.post([this, reason = std::move(reason)] {
    if (driver_.leads()) handover_.because(reason);
  });
}

// The followers may doubt the entries, or this leader may be overloading them. They may follow another leader, and if
// this member's state is the wrong one, it heals then.
void LeadershipTransfer::give_way(env::Duration lag) {
  const env::Duration now = clock_.monotonic();
  if (lag < kLagToGiveWay || transfer_ || (gave_way_at_ && now - *gave_way_at_ < kGiveWayAgain)) return;
  gave_way_at_ = now;
  env::trace(env::TraceLevel::kWarning, "replica",
             "node {} gives leadership away: most members have not applied its entries for 10 s", options_.self);
  board_.decline_leadership(Handover::kInterval);
  begin(best_successor(), "the followers lag", [](const Status&) {});
}

void LeadershipTransfer::on_tick(const raft::RaftStatus& status) {
  advance();
  if (status.role != raft::Role::kLeader) return log_stall_.clear();
  place_leader();
  if (!log_stall_.observe(clock_.monotonic(), status, successors_fsync_)) return;
  handover_.because(fmt::format("the disk of {} has not written the Raft log for a second", options_.directory));
}

void LeadershipTransfer::place_leader() {
  using Kind = LeaderPlacement::Advice::Kind;
  const env::Duration now = clock_.monotonic();
  if (transfer_ || now < next_placement_) return;
  next_placement_ = now + kPlacementInterval;
  const raft::MemberId successor = best_successor();
  successors_fsync_ = board_.speed(successor).profile.recent_fsync();
  const auto advice = placement_.observe(now, board_.status(), successor, driver_.sent_bytes());
  if (!advice) return;
  if (advice->kind == Kind::kStepDown || advice->kind == Kind::kImpaired)
    board_.decline_leadership(Handover::kInterval);
  if (advice->kind == Kind::kStepDown) {
    env::trace(env::TraceLevel::kWarning, "replica", "{}; node {} steps down", advice->reason, options_.self);
    return driver_.step_down();
  }
  if (advice->kind != Kind::kPriority) {
    if (now < next_move_for_speed_) return;
    next_move_for_speed_ = now + Handover::kInterval;
  }
  // Writes pause during a transfer, so a transfer that fails is not repeated soon.
  begin(successor, advice->reason, [this](const Status& moved) {
    if (!moved.ok()) next_placement_ = clock_.monotonic() + Handover::kInterval;
  });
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
  Status begun = start(to, false, done);
  if (!begun.ok()) return done(std::move(begun));
  env::trace(env::TraceLevel::kInfo, "replica", "{}; leadership is given to node {}", reason, to);
}

Result<raft::MemberId> LeadershipTransfer::hand_over_now() {
  const raft::MemberId to = best_successor();
  GRAFT_TRY(start(to, true, [this](const Status& moved) {
    if (!moved.ok() && driver_.leads()) handover_.note_failure();
  }));
  board_.decline_leadership(Handover::kInterval);
  return to;
}

Status LeadershipTransfer::start(raft::MemberId to, bool urgent, std::function<void(Status)> done) {
  GRAFT_CHECK(role_.is_current() && to != options_.self);
  if (!driver_.leads()) return board_.not_leader_error();
  if (transfer_) return Error{ErrorCode::kUnavailable, "leadership is being handed over already"};
  if (to == 0) return Error{ErrorCode::kUnavailable, "there is no other voter that leadership could go to"};
  transfer_ = Transfer{.to = to, .done = std::move(done)};
  if (urgent) enter(Phase::kLaneDrains, kDrainToHandOver);
  else
    enter(Phase::kTransactionsEnd,
          kLastTransactions + std::exchange(time_for_long_transactions_, {}) + board_.latency().request());
  advance();
  return {};
}

void LeadershipTransfer::enter(Phase phase, env::Duration timeout) {
  transfer_->phase = phase;
  transfer_->deadline = clock_.monotonic() + timeout;
  if (const std::shared_ptr<Leadership> leadership = chain_.leadership()) leadership->ending = true;
  chain_.set_draining(phase != Phase::kTransactionsEnd);
}

void LeadershipTransfer::advance() {
  GRAFT_CHECK(role_.is_current());
  if (!transfer_) return;
  const bool late = clock_.monotonic() >= transfer_->deadline;
  const RaftState state = driver_.state();
  if (state.role != raft::Role::kLeader) {
    if (state.leader != 0) return end(Status());
    if (late) end(Error{ErrorCode::kUnavailable, "this member stepped down, but no leader has been elected yet"});
  } else if (transfer_->phase == Phase::kTransactionsEnd) {
    const std::shared_ptr<Leadership> leadership = chain_.leadership();
    if (!late && leadership != nullptr && leadership->forks.has_open_up_to(UINT64_MAX)) return;
    enter(Phase::kLaneDrains, kDrainTimeout + board_.latency().request());
    advance();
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
  if (const std::shared_ptr<Leadership> leadership = chain_.leadership()) leadership->ending = false;
  chain_.set_draining(false);
  lane_.kick();
  done(std::move(status));
}

}  // namespace graft::replication
