#pragma once

#include <array>

#include "sim/workload.h"

namespace graft::sim {

// One client makes and drops an index, a unique constraint and an existence constraint, each built or checked in
// slices, while others create, change, relabel and delete nodes. Must hold in every version: a finished index agrees
// with the nodes, one under construction agrees up to its progress, and a finished constraint is satisfied.
// Two further clients repeat the creations, as the instances of an application do. Each success must leave its rule in
// force.
class SchemaWorkload final : public Workload {
 public:
  SchemaWorkload(SimCluster& cluster, uint64_t seed);
  ~SchemaWorkload() override;

  std::vector<std::string> set_up() const override;
  bool has_large_set_up() const override { return true; }
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void check_end(const graph::GraphView& view) override;

 private:
  struct RuleState {
    bool there = false;           // after the last change that was acknowledged
    bool doubtful = false;        // a change went unanswered, and may have taken effect at any later time
    bool may_be_dropped = false;  // a drop went unanswered
    int creations = 0;            // under way
  };

  void operate(int client) override;
  void change_schema(int client);
  void create_rule(int client, size_t number);
  void change_data(int client);

  std::array<RuleState, 3> rules_;
  size_t newest_rule_ = 0;  // that the first client has tried to create
};

}  // namespace graft::sim
