#pragma once

#include <vector>

#include "sim/workload.h"

namespace graft::sim {

// Each commit of a client or of a submitted job creates one numbered item, and two triggers count those commits.
// Invariants: the `before` trigger's counter equals the number of commits in every version. The `after` trigger's
// counter never exceeds that number, and reaches it in the end. Every acknowledged job creates its item once, and no
// countdown passes zero.
class StoredWorkload final : public Workload {
 public:
  StoredWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void start_audit() override;
  void check_end(const graph::GraphView& view) override;

 private:
  void operate(int client) override;
  void await_background_work(Duration deadline);

  std::vector<Outcome> outcomes_;  // by the item's number
};

}  // namespace graft::sim
