#include "sim/checkers/deposed_leader.h"

#include <fmt/format.h>

namespace graft::sim {

void DeposedLeaderChecker::sample() {
  if (busy_) return;
  std::vector<int> leaders = cluster_.up();
  std::erase_if(leaders,
                [this](int i) { return cluster_.machine(i).replica->leader_hint() != cluster_.machine(i).id; });
  const int newest = leaders.size() < 2 ? -1 : cluster_.leader();
  if (newest < 0) return;
  busy_ = true;
  const std::string deposed = cluster_.machine(leaders[leaders[0] == newest ? 1 : 0]).host;
  driver_.execute({.queries = {{"CREATE (:Probe)"}}, .host = cluster_.machine(newest).host},
                  [this, deposed](const Completion& write) {
                    busy_ = write.outcome == Outcome::kCommitted;
                    if (busy_) read(deposed, write.index);
                  });
}

void DeposedLeaderChecker::read(const std::string& host, raft::LogIndex written) {
  cluster_.report().count("reads on a deposed leader");
  Transaction transaction{.queries = {{"MATCH (p:Probe) RETURN count(p)"}},
                          .is_explicit = random_.chance(0.5),
                          .sends_bookmark = false,
                          .timeout = std::chrono::milliseconds(300),
                          .host = host};
  driver_.execute(std::move(transaction), [this, written](const Completion& read) {
    busy_ = false;
    if (read.outcome != Outcome::kCommitted || read.index >= written) return;
    cluster_.report().violation(
        fmt::format("a linearizable read on the former leader {} was served at log index {}, "
                    "after {} had been acknowledged",
                    read.server, read.index, written));
  });
}

}  // namespace graft::sim
