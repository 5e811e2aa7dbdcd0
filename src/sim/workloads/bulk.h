#pragma once

#include <limits>

#include "sim/workload.h"

namespace graft::sim {

// Writes that touch many nodes ("cells"). A sweep scans a label and adds its mark to each cell, while other clients
// create cells, singly or with CALL { } IN TRANSACTIONS. Invariants: a sweep marks and counts exactly the cells that
// were committed before the sweep, each once. A statement's batches commit atomically, in order and once. A tally that
// every batch updates agrees with the committed batches.
class BulkWorkload final : public Workload {
 public:
  BulkWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  struct Cell {
    size_t group = 0;  // the number in the cell's label
    Outcome outcome = Outcome::kUnknown;
    raft::LogIndex earliest = 0, latest = std::numeric_limits<raft::LogIndex>::max();  // bound the commit's index
    bool follows = false;        // the previous cell belongs to the same statement
    bool shares_batch = false;   // the previous cell belongs to the same batch
    int times = 0;               // how often the cell exists at the end of the run
    std::vector<int64_t> marks;  // the cell's marks at the end of the run
  };
  struct Sweep {
    size_t group = 0;
    Outcome outcome = Outcome::kUnknown;
    raft::LogIndex earliest = 0, latest = 0;  // bounds on the log index of the commit
    int64_t counted = 0;
  };

  void operate(int client) override;
  size_t group() const;
  void create(int client);
  void create_in_batches(int client);
  void sweep(int client);
  void check_cell(size_t number);
  void check_sweep(size_t number);

  std::vector<Cell> cells_;    // by number
  std::vector<Sweep> sweeps_;  // by mark
};

}  // namespace graft::sim
