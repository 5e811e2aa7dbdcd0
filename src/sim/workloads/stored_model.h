#pragma once

// The crossing workload's model of triggers and jobs, in a database of its own. Each transaction also writes what the
// triggers and jobs owe for it, so the model holds whatever the outcome, and goes along with every copy and restore.
//
//   (:Item)   is stamped once and counted in (:Tally) by a `before` trigger, also when its deletion is undone
//   (:Due)    stands for an item that the `after` trigger has to log, or for a submitted job
//   (:Log)    is written by that trigger or job, once, with the number of its (:Due)

#include <optional>
#include <string>

#include "graph/read/view.h"
#include "sim/client/driver.h"

namespace graft::sim {

class StoredModel {
 public:
  explicit StoredModel(SimRandom& random) : random_(random) {}

  // For one client: each transaction is followed by note_outcome().
  Transaction next_transaction();
  void note_outcome(Outcome outcome);
  bool is_set_up() const;

  // Resumes the trigger and the jobs. The last result is the number of logs that are still owed.
  static Transaction settling_transaction();
  // Returns a violation in any graph of the version, including snapshots, copies and dropped databases.
  static std::optional<std::string> check(const graph::GraphView& view);

 private:
  SimRandom& random_;
  size_t set_up_steps_ = 0;
  int64_t number_ = 0;
};

}  // namespace graft::sim
