#pragma once

#include <map>

#include "sim/workload.h"

namespace graft::sim {

// Money moves between accounts; each transfer leaves a node with a relationship from one account and one to the other.
// Invariants: the total never changes; balances agree with the transfers' relationships; an acknowledged transfer is
// there once, a refused one is not; a read with a bookmark, or a linearizable one, sees what was acknowledged before.
class BankWorkload final : public Workload {
 public:
  BankWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  struct Transfer {
    Outcome outcome = Outcome::kUnknown;
    raft::LogIndex committed_at = 0;
  };

  void operate(int client) override;
  void transfer(int client);
  void audit(int client);
  void check_audit(const Completion& completion, const char* kind, const std::vector<int64_t>& expected);
  void check_balances(const graph::GraphView& view, const std::string& where);

  std::vector<Transfer> transfers_;    // by number
  std::vector<int64_t> acknowledged_;  // numbers, in the order of their answers
  std::map<int, int64_t> last_of_client_;
  uint64_t inspections_ = 0;
};

}  // namespace graft::sim
