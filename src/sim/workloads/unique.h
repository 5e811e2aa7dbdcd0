#pragma once

#include "sim/workload.h"

namespace graft::sim {

// Clients race for a few names under a unique constraint: create, rename, and delete, which leaves a tombstone.
// Invariants: no name exists twice, the index agrees with the nodes, what was acknowledged happened and what failed did
// not.
class UniqueWorkload final : public Workload {
 public:
  UniqueWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  enum class Kind { kCreate, kDelete, kRename };
  struct Operation {
    Kind kind = Kind::kCreate;
    Outcome outcome = Outcome::kUnknown;
    std::vector<int64_t> deleted;  // the users' numbers, as the client was told
  };

  void operate(int client) override;

  std::vector<Operation> operations_;  // by number; a user has the number of its creation
};

}  // namespace graft::sim
