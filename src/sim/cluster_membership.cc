// An operator's requests. Each is registered with its machine, so that it is completed if the machine dies.
#include "sim/cluster.h"

namespace graft::sim {

std::function<void(Status)> SimCluster::answer_once(int i, std::function<void(Status)> done) {
  const uint64_t call = next_call_++;
  const uint64_t life = machine(i).lives;
  auto send = [this, done = std::move(done)](const Status& status) {
    scheduler_.after(std::chrono::microseconds(random_.between(20, 400)), [done, status] { done(status); });
  };
  machine(i).calls[call] = [send] { send(Error{ErrorCode::kUnknownOutcome, "the server died"}); };
  return [this, i, call, life, send](const Status& status) {
    Machine& m = machine(i);
    if (m.lives != life || m.process == nullptr || !m.process->alive()) return;
    if (m.calls.erase(call) == 0) return report_.violation(m.host + " answered one call twice");
    send(status);
  };
}

void SimCluster::add_member(int leader, int i, bool learner, std::function<void(Status)> done) {
  if (!machine(leader).up()) return done(down_error());
  machine(leader).replica->add_member(member(i, learner), answer_once(leader, std::move(done)));
}

void SimCluster::remove_member(int leader, raft::MemberId id, std::function<void(Status)> done) {
  if (!machine(leader).up()) return done(down_error());
  machine(leader).replica->remove_member(id, false, nullptr, answer_once(leader, std::move(done)));
}

void SimCluster::transfer(int i, raft::MemberId to, std::function<void(Status)> done) {
  if (!machine(i).up()) return done(down_error());
  machine(i).replica->transfer_leadership(to, answer_once(i, std::move(done)));
}

}  // namespace graft::sim
