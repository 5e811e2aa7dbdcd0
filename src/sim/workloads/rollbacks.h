#pragma once

#include "sim/checkers/kept_commits.h"
#include "sim/workload.h"

namespace graft::sim {

// A majority of the voters, or a lone voter, returns to older files while clients write. The other members, and perhaps
// a standby, keep their newer files. At the end an operator follows the advice of the problem `lost_writes`.
class RollbacksWorkload final : public Workload {
 public:
  static constexpr const char* kReplaced = "members with other histories replaced";
  static constexpr const char* kRecovered = "members with other histories recovered";

  // The number of voters for a seed: at most `most`.
  static int voters(uint64_t seed, int most);

  RollbacksWorkload(SimCluster& cluster, uint64_t seed);

  std::vector<std::string> set_up() const override { return {"MERGE (:Founded)"}; }
  bool allows_faults() const override { return false; }
  bool directs_run() const override { return true; }
  void direct_run(RunUntil run_until) override;
  void inspect(const graph::GraphView&, const std::string&) override {}
  void check_end(const graph::GraphView&) override {}

 private:
  void operate(int client) override;
  bool await(const std::string& what, const std::function<bool()>& condition);
  void pass_up_to(Duration longest);
  void start_machine(int i);
  void take_down(int i, bool cleanly);
  void add_standby(int i);
  void disturb();
  void roll_back(const std::vector<int>& voters);
  void await_agreement();
  void replace(int i);
  void recover(int i);

  KeptCommitsChecker checker_;
  // A calm run has no other faults, so both histories have about the same terms and indexes, and are hard to tell
  // apart.
  const bool is_calm_;
  RunUntil run_until_;
  int64_t next_write_ = 0;
};

}  // namespace graft::sim
