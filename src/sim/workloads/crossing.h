#pragma once

// Exercises all features at once. An administrator and the users of two tenants send arbitrary commands, procedure
// calls, writes and reads, also several in one transaction. There is no model of the answers, so the workload checks
// only invariants that hold for any statement. One further client follows the model of stored_model.h.
//
// The audit goes on without faults, one transaction at a time, and compares the state before and after each failure.
// Then it drops everything, and waits until memory and disk are free.

#include <deque>
#include <set>

#include "cypher/query.h"
#include "sim/checkers/restorable.h"
#include "sim/checkers/unchanged.h"
#include "sim/workload.h"
#include "sim/workloads/crossing_statements.h"
#include "sim/workloads/stored_model.h"

namespace graft::sim {

class CrossingWorkload final : public Workload {
 public:
  static constexpr const char* kFailuresCompared = "failures that left the state as it was";

  CrossingWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override;
  void inspect(const graph::GraphView& view, const std::string& where) override;
  void start_audit() override;
  void check_end(const graph::GraphView& view) override;

 private:
  struct Operation {
    Transaction transaction;
    int64_t number = 0;                   // stored in the marks that the operation writes
    std::vector<std::string> unseen;      // texts that its user must not get
    std::vector<std::string> procedures;  // the writing procedures that the operation calls
    std::string describe() const;
  };

  void operate(int client) override;
  Operation any_operation(bool administers);
  void add_statement(Operation* operation, std::string_view tenant, bool administers);
  void note_answer(const Operation& operation, const Completion& completion);
  void look_for_marks(const graph::GraphView& view, const std::string& where);

  void later(std::function<void()> step);
  void settle_model(Duration waited);
  void try_next(int left, Duration waited);
  void await_unchanged(const StateSummary& before, const std::string& failure, int left, Duration waited);
  void drop_next();
  void await_freed(Duration waited);

  CrossingStatements statements_{random()};
  StoredModel model_{random()};
  RestoreChecker restores_;
  const std::shared_ptr<const cypher::ProcedureRegistry> registry_;
  std::deque<Transaction> repairs_;  // revert changes, such as a stopped database, that make most statements fail
  int64_t operations_ = 0;
  std::set<int64_t> failed_;
  raft::LogIndex acknowledged_ = 0;
  Duration next_restore_{0};
  std::deque<Transaction> last_steps_;
};

}  // namespace graft::sim
