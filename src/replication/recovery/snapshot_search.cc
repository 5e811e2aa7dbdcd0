#include "replication/recovery/snapshot_search.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace graft::replication {

SnapshotSearch::SnapshotSearch(raft::MemberId self, const std::vector<Member>& members, HealRequest request,
                               const MemberFiles& files, DiskRoom& room, StatusBoard& board, PeerTransport& transport,
                               SnapshotExchange& snapshots, SnapshotSearchHost& host, env::RoleHandle raft_role)
    : self_(self),
      request_(request),
      files_(files),
      room_(room),
      board_(board),
      transport_(transport),
      snapshots_(snapshots),
      host_(host),
      role_(std::move(raft_role)),
      recorded_(files.known_members()) {
  learn(members);
}

// Returns true if members_ changed.
bool SnapshotSearch::learn(const std::vector<Member>& members) {
  const std::map<raft::MemberId, Member> before = members_;
  for (const Member& member : members) {
    Member& known = members_[member.id];
    if (!member.incarnation.empty() || known.incarnation.empty()) known = member;
  }
  return members_ != before;
}

std::vector<Member> SnapshotSearch::members() const {
  std::vector<Member> all;
  all.reserve(members_.size());
  for (const auto& [id, member] : members_) all.push_back(member);
  return all;
}

void SnapshotSearch::run(SnapshotHost& installer) {
  installer_ = &installer;
  round();
}

void SnapshotSearch::next_round() {
  ++round_number_;  // further answers do not count
  role_.post_after(kRoundInterval, [this] { round(); });
}

void SnapshotSearch::round() {
  GRAFT_CHECK(role_.is_current());
  if (finished()) return;
  if (snapshots_.still_receiving()) return next_round();
  answers_.clear();
  asked_ = 0;
  to_ask_.clear();
  for (const auto& [id, member] : members_) {
    if (id != self_) to_ask_.push_back(id);
  }
  // Ask connected members first. Within each group, the member whose snapshot has just failed comes last.
  std::ranges::rotate(to_ask_, std::ranges::upper_bound(to_ask_, last_donor_));
  std::ranges::stable_partition(to_ask_, [this](raft::MemberId id) { return transport_.connected(id); });
  // Each offer pins a version, so ask one member at a time. If only the leader can make an offer, ask all at once.
  while (!to_ask_.empty() && (asked_ == 0 || !request_.before_log)) ask_next();
}

void SnapshotSearch::ask_next() {
  const raft::MemberId id = to_ask_.front();
  to_ask_.pop_front();
  ++asked_;
  transport_.call(members_.at(id), CallKind::kHeal, encode_heal_request(request_),
                  [this, id, number = round_number_](const Result<std::string>& bytes) {
                    if (!finished() && number == round_number_) on_answer(id, bytes);
                  });
}

void SnapshotSearch::on_answer(raft::MemberId from, const Result<std::string>& bytes) {
  Result<HealAnswer> answer = bytes.ok() ? decode_heal_answer(*bytes) : Result<HealAnswer>(bytes.error());
  if (answer.ok()) {
    if (answer->kind == HealAnswer::Kind::kRemoved) return host_.on_removed(answer->text);
    if (!answer->members.empty()) recorded_ = answer->members;
    if (learn(answer->members)) host_.on_members_learned(members());
    if (answer->kind == HealAnswer::Kind::kOffer) {
      last_donor_ = from;
      take(*answer);
      return next_round();
    }
  }
  answers_.emplace(from, std::move(answer));
  if (!to_ask_.empty()) return ask_next();
  if (answers_.size() < asked_) return;
  show_waiting();
  next_round();
}

void SnapshotSearch::take(const HealAnswer& offer) {
  advice_rounds_ = 0;
  room_.look(0);
  const raft::SnapshotDescriptor descriptor{
      .index = offer.index, .term = offer.term, .configuration = {}, .data = offer.data};
  const std::optional<std::string> lack = snapshots_.receive(offer.self, descriptor, *installer_);
  board_.set_state(
      ReplicaState::kHealing,
      fmt::format("this node {}: {}", lack ? "needs disk space to heal: " + *lack + ". The damage" : "is being rebuilt",
                  files_.healing_note().reason));
}

void SnapshotSearch::show_waiting() {
  std::string now = healing_advice(self_, request_, recorded_.empty() ? members() : recorded_, answers_);
  advice_rounds_ = now == advice_ ? std::min(advice_rounds_ + 1, kRoundsBeforeAdvice) : 1;
  advice_ = std::move(now);
  std::string heard;
  for (const auto& [id, answer] : answers_) {
    heard += fmt::format("{}node {}: {}", heard.empty() ? "" : "; ", id,
                         answer.ok() ? answer->text : answer.error().message);
  }
  // The advice comes first: other members show only the beginning of a long reason.
  board_.set_waiting(
      ReplicaState::kHealing,
      fmt::format("this node {}: {}; waits for {}: {}",
                  advice().empty() ? "is being rebuilt" : advice() + ". The damage", files_.healing_note().reason,
                  request_.before_log ? "a member with whole pages" : "a leader", heard));
}

}  // namespace graft::replication
