// Versions with several roots, against a model.

#include <map>
#include <random>

#include <gtest/gtest.h>

#include "storage/rebase.h"
#include "storage/test_model.h"

namespace graft::storage {
namespace {

constexpr RootNo kSomeRoots[] = {0, 1, 2, 31, 32, 1025, 4'000'000'000};

void drop_root(Fork& fork, RootNo root) {
  fork.select(root);
  for (const TableId table : fork.reader().tables()) fork.drop_table(table);
}

void change_roots(std::mt19937_64& rng, Fork& fork, RootModels* models) {
  for (int i = 0; i < 3; ++i) {
    const RootNo root = kSomeRoots[rng() % std::size(kSomeRoots)];
    fork.select(root);
    for (int k = 0; k < 6; ++k) mutate(rng, fork, (*models)[root]);
    if (rng() % 8 != 0) continue;
    drop_root(fork, root);
    models->erase(root);
  }
  std::erase_if(*models, [](const auto& root) { return root.second.empty(); });
}

uint64_t used_file_bytes(const Store& store) { return store.stats().file_bytes - store.stats().free_file_bytes; }

TEST(Roots, SurviveCheckpointsAndReopeningAndAreFreedWhenDropped) {
  std::mt19937_64 rng(1);
  MemoryFileSystem fs;
  auto store = open_store(fs);
  ASSERT_TRUE(checkpoint(*store, 1).ok());
  RootModels models;
  for (uint64_t round = 2; round < 60; ++round) {
    const RootModels before = models;
    VersionRef pinned = store->applied();
    auto fork = store->fork(pinned);
    change_roots(rng, *fork, &models);
    apply_fork(*store, std::move(fork));
    const bool durable = rng() % 2 == 0;
    if (durable) {
      ASSERT_TRUE(checkpoint(*store, round, 5000).ok());
      release_all(*store, 8);
    }
    ASSERT_EQ(read_roots(pinned), before) << round;
    pinned = {};
    if (durable && rng() % 3 == 0) {
      store = nullptr;
      store = open_store(fs);
    }
    ASSERT_EQ(read_roots(store->applied()), models) << round;
    ASSERT_TRUE(store->verify().ok());
  }
  auto fork = store->fork(store->applied());
  for (const RootNo root : kSomeRoots) drop_root(*fork, root);
  apply_fork(*store, std::move(fork));
  while (store->collect_garbage(1000)) {
  }
  ASSERT_TRUE(checkpoint(*store, 100).ok());
  EXPECT_EQ(store->applied().root_after(0), std::nullopt);
  EXPECT_EQ(store->stats().heap_pages, 0u);
  EXPECT_EQ(store->stats().dirty_bytes, 0u);
  // Reopening derives the free space from the reachable pages.
  const uint64_t used = used_file_bytes(*store);
  store = nullptr;
  store = open_store(fs);
  ASSERT_TRUE(checkpoint(*store, 101).ok());
  EXPECT_EQ(used_file_bytes(*store), used);
}

TEST(Roots, OnlyChangedOnesAreWrittenAndSummed) {
  MemoryFileSystem fs;
  auto store = open_store(fs);
  auto fork = store->fork(store->applied());
  for (RootNo root = 1; root <= 500; ++root) {
    fork->select(root);
    fork->put(1, PageNo{1} << 20, "x");
  }
  apply_fork(*store, std::move(fork));
  ASSERT_TRUE(checkpoint(*store, 1).ok());
  EXPECT_LT(used_file_bytes(*store), (2u << 20));  // whole map nodes would take 6 MB
  release_all(*store, 100);
  int visited = 0;
  const auto total = [&] {
    return store->applied()
        .sum_over_roots([&](RootNo, const PageReader& pages) {
          ++visited;
          return Sum128{pages.table_bytes(1), 0};
        })
        .low;
  };
  EXPECT_EQ(total(), 500u);
  RootMap seen;
  EXPECT_EQ(store->applied().changed_roots(&seen).size(), 500u);
  ASSERT_TRUE(checkpoint(*store, 2).ok());

  fork = store->fork(store->applied().in(77));
  fork->put(1, 0, "abc");
  apply_fork(*store, std::move(fork));
  visited = 0;
  EXPECT_EQ(total(), 503u);
  EXPECT_EQ(visited, 1);
  EXPECT_EQ(store->applied().changed_roots(&seen), std::vector<RootNo>{77});
  auto running = store->begin_checkpoint(store->applied(), {}).value();
  ASSERT_TRUE(running->step(1 << 20).value());
  EXPECT_LT(running->bytes_written(), 2000u);
}

TEST(Roots, SnapshotsCarryAll) {
  std::mt19937_64 rng(2);
  MemoryFileSystem fs, other_fs;
  auto store = open_store(fs), copy = open_store(other_fs);
  RootModels models;
  auto fork = store->fork(store->applied());
  for (int i = 0; i < 10; ++i) change_roots(rng, *fork, &models);
  apply_fork(*store, std::move(fork));
  fork = copy->fork(copy->applied());
  std::string key;
  for (;;) {
    const std::string chunk = store->read_snapshot_chunk(store->applied(), &key, 700).value();
    if (chunk.empty()) break;
    ASSERT_TRUE(Store::apply_snapshot_chunk(*fork, chunk).ok());
  }
  apply_fork(*copy, std::move(fork));
  EXPECT_GT(models.size(), 3u);
  EXPECT_EQ(read_roots(copy->applied()), models);
}

TEST(Roots, RebaseKeepsItsOwnRootAndTakesTheOthersFromTheHead) {
  std::mt19937_64 rng(3);
  MemoryFileSystem fs;
  auto store = open_store(fs);
  RootModels models;
  for (uint64_t round = 1; round < 30; ++round) {
    const RootNo own = kSomeRoots[round % 3];
    RootModels ours = models;
    auto fork = store->fork(store->applied()), other = store->fork(store->applied());
    change_roots(rng, *fork, &ours);
    fork->select(own);
    change_roots(rng, *other, &models);
    apply_fork(*store, std::move(other));
    if (round % 2 == 0) {
      ASSERT_TRUE(checkpoint(*store, round).ok());
      release_all(*store, 16);
    }
    rebase(*fork, store->head());
    apply_fork(*store, std::move(fork));
    models[own] = ours[own];
    if (ours[own].empty()) models.erase(own);
    ASSERT_EQ(read_roots(store->applied()), models) << round;
  }
  auto fork = store->fork(store->applied());
  for (const RootNo root : kSomeRoots) drop_root(*fork, root);
  apply_fork(*store, std::move(fork));
  while (store->collect_garbage(1000)) {
  }
  EXPECT_EQ(store->stats().heap_pages, 0u);
}

}  // namespace
}  // namespace graft::storage
