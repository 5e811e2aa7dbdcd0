// Counts the writes of checkpoints, and checks the space and the crash safety of runs.

#include <random>
#include <string>

#include <gtest/gtest.h>

#include "storage/page_file_format.h"
#include "storage/test_model.h"

namespace graft::storage {
namespace {

class CheckpointRuns : public ::testing::Test {
 protected:
  // Without poisoning, which would add writes.
  void open() { store = Store::open(fs, "db", {.map_reserve_bytes = uint64_t{1} << 30}).value(); }

  void change(PageNo pages, PageNo one_in) {
    auto fork = store->fork(store->head());
    for (PageNo no = 0; no < pages; ++no)
      if (random() % one_in == 0) fork->put(1, no, std::string(600 + random() % 1000, static_cast<char>(random())));
    apply_fork(*store, std::move(fork));
  }
  Status write(Placement placement, uint64_t step_bytes = 512 << 10) {
    return checkpoint(*store, 1, step_bytes, placement);
  }

  std::mt19937_64 random{1};
  MemoryFileSystem fs;
  std::unique_ptr<Store> store;
};

TEST_F(CheckpointRuns, ScatteredChangesTakeFewWritesOfWholeBlocks) {
  open();
  for (const PageNo one_in : {1, 8}) {
    change(40'000, one_in);
    ASSERT_TRUE(write(Placement::kGaps).ok());
  }
  int writes = 0, partial = 0;
  fs.on_write = [&](uint64_t offset, uint64_t bytes) {
    ++writes;
    partial += (offset | bytes) % kBlockBytes != 0;
  };
  change(40'000, 8);
  ASSERT_TRUE(write(Placement::kRuns).ok());
  EXPECT_LT(writes, 30);
  EXPECT_EQ(partial, 1);  // the root record

  change(40'000, 8);
  ASSERT_TRUE(write(Placement::kGaps).ok());
  EXPECT_GT(writes, 2000);
}

TEST_F(CheckpointRuns, GapsAreFilledBeforeTheFileDoubles) {
  open();
  change(20'000, 1);
  ASSERT_TRUE(write(Placement::kGaps).ok());
  const uint64_t packed = store->stats().file_bytes;
  for (int round = 0; round < 30; ++round) {
    change(20'000, 10);
    ASSERT_TRUE(write(Placement::kRuns).ok());
  }
  EXPECT_LT(store->stats().file_bytes, packed / 10 * 18);
  EXPECT_TRUE(store->verify().ok());
}

TEST_F(CheckpointRuns, ACrashAtAnyOperationLeavesTheOldOrTheNewCheckpoint) {
  open();
  for (uint64_t operations = 0;; operations += kStride) {
    change(300, 2);
    ASSERT_TRUE(write(operations % 3 == 0 ? Placement::kGaps : Placement::kRuns).ok());
    const RootModels before = read_roots(store->applied());
    change(300, 2);
    const RootModels after = read_roots(store->applied());
    fs.crash_after(operations);
    const bool finished = write(Placement::kRuns, 2000).ok();
    store.reset();
    fs.restart(random);
    open();
    const RootModels found = read_roots(store->applied());
    ASSERT_TRUE(found == after || (!finished && found == before)) << operations;
    if (!finished) continue;
    EXPECT_GT(operations, 20U);
    return;
  }
}

TEST_F(CheckpointRuns, ACheckpointThatIsAbandonedWithinABatchLeaksNothing) {
  open();
  for (int steps = 1; steps < 12; ++steps) {
    change(2000, 2);
    const RootModels expected = read_roots(store->applied());
    {
      const auto abandoned = store->begin_checkpoint(store->applied(), {}, Placement::kRuns).value();
      for (int step = 0; step < steps; ++step) ASSERT_FALSE(abandoned->step(20'000).value());
      ASSERT_TRUE(check_extents(store->applied()).ok());
    }
    ASSERT_TRUE(check_extents(store->applied()).ok());
    ASSERT_TRUE(write(Placement::kRuns).ok());
    release_all(*store, 1000);
    ASSERT_EQ(read_roots(store->applied()), expected);
  }
}

}  // namespace
}  // namespace graft::storage
