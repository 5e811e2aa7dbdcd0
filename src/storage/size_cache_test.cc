#include "storage/sizes.h"
#include "storage/test_model.h"

namespace graft::storage {
namespace {

class StoredSizes : public testing::Test {
 protected:
  static constexpr PageNo kPages = 20'000;
  static constexpr uint64_t kLongBytes = 1'500'000, kBytes = kPages * 60 + kLongBytes;

  void SetUp() override {
    auto fork = store_->fork(store_->head());
    for (PageNo no = 0; no < kPages; ++no) fork->put(1, no, std::string(60, 'x'));
    fork->put(1, kPages, std::string(kLongBytes, 'x'));
    apply_fork(*store_, std::move(fork));
  }
  TreeSize size(CountBudget budget) const { return table_size(store_->applied().reader(), 1, &budget); }

  MemoryFileSystem fs_;
  std::unique_ptr<Store> store_ = open_store(fs_);
};

TEST_F(StoredSizes, DiskSpaceIsWhatTheCheckpointAllocates) {
  const uint64_t announced = checkpoint_bytes(store_->applied());
  EXPECT_EQ(size({}).disk_bytes, announced);
  ASSERT_TRUE(checkpoint(*store_, 1).ok());
  release_all(*store_, 10'000);
  constexpr uint64_t kSuperblocksAndRootRecord = (1 << 20) + 256;
  EXPECT_EQ(store_->stats().file_bytes - store_->stats().free_file_bytes, announced + kSuperblocksAndRootRecord);
  EXPECT_EQ(size({.nodes = 0}).disk_bytes, announced);
  EXPECT_EQ(store_->applied().exclusive_bytes(), announced);
}

TEST_F(StoredSizes, AFileIsCountedOnceAndInSlices) {
  ASSERT_TRUE(checkpoint(*store_, 1).ok());
  store_.reset();
  store_ = open_store(fs_);
  int slices = 1;
  while (!size({.nodes = 10}).complete) ASSERT_LT(++slices, 10);
  EXPECT_GT(slices, 3);
  for (uint64_t round = 1; round < 6; ++round) {
    put_and_apply(*store_, kPages - round, std::string(61, 'y'));
    ASSERT_TRUE(checkpoint(*store_, 1 + round).ok());
    release_all(*store_, 10'000);
    EXPECT_EQ(size({.nodes = 0}).data_bytes, kBytes + round);
  }
}

}  // namespace
}  // namespace graft::storage
