#include "replication/recovery/startup.h"

#include <utility>

#include "env/trace.h"
#include "replication/members/member_records.h"

namespace graft::replication {

Startup::Startup(Member self, std::vector<Member> listed, MemberFiles& files, StatusBoard& board,
                 PeerTransport& transport, StartupHost& host, env::RoleHandle raft_role)
    : self_(std::move(self)),
      listed_(std::move(listed)),
      bootstrap_(files.identity(), self_, listed_, files.copied(), files.seed().id),
      files_(files),
      board_(board),
      transport_(transport),
      host_(host),
      role_(std::move(raft_role)) {}

void Startup::wait(const std::string& reason) {
  board_.set_waiting(ReplicaState::kWaitingForPeers, reason);
  next_round();
}

void Startup::finish(const Status& ready, const std::vector<Member>& members) {
  GRAFT_CHECK(!finished_);
  finished_ = true;
  if (!ready.ok()) return host_.on_startup_failed(ready.error());
  host_.on_started(members);
}

void Startup::next_round() {
  role_.post_after(kRoundInterval, [this] { round(); });
}

void Startup::round() {
  GRAFT_CHECK(role_.is_current());
  if (finished_) return;
  bootstrap_.start_round();
  uint64_t number = ++round_number_;
  std::vector<Member> asked = bootstrap_.whom_to_ask();
  if (asked.empty()) return take_step();
  for (const Member& member : asked) {
    transport_.call(member, CallKind::kProbe, "", [this, number, id = member.id](const Result<std::string>& bytes) {
      if (finished_ || number != round_number_) return;
      bootstrap_.on_answer(id, bytes.ok() ? decode_probe_answer(*bytes) : Result<ProbeAnswer>(bytes.error()));
      if (bootstrap_.round_complete()) take_step();
    });
  }
}

void Startup::take_step() {
  Bootstrap::Step step = bootstrap_.step();
  ++round_number_;  // late answers of this round do not count
  if (auto* wait_step = std::get_if<Bootstrap::Wait>(&step)) {
    wait(wait_step->reason);
  } else if (auto* prepare_step = std::get_if<Bootstrap::Prepare>(&step)) {
    const Status allowed = host_.check_may_found();
    if (allowed.ok()) prepare(prepare_step->founders);
    else finish(allowed, {});
  } else if (auto* found = std::get_if<Bootstrap::Found>(&step)) {
    finish(files_.found(listed_, found->founders), {});
  } else if (auto* register_step = std::get_if<Bootstrap::Register>(&step)) {
    register_with(*register_step);
  } else if (auto* join = std::get_if<Bootstrap::Join>(&step)) {
    board_.set_state(ReplicaState::kJoining, "this node is being filled with the cluster's data");
    env::trace(env::TraceLevel::kInfo, "replica", "joins cluster {}", join->cluster_id);
    trust(join->members);
    finish(files_.join(join->cluster_id), join->members);
  } else {
    finished_ = true;
    const auto& refuse = std::get<Bootstrap::Refuse>(step);
    if (refuse.removed) return host_.on_removed(refuse.reason);
    host_.on_startup_failed(Error{ErrorCode::kUnavailable, refuse.reason});
  }
}

// Trust on first use, as in SSH: nobody has vouched for these keys.
void Startup::trust(const std::vector<Member>& members) const {
  for (const Member& member : members) {
    if (member.id == self_.id || member.incarnation.empty()) continue;
    env::trace(env::TraceLevel::kInfo, "replica", "{} has the key {}, which is trusted from now on", describe(member),
               member.incarnation);
  }
}

void Startup::prepare(const Founders& founders) {
  std::vector<Member> members = listed_;
  complete(&members, founders);
  trust(members);
  Identity identity = files_.identity();
  identity.founders = founders;
  if (Status stored = files_.write_identity(std::move(identity)); !stored.ok()) return finish(stored, {});
  bootstrap_.prepared(founders);
  round();
}

void Startup::register_with(const Bootstrap::Register& step) {
  if (files_.copied()) {
    if (Status stored = files_.write_coming_identity(); !stored.ok()) return finish(stored, {});
  }
  transport_.call(step.leader, CallKind::kRegister, "", [this](const Result<std::string>& bytes) {
    if (!finished_) on_registered(bytes);
  });
}

void Startup::on_registered(const Result<std::string>& bytes) {
  const Result<RegisterAnswer> answer =
      bytes.ok() ? decode_register_answer(*bytes) : Result<RegisterAnswer>(bytes.error());
  if (answer.ok() && answer->ok) {
    bootstrap_.registered();
    return take_step();
  }
  const std::string& problem = answer.ok() ? answer->text : answer.error().message;
  bootstrap_.register_failed(problem);
  wait(problem);
}

}  // namespace graft::replication
