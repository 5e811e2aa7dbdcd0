#pragma once

#include <map>

#include "sim/workload.h"

namespace graft::sim {

// Long writes beside short ones. A harvest moves the visits of all counters into a record, while other clients visit
// counters, add counters, and take jobs from one queue. Some clients die or fall silent before their commit.
// Invariants: no visit is lost or harvested twice, no job is taken twice, and no write is starved
// (checkers/progress.h).
class BusyWorkload final : public Workload {
 public:
  // The count of starved writes in a run whose servers ignore reservations. In other runs each is a violation.
  static constexpr const char* kStarved = "starved writes";

  BusyWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  void operate(int client) override;
  void harvest(int client);
  void visit(int client);
  void add_job(int client);
  void take_job(int client);
  void contend(int client, const std::string& what, Transaction transaction, Done done = nullptr);

  int64_t counters_, jobs_ = 0;
  int64_t visits_committed_ = 0, visits_unknown_ = 0;
  std::map<int64_t, int> takers_;  // for each job, the number of clients that were told that they had taken it
};

}  // namespace graft::sim
