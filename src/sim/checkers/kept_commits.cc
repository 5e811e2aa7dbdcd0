#include "sim/checkers/kept_commits.h"

#include <algorithm>

#include <fmt/format.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

std::set<int64_t> writes_in(const storage::VersionRef& version) {
  const graph::GraphView view(version);
  std::set<int64_t> writes;
  for (const graph::NodeId node : nodes_of(view, "Write")) writes.insert(integer_property(view, node, "n"));
  return writes;
}

bool lists_lost_writes_of(const Machine& observer, raft::MemberId member) {
  return std::ranges::any_of(observer.replica->problems().list, [member](const replication::Problem& problem) {
    return problem.kind == "lost_writes" && problem.member == member;
  });
}

bool is_in_state(const Machine& machine, replication::ReplicaState state) {
  return machine.up() && machine.replica->status().state == state;
}

}  // namespace

void KeptCommitsChecker::sample() {
  for (const int i : cluster_.up()) {
    const Machine& machine = cluster_.machine(i);
    Known& known = machines_[i];
    const replication::ReplicaStatus status = machine.replica->status();
    if (status.state != replication::ReplicaState::kServing) continue;
    const replication::ReadVersion read = machine.replica->applied();
    if (!read.version || std::exchange(known.sampled, read.position.index) == read.position.index) continue;
    const std::set<int64_t> present = writes_in(read.version);
    for (const auto& [write, index] : known.writes) {
      if (index > read.position.index || present.contains(write)) continue;
      return cluster_.report().violation(
          fmt::format("{} has discarded write {}, which it had applied at log index {}", machine.host, write, index));
    }
    for (const int64_t write : present) known.writes.try_emplace(write, read.position.index);
  }
}

void KeptCommitsChecker::on_start(int machine, raft::LogIndex commit) {
  std::erase_if(machines_[machine].writes, [commit](const auto& write) { return write.second > commit; });
}

std::vector<int> KeptCommitsChecker::stopped() {
  std::vector<int> machines = cluster_.up();
  std::erase_if(machines,
                [this](int i) { return !is_in_state(cluster_.machine(i), replication::ReplicaState::kFailed); });
  return machines;
}

std::optional<std::string> KeptCommitsChecker::disagreement() {
  const int leader = cluster_.leader();
  if (leader < 0 && stopped().empty()) return "nobody leads, and no member reports lost writes";
  for (int i = 0; i < cluster_.size(); i++) {
    const Machine& machine = cluster_.machine(i);
    if (!machine.member) continue;
    if (auto found = disagreement_of(machine, leader < 0 ? nullptr : &cluster_.machine(leader))) return found;
  }
  return std::nullopt;
}

std::optional<std::string> KeptCommitsChecker::disagreement_of(const Machine& machine, const Machine* leader) {
  if (is_in_state(machine, replication::ReplicaState::kFailed)) {
    if (!machine.replica->applied().doubtful)
      return machine.host + " has stopped, but still shows its state to clients";
    for (const int i : cluster_.up()) {
      if (!lists_lost_writes_of(cluster_.machine(i), machine.id))
        return fmt::format("{} lists no lost writes of {}", cluster_.machine(i).host, machine.host);
    }
    return std::nullopt;
  }
  if (!is_in_state(machine, replication::ReplicaState::kServing))
    return machine.host + " neither serves nor has failed";
  if (leader == nullptr) return std::nullopt;
  const std::set<int64_t> present = writes_in(machine.replica->applied().version);
  if (present != writes_in(leader->replica->applied().version))
    return fmt::format("{} serves other writes than the leader {}", machine.host, leader->host);
  for (const auto& [write, index] : machines_[machine.number].writes) {
    if (!present.contains(write)) return fmt::format("{} has discarded write {}", machine.host, write);
  }
  return std::nullopt;
}

}  // namespace graft::sim
