#pragma once

#include "sim/workload.h"

namespace graft::sim {

// Transactions that load data, pause, decide, and save. They take their accounts in any order, so they deadlock, and
// read-only transactions begin with the same statements. Invariants: no money is lost, no couple of accounts is
// overdrawn, no night is booked twice, every view is counted, and no write is starved (checkers/progress.h).
class SessionsWorkload final : public Workload {
 public:
  SessionsWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  void operate(int client) override;
  void transfer(int client);
  void book(int client);
  void draw_accounts(int client);
  void count_view(int client);
  void audit(int client);
  Transaction begin_session();
  void contend(int client, const std::string& what, Transaction transaction, Done done = nullptr);

  const uint64_t accounts_;
  const bool reads_tenant_first_;  // then all transactions have the same first statement and parameters
  uint64_t bookings_ = 0;
  int64_t views_committed_ = 0, views_unknown_ = 0;
};

}  // namespace graft::sim
