// Trees with short and plain leaves against std::set.

#include <map>
#include <random>
#include <set>

#include "graph/pages/index_cursor.h"
#include "graph/pages/tree_changes.h"
#include "storage/extent_allocator.h"
#include "testing/setting.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

class ShortLeafTest : public ::testing::Test {
 protected:
  static constexpr storage::TableId kTable = 77;
  static constexpr uint64_t kKinds = 6;
  using Changes = std::map<std::string, bool>;

  static std::string entry(std::string value, uint64_t id) {
    for (int shift = 56; shift >= 0; shift -= 8) value.push_back(static_cast<char>(id >> shift));
    return value;
  }
  static std::string number(uint64_t n) {
    std::string value;
    encode_index_key(Value::integer(static_cast<int64_t>(n)), &value);
    return value;
  }
  std::string letters(uint64_t length) {
    std::string text(length, ' ');
    for (char& c : text) c = "\0a\xff"[random_() % 3];
    return text;
  }
  std::string random_entry(uint64_t kind) {
    const uint64_t id = random_() % 300 == 0 ? random_() >> random_() % 64 : 1000 + random_() % 5000;
    switch (random_() % 400 == 0 ? random_() % kKinds : kind) {
      case 0: return entry(number(random_() % 100'000), id);
      case 1: return entry(number(random_() % 3), id);
      case 2: return entry(letters(random_() % 6), id);  // some values are the start of others
      case 3: return entry("https://" + letters(random_() % 30) + ".example", id);
      case 4: return entry(std::string(700, 'p') + letters(12), id);
      default: return entry(letters(4) + std::string(random_() % (kMaxTreeKeyBytes - 11), 's'), id);
    }
  }

  void apply(const Changes& wanted, bool shortens) {
    std::vector<TreeChange> changes;
    changes.reserve(wanted.size());
    for (const auto& [key, add] : wanted) changes.push_back({.key = key, .add = add});
    if (shortens) change_short_tree(*fork_, kTable, changes);
    else change_tree(*fork_, kTable, false, changes);
    for (const TreeChange& change : changes)
      ASSERT_EQ(change.done,
                change.add ? model_.emplace(change.key).second : model_.erase(std::string(change.key)) != 0);
  }
  void change_randomly(uint64_t kind, bool grows) {
    Changes changes;
    for (uint64_t left = 1 + random_() % (random_() % 4 == 0 && kind < 4 ? 400 : 6); left > 0; --left) {
      const std::string key = random_entry(kind);
      changes[key] = random_() % 8 < (grows ? 7u : 1u);
      auto at = model_.lower_bound(key);
      for (uint64_t n = random_() % (grows ? 2 : 4); n > 0 && at != model_.end(); --n)
        changes[*at++] = random_() % 4 == 0;
    }
    apply(changes, random_() % 10 != 0);
  }
  void expect_seek(const std::string& key) {
    IndexCursor cursor(fork_->reader(), kTable);
    const auto expect_at = [&](const std::string& expected) {
      EXPECT_EQ(cursor.key(), expected);
      EXPECT_EQ(cursor.starts_with(key), expected.starts_with(key));
      EXPECT_EQ(cursor.is_below(key), expected < key);
    };
    const auto at = model_.lower_bound(key);
    ASSERT_EQ(cursor.seek(key), at != model_.end());
    if (at != model_.end()) expect_at(*at);
    ASSERT_EQ(cursor.seek_before(key), at != model_.begin());
    if (at != model_.begin()) expect_at(*std::prev(at));
  }
  void expect_model() {
    ASSERT_EQ(read_tree_header(fork_->reader(), kTable).entries, model_.size());
    IndexCursor cursor(fork_->reader(), kTable);
    bool more = cursor.seek_first();
    for (const std::string& key : model_) {
      ASSERT_TRUE(more);
      ASSERT_EQ(cursor.key(), key);
      ASSERT_EQ(cursor.id(), id_of_entry(key));
      if (random_() % 20 == 0)
        expect_seek(key.substr(0, key.size() - random_() % std::min<size_t>(key.size(), 14)) + letters(random_() % 2));
      more = cursor.next();
    }
    ASSERT_FALSE(more);
  }
  std::string repack(const std::string& from, uint64_t entries) {
    return repack_short_tree(*fork_, kTable, from, entries);
  }
  double disk_bytes_per_entry() const {
    uint64_t bytes = 0;
    fork_->reader().for_each_page(kTable, 1, [&](storage::PageNo, storage::PageView page) {
      bytes += storage::ExtentAllocator::extent_bytes(sizeof(storage::ExtentHeader) + page.size());
      return true;
    });
    return static_cast<double>(bytes) / static_cast<double>(model_.size());
  }

  TestGraph graph_;
  std::unique_ptr<storage::Fork> fork_ = graph_.store().fork(graph_.store().head());
  std::set<std::string> model_;
  std::mt19937_64 random_{1};
};

TEST_F(ShortLeafTest, RandomChangesAndRepackingAgreeWithTheModel) {
  for (uint64_t seed = 0; seed < test_setting("GRAFT_INDEX_SEEDS", 2 * kKinds) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    random_.seed(seed);
    for (int step = 0; step < 300 && !HasFailure(); ++step) {
      change_randomly(seed % kKinds, step < 200);
      expect_seek(random_entry(seed % kKinds));
      if (step % 17 == 0) repack(random_entry(seed % kKinds), random_() % 2000);
      if (step % 20 == 0) expect_model();
    }
    Changes all;
    for (const std::string& key : model_) all[key] = false;
    apply(all, true);
    EXPECT_EQ(fork_->reader().table_bytes(kTable), sizeof(TreeHeader));
  }
}

TEST_F(ShortLeafTest, SingleInsertsGiveShortLeavesAndCountValues) {
  for (uint64_t i = 0; i < 10'000; ++i) apply({{entry(number(i / 2), i), true}}, true);
  EXPECT_LT(disk_bytes_per_entry(), 4.5);
  EXPECT_EQ(read_tree_header(fork_->reader(), kTable).distinct, 5000u);
  for (uint64_t i = 0; i < 10'000; ++i) apply({{entry(number(random_() % 50'000), i), true}}, true);
  EXPECT_LT(disk_bytes_per_entry(), 5.5);
  expect_model();
}

TEST_F(ShortLeafTest, RepackingFillsLeavesAndAdvancesByEntries) {
  constexpr uint64_t kEntries = 70'000, kStep = 700;
  Changes all;
  for (uint64_t i = 0; i < kEntries; ++i) all[entry(number(i), i)] = true;
  apply(all, false);
  EXPECT_GT(disk_bytes_per_entry(), 21);
  EXPECT_EQ(read_tree_header(fork_->reader(), kTable).height, 3u);
  std::string next;
  for (uint64_t done = kStep; done <= kEntries; done += kStep) {
    next = repack(next, kStep);
    ASSERT_EQ(next, done == kEntries ? "" : entry(number(done), done));
  }
  EXPECT_LT(disk_bytes_per_entry(), 5);
  EXPECT_EQ(read_tree_header(fork_->reader(), kTable).height, 2u);
  expect_model();
}

}  // namespace
}  // namespace graft::graph
