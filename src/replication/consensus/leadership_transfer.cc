#include "replication/consensus/leadership_transfer.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr env::Duration kDrainTimeout = std::chrono::seconds(1);
constexpr env::Duration kDrainToHandOver = std::chrono::milliseconds(100);  // a hung lane never drains
constexpr env::Duration kTransferTimeout = std::chrono::seconds(2);
constexpr env::Duration kLagToGiveWay = std::chrono::seconds(10);
constexpr env::Duration kGiveWayAgain = std::chrono::minutes(1);

}  // namespace

LeadershipTransfer::LeadershipTransfer(Options options, RaftDriver& driver, Chain& chain, Lane& lane,
                                       const StatusBoard& board, const WriteAdmission& admission,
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

void LeadershipTransfer::request(raft::MemberId to, std::function<void(Status)> done) {
  role_.post([this, to, done = std::move(done)]() mutable {
    if (!driver_.leads()) return done(board_.not_leader_error());
    if (to == options_.self) return done(Status());
    if (to == 0) return begin(best_successor(), std::move(done));
    const std::vector<Member> members = directory_.members();
    const Member* member = find_member(members, to);
    if (!member)
      return done(Error{ErrorCode::kInvalidArgument, fmt::format("node {} is not a member of this cluster", to)});
    if (member->learner || member->promoting)
      return done(Error{ErrorCode::kInvalidArgument, fmt::format("node {} is a learner: it cannot lead", to)});
    // Writes pause during a transfer, so do not start one to a member that would not take over.
    reports_.listen_for(
        {to}, keeps_up(), [this, to, done = std::move(done)](const PeerReports::Unavailable& unavailable) {
          if (unavailable.empty()) return begin(to, done);
          done(Error{ErrorCode::kInvalidArgument, fmt::format("node {} does not answer or cannot keep its log up to "
                                                              "date, so it cannot lead; this member remains the leader",
                                                              to)});
        });
  });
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
  begin(best_successor(), [](const Status&) {});
}

void LeadershipTransfer::on_tick(const raft::RaftStatus& status) {
  advance();
  if (status.role != raft::Role::kLeader) return log_stall_.clear();
  if (!log_stall_.observe(clock_.monotonic(), status)) return;
  handover_.because(fmt::format("the disk of {} has not written the Raft log for a second", options_.directory));
}

// ---- choosing a successor

// The voter with the longest log, preferring those that currently respond.
raft::MemberId LeadershipTransfer::best_successor() const {
  const std::vector<raft::MemberId> voters = driver_.configuration().voters;
  raft::MemberId best = 0;
  std::pair<bool, raft::LogIndex> best_rank;
  for (const raft::Progress& progress : driver_.status().progress) {
    if (progress.id == options_.self || std::ranges::find(voters, progress.id) == voters.end()) continue;
    if (!transport_.connected(progress.id) || admission_.is_short(progress.id, clock_.monotonic())) continue;
    if (reports_.applied(progress.id) == 0) continue;  // it has no pages
    const bool answers = reports_.silence_of(progress.id) < options_.election_timeout;
    const std::pair<bool, raft::LogIndex> rank{answers, progress.match};
    if (best != 0 && rank <= best_rank) continue;
    best = progress.id;
    best_rank = rank;
  }
  return best;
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

void LeadershipTransfer::begin(raft::MemberId to, std::function<void(Status)> done) {
  Status begun = start(to, kDrainTimeout, done);
  if (!begun.ok()) done(std::move(begun));
}

Result<raft::MemberId> LeadershipTransfer::hand_over_now() {
  const raft::MemberId to = best_successor();
  GRAFT_TRY(start(to, kDrainToHandOver, [](const Status&) {}));
  return to;
}

Status LeadershipTransfer::start(raft::MemberId to, env::Duration drain, std::function<void(Status)> done) {
  GRAFT_CHECK(role_.is_current() && to != options_.self);
  if (!driver_.leads()) return board_.not_leader_error();
  if (transfer_) return Error{ErrorCode::kUnavailable, "leadership is being handed over already"};
  if (to == 0) return Error{ErrorCode::kUnavailable, "there is no other voter that leadership could go to"};
  transfer_ = Transfer{to, false, clock_.monotonic() + drain, std::move(done)};
  chain_.set_draining(true);
  advance();
  return {};
}

void LeadershipTransfer::advance() {
  GRAFT_CHECK(role_.is_current());
  if (!transfer_) return;
  const bool late = clock_.monotonic() >= transfer_->deadline;
  const RaftState state = driver_.state();
  if (state.role != raft::Role::kLeader) {
    if (state.leader != 0) return end(Status());
    if (late) end(Error{ErrorCode::kUnavailable, "this member stepped down, but no leader has been elected yet"});
  } else if (!transfer_->asked && (late || chain_.drained())) {
    Status asked = driver_.transfer_leader(transfer_->to);
    if (!asked.ok()) return end(std::move(asked));
    transfer_->asked = true;
    transfer_->deadline = clock_.monotonic() + kTransferTimeout;
  } else if (transfer_->asked && late) {
    end(Error{ErrorCode::kUnavailable, fmt::format("node {} did not take over leadership in time", transfer_->to)});
  }
}

void LeadershipTransfer::end(Status status) {
  GRAFT_CHECK(role_.is_current());
  if (!transfer_) return;
  std::function<void(Status)> done = std::move(transfer_->done);
  transfer_.reset();
  chain_.set_draining(false);
  lane_.kick();
  done(std::move(status));
}

}  // namespace graft::replication
