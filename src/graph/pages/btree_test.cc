// The B+tree against std::map: random keys, ascending loads, long keys, erasing everything.

#include "graph/pages/btree.h"

#include <algorithm>
#include <map>
#include <random>

#include "graph/pages/tree_changes.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

constexpr storage::TableId kTreeUnderTest = 77;
using ReferenceMap = std::map<std::string, uint64_t>;

void expect_tree(const storage::PageReader& reader, const ReferenceMap& expected) {
  ASSERT_EQ(read_tree_header(reader, kTreeUnderTest).entries, expected.size());
  TreeCursor cursor(reader, kTreeUnderTest);
  bool more = cursor.seek_first();
  for (const auto& [key, value] : expected) {
    ASSERT_TRUE(more);
    ASSERT_EQ(cursor.key(), key);
    ASSERT_EQ(cursor.value(), value);
    more = cursor.next();
  }
  ASSERT_FALSE(more);
  more = cursor.seek_last();
  for (auto at = expected.rbegin(); at != expected.rend(); ++at) {
    ASSERT_TRUE(more);
    ASSERT_EQ(cursor.key(), at->first);
    more = cursor.previous();
  }
  ASSERT_FALSE(more);
}

void expect_seeks(const storage::PageReader& reader, const ReferenceMap& expected, const std::string& key) {
  TreeCursor cursor(reader, kTreeUnderTest);
  auto at = expected.lower_bound(key);
  ASSERT_EQ(cursor.seek(key), at != expected.end());
  if (at != expected.end()) {
    ASSERT_EQ(cursor.key(), at->first);
  }
  ASSERT_EQ(cursor.seek_before(key), at != expected.begin());
  if (at != expected.begin()) {
    ASSERT_EQ(cursor.key(), std::prev(at)->first);
  }
  auto above = expected.upper_bound(key);
  ASSERT_EQ(cursor.seek_floor(key), above != expected.begin());
  if (above != expected.begin()) {
    ASSERT_EQ(cursor.key(), std::prev(above)->first);
  }
}

std::string random_key(std::mt19937_64& rng, int kind) {
  size_t length = kind == 0 ? 1 + rng() % 3 : kind == 1 ? 10 + rng() % 30 : rng() % 40 == 0 ? 5000 + rng() % 3000 : 16;
  std::string key(length, '\0');
  for (char& c : key) c = static_cast<char>(rng() % (kind == 1 ? 4 : 256));
  return key;
}

TEST(BTree, AgreesWithAMap) {
  for (int kind = 0; kind < 3; ++kind) {
    TestGraph graph;
    std::mt19937_64 rng(static_cast<uint64_t>(kind) + 1);
    ReferenceMap expected;
    for (int round = 0; round < 12; ++round) {
      auto fork = graph.store().fork(graph.store().head());
      TreeWriter tree(*fork, kTreeUnderTest, true);
      bool shrink = round >= 8;
      for (int i = 0; i < 400; ++i) {
        std::string key = random_key(rng, kind);
        if (shrink && !expected.empty()) {
          auto at = expected.lower_bound(key);
          key = at == expected.end() ? expected.begin()->first : at->first;
          ASSERT_TRUE(tree.erase(key));
          expected.erase(key);
          ASSERT_FALSE(tree.erase(key));
        } else {
          ASSERT_EQ(tree.insert(key, rng() % 100), !expected.contains(key));
          uint64_t value = 0;
          ASSERT_TRUE(tree.find(key, &value));
          expected[key] = value;
        }
        if (i % 20 == 0) expect_seeks(fork->reader(), expected, random_key(rng, kind));
      }
      expect_tree(fork->reader(), expected);
      graph.store().append_head(std::move(fork));
      graph.store().advance_applied();
      if (::testing::Test::HasFatalFailure()) return;
    }
    auto fork = graph.store().fork(graph.store().head());
    TreeWriter tree(*fork, kTreeUnderTest, true);
    for (const auto& [key, value] : expected) ASSERT_TRUE(tree.erase(key));
    expect_tree(fork->reader(), {});
    size_t pages = 0;
    fork->reader().for_each_page(kTreeUnderTest, 0, [&](storage::PageNo, storage::PageView) { return ++pages != 0; });
    EXPECT_EQ(pages, 1u);  // the header
  }
}

TEST(BTree, SortedBatchesAgreeWithAMap) {
  for (int kind = 0; kind < 3; ++kind) {
    TestGraph graph;
    std::mt19937_64 rng(static_cast<uint64_t>(kind) + 1);
    ReferenceMap expected;
    for (int round = 0; round < 30; ++round) {
      std::map<std::string, bool> adds;
      for (uint64_t i = rng() % (round % 3 == 0 ? 6000 : 30); round < 25 && i > 0; --i)
        adds[random_key(rng, kind)] = rng() % 8 != 0;
      const std::string from = round == 29 ? "" : random_key(rng, kind);  // whole subtrees go
      uint64_t erased = round == 29 ? UINT64_MAX : rng() % 2500;
      for (auto at = expected.lower_bound(from); at != expected.end() && erased-- > 0; ++at) adds[at->first] = false;
      std::vector<TreeChange> changes;
      for (const auto& [key, add] : adds) changes.push_back({.key = key, .value = rng(), .add = add});
      auto fork = graph.store().fork(graph.store().head());
      change_tree(*fork, kTreeUnderTest, true, changes);
      for (const TreeChange& change : changes) {
        const std::string key(change.key);
        ASSERT_EQ(change.done, change.add ? expected.insert_or_assign(key, change.value).second : expected.erase(key));
      }
      expect_tree(fork->reader(), expected);
      TreeCursor cursor(fork->reader(), kTreeUnderTest);
      for (const auto& [key, add] : adds) {
        const auto at = expected.lower_bound(key);
        ASSERT_EQ(cursor.seek_ahead(key), at != expected.end());
        ASSERT_TRUE(at == expected.end() || cursor.key() == at->first);
      }
      graph.store().append_head(std::move(fork));
      graph.store().advance_applied();
      if (::testing::Test::HasFatalFailure()) return;
    }
    EXPECT_EQ(graph.view().reader().table_bytes(kTreeUnderTest), sizeof(TreeHeader));
  }
}

TEST(BTree, ShrinksWithItsEntries) {
  for (const size_t batch : {1, 700, 40000}) {
    TestGraph graph;
    auto fork = graph.store().fork(graph.store().head());
    std::mt19937_64 rng(batch);
    ReferenceMap all, kept;
    while (all.size() < (batch == 1 ? 6000 : 40000)) all[random_key(rng, 1) + std::string(30, 'x')] = 1;
    std::vector<TreeChange> changes, erasures;
    size_t kept_bytes = 0;
    for (const auto& [key, value] : all) {
      changes.push_back({.key = key, .value = value});
      if (rng() % 200 != 0) erasures.push_back({.key = key, .add = false});
      else kept_bytes += kept.emplace(key, value).first->first.size() + 10;
    }
    change_tree(*fork, kTreeUnderTest, true, changes);
    std::ranges::shuffle(erasures, rng);
    for (size_t at = 0; at < erasures.size(); at += batch) {
      const std::span<TreeChange> some = std::span(erasures).subspan(at, std::min(batch, erasures.size() - at));
      std::ranges::sort(some, {}, &TreeChange::key);
      change_tree(*fork, kTreeUnderTest, true, some);
    }
    expect_tree(fork->reader(), kept);
    for (const auto& [key, value] : kept) expect_seeks(fork->reader(), kept, key);
    size_t pages = 0;
    fork->reader().for_each_page(kTreeUnderTest, 1, [&](storage::PageNo, storage::PageView) { return ++pages != 0; });
    EXPECT_LE(pages, kept_bytes / 512 + 2) << batch;  // without joining, one for each entry
  }
}

TEST(BTree, KeysWithALongCommonStartMakeNoDeepTree) {
  TestGraph graph;
  auto fork = graph.store().fork(graph.store().head());
  TreeWriter tree(*fork, kTreeUnderTest, false);
  std::mt19937_64 rng(1);
  for (int i = 0; i < 2000; ++i) tree.insert(std::string(8000, 'x') + std::to_string(rng()));
  EXPECT_EQ(tree.header().entries, 2000u);
  EXPECT_LE(tree.header().height, 7u);
}

TEST(BTree, AscendingLoadsFillTheNodes) {
  TestGraph graph;
  auto fork = graph.store().fork(graph.store().head());
  TreeWriter tree(*fork, kTreeUnderTest, false);
  size_t bytes = 0;
  for (uint32_t i = 0; i < 20000; ++i) {
    uint32_t big_endian = __builtin_bswap32(i);
    ASSERT_TRUE(tree.insert(std::string("12345678") + std::string(reinterpret_cast<const char*>(&big_endian), 4)));
  }
  fork->reader().for_each_page(kTreeUnderTest, 0,
                               [&](storage::PageNo, storage::PageView page) { return (bytes += page.size()) != 0; });
  EXPECT_LT(bytes, 20000u * 12 * 3 / 2);
}

}  // namespace
}  // namespace graft::graph
