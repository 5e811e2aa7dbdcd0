#pragma once

// Servers on simulated doors: machines whose disks outlive their processes, and one more machine for the clients.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "replication/members/memory_budget.h"
#include "replication/replica.h"
#include "sim/disk.h"
#include "sim/file_system.h"
#include "sim/network.h"
#include "sim/process.h"
#include "sim/report.h"

namespace graft::server {
class Server;
struct Config;
}  // namespace graft::server

namespace graft::sim {

inline constexpr uint16_t kBoltPort = 7687;
inline constexpr std::string_view kUser = "admin", kPassword = "simulated";
inline constexpr auto kReservationTimeout = std::chrono::milliseconds(250);  // some pauses of clients are longer
inline constexpr int kClientNode = 100;  // in the network; no partition separates it from a server

struct Machine {
  int number = 0;  // 0 ...; the host is n<number>
  raft::MemberId id = 0;
  std::string host;
  bool founder = false;  // in the list that the cluster was founded with
  bool member = false;   // asked to be in the cluster; its id is used up once it was removed
  Disk disk;
  DiskFaults faults;
  std::unique_ptr<SimClock> clock;
  uint64_t lives = 0;
  std::string zone;
  uint32_t leader_priority = 1;
  Duration stays_down{0};     // until then it is not started again
  bool for_copies = false;    // free for a copy of a member's disk, under the member's name
  bool retired = false;       // its disk was given up, and its name belongs to another machine
  bool outdated = false;      // its files were rolled back, and it is not yet reinstated
  bool damaged = false;       // its files were damaged, and it has not healed since
  bool needs_log = false;     // most page files were damaged at once: until it has healed, its log has to stay
  bool leaving = false;       // its removal was asked for
  std::string healed_before;  // its newest damaged-<n> when they were damaged

  // State of the current process. Empty while the machine is down.
  std::shared_ptr<SimProcess> process;
  std::unique_ptr<ProcessClock> process_clock;
  std::unique_ptr<SimFileSystem> files;
  std::unique_ptr<SimTransport> transport;
  std::shared_ptr<server::Server> server;
  std::shared_ptr<const replication::MemoryBudget> memory;
  replication::Replica* replica = nullptr;  // the server's, once it has started
  bool stopping = false;
  std::map<uint64_t, std::function<void()>> calls;  // an operator's, in progress; called when the process dies

  bool up() const { return process != nullptr && process->alive() && replica != nullptr; }
};

class SimCluster {
 public:
  SimCluster(uint64_t seed, int founders, int spares, Report& report);
  ~SimCluster();

  SimScheduler& scheduler() { return scheduler_; }
  SimNetwork& network() { return network_; }
  SimRandom& random() { return random_; }
  Report& report() { return report_; }
  // Before the first start: no write will wait for another.
  void ignore_reservations() { ignores_reservations_ = true; }
  bool ignores_reservations() const { return ignores_reservations_; }
  // While the members may have different histories, their states may differ, and a member may stop serving.
  void set_several_histories(bool several) { has_several_histories_ = several; }
  bool has_several_histories() const { return has_several_histories_; }
  env::Transport& client_transport() { return client_transport_; }
  // Clients work in bursts, and most faults strike during one: few operations then meet many conflicts and faults.
  Duration until_next_burst() const { return burst_interval_ - scheduler_.now() % burst_interval_; }
  int size() const { return static_cast<int>(machines_.size()); }
  Machine& machine(int i) { return *machines_[static_cast<size_t>(i)]; }

  // Servers that start from now on may commit even small changes in parts, depending on the seed.
  void allow_tiny_parts() { tiny_parts_ = true; }
  void start(int i);
  // silent: the machine loses power and its peers are not notified. Unsynced writes may be lost either way.
  void kill(int i, bool silent);
  // Stops it cleanly, or kills it if that takes too long.
  void stop(int i);
  // Turns a removed machine that is down into a new one, with an empty disk and an id that was never used.
  void renew(int i);

  // Damages the files of a machine. False: there is nothing to damage, or too many voters are damaged already.
  bool rot(int i);  // some byte of some page (of a machine that is down) or of an older log segment
  bool lose_files(int i, bool log, bool store);  // of a machine that is down
  // Kills the members other than `keeper`, or most of them, and damages or loses their pages. False: some machine is
  // damaged already, or the keeper's files do not reach all their logs.
  bool damage_pages_of_others(int keeper);
  // The number of voters beyond a majority that have all their files, on one machine only.
  int voters_to_spare(raft::MemberId without = 0);

  // Restores a machine's older files, as from a backup. False: see above.
  bool put_back(int i, const Disk& files);
  // Copies a member's disk to the machine kept for that. Its next start runs beside the member, or in its place. -1:
  // that machine is in use, or too few voters are intact.
  int copy_member(int i);

  // The machine that considers itself leader, or -1. If several do, the one with the highest term.
  int leader();
  raft::Term leader_term();  // 0 without a leader
  std::vector<int> up();

  // An operator's calls. `done` is called once, as an event of its own: with the answer, or with kUnknownOutcome if the
  // process dies first. After any other error the call had no effect.
  void add_member(int leader, int i, bool learner, std::function<void(Status)> done);
  void remove_member(int leader, raft::MemberId id, std::function<void(Status)> done);
  void transfer(int i, raft::MemberId to, std::function<void(Status)> done);

  replication::Member member(int i, bool learner) const;

 private:
  std::function<void(Status)> answer_once(int i, std::function<void(Status)> done);
  Error down_error() const;
  server::Config config(const Machine& own) const;
  replication::ReplicaOptions options(const Machine& m, const server::Config& config) const;
  Status start_server(Machine& m);
  void start_failed(Machine& m, const Error& error);
  bool may_damage(int i);
  void flip_bits(const Disk::FilePtr& file, uint64_t begin, uint64_t times);
  void damage_pages(Machine& m);
  void note_damage(Machine& m);
  void note_healed(Machine& m);
  void note_reinstated(Machine& m);
  int machines_of(raft::MemberId id) const;
  void retire(int i);
  void release(Machine& m);
  void bury(int i);  // after a death, outside the process's tasks
  void watch(int i, uint64_t life);

  SimScheduler scheduler_;
  SimNetwork network_;
  SimRandom random_;
  Report& report_;
  const uint64_t seed_;
  const Duration burst_interval_;
  const double stall_chance_;  // see SimProcess
  bool ignores_reservations_ = false;
  bool has_several_histories_ = false;
  bool tiny_parts_ = false;
  const std::shared_ptr<SimProcess> clients_;
  SimTransport client_transport_;
  raft::MemberId next_id_ = 1;
  std::vector<std::unique_ptr<Machine>> machines_;
  uint64_t next_call_ = 1;
};

}  // namespace graft::sim
