#include "replication/recovery/healer.h"

#include <utility>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::replication {
namespace {

constexpr env::Duration kAgainWithoutRoom = std::chrono::seconds(1);

}  // namespace

Healer::Healer(Member self, const std::vector<Member>& members, MemberFiles& files, DiskRoom& room, StatusBoard& board,
               PeerTransport& transport, SnapshotExchange& snapshots, HealerHost& host, env::RoleHandle raft_role,
               env::RoleHandle log_role)
    : self_(std::move(self)),
      files_(files),
      room_(room),
      board_(board),
      transport_(transport),
      snapshots_(snapshots),
      host_(host),
      role_(std::move(raft_role)),
      log_role_(std::move(log_role)) {
  learn(members);
}

void Healer::learn(const std::vector<Member>& members) {
  for (const Member& member : members) {
    if (member.id != self_.id) members_[member.id] = member;
  }
}

// ---- asking

void Healer::next_round() {
  role_.post_after(kRoundInterval, [this] { round(); });
}

void Healer::round() {
  GRAFT_CHECK(role_.is_current());
  if (finished_) return;
  if (snapshots_.still_receiving()) return next_round();
  heard_.clear();
  const uint64_t number = ++round_number_;
  const std::map<raft::MemberId, Member> asked = members_;  // an answer may add members
  asked_ = asked.size();
  for (const auto& [id, member] : asked) {
    transport_.call(member, CallKind::kHeal, "", [this, number, id = id](const Result<std::string>& bytes) {
      if (!finished_ && number == round_number_) on_answer(id, bytes);
    });
  }
}

void Healer::on_answer(raft::MemberId from, const Result<std::string>& bytes) {
  Result<HealAnswer> answer = bytes.ok() ? decode_heal_answer(*bytes) : Result<HealAnswer>(bytes.error());
  if (answer.ok()) {
    learn(answer->members);
    switch (answer->kind) {
      case HealAnswer::Kind::kLater: break;
      case HealAnswer::Kind::kOffer:
        ++round_number_;  // ignore further answers
        take(*answer);
        return next_round();
      case HealAnswer::Kind::kRemoved:
        finished_ = true;
        return host_.on_heal_failed(ReplicaState::kRemoved, answer->text);
    }
  }
  heard_[from] = fmt::format("node {}: {}", from, answer.ok() ? answer->text : answer.error().message);
  if (heard_.size() < asked_) return;
  std::string reason;
  for (const auto& [id, text] : heard_) reason += (reason.empty() ? "" : "; ") + text;
  ++round_number_;
  board_.set_waiting(ReplicaState::kHealing, fmt::format("this node is being rebuilt: {}; waits for a leader: {}",
                                                         files_.healing_note().reason, reason));
  next_round();
}

// ---- receiving the snapshot

void Healer::take(const HealAnswer& offer) {
  room_.look(0);
  const raft::SnapshotDescriptor descriptor{
      .index = offer.index, .term = offer.term, .configuration = {}, .data = offer.data};
  snapshots_.receive(offer.self, descriptor, *this);  // without room it is offered again
}

bool Healer::suspend_for_snapshot(const storage::CheckpointMeta&) {
  GRAFT_CHECK(!finished_);
  finished_ = true;
  return true;
}

void Healer::install_snapshot(std::shared_ptr<storage::Store> store, std::function<void(Status)> done) {
  log_role_.post([this, store = std::move(store), done = std::move(done)]() mutable {
    Result<std::unique_ptr<raft::LogFile>> log = files_.begin_log_after(store->durable_meta());
    if (!log.ok() && log.error().code == env::kNoRoom) {
      room_.ran_out();
      log_role_.post_after(kAgainWithoutRoom, [this, store = std::move(store), done = std::move(done)]() mutable {
        install_snapshot(std::move(store), std::move(done));
      });
      return;
    }
    role_.post([this, log = std::move(log), store = std::move(store), done = std::move(done)]() mutable {
      if (!log.ok()) return done(log.error());
      files_.end_healing(std::move(*log), std::move(store));
      done(Status());
      host_.on_healed();
    });
  });
}

void Healer::on_snapshot_failed(Error error) { host_.on_heal_failed(ReplicaState::kFailed, error.message); }

}  // namespace graft::replication
