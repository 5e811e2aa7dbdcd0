#include "replication/recovery/reinstater.h"

#include <utility>

#include <fmt/format.h>

namespace graft::replication {

Reinstater::Reinstater(PeerDirectory& directory, ReinstateRequest request, std::string doubt,
                       Reinstatement reinstatement, StatusBoard& board, PeerTransport& transport, ReinstaterHost& host,
                       const env::Clock& clock, env::RoleHandle raft_role)
    : directory_(directory),
      request_(std::move(request)),
      doubt_(std::move(doubt)),
      reinstatement_(std::move(reinstatement)),
      board_(board),
      transport_(transport),
      host_(host),
      clock_(clock),
      role_(std::move(raft_role)) {}

void Reinstater::round() {
  GRAFT_CHECK(role_.is_current());
  if (finished_) return;
  reinstatement_.start_round();
  const uint64_t number = ++round_number_;
  request_.binding = reinstatement_.binding();
  const std::string request = encode_reinstate_request(request_);
  const std::map<raft::MemberId, Member> asked = reinstatement_.whom_to_ask();  // an answer may add members
  for (const auto& [id, member] : asked) {
    transport_.call(member, CallKind::kReinstate, request, [this, number, id = id](const Result<std::string>& bytes) {
      if (finished_ || number != round_number_) return;
      Result<ReinstateAnswer> answer =
          bytes.ok() ? decode_reinstate_answer(*bytes) : Result<ReinstateAnswer>(bytes.error());
      if (meets_second_process(id, answer)) return;
      // Members that the old files here do not know may be waiting for this one's answer, as it waits for theirs.
      if (answer.ok()) directory_.introduce(answer->members);
      reinstatement_.on_answer(id, std::move(answer));
      if (reinstatement_.round_complete()) take_step();
    });
  }
}

// Returns true if a second process is running, so this one must stop.
bool Reinstater::meets_second_process(raft::MemberId from, const Result<ReinstateAnswer>& answer) {
  if (!answer.ok() || answer->kind != ReinstateAnswer::Kind::kSecondProcess) {
    contested_since_.erase(from);
    return false;
  }
  const env::Duration now = clock_.monotonic();
  if (now - contested_since_.try_emplace(from, now).first->second < kSecondProcessTime) return false;
  finished_ = true;
  host_.on_not_reinstated(ReplicaState::kFailed, fmt::format("{}; {}", answer->text, doubt_));
  return true;
}

void Reinstater::take_step() {
  ++round_number_;  // late answers of this round do not count
  const Reinstatement::Step step = reinstatement_.take_step();
  if (std::holds_alternative<Reinstatement::Bind>(step)) return round();
  if (const auto* wait = std::get_if<Reinstatement::Wait>(&step)) {
    board_.set_waiting(
        ReplicaState::kHealing,
        fmt::format("this node may have forgotten what it has promised ({}): before it takes part again, "
                    "all other voters have to tell what they know: {}",
                    doubt_, wait->reason));
    role_.post_after(kRoundInterval, [this] { round(); });
    return;
  }
  finished_ = true;
  if (const auto* done = std::get_if<Reinstatement::Done>(&step)) return host_.on_reinstated(done->forgotten);
  const auto& refused = std::get<Reinstatement::Refuse>(step);
  host_.on_not_reinstated(refused.removed ? ReplicaState::kRemoved : ReplicaState::kFailed, refused.reason);
}

}  // namespace graft::replication
