// Roots that share pages. Every checkpoint of test_model.h checks that each extent is reachable or free, never both.

#include <deque>
#include <random>

#include <gtest/gtest.h>

#include "env/memory/scratch_memory.h"
#include "storage/rebase.h"
#include "storage/test_model.h"

namespace graft::storage {
namespace {

void copy_root(Fork& fork, RootNo from, RootNo to) {
  fork.select(to);
  for (const TableId table : fork.reader_of(from).tables()) fork.link_table(from, table);
}

void erase_root(Fork& fork, RootNo root) {
  fork.select(root);
  for (const TableId table : fork.reader().tables()) fork.drop_table(table);
}

std::unique_ptr<Store> receive(Store& sender, MemoryFileSystem& fs, size_t chunk_bytes, uint64_t* bytes = nullptr) {
  auto store = open_store(fs);
  const VersionRef version = sender.applied();
  auto fork = store->fork(store->head());
  std::string key;
  for (std::string chunk; !(chunk = sender.read_snapshot_chunk(version, &key, chunk_bytes).value()).empty();) {
    EXPECT_TRUE(Store::apply_snapshot_chunk(*fork, chunk).ok());
    if (bytes != nullptr) *bytes += chunk.size();
  }
  apply_fork(*store, std::move(fork));
  EXPECT_TRUE(checkpoint(*store, 1).ok());
  return store;
}

// One store under random copies, changes, drops, pins, rebases, dropped chains, checkpoints, compaction and crashes.
class SharingRun {
 public:
  explicit SharingRun(uint64_t seed) : rng_(seed) { open(); }

  void step() {
    const uint64_t dice = rng_() % 100;
    if (dice < 40) append();
    else if (dice < 58) advance();
    else if (dice < 60) drop_chain();
    else if (dice < 66) pin_or_check();
    else if (dice < 76) checkpoint_some();
    else if (dice < 86) release_or_compact();
    else if (dice < 90) store_->collect_garbage(rng_() % 50 + 1);
    else if (dice < 98) begin_or_rebase();
    else if (dice < 99) reopen();
    else send();
  }

  // Drops the roots in random order. Dropping the last one must free all pages.
  void drop_all() {
    settle();
    std::vector<RootNo> roots;
    for (const auto& [root, model] : states_.back()) roots.push_back(root);
    std::ranges::shuffle(roots, rng_);
    for (const RootNo root : roots) {
      auto fork = store_->fork(store_->head());
      erase_root(*fork, root);
      apply_fork(*store_, std::move(fork));
    }
    while (store_->collect_garbage(1000)) {
    }
    EXPECT_EQ(store_->stats().heap_pages, 0u);
    const Status done = checkpoint(*store_, 1);
    EXPECT_TRUE(done.ok()) << done.error().message;
  }

 private:
  struct Pinned {
    VersionRef version;
    RootModels state;
  };

  void open() { store_ = open_store(fs_, {.move_all_every = 3}); }
  RootNo any_root() { return rng_() % next_root_; }

  void change_roots(Fork& fork, RootModels& state) {
    const RootNo a = any_root(), b = any_root();
    const uint64_t dice = rng_() % 20;
    // The root of the fork that will be rebased may only be copied.
    if (rebased_ && (a == rebased_->root() || b == rebased_->root()) && dice >= 4) return;
    if (dice < 4 && next_root_ < 12) {
      copy_root(fork, a, next_root_);
      state[next_root_++] = state[a];
    } else if (dice == 4) {
      erase_root(fork, a);
      state[a].clear();
    } else if (dice == 5 && a != b) {
      erase_root(fork, a);
      copy_root(fork, b, a);
      state[a] = state[b];
    } else if (dice == 6 && a != b) {
      fork.select(a);
      for (TableId table = 0; table < 3; ++table) fork.exchange_table(b, table);
      std::swap(state[a], state[b]);
    } else if (dice > 6) {
      fork.select(a);
      for (uint64_t n = rng_() % 12; n > 0; --n) mutate(rng_, fork, state[a]);
    }
  }

  void append() {
    RootModels state = states_.back();
    auto fork = store_->fork(store_->head());
    for (uint64_t n = rng_() % 4 + 1; n > 0; --n) change_roots(*fork, state);
    if (rng_() % 10 == 0) return;
    push(std::move(fork), std::move(state));
  }

  void push(std::unique_ptr<Fork> fork, RootModels state) {
    std::erase_if(state, [](const auto& root) { return root.second.empty(); });
    ASSERT_EQ(read_roots(store_->append_head(std::move(fork))), state);
    states_.push_back(std::move(state));
  }

  void advance() {
    if (states_.size() == 1) return;
    store_->advance_applied();
    states_.pop_front();
  }

  void drop_chain() {
    rebased_ = nullptr;
    store_->drop_head();
    states_.resize(1);
  }

  void pin_or_check() {
    if (pins_.size() < 3) return pins_.push_back({store_->head(), states_.back()});
    std::ranges::shuffle(pins_, rng_);
    ASSERT_EQ(read_roots(pins_.back().version), pins_.back().state);
    pins_.pop_back();
  }

  void checkpoint_some() {
    if (running_ == nullptr) {
      running_ = store_->begin_checkpoint(store_->applied(), {}).value();
      being_written_ = states_.front();
    }
    const Result<bool> done = running_->step(rng_() % 30'000 + 1);
    ASSERT_TRUE(done.ok()) << done.error().message;
    if (!*done) return;
    running_ = nullptr;
    durable_ = being_written_;
    const Status checked = check_extents(store_->applied());
    ASSERT_TRUE(checked.ok()) << checked.error().message;
  }

  void release_or_compact() {
    while (states_.size() > 1) advance();
    if (running_ == nullptr && rng_() % 2 == 0) compact_some(*store_);
    else if (store_->release_clean_pages(rng_() % 40 + 1).version) store_->advance_applied();
    ASSERT_EQ(read_roots(store_->applied()), states_.front());
  }

  void begin_or_rebase() {
    if (rebased_ == nullptr) {
      const RootNo root = any_root();
      rebased_ = store_->fork(store_->head().in(root));
      rebased_model_ = RootModels(states_.back())[root];
      for (uint64_t n = rng_() % 30; n > 0; --n) mutate(rng_, *rebased_, rebased_model_);
      return;
    }
    RootModels state = states_.back();
    state[rebased_->root()] = rebased_model_;
    rebase(*rebased_, store_->head());
    push(std::move(rebased_), std::move(state));
  }

  void settle() {
    rebased_ = nullptr;
    running_ = nullptr;
    pins_.clear();
    while (states_.size() > 1) advance();
  }

  void reopen() {
    settle();
    store_ = nullptr;
    open();
    states_ = {durable_};
    ASSERT_EQ(read_roots(store_->applied()), durable_);
    ASSERT_TRUE(store_->verify().ok());
  }

  void send() {
    MemoryFileSystem other;
    ASSERT_EQ(read_roots(receive(*store_, other, rng_() % 3000)->applied()), states_.front());
  }

  std::mt19937_64 rng_;
  MemoryFileSystem fs_;
  std::unique_ptr<Store> store_;
  std::deque<RootModels> states_ = {{}};  // of `applied` and the chain
  RootModels durable_, being_written_;
  RootNo next_root_ = 1;
  std::vector<Pinned> pins_;
  std::unique_ptr<Checkpoint> running_;
  std::unique_ptr<Fork> rebased_;
  Model rebased_model_;
};

TEST(Sharing, EveryExtentIsReachableOrFree) {
  const char* const wanted = std::getenv("GRAFT_SHARING_SEEDS");
  for (uint64_t seed = 0; seed < (wanted != nullptr ? std::stoull(wanted) : 27 / kStride) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SharingRun run(seed);
    for (int i = 0; i < 400 && !HasFailure(); ++i) run.step();
    run.drop_all();
  }
}

class SharedStore : public testing::Test {
 protected:
  static constexpr PageNo kPages = 3000;
  static constexpr RootNo kCopies = 20;
  static constexpr uint64_t kPageBytes = 2000, kDataBytes = kPages * kPageBytes;

  // Each copy has one page of its own.
  SharedStore() : store_(open_store(fs_, {.move_all_every = 1})) {
    auto fork = store_->fork(store_->head());
    for (PageNo no = 0; no < kPages; ++no) fork->put(1, no, std::string(kPageBytes, 'a'));
    for (RootNo root = 1; root <= kCopies; ++root) {
      copy_root(*fork, 0, root);
      fork->put(1, PageNo{root} * 100, "own");
    }
    apply_fork(*store_, std::move(fork));
    EXPECT_TRUE(checkpoint(*store_, 1).ok());
    release_all(*store_, 1000);
  }

  static uint64_t used_bytes(const Store& store) { return store.stats().file_bytes - store.stats().free_file_bytes; }

  MemoryFileSystem fs_;
  std::unique_ptr<Store> store_;
};

TEST_F(SharedStore, CopiesTakeOnlyWhatDiffers) {
  EXPECT_LT(used_bytes(*store_), kDataBytes * 3 / 2);
  EXPECT_GT(store_->applied().in(7).exclusive_bytes(), 256u);  // one small page, and the map nodes above that page
  EXPECT_LT(store_->applied().in(7).exclusive_bytes(), 10'000u);
  EXPECT_EQ(store_->applied().in(7).family().size(), kCopies + 1);
}

TEST_F(SharedStore, AReceiverSharesToo) {
  MemoryFileSystem other;
  uint64_t sent = 0;
  const auto receiver = receive(*store_, other, 1 << 16, &sent);
  EXPECT_LT(sent, kDataBytes * 11 / 10);
  EXPECT_LT(used_bytes(*receiver), kDataBytes * 3 / 2);
  EXPECT_EQ(read_roots(receiver->applied()), read_roots(store_->applied()));
}

TEST_F(SharedStore, CompactionKeepsTheSharing) {
  const RootModels before = read_roots(store_->applied());
  while (compact_some(*store_)) {
  }
  EXPECT_GE(store_->stats().dirty_bytes, kDataBytes);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(checkpoint(*store_, 2).ok());
  EXPECT_LT(used_bytes(*store_), kDataBytes * 3 / 2);
  EXPECT_EQ(read_roots(store_->applied()), before);
}

// A store that a snapshot has replaced is closed as soon as nobody pins it.
TEST_F(SharedStore, UnfinishedDeadlistsDoNotCountAsPins) {
  for (RootNo root = 1; root <= 2; ++root) {
    auto fork = store_->fork(store_->head());
    erase_root(*fork, root);
    apply_fork(*store_, std::move(fork));
    EXPECT_EQ(store_->stats().pins, 0u);
    const VersionRef reader = store_->applied();
    EXPECT_EQ(store_->stats().pins, 1u);
  }
  EXPECT_TRUE(store_->collect_garbage(1)) << "the deadlists were to be unfinished";
}

// The deadlists are too long to process in one step, so later versions drop the same pages in the meantime.
TEST_F(SharedStore, DeadlistsThatLagFreeEachPageOnce) {
  const auto commit = [&](const auto& change) {
    auto fork = store_->fork(store_->head());
    change(*fork);
    apply_fork(*store_, std::move(fork));
  };
  const auto overwrite = [&](RootNo root, PageNo step) {
    commit([&](Fork& fork) {
      fork.select(root);
      for (PageNo no = 0; no < kPages; no += step) fork.put(1, no, "new");
    });
  };
  for (RootNo root = 1; root <= kCopies; ++root) overwrite(root, 50);  // no node of their maps is shared any more
  for (RootNo root = 1; root <= kCopies; ++root) commit([&](Fork& fork) { erase_root(fork, root); });
  overwrite(0, 1);
  while (store_->collect_garbage(1000)) {
  }
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(checkpoint(*store_, 2).ok());
  EXPECT_LT(used_bytes(*store_), kDataBytes / 2);
  EXPECT_EQ(std::string_view(store_->applied().reader().page(1, kPages - 1)), "new");
}

TEST(Sharing, AForkThatSpillsTakesNoHeap) {
  MemoryFileSystem fs;
  const auto store = open_store(fs);
  const auto file = fs.open("scratch", env::OpenMode::kCreate).value();
  env::ScratchMemory scratch([&](uint64_t bytes) { return file->map_scratch(0, bytes); });
  std::mt19937_64 rng(1);
  Model model;
  const auto fork = store->fork(store->head());
  for (int i = 0; i < 100; ++i) mutate(rng, *fork, model);
  const uint64_t before = store->stats().heap_pages;
  fork->spill_to(&scratch);
  for (int i = 0; i < 2000; ++i) mutate(rng, *fork, model);
  EXPECT_EQ(read_all(fork->reader()), model);
  EXPECT_LE(store->stats().heap_pages, before);
}

TEST(Sharing, AViewedPageIsEditedInPlaceOnlyIfNobodyElseHasIt) {
  MemoryFileSystem fs;
  auto store = open_store(fs);
  put_and_apply(*store, 0, "file");
  ASSERT_TRUE(checkpoint(*store, 1).ok());
  release_all(*store, 100);
  put_and_apply(*store, 1, "heap");
  const VersionRef before = store->head();
  auto fork = store->fork(before);
  const auto copies = [&](PageNo no, char first) {
    const char* const viewed = fork->reader().page(1, no).data();
    char* const edited = fork->edit_viewed(1, no, viewed);
    edited[0] = first;
    return edited != viewed;
  };
  for (const PageNo no : {0, 1}) {
    EXPECT_TRUE(copies(no, 'a'));
    EXPECT_FALSE(copies(no, 'b'));
  }
  fork->select(1);
  fork->link_table(0, 1);
  fork->select(0);
  EXPECT_TRUE(copies(1, 'c'));
  EXPECT_EQ(read_all(before.reader()), (Model{{{1, 0}, "file"}, {{1, 1}, "heap"}}));
  EXPECT_EQ(read_all(fork->reader_of(1)), (Model{{{1, 0}, "bile"}, {{1, 1}, "beap"}}));
  EXPECT_EQ(read_all(fork->reader()), (Model{{{1, 0}, "bile"}, {{1, 1}, "ceap"}}));
}

}  // namespace
}  // namespace graft::storage
