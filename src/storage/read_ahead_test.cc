// Counts the disk requests of reads from an empty page cache.

#include <string>

#include <gtest/gtest.h>

#include "env/disk_use.h"
#include "storage/page_batch.h"
#include "storage/test_model.h"

namespace graft::storage {
namespace {

class ColdReads : public ::testing::Test {
 protected:
  static constexpr PageNo kPages = 8192;
  static constexpr uint64_t kExtentBytes = 2048, kTableBytes = kPages * kExtentBytes;

  // Tables 1 and 2 alternate in the file.
  void SetUp() override {
    if (env::system_page_bytes() != 4096) GTEST_SKIP() << "the counts hold for system pages of 4 KiB";
    for (PageNo first = 0; first < kPages; first += 256) {
      auto fork = store->fork(store->head());
      for (const TableId table : {1, 2})
        for (PageNo no = first; no < first + 256; ++no) fork->put(table, no, std::string(2000, 'x'));
      apply_fork(*store, std::move(fork));
      ASSERT_TRUE(checkpoint(*store, 1).ok());
    }
    store.reset();
    ++cache.evictions;
    store = open_store(fs, {.min_cold_bytes = 0});
  }

  void read_every(PageNo step) const {
    const VersionRef version = store->applied();
    for (PageNo no = 0; no < kPages; no += step) ASSERT_EQ(version.reader().page(1, no).size(), 2000U);
  }

  MemoryFileSystem fs;
  env::ModelPageCache& cache = fs.page_cache;
  std::unique_ptr<Store> store = open_store(fs);
};

TEST_F(ColdReads, AScanReadsItsOwnTableInFewRequests) {
  read_every(1);
  EXPECT_GE(cache.read_bytes, kTableBytes);
  EXPECT_LT(cache.read_bytes, kTableBytes / 10 * 11);
  EXPECT_LT(cache.reads, 100U);
}

TEST_F(ColdReads, ASnapshotIsReadAhead) {
  for (std::string key; !store->read_snapshot_chunk(store->applied(), &key, 100'000).value().empty();) {
  }
  EXPECT_LT(cache.reads, 200U);
}

TEST_F(ColdReads, ReadAheadEndsWhenAReaderSkipsMostPages) {
  for (PageNo no = 0; no < 50; ++no) store->applied().reader().page(1, no);
  read_every(200);
  EXPECT_LT(cache.read_bytes, kTableBytes / 5);
}

TEST_F(ColdReads, ABatchWaitsOnceForEachLevel) {
  const VersionRef version = store->applied();
  PageBatch batch(version.reader());
  for (PageNo no = 0; no < 2 * kPages; no += 128) batch.add(1, no);  // half of these pages do not exist
  batch.add(77, 0);
  const uint64_t waits_before = cache.waits;
  batch.fetch();
  read_every(128);
  EXPECT_LE(cache.waits - waits_before, 3U);
  EXPECT_EQ(batch.stored_pages(), kPages / 128);
}

TEST_F(ColdReads, TheStoreIsColdWhilePagesGoMissing) {
  read_every(512);
  EXPECT_TRUE(store->is_cold());
  for (int round = 0; round < 200; ++round) store->notice_evictions();
  EXPECT_FALSE(store->is_cold());

  ++cache.evictions;
  store->notice_evictions();
  EXPECT_TRUE(store->is_cold());
  env::DiskUse use;
  const env::DiskUseScope scope(&use);
  read_every(kPages);
  EXPECT_EQ(use.page_faults, 3);  // two map nodes and the page
  EXPECT_GT(use.wait, env::Duration(0));
}

}  // namespace
}  // namespace graft::storage
