#pragma once

#include "sim/workload.h"

namespace graft::sim {

// Planned handovers during every kind of statement, without faults. An operator keeps moving the leadership, and the
// members' priorities may move it back. Invariants: no statement fails or is retried, and each takes effect once.
class HandoversWorkload final : public Workload {
 public:
  static constexpr const char* kHandovers = "planned handovers";

  HandoversWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  bool allows_faults() const override { return false; }
  void inspect(const graph::GraphView&, const std::string&) override {}
  void check_end(const graph::GraphView& view) override;

 private:
  void operate(int client) override;
  void hand_over();
  void create(int client);
  void map_objects(int client);
  void alter_label(int client);
  void administer(int client);
  void read_or_wait(int client);
  // `answer` is the expected first value of the result, if any.
  void expect_success(int client, const std::string& what, Transaction transaction, std::optional<int64_t> answer = {});

  Duration next_handover_{0};
  size_t created_ = 0;
  bool has_field_ = false;
  size_t commands_ = 0;
};

}  // namespace graft::sim
