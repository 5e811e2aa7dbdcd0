#include "replication/commit/recent_writes.h"

#include <gtest/gtest.h>

namespace graft::replication {
namespace {

using std::chrono::hours;

class RecentWritesTest : public ::testing::Test {
 protected:
  RecentWritesTest() { read_.read_entity(0, true); }

  // Changes nodes that nobody reads.
  void commit(env::Duration at, uint64_t nodes = 1) {
    graph::WriteSet written;
    for (uint64_t i = 0; i < nodes; ++i) written.write_entity(i << graph::TermSet::kWordBits, false);
    bytes_ += written.heap_bytes();
    writes_.add(std::move(written));
    writes_.seal_batch(++head_, at);
  }
  bool can_commit(storage::VersionNo base) const { return writes_.validate(read_, base).ok(); }

  OpenForks forks_;
  storage::VersionNo head_ = 1;
  size_t bytes_ = 0;
  std::shared_ptr<env::MemoryPool> pool_ = std::make_shared<env::MemoryPool>(16 << 20);
  RecentWrites writes_{head_, forks_, pool_};
  graph::ReadSet read_;
};

TEST_F(RecentWritesTest, AreKeptWhileAForkNeedsThem) {
  forks_.add(1);
  commit(hours(1));
  commit(hours(2));
  EXPECT_TRUE(can_commit(1));
  forks_.remove(1);
  commit(hours(2));
  EXPECT_FALSE(can_commit(1));
  EXPECT_TRUE(can_commit(2));
}

TEST_F(RecentWritesTest, AreBoundedWhateverAForkNeeds) {
  forks_.add(1);
  while (bytes_ <= pool_->limit()) {
    EXPECT_TRUE(can_commit(1));
    commit(hours(1), 120'000);
    EXPECT_LE(pool_->used(), pool_->limit());
  }
  EXPECT_FALSE(can_commit(1));
}

}  // namespace
}  // namespace graft::replication
