#pragma once

#include <optional>

#include "sim/checkers/clocks.h"
#include "sim/workload.h"

namespace graft::sim {

// Clients create and refresh nodes (sessions) and relationships (leases) that expire, while clocks jump. Each session
// or lease has an owner: a permanent node in which the same statements record the due time. One session is a hub, which
// takes several commits to delete. Invariants: no entity is deleted before a majority of the voters' clocks has passed
// its due time, no acknowledged refresh is lost, and all due entities are deleted in the end.
class ExpiryWorkload final : public Workload {
 public:
  static constexpr const char *kExpired = "sessions and leases expired", *kHubExpired = "hubs expired";  // counts

  ExpiryWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  bool has_large_set_up() const override { return true; }
  bool depends_on_clocks() const override { return true; }
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void start_audit() override;
  void check_end(const graph::GraphView& view) override;

 private:
  struct Owner {
    bool has_lease = false;         // false: the owner has a session instead
    std::optional<int64_t> due_ms;  // the latest deadline that the server has acknowledged
  };

  void operate(int client) override;
  graph::Map choose_time(bool for_lease, bool may_last);
  void await_expiry(int64_t now_ms, Duration deadline);

  ClockWitness clocks_;
  const int64_t hub_due_ms_;
  std::vector<Owner> owners_;  // by number; the first has the hub
};

}  // namespace graft::sim
