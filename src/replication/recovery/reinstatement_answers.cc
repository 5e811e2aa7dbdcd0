#include "replication/recovery/reinstatement_answers.h"

#include <utility>

#include <fmt/format.h>

#include "env/trace.h"

namespace graft::replication {

std::optional<ReinstateAnswer> ReinstatementAnswers::objection(const ReinstateRequest& request) const {
  const raft::MemberId id = request.self.id;
  const auto because = [](ReinstateAnswer::Kind kind, std::string text) {
    ReinstateAnswer answer;
    answer.kind = kind;
    answer.text = std::move(text);
    return answer;
  };
  if (board_.is_removed(id)) {
    return because(
        ReinstateAnswer::Kind::kRemoved,
        fmt::format("node {} was removed from the cluster; add it under a new id, with an empty directory", id));
  }
  if (!directory_.is_member(request.self)) return because(ReinstateAnswer::Kind::kLater, unknown_key(id));
  const std::optional<std::string> other = transport_.other_process(id, request.start);
  if (starts_.another_answers(id, other))
    return because(ReinstateAnswer::Kind::kSecondProcess, starts_.describe_second_process(id, *other));
  // Nobody waits for a learner's answer, so a learner that delayed the admission would refuse the reinstated member.
  const std::optional<Member> self = directory_.find(board_.self());
  if (!(self && self->learner) && starts_.silence_before(id, request.start) < kSilence) {
    return because(ReinstateAnswer::Kind::kLater,
                   fmt::format("has heard an earlier process of node {} in the last {} s", id,
                               kSilence / std::chrono::seconds(1)));
  }
  return std::nullopt;
}

void ReinstatementAnswers::answer(const Member& from, const std::string& bytes, Respond respond) {
  GRAFT_CHECK(role_.is_current());
  Result<ReinstateRequest> request = decode_reinstate_request(bytes);
  if (!request.ok()) return;
  request->self = from;
  if (const std::optional<ReinstateAnswer> no = objection(*request)) return respond(encode_reinstate_answer(*no));
  if (!request->binding) return tell_promises(request->history, respond);
  // Messages from the member's other processes count up to this point. Their entries may still be on their way to the
  // log.
  env::trace(env::TraceLevel::kInfo, "replica", "{} takes part again, after its promises were asked for",
             describe(request->self));
  transport_.disconnect(request->self.id);
  const auto tell = [this, asker = request->history, respond = std::move(respond)] { tell_promises(asker, respond); };
  starts_.admit(request->self.id, request->start, [this, tell](const Status& stored) {
    if (stored.ok()) log_role_.post([this, tell] { role_.post(tell); });
  });
}

void ReinstatementAnswers::tell_promises(const LogHistory& asker, const Respond& respond) const {
  ReinstateAnswer answer;
  answer.applied = board_.status().raft.applied;
  answer.members = directory_.members();
  promises_(asker, &answer);
  if (answer.kind != ReinstateAnswer::Kind::kPromises) answer.text = "is being rebuilt itself";
  respond(encode_reinstate_answer(answer));
}

}  // namespace graft::replication
