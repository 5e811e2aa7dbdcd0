#include "cypher/executor/aggregate/node_counts.h"

#include <map>
#include <random>

#include <gtest/gtest.h>

namespace graft::cypher {
namespace {

// Few ids come first, then many. The array is allocated midway, and must take over the hash table's counts.
TEST(NodeCountsTest, RemembersWhereverTheIdsAre) {
  std::mt19937_64 random(1);
  for (const uint64_t ids : {uint64_t{100}, uint64_t{50'000}, uint64_t{1} << 40}) {
    NodeCounts counts;
    for (int round = 0; round < 2; ++round) {
      counts.start({.ids = graph::DenseIds(ids / 2)});
      std::map<graph::NodeId, uint64_t> model;
      for (int i = 0; i < 20'000; ++i) {
        const graph::NodeId node = random() % ids, asked = random() % ids;
        counts.expect(1);
        counts.put(node, model[node] = random() % 4 + (i % 5 == 0 ? UINT32_MAX - 3 : i % 2 * 252));
        const auto found = model.find(asked);
        ASSERT_EQ(counts.find(asked), found == model.end() ? NodeCounts::kUnknown : found->second);
      }
      for (const auto& [node, count] : model) ASSERT_EQ(counts.find(node), count);
    }
  }
}

TEST(NodeMarksTest, CountsWhileTheBitmapGrows) {
  std::mt19937_64 random(2);
  NodeMarks marks;
  for (uint64_t ids = 10; ids < uint64_t{1} << 40; ids *= 3) {
    marks.clear();
    std::map<graph::NodeId, uint32_t> model;
    for (int i = 0; i < 500; ++i) {
      const graph::NodeId node = i % 7 == 6 ? marks.nodes()[0] : random() % ids + random() % 3 * graph::kIdGap;
      marks.add(node);
      ++model[node];
    }
    ASSERT_EQ(marks.nodes().size(), model.size());
    for (graph::NodeId node = 0; node < 100; ++node) model.try_emplace(node, 0);
    for (const auto& [node, count] : model) ASSERT_EQ(marks.count(node), count) << node;
  }
}

}  // namespace
}  // namespace graft::cypher
