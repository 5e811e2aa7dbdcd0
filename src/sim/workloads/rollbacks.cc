#include "sim/workloads/rollbacks.h"

#include <algorithm>

#include "raft/log_file.h"
#include "sim/graph_helpers.h"
#include "tools/backup/recover.h"

namespace graft::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kRollbackClients = 2;

// An operator's access to the disk of a machine that is down.
class OperatorsShell {
 public:
  OperatorsShell(SimCluster& cluster, Machine& machine)
      : process_(std::make_shared<SimProcess>(cluster.scheduler(), 1, kClientNode)),
        files_(process_, machine.disk, no_faults_) {}
  ~OperatorsShell() {
    process_->die();
    process_->reap();
  }
  OperatorsShell(const OperatorsShell&) = delete;
  OperatorsShell& operator=(const OperatorsShell&) = delete;

  env::FileSystem& files() { return files_; }

 private:
  DiskFaults no_faults_;
  const std::shared_ptr<SimProcess> process_;
  SimFileSystem files_;
};

raft::LogIndex stored_commit_index(SimCluster& cluster, Machine& machine) {
  if (!machine.disk.directory_exists("/data/log")) return 0;
  OperatorsShell shell(cluster, machine);
  const auto log = raft::LogFile::open(shell.files(), "/data/log");
  return log.ok() ? (*log)->hard_state().commit : 0;
}

}  // namespace

int RollbacksWorkload::voters(uint64_t seed, int most) {
  constexpr int kSizes[] = {3, 1, 3, 5, 3, 2, 3};
  return std::min(most, kSizes[seed % std::size(kSizes)]);
}

RollbacksWorkload::RollbacksWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kRollbackClients), checker_(cluster), is_calm_(random().chance(0.3)) {}

// A bookmark may name an entry that the cluster no longer has.
void RollbacksWorkload::operate(int client) {
  execute(client, "writes",
          {.queries = {{"CREATE (:Write {n: $n, name: $name})",
                        {{"n", integer(next_write_)}, {"name", name_value(static_cast<uint64_t>(next_write_))}}}},
           .sends_bookmark = false},
          [](const Completion&) {});
  ++next_write_;
}

bool RollbacksWorkload::await(const std::string& what, const std::function<bool()>& condition) {
  const auto sampled = [&] {
    checker_.sample();
    return condition();
  };
  if (!run_until_(seconds(30), sampled) && report().ok()) report().violation("in vain, the operator waits for " + what);
  return report().ok();
}

void RollbacksWorkload::pass_up_to(Duration longest) {
  const Duration end = cluster().scheduler().now() + Duration(random().below(static_cast<uint64_t>(longest.count())));
  await("the clock", [&] { return cluster().scheduler().now() >= end; });
}

void RollbacksWorkload::start_machine(int i) {
  Machine& machine = cluster().machine(i);
  if (machine.process != nullptr) return;
  checker_.on_start(i, stored_commit_index(cluster(), machine));
  cluster().start(i);
}

void RollbacksWorkload::take_down(int i, bool cleanly) {
  if (cleanly) cluster().stop(i);
  else cluster().kill(i, random().chance(0.5));
  await("a machine to stop", [&] { return cluster().machine(i).process == nullptr; });
}

void RollbacksWorkload::add_standby(int i) {
  Machine& standby = cluster().machine(i);
  standby.member = true;
  if (!await("a leader", [this] { return cluster().leader() >= 0; })) return;
  cluster().add_member(cluster().leader(), i, true, [](const Status&) {});
  start_machine(i);
  await("the standby", [&] { return standby.up() && standby.replica->status().ready; });
}

// Changes of leader make the two histories use the same terms, and restarts change what the members know of each other.
void RollbacksWorkload::disturb() {
  pass_up_to(random().chance(0.3) ? seconds(4) : seconds(1));
  while (!is_calm_ && random().chance(0.35) && report().ok() && !cluster().up().empty()) {
    const std::vector<int> up = cluster().up();
    const int i = up[random().below(up.size())];
    if (random().chance(0.5) && cluster().leader() >= 0) {
      cluster().transfer(cluster().leader(), 0, [](const Status&) {});
    } else {
      take_down(i, true);
      start_machine(i);
    }
    pass_up_to(seconds(1));
  }
}

void RollbacksWorkload::roll_back(const std::vector<int>& voters) {
  const bool are_volumes = is_calm_ || random().chance(0.6), stop_for_images = !is_calm_ && random().chance(0.4);
  std::map<int, Disk> images;
  for (const int i : voters) {
    if (stop_for_images) take_down(i, true);
    images[i].clone_from(cluster().machine(i).disk);
    start_machine(i);
    if (random().chance(0.3)) pass_up_to(milliseconds(500));
  }
  if (is_calm_) pass_up_to(milliseconds(200));
  else disturb();
  for (const int i : cluster().up()) {
    if (std::ranges::count(voters, i) != 0 || (!is_calm_ && random().chance(0.35))) continue;
    if (random().chance(0.2)) cluster().machine(i).process->pause(milliseconds(random().between(500, 6000)));
    else take_down(i, is_calm_ || random().chance(0.5));
  }
  for (const int i : voters) take_down(i, false);
  if (!report().ok()) return;
  cluster().set_several_histories(true);
  for (const int i : voters) {
    if (are_volumes) cluster().machine(i).disk.clone_from(images[i]);
    else cluster().machine(i).disk.copy_from(images[i]);
    checker_.on_rollback(i);
    start_machine(i);
    if (random().chance(0.3)) pass_up_to(seconds(1));
  }
  report().count(are_volumes ? "rollbacks of volumes" : "rollbacks to copies");
}

// The condition has to last, because a member that has just started has not met the leader yet.
void RollbacksWorkload::await_agreement() {
  std::optional<std::string> disagreement;
  Duration agreed_since = cluster().scheduler().now();
  const bool agreed = run_until_(seconds(40), [&] {
    checker_.sample();
    if (std::optional<std::string> found = checker_.disagreement()) {
      disagreement = std::move(found);
      agreed_since = cluster().scheduler().now();
    }
    return cluster().scheduler().now() - agreed_since >= seconds(3);
  });
  if (!agreed && report().ok()) report().violation("after a rollback, " + disagreement.value_or(""));
}

void RollbacksWorkload::replace(int i) {
  Machine& machine = cluster().machine(i);
  const auto outcome = std::make_shared<std::optional<Status>>(Error{ErrorCode::kUnavailable, "not asked yet"});
  await("the removal of " + machine.host, [&] {
    if (*outcome && !(*outcome)->ok() && cluster().leader() >= 0) {
      outcome->reset();
      cluster().remove_member(cluster().leader(), machine.id, [outcome](const Status& status) { *outcome = status; });
    }
    return *outcome && (*outcome)->ok();
  });
  take_down(i, true);
  machine.member = machine.founder = false;
  report().count(kReplaced);
}

void RollbacksWorkload::recover(int i) {
  for (const int k : cluster().up()) take_down(k, true);
  for (int k = 0; k < cluster().size(); k++) cluster().machine(k).member = k == i;
  if (!report().ok()) return;
  {
    OperatorsShell shell(cluster(), cluster().machine(i));
    const Result<std::string> recovered = tools::recover_member(shell.files(), "/data", {});
    if (!recovered.ok()) return report().violation(recovered.error().message);
  }
  cluster().start(i);
  report().count(kRecovered);
}

void RollbacksWorkload::direct_run(RunUntil run_until) {
  run_until_ = std::move(run_until);
  std::vector<int> voters;
  for (int i = 0; i < cluster().size() && cluster().machine(i).founder; i++) voters.push_back(i);
  if (!await("all voters", [&] { return cluster().up().size() == voters.size(); })) return;
  if (voters.size() < 3 || random().chance(0.5)) add_standby(static_cast<int>(voters.size()));
  disturb();
  for (size_t spared = (voters.size() - 1) / 2; spared > 0; spared--) {
    // The leader is spared most often, because a clean stop makes it hand over.
    auto voter = random().chance(0.6) ? std::ranges::find(voters, cluster().leader()) : voters.end();
    if (voter == voters.end()) voter = voters.begin() + static_cast<ptrdiff_t>(random().below(voters.size()));
    if (random().chance(0.8)) voters.erase(voter);
  }
  roll_back(voters);
  pass_up_to(seconds(2));
  disturb();
  for (int i = 0; i < cluster().size() && report().ok(); i++) {
    if (cluster().machine(i).member) start_machine(i);
  }
  disturb();
  stop();
  await_agreement();
  if (const std::vector<int> stopped = checker_.stopped(); !stopped.empty() && report().ok()) {
    report().count(cluster().leader() < 0 ? "rollbacks that leave no leader" : "rollbacks that stop a minority");
    if (cluster().leader() < 0 || random().chance(0.5)) {
      recover(stopped[random().below(stopped.size())]);
    } else {
      for (const int i : stopped) replace(i);
    }
    await_agreement();
  }
  cluster().set_several_histories(false);
}

}  // namespace graft::sim
