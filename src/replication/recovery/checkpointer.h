#pragma once

// Makes checkpoints of applied versions when enough has changed, a slice at a time. Afterwards it frees the pages in
// memory that the page file now holds, and the older log, and compacts the page file (storage/compaction.h). Background
// role unless noted.

#include <algorithm>
#include <functional>
#include <memory>

#include "env/clock.h"
#include "env/role_handle.h"
#include "raft/log_file.h"
#include "replication/commit/chain.h"
#include "replication/disk/disk_room.h"
#include "replication/members/member_metrics.h"
#include "replication/members/memory_budget.h"

namespace graft::replication {

struct CheckpointOptions {
  uint64_t log_bytes = 0;
  uint64_t dirty_bytes = 0;
  env::Duration interval{0};
  std::shared_ptr<MemberMetrics> metrics;
  std::shared_ptr<const MemoryBudget> memory;  // may be null
  uint64_t in_runs_bytes = UINT64_MAX;         // see ReplicaOptions
};

class Checkpointer {
 public:
  // Each step is handed to the disk before the next, so an fdatasync of the log waits for one small step at most.
  static constexpr uint64_t kStepBytes = 512 << 10;
  // The pause after a step of this length: the log's fsyncs go first.
  static env::Duration pause_after(env::Duration step) {
    return std::max<env::Duration>(step, std::chrono::milliseconds(2));
  }
  static constexpr size_t kReleasePages = 256;
  static constexpr size_t kCollectPages = 2048;
  // When the disk is nearly full, checkpoints come this much earlier: they free older log.
  static constexpr uint64_t kTightFactor = 16;
  // After this share of the interval without a commit, a member makes the checkpoints that only free space.
  static constexpr int kIdleShare = 30;
  static constexpr env::Duration kAgainWithoutRoom = std::chrono::seconds(2);

  // durable: a checkpoint of this log index is on disk. released: pages were freed, and the lane may resume.
  Checkpointer(CheckpointOptions options, Chain& chain, raft::LogFile& log, DiskRoom& room, env::RoleHandle role,
               const env::Clock& clock, std::function<void(raft::LogIndex)> durable, std::function<void()> released,
               std::function<void(Error)> failed);

  void poll();  // any role; call periodically
  // Calls back after a checkpoint that begins from now on. A later request replaces this one.
  void request(std::function<void()> done) {
    requested_ = std::move(done);
    serves_request_ = false;
    check();
  }
  bool is_writing() const { return checkpoint_ != nullptr; }
  bool has_stopped() const { return stopped_ || failed_once_; }
  bool is_at_work() const { return checkpoint_ != nullptr || releasing_; }
  // Stops checkpointing permanently and calls done when none is running. Takes a final checkpoint if it is no larger
  // than finish_within_bytes.
  void stop(uint64_t finish_within_bytes, std::function<void()> done);

 private:
  bool hurries() const { return options_.memory != nullptr && options_.memory->pages_must_go(); }
  void check();
  void collect_garbage();
  bool would_exhaust_reserve();
  void give_up(const std::string& why);
  void begin(Chain::Standing now);
  storage::Placement placement() const;
  void step();
  void finish();
  bool due(const Chain::Standing& now);
  bool interrupted();
  void release();
  void compact();

  const CheckpointOptions options_;
  Chain& chain_;
  raft::LogFile& log_;
  DiskRoom& room_;
  env::RoleHandle role_;
  const env::Clock& clock_;
  std::function<void(raft::LogIndex)> durable_;
  std::function<void()> released_;
  std::function<void(Error)> failed_;

  std::shared_ptr<storage::Store> store_;  // of the checkpoint in progress
  storage::VersionRef version_;            // its version, pinned
  std::unique_ptr<storage::Checkpoint> checkpoint_;
  bool collecting_ = false;  // the next slice of garbage is posted
  bool releasing_ = false;   // or compacting
  bool moved_ = false;       // compaction has made pages dirty
  raft::LogIndex idle_index_ = 0;
  env::Duration idle_since_{0};
  bool failed_once_ = false;
  bool stopped_ = false;
  std::function<void()> requested_;
  bool serves_request_ = false;     // the checkpoint in progress
  std::function<void()> stopping_;  // not null: stop as soon as possible, then call it
  uint64_t log_bytes_at_last_ = 0;
  env::Duration last_at_{0};
  env::Duration not_before_{0};  // after one that ran out of disk space
};

}  // namespace graft::replication
