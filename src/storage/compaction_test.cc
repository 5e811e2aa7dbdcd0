// Tests that the page file shrinks with its live data, and that no extent is leaked or freed too early.

#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "env/disk_space.h"
#include "storage/page_file_format.h"
#include "storage/rebase.h"
#include "storage/test_model.h"

namespace graft::storage {
namespace {

uint64_t disk_bytes(const Store& store) {
  const StoreStats stats = store.stats();
  return stats.file_bytes - stats.free_file_bytes + stats.spare_file_bytes;
}

// Runs an idle member's maintenance until no more space can be freed. Returns the number of checkpoints.
int settle(Store& store) {
  int checkpoints = 0;
  do {
    while (store.collect_garbage(1000)) {
    }
    if (!checkpoint(store, 1).ok()) return -1;
    release_all(store, 1000);
    while (compact_some(store)) {
    }
  } while (++checkpoints < 30 && store.checkpoint_frees_space());
  return checkpoints;
}

// Pages of a few sizes in several roots, of which every `kept`-th stays.
void fill_and_thin(Store& store, PageNo pages, PageNo kept) {
  auto fork = store.fork(store.head());
  for (PageNo no = 0; no < pages; ++no) {
    fork->select(no % 3);
    fork->put(1, no, std::string(1500 + no % 4 * 1000, static_cast<char>(no)));
  }
  apply_fork(store, std::move(fork));
  ASSERT_TRUE(checkpoint(store, 1).ok());
  release_all(store, 1000);
  fork = store.fork(store.head());
  for (PageNo no = 0; no < pages; ++no) {
    fork->select(no % 3);
    if (no % kept != 0) fork->erase(1, no);
  }
  apply_fork(store, std::move(fork));
}

TEST(Compaction, TheFileFollowsItsLiveData) {
  MemoryFileSystem fs;
  auto store = open_store(fs);
  fill_and_thin(*store, 16000, 101);
  const RootModels expected = read_roots(store->applied());
  EXPECT_GT(disk_bytes(*store), 48u << 20);
  const int checkpoints = settle(*store);
  EXPECT_GT(checkpoints, 1);
  EXPECT_LT(checkpoints, 12);
  EXPECT_LT(disk_bytes(*store), 4u << 20);
  EXPECT_LT(fs.file_size("db/pages.graft"), 24u << 20);
  store.reset();
  store = open_store(fs);
  EXPECT_EQ(read_roots(store->applied()), expected);
  EXPECT_TRUE(store->verify().ok());
}

TEST(Compaction, AFileThatWasOpenedSparseShrinksToo) {
  MemoryFileSystem fs;
  auto store = open_store(fs);
  fill_and_thin(*store, 8000, 101);
  ASSERT_TRUE(checkpoint(*store, 1).ok());
  store.reset();
  store = open_store(fs);
  EXPECT_LT(settle(*store), 12);
  EXPECT_LT(disk_bytes(*store), 4u << 20);
}

TEST(Compaction, AReaderKeepsItsExtentsUntilItEnds) {
  MemoryFileSystem fs;
  auto store = open_store(fs);
  fill_and_thin(*store, 8000, 31);
  VersionRef reader = store->applied();
  const RootModels expected = read_roots(reader);
  EXPECT_LT(settle(*store), 12);
  EXPECT_GT(disk_bytes(*store), 16u << 20);
  EXPECT_EQ(read_roots(reader), expected);
  reader = {};
  EXPECT_TRUE(store->checkpoint_frees_space());
  EXPECT_LT(settle(*store), 12);
  EXPECT_LT(disk_bytes(*store), 4u << 20);
}

TEST(Compaction, AFullDiskStopsItAndNotTheCheckpoints) {
  MemoryFileSystem fs;
  auto store = open_store(fs);
  fill_and_thin(*store, 8000, 5);
  ASSERT_TRUE(checkpoint(*store, 1).ok());
  while (compact_some(*store)) {
  }
  fs.set_room(0);
  EXPECT_TRUE(env::lacks_room(checkpoint(*store, 2, 1 << 20, Placement::kGaps)));
  fs.set_room(2 << 20);  // less than the size of the pages to be moved
  EXPECT_TRUE(checkpoint(*store, 2, 1 << 20, Placement::kGaps).ok());
}

TEST(Compaction, ACrashAtAnyOperationLosesNothing) {
  for (uint64_t n = 0;; n += 5 * kStride) {
    MemoryFileSystem fs;
    auto store = open_store(fs);
    fill_and_thin(*store, 3000, 61);
    ASSERT_TRUE(checkpoint(*store, 1).ok());
    const RootModels expected = read_roots(store->applied());
    store.reset();
    // Reopen without poisoning, whose writes would make up most of the operations.
    store = Store::open(fs, "db", {.map_reserve_bytes = uint64_t{1} << 30}).value();
    fs.crash_after(n);
    settle(*store);
    if (!fs.crashed()) {
      EXPECT_GT(n, 30u);
      return;
    }
    store.reset();
    std::mt19937_64 rng(n);
    fs.restart(rng);
    store = open_store(fs);
    ASSERT_NE(store, nullptr) << n;
    ASSERT_EQ(read_roots(store->applied()), expected) << n;
  }
}

TEST(Compaction, GoesOnBesideWritersReadersAndDroppedChains) {
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    std::mt19937_64 rng(seed);
    MemoryFileSystem fs;
    auto store = open_store(fs);
    Model model;
    std::vector<std::pair<VersionRef, Model>> pins;
    int moves = 0;
    for (int round = 0; round < 40; ++round) {
      auto fork = store->fork(store->head());
      for (PageNo no = 0; no < 1200; ++no) {  // even rounds write pages, and odd rounds erase nearly all of them
        const std::pair<TableId, PageNo> key(5, round / 2 * PageNo{5000} + no);
        if (round % 2 == 0) fork->put(key.first, key.second, model[key] = std::string(4000, static_cast<char>(no)));
        else if (rng() % 100 != 0 && model.erase(key) != 0) fork->erase(key.first, key.second);
      }
      apply_fork(*store, std::move(fork));
      ASSERT_TRUE(checkpoint(*store, 1).ok()) << checkpoint(*store, 1).error().message;
      if (rng() % 2 == 0) release_all(*store, 100);
      if (rng() % 3 == 0) pins.emplace_back(store->applied(), model);
      for (Store::Compacted next; (next = store->compact().value()) != Store::Compacted::kDone && rng() % 10 != 0;) {
        apply_changes(rng, *store, model, 10);
        auto open = store->fork(store->head());
        if (next != Store::Compacted::kMovePages || !store->move_pages()) continue;
        ++moves;
        if (rng() % 4 == 0) {
          store->drop_head();
          continue;
        }
        store->advance_applied();
        for (int i = 0; i < 5; ++i) mutate(rng, *open, model);
        rebase(*open, store->head());
        apply_fork(*store, std::move(open));
      }
      if (!pins.empty() && rng() % 3 == 0) {
        ASSERT_EQ(read_all(pins.front().first.reader()), pins.front().second) << seed;
        pins.erase(pins.begin());
      }
    }
    EXPECT_GT(moves, 5);
    EXPECT_EQ(read_all(store->applied().reader()), model) << seed;
  }
}

TEST(Compaction, MapNodesGoWithTheirLastPage) {
  MemoryFileSystem fs;
  auto store = open_store(fs);
  for (PageNo no = 1; no < 2000; ++no) {
    auto fork = store->fork(store->head());
    fork->put(1, no * 1000, "new");
    fork->erase(1, (no - 1) * 1000);
    apply_fork(*store, std::move(fork));
  }
  EXPECT_EQ(store->stats().heap_pages, 4u);  // the page and the path to it
}

TEST(PageFile, AtTheEndOfItsAddressSpaceLacksRoomAndIsNotDamaged) {
  MemoryFileSystem fs;
  auto store = Store::open(fs, "db", {.map_reserve_bytes = 4 << 20}).value();
  for (PageNo no = 0; no < 20; ++no) put_and_apply(*store, no, std::string(300'000, 'x'));
  const Status full = checkpoint(*store, 1);
  ASSERT_TRUE(env::lacks_room(full));
  EXPECT_NE(full.error().message.find("restart"), std::string::npos);
  EXPECT_TRUE(store->health().ok());
}

}  // namespace
}  // namespace graft::storage
