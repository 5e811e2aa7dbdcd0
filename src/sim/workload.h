#pragma once

// The client operations and invariants of a run. A workload has a handful of clients, each with a driver's session:
// every other one routes, and the rest connect to any member.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "graph/read/view.h"
#include "sim/client/driver.h"
#include "sim/cluster.h"

namespace graft::sim {

class Workload {
 public:
  Workload(SimCluster& cluster, uint64_t seed, int clients);
  virtual ~Workload() = default;

  // The first statements: schema and what the operations need. Running one twice does no harm.
  virtual std::vector<std::string> set_up() const = 0;
  // True: the set-up changes too much to be committed in the simulator's tiny parts.
  virtual bool has_large_set_up() const { return false; }
  // True: clocks jump in every seed, and often.
  virtual bool depends_on_clocks() const { return false; }
  // False: the run has no faults, and no slow links or disks.
  virtual bool allows_faults() const { return true; }
  // Advances the run until the condition holds. False: the time limit has passed, or a violation was found.
  using RunUntil = std::function<bool(Duration limit, const std::function<bool()>& condition)>;
  // True: the clients work for as long as direct_run() takes, which injects faults of its own.
  virtual bool directs_run() const { return false; }
  virtual void direct_run(RunUntil /*run_until*/) {}
  // Must hold in every version of every replica.
  virtual void inspect(const graph::GraphView& view, const std::string& where) = 0;
  // Statements that read the result, once the members agree. They count as open operations.
  virtual void start_audit() {}
  // Once, after all operations are over.
  virtual void check_end(const graph::GraphView& view) = 0;

  void start();
  void stop() { running_ = false; }
  int open_operations() const { return open_; }
  std::string describe_open_operations() const;

 protected:
  using Done = std::function<void(const Completion&)>;

  // Calls read(), write() or execute(), once.
  virtual void operate(int client) = 0;
  // `what` names the operation in the counts. The client's next operation comes some time after `done`. A few writes
  // are rolled back, or get a time limit that they may miss.
  void write(int client, const std::string& what, Transaction transaction, Done done);
  void read(int client, const std::string& what, Transaction transaction, Done done);
  // Like those two, but runs the transaction unchanged.
  void execute(int client, const std::string& what, Transaction transaction, Done done);

  // For the audit, which uses the clients' drivers itself.
  Driver& driver(int client) { return *drivers_[static_cast<size_t>(client)]; }
  void open_audit_step() { open_++; }
  void close_audit_step() { open_--; }
  std::vector<std::string> member_hosts();                                // as the leader knows them; empty without one
  std::optional<graph::GraphView> leaders_view(raft::LogIndex at_least);  // nullopt: no leader has applied so much

  SimRandom& random() { return random_; }
  SimCluster& cluster() { return cluster_; }
  Report& report() { return cluster_.report(); }

 private:
  void operate_later(int client);

  SimCluster& cluster_;
  SimRandom random_;
  std::vector<std::unique_ptr<Driver>> drivers_;
  bool running_ = false;
  int open_ = 0;
};

std::unique_ptr<Workload> make_workload(const std::string& name, SimCluster& cluster, uint64_t seed);

}  // namespace graft::sim
