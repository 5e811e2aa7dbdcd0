#pragma once

#include "sim/checkers/list_append.h"
#include "sim/workload.h"

namespace graft::sim {

// Transactions append to lists and read them, found by an index; the first append creates a list. Invariant: the
// history is serializable, and linearizable where that is promised.
class AppendWorkload final : public Workload {
 public:
  AppendWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  void operate(int client) override;
  std::vector<ListOperation> plan(uint64_t most, bool reads_only);
  int64_t pick_key();
  void note(size_t number, bool is_explicit, const Completion& completion);

  std::vector<ListTransaction> history_;
  int64_t next_value_ = 1;
};

}  // namespace graft::sim
