#pragma once

// Commits a transaction whose change set is too large for one log entry, without blocking other writers:
//
//   parts, one entry each ──> concurrent writes are added to the fork ──> on the lane: the last writes, then the seal
//   (lane, between the others' work)      (worker)                           (entry: "the parts take effect")
//
// The fork already has the transaction's effects, so they are not replayed on the lane: its fork becomes the next
// version. If a concurrent write cannot be added (a schema change, a compacted log), a worker replays the parts on a
// newer fork. The lane replays them only if that fails too.

#include <memory>
#include <optional>
#include <string>

#include "env/role_handle.h"
#include "graph/write/change_targets.h"
#include "graph/write/staged_changes.h"
#include "replication/commit/later_changes.h"
#include "replication/commit/stepped/stepped_commit.h"

namespace graft::replication {

class LargeCommit final : public SteppedCommit {
 public:
  LargeCommit(Dependencies dependencies, graph::StagedId id, std::unique_ptr<ForkTransaction> transaction,
              std::string change_set, JobCallback done);

 private:
  static constexpr size_t kReadBytes = 4 << 20;

  Status begin() override;
  void clean_up() override;
  uint64_t later_bytes() const override { return 2 * unsent_bytes_; }  // in the log, and as staged parts
  void send_part(uint64_t part);
  Result<LaneJob::Next> run_last_step(graph::GraphTransaction& transaction);
  void catch_up();
  void wait_for_head();
  void replay_on_new_fork();
  graph::GraphTransaction& fork() { return (new_fork_ ? new_fork_ : transaction_)->graph(); }
  void hold_fork();
  bool add_to_fork(const std::vector<std::string>& change_sets);
  std::optional<LaneJob::Ready> take_fork(const Chain::Batch& batch, LaneJob::Header header);

  graph::StagedChanges staged_;
  std::string change_set_;     // until all parts are in the log
  uint64_t unsent_bytes_ = 0;  // after the current part
  graph::WriteSet write_set_;
  const graph::ChangeTargets targets_;  // see any_order()
  std::optional<LaterChanges> later_;   // since the base of fork()
  std::unique_ptr<ForkTransaction> new_fork_;
  int new_forks_left_;
  int rounds_ = 0;
  bool on_fork_;  // false: the parts have to be replayed
};

}  // namespace graft::replication
