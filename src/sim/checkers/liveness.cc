#include "sim/checkers/liveness.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include <fmt/format.h>

#include "env/duration_text.h"

namespace graft::sim {

void LivenessChecker::start(Duration round_trip, Duration fsync) {
  // A forwarded request may have to give up on the former leader, and then needs a new connection and an election.
  limit_ = std::chrono::seconds(5) + 40 * round_trip + 30 * fsync;
  deadline_ = cluster_.scheduler().now() + limit_;
  const int leader = cluster_.leader();
  const std::vector<replication::Member> members = cluster_.machine(leader).replica->status().members;
  std::vector<int> serving = cluster_.up();
  std::erase_if(serving, [&](int i) {
    const replication::ReplicaStatus status = cluster_.machine(i).replica->status();
    // A copy of a member shares its name, so a client could reach either of the two.
    const auto namesakes =
        std::ranges::count(cluster_.up(), status.self, [&](int k) { return cluster_.machine(k).id; });
    return status.state != replication::ReplicaState::kServing || namesakes > 1 ||
           replication::find_member(members, status.self) == nullptr;
  });
  const auto any_serving = [&] { return serving[random_.below(serving.size())]; };
  const Query read{"MATCH (p:Probe) RETURN count(p)"};
  if (serving.size() == members.size() && std::ranges::count_if(members, &replication::Member::has_vote) >= 3) {
    victim_ = random_.chance(0.6) ? leader : any_serving();
    std::erase(serving, victim_);
    if (inject_fault(victim_))
      requests_.push_back({.queries = {read}, .read_only = true, .host = cluster_.machine(victim_).host});
    cluster_.report().count("progress with " + fault_);
    fault_ += " on " + cluster_.machine(victim_).host;
  }
  if (serving.empty()) return;
  requests_.push_front({.queries = {read}, .host = cluster_.machine(any_serving()).host});
  requests_.push_front(
      {.queries = {{"CREATE (:Probe)"}}, .is_explicit = true, .host = cluster_.machine(any_serving()).host});
  try_next();
}

bool LivenessChecker::inject_fault(int victim) {
  Machine& machine = cluster_.machine(victim);
  const uint64_t kind = random_.below(5);
  if (kind == 0) {
    fault_ = "a hanging disk";
    machine.process->log.block(std::chrono::hours(1));
  } else if (kind == 1) {
    fault_ = "a slow disk";
    machine.faults.base_sync_time += std::chrono::milliseconds(700);
  } else if (kind == 2) {
    fault_ = "a dead process";
    machine.stays_down = Duration::max();
    cluster_.kill(victim, random_.chance(0.5));
  } else {
    fault_ = kind == 3 ? "no incoming packets" : "no outgoing packets";
    for (int other = 0; other < cluster_.size(); other++)
      kind == 3 ? cluster_.network().block(other, victim) : cluster_.network().block(victim, other);
  }
  return kind < 2;
}

// A candidate that cannot store its own vote tells nobody of its new term, and Raft forbids it to follow an older one.
bool LivenessChecker::victim_cannot_follow() {
  const Machine& victim = cluster_.machine(victim_);
  return victim.up() && cluster_.leader() >= 0 && victim.replica->status().raft.term > cluster_.leader_term();
}

void LivenessChecker::try_next() {
  if (!requests_.empty() && requests_.front().read_only && victim_cannot_follow()) requests_.pop_front();
  if (requests_.empty()) return;
  driver_.execute(requests_.front(), [this](const Completion& completion) {
    if (completion.outcome == Outcome::kCommitted) {
      requests_.pop_front();
      deadline_ = cluster_.scheduler().now() + limit_;
    }
    cluster_.scheduler().after(std::chrono::milliseconds(10), [this] { try_next(); });
  });
}

bool LivenessChecker::is_done() {
  if (!requests_.empty() && cluster_.scheduler().now() > deadline_) {
    cluster_.report().violation(fmt::format("no progress for {} with {}: '{}' on {}", env::duration_text(limit_),
                                            fault_, requests_.front().queries[0].text, requests_.front().host));
  }
  return requests_.empty();
}

}  // namespace graft::sim
