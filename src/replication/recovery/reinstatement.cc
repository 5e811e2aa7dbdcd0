#include "replication/recovery/reinstatement.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/codec.h"
#include "replication/members/member_records.h"

namespace graft::replication {
namespace {

Error malformed_reinstate(const char* what) {
  return {ErrorCode::kInvalidArgument, fmt::format("malformed {} about a member's promises", what)};
}

}  // namespace

std::string encode_reinstate_request(const ReinstateRequest& request) {
  std::string out;
  ByteWriter writer(&out);
  writer.bytes(encode_member(request.self));
  writer.u64(request.start);
  writer.u8(request.binding ? 1 : 0);
  writer.bytes(request.history.encode());
  return out;
}

Result<ReinstateRequest> decode_reinstate_request(std::string_view bytes) {
  ByteReader reader(bytes);
  ReinstateRequest request;
  const std::string_view self = reader.bytes();
  request.start = reader.u64();
  request.binding = reader.u8() == 1;
  request.history = LogHistory::decode(reader.bytes()).value_or(LogHistory());
  if (!reader.ok()) return malformed_reinstate("question");
  GRAFT_TRY_ASSIGN(request.self, decode_member(self));
  return request;
}

std::string encode_reinstate_answer(const ReinstateAnswer& answer) {
  std::string out;
  ByteWriter writer(&out);
  writer.u8(static_cast<uint8_t>(answer.kind));
  writer.bytes(answer.text);
  writer.u64(answer.applied);
  writer.varint(answer.members.size());
  for (const Member& member : answer.members) writer.bytes(encode_member(member));
  writer.u64(answer.promises.term);
  writer.u64(answer.promises.log.term);
  writer.u64(answer.promises.log.index);
  writer.u8(answer.waits_too ? 1 : 0);
  return out;
}

Result<ReinstateAnswer> decode_reinstate_answer(std::string_view bytes) {
  ByteReader reader(bytes);
  ReinstateAnswer answer;
  const uint8_t kind = reader.u8();
  answer.text = reader.bytes();
  answer.applied = reader.u64();
  const uint64_t count = reader.varint();
  for (uint64_t i = 0; i < count && reader.ok(); ++i) {
    GRAFT_TRY_ASSIGN(Member member, decode_member(reader.bytes()));
    answer.members.push_back(std::move(member));
  }
  answer.promises.term = reader.u64();
  answer.promises.log.term = reader.u64();
  answer.promises.log.index = reader.u64();
  answer.waits_too = reader.u8() == 1;
  if (!reader.ok() || kind < 1 || kind > 5) return malformed_reinstate("answer");
  answer.kind = static_cast<ReinstateAnswer::Kind>(kind);
  return answer;
}

Reinstatement::Reinstatement(raft::MemberId self, std::vector<Member> members, raft::LogIndex applied,
                             const std::vector<Member>& listed)
    : self_(self), members_(std::move(members)), applied_(applied) {
  for (const Member& member : listed) known_[member.id] = member;
  if (members_.empty()) members_ = listed;
  learn();
}

void Reinstatement::learn() {
  for (const Member& member : members_) known_[member.id] = member;
  known_.erase(self_);
}

void Reinstatement::on_answer(raft::MemberId from, Result<ReinstateAnswer> answer) {
  if (answer.ok() && answer->applied > applied_ && !answer->members.empty()) {
    members_ = answer->members;
    applied_ = answer->applied;
    learn();
  }
  round_.insert_or_assign(from, std::move(answer));
}

void Reinstatement::start_round() {
  round_.clear();
  asked_ = known_.size();
}

// The voters that have not reported their promises; empty if all have. Voters that wait like this member would wait for
// each other for ever, so a majority that has reported stands in for them.
std::string Reinstatement::missing() const {
  std::string text;
  size_t reported = 0;
  bool all_others_wait = true;
  for (const Member& member : members_) {
    if (member.id == self_ || member.learner || member.promoting) continue;
    const auto heard = round_.find(member.id);
    const bool answered = heard != round_.end() && heard->second.ok();
    if (answered && heard->second->kind == ReinstateAnswer::Kind::kPromises) {
      ++reported;
      continue;
    }
    all_others_wait = all_others_wait && answered && heard->second->waits_too;
    const std::string why = heard == round_.end() ? "not asked yet"
                            : heard->second.ok()  ? heard->second->text
                                                  : heard->second.error().message;
    text += fmt::format("{}node {}: {}", text.empty() ? "" : "; ", member.id, why);
  }
  const size_t voters = std::ranges::count_if(members_, &Member::has_vote);
  return all_others_wait && 2 * reported > voters ? "" : text;
}

Promises Reinstatement::promised() const {
  Promises most;
  for (const auto& [id, answer] : round_) {
    if (!answer.ok() || (answer->kind != ReinstateAnswer::Kind::kPromises && !answer->waits_too)) continue;
    most.term = std::max(most.term, answer->promises.term);
    // No learner can be elected, so a log that only a learner has would leave the cluster without a leader.
    const Member* member = find_member(members_, id);
    if (member != nullptr && member->has_vote()) most.log = std::max(most.log, answer->promises.log);
  }
  return most;
}

Reinstatement::Step Reinstatement::take_step() {
  for (const auto& [id, answer] : round_) {
    if (!answer.ok()) continue;
    if (answer->kind == ReinstateAnswer::Kind::kRemoved) return Refuse{answer->text, true};
    if (answer->kind == ReinstateAnswer::Kind::kRefused) return Refuse{answer->text};
  }
  std::string reason = missing();
  if (!reason.empty()) {
    binding_ = false;
    return Wait{std::move(reason)};
  }
  if (!std::exchange(binding_, true)) return Bind{};
  return Done{promised()};
}

}  // namespace graft::replication
