#include "sim/cluster.h"

#include <algorithm>

#include "env/trace.h"

namespace graft::sim {
namespace {

using replication::ReplicaState;
using std::chrono::milliseconds;

constexpr Duration kWatchInterval = milliseconds(50);
constexpr double kStallChances[] = {0.002, 0.01, 0.05};

}  // namespace

SimCluster::SimCluster(uint64_t seed, int founders, int spares, Report& report)
    : scheduler_(seed),
      network_(scheduler_, seed),
      random_(seed, 5),
      report_(report),
      seed_(seed),
      burst_interval_(milliseconds(random_.between(60, 240))),
      stall_chance_(kStallChances[random_.below(std::size(kStallChances))]),
      clients_(std::make_shared<SimProcess>(scheduler_, seed, kClientNode)),
      client_transport_(network_, clients_, "clients") {
  for (int i = 0; i < founders + spares + (spares > 0 ? 1 : 0); i++) {
    auto m = std::make_unique<Machine>();
    m->number = i;
    m->id = next_id_++;
    m->host = "n" + std::to_string(i);
    m->founder = m->member = i < founders;
    m->for_copies = i == founders + spares;
    m->clock = std::make_unique<SimClock>(scheduler_);
    m->clock->set_drift(static_cast<int64_t>(random_.below(2 * SimClock::kMostDriftPpm)) - SimClock::kMostDriftPpm);
    machines_.push_back(std::move(m));
  }
}

SimCluster::~SimCluster() {
  for (int i = 0; i < size(); i++) {
    machine(i).calls.clear();
    if (machine(i).process == nullptr) continue;
    machine(i).process->set_on_death({});
    machine(i).process->die();
    release(machine(i));
  }
  clients_->die();
  network_.reap(*clients_);
  clients_->reap();
}

void SimCluster::start(int i) {
  Machine& m = machine(i);
  GRAFT_CHECK(m.process == nullptr);
  m.lives++;
  m.faults.operations = 0;
  m.disk.create_directories("/data");
  network_.on_start(i);
  m.process =
      std::make_shared<SimProcess>(scheduler_, seed_ * 1000 + static_cast<uint64_t>(i) * 7919 + m.lives * 104729, i);
  m.process->set_on_death([this, i] {
    network_.on_death(*machine(i).process, false);
    scheduler_.after(Duration::zero(), [this, i] { bury(i); });
  });
  m.process->stall_chance = stall_chance_;
  report_.count("starts");
  if (const Status started = start_server(m); !started.ok()) return start_failed(m, started.error());
  if (m.process->alive()) watch(i, m.lives);
}

void SimCluster::start_failed(Machine& m, const Error& error) {
  if (!m.process->alive()) return;  // an injected crash during startup
  if (m.faults.failed_syncs + m.faults.full_errors == 0) {
    report_.violation(m.host + " cannot start again: " + error.message);
  }
  m.process->die();
}

void SimCluster::watch(int i, uint64_t life) {
  scheduler_.after(kWatchInterval, [this, i, life] {
    Machine& m = machine(i);
    if (!m.up() || m.lives != life) return;
    const replication::ReplicaStatus status = m.replica->status();
    if (status.state == ReplicaState::kFailed && !has_several_histories_) {
      // A member that stops for its disk has not yielded to its copy: it starts again.
      if (m.faults.failed_syncs == 0 && machines_of(m.id) > 1) return retire(i);
      // The member may have been removed since this process yielded to the member's other process.
      const bool removed_copy =
          !m.member && std::ranges::count(machines_, m.id, [](const auto& other) { return other->id; }) > 1;
      if (m.faults.failed_syncs == 0 && !removed_copy) report_.violation(m.host + " failed: " + status.reason);
      report_.count("nodes that stopped serving");
      return m.process->die();
    }
    if (m.damaged && status.state == ReplicaState::kServing) note_healed(m);
    if (m.outdated && status.state == ReplicaState::kServing) note_reinstated(m);
    watch(i, life);
  });
}

void SimCluster::kill(int i, bool silent) {
  Machine& m = machine(i);
  if (m.process == nullptr || !m.process->alive()) return;
  report_.count(silent ? "power losses" : "kills");
  if (silent) {
    m.process->set_on_death([this, i] {
      network_.on_death(*machine(i).process, true);
      scheduler_.after(Duration::zero(), [this, i] { bury(i); });
    });
  }
  m.process->die();
}

// Destroys what the dead process had.
void SimCluster::release(Machine& m) {
  GRAFT_CHECK(!m.process->alive());
  network_.reap(*m.process);
  m.process->reap();
  m.replica = nullptr;
  m.server.reset();
  m.process->reap();
  network_.reap(*m.process);
  m.transport.reset();
  m.files.reset();
  m.process_clock.reset();
  m.process.reset();
  m.stopping = false;
}

void SimCluster::bury(int i) {
  Machine& m = machine(i);
  if (m.process == nullptr) return;
  release(m);
  m.disk.crash(random_);
  m.faults.crash_at_operation = 0;
  m.faults.sync_failure = 0;
  m.faults.full = false;
  m.faults.failed_syncs = m.faults.full_errors = 0;
  for (std::string& text : m.faults.violations) report_.violation(m.host + ": " + std::move(text));
  m.faults.violations.clear();
  std::map<uint64_t, std::function<void()>> calls;
  calls.swap(m.calls);
  for (auto& [number, lost] : calls) lost();
}

void SimCluster::renew(int i) {
  Machine& m = machine(i);
  GRAFT_CHECK(m.process == nullptr);
  m.disk.erase_all();
  m.id = next_id_++;
  m.founder = m.member = m.damaged = m.outdated = m.needs_log = m.leaving = false;
}

int SimCluster::leader() {
  int best = -1;
  raft::Term best_term = 0;
  for (int i : up()) {
    const replication::ReplicaStatus status = machine(i).replica->status();
    if (status.raft.role != raft::Role::kLeader || status.raft.term <= best_term) continue;
    best = i;
    best_term = status.raft.term;
  }
  return best;
}

raft::Term SimCluster::leader_term() {
  const int i = leader();
  return i < 0 ? 0 : machine(i).replica->status().raft.term;
}

std::vector<int> SimCluster::up() {
  std::vector<int> numbers;
  for (int i = 0; i < size(); i++) {
    if (machine(i).up()) numbers.push_back(i);
  }
  return numbers;
}

Error SimCluster::down_error() const { return Error{ErrorCode::kUnavailable, "the server is down"}; }

}  // namespace graft::sim
