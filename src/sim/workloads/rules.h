#pragma once

#include "sim/workload.h"

namespace graft::sim {

// Clients race to close cycles, to overdraw accounts, and to give a node two parents or a leaf none, while the graph
// type is replaced now and then. Invariants: a scan of any version finds no violation, the accounts hold what was
// acknowledged, and a write that no rule concerns is never refused by one.
class RulesWorkload final : public Workload {
 public:
  RulesWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  void operate(int client) override;
  void transfer(int client);
  void reshape(int client);

  // Bounds of the sum of all balances, which differ by the changes with an unknown outcome.
  int64_t least_total_ = 0, most_total_ = 0;
};

}  // namespace graft::sim
