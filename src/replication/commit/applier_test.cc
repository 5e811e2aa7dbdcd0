// Tests the applier's backlog. The lane's tests cover the application of entries.

#include "replication/commit/applier.h"

#include <gtest/gtest.h>

#include "replication/commit/write_limits.h"
#include "testing/manual_runner.h"
#include "testing/memory_file_system.h"

namespace graft::replication {
namespace {

class ApplierBacklog : public testing::Test, public ApplierHost {
 protected:
  // Uses rejected configuration changes as entries, because the applier reports each one to its host.
  static std::vector<raft::LogEntry> entries(raft::LogIndex first, raft::LogIndex last) {
    std::vector<raft::LogEntry> made;
    for (raft::LogIndex i = first; i <= last; ++i) made.push_back({i, 1, raft::EntryKind::kConfigurationChange});
    return made;
  }
  void on_applied(const AppliedPoint&, std::vector<AppliedChange> changes) override {
    for (const AppliedChange& change : changes) EXPECT_EQ(change.entry.index, ++applied_);
  }
  void on_apply_stopped(raft::LogIndex, Error error) override { ADD_FAILURE() << error.message; }
  void on_sums_compared(raft::LogIndex, Status) override {}
  std::vector<raft::LogEntry> read_backlog(raft::LogIndex first, raft::LogIndex last, uint64_t) override {
    ++reads_;
    return entries(first, std::min(last, first + 9));
  }
  bool replay_should_wait() const override { return waits_; }

  raft::LogIndex applied_ = 1;
  int reads_ = 0;
  bool waits_ = false;
  ManualClock clock_;
  ManualRunner runner_{clock_};
  MemoryFileSystem fs_;
  std::shared_ptr<storage::Store> store_ = storage::Store::open(fs_, "db", {.map_reserve_bytes = 1 << 30}).value();
  Chain chain_{store_, AppliedPoint{store_->applied(), 1, 1, {}}, clock_};
  std::shared_ptr<int> life_ = std::make_shared<int>();
  env::MemoryPool pool_{2000};
  Applier applier_{chain_, *this, env::RoleHandle(runner_, life_), kNewestFormat, &pool_};
};

TEST_F(ApplierBacklog, WhatExceedsItsMemoryIsReadFromTheLogInOrder) {
  applier_.enqueue(entries(2, 200));
  EXPECT_LE(pool_.used(), pool_.limit());
  runner_.run(12);
  applier_.enqueue(entries(201, 300));
  runner_.run();
  EXPECT_EQ(applied_, 300U);
  EXPECT_EQ(pool_.used(), 0U);
  EXPECT_GT(std::exchange(reads_, 0), 0);
  applier_.enqueue(entries(301, 303));
  runner_.run();
  EXPECT_EQ(applied_, 303U);
  EXPECT_EQ(reads_, 0);
}

TEST_F(ApplierBacklog, AWaitForMemoryEndsByItself) {
  waits_ = true;
  applier_.enqueue(entries(2, 2));
  runner_.pass(kLongestPauseForMemory / 2);
  EXPECT_EQ(applied_, 1U);
  runner_.pass(kLongestPauseForMemory);
  EXPECT_EQ(applied_, 2U);
}

}  // namespace
}  // namespace graft::replication
