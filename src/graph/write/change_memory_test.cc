// The memory that a large transaction takes for each change, from its first change to its commit, on the leader and on
// a follower. Pages are included.

#include <jemalloc/jemalloc.h>

#include <random>

#include "graph/read/read_set.h"
#include "graph/write/change_targets.h"
#include "testing/test_graph.h"

#pragma weak mallctl  // null under sanitizers

namespace graft::graph {
namespace {

template <class F>
uint64_t peak_heap_of(F work) {
  uint64_t peak = 0;
  size_t size = sizeof(peak);
  EXPECT_EQ(mallctl("thread.peak.reset", nullptr, nullptr, nullptr, 0), 0);
  work();
  EXPECT_EQ(mallctl("thread.peak.read", &peak, &size, nullptr, 0), 0);
  return peak;
}

class ChangeMemory : public ::testing::Test {
 protected:
  static constexpr uint64_t kChanges = 100'000;
  static constexpr uint64_t kBufferBytes = 4 << 20;  // of batched writes and of terms, which stop growing
  using Work = absl::FunctionRef<void(GraphTransaction&)>;

  void SetUp() override {
    if (mallctl == nullptr) GTEST_SKIP() << "the allocator does not count";
  }

  void prepare(Work work) {
    auto t = leader_.begin();
    work(*t);
    ASSERT_TRUE(follower_.apply(leader_.commit(std::move(t))).ok());
  }

  static void create_nodes(GraphTransaction& t, uint64_t count) {
    const PropertyKeyId key = t.property_key("k");
    for (uint64_t i = 0; i < count; ++i) t.create_node({}, {{key, Value::integer(static_cast<int64_t>(i))}}).value();
  }

  // Commits in parts, as the leader does.
  void expect_bytes_of_a_change(uint64_t most, Work work) {
    constexpr size_t kPartBytes = 64 << 10;
    const CommitHeader header{1, {Enrichment::kOff, 3600, uint64_t{1} << 30}};
    ChangeSetBytes changes, last;
    StagedChanges staged;
    const uint64_t leading = peak_heap_of([&] {
      auto t = leader_.begin(std::make_shared<ReadSet>());
      work(*t);
      ASSERT_TRUE(t->check_constraints().ok());
      changes = t->change_set();
      staged = {1, (changes.size() + kPartBytes - 1) / kPartBytes, changes.size()};
      const ChangeTargets targets(changes);
      t->hold_commit(Enrichment::kOff);
      last = t->take_held_commit(apply_staged(staged), leader_.view(), &header);
      leader_.publish(std::move(t));
    });
    for (uint64_t part = 0; part < staged.parts; ++part)
      ASSERT_TRUE(follower_.apply(stage_part(1, part, changes.substr(part * kPartBytes, kPartBytes))).ok());
    const uint64_t following = peak_heap_of([&] { ASSERT_TRUE(follower_.apply(last).ok()); });
    EXPECT_EQ(state_sums(leader_.view()), state_sums(follower_.view()));
    EXPECT_LE(leading, most * kChanges + kBufferBytes);
    EXPECT_LE(following, most * kChanges + kBufferBytes);
  }

  TestGraph leader_, follower_;
};

TEST_F(ChangeMemory, ADeletedRelationship) {
  constexpr uint64_t kNodes = kChanges / 20;
  prepare([](GraphTransaction& t) {
    create_nodes(t, kNodes);
    std::mt19937 random(1);
    const PropertyList properties{{t.property_key("k"), Value::integer(7)}};
    for (uint64_t i = 0; i < kChanges; ++i)
      t.create_relationship(t.type("T"), i % kNodes, random() % kNodes, properties).value();
  });
  expect_bytes_of_a_change(60, [](GraphTransaction& t) {
    for (RelationshipId id = 0; id < kChanges; ++id) t.delete_relationship(id).value();
  });
}

TEST_F(ChangeMemory, ARelationshipOfADeletedHub) {
  prepare([](GraphTransaction& t) {
    create_nodes(t, kChanges + 1);
    for (NodeId id = 1; id <= kChanges; ++id) t.create_relationship(t.type("T"), id, 0, {}).value();
  });
  expect_bytes_of_a_change(60, [](GraphTransaction& t) { t.detach_delete_node(0).value(); });
}

TEST_F(ChangeMemory, ANewProperty) {
  prepare([](GraphTransaction& t) { create_nodes(t, kChanges); });
  expect_bytes_of_a_change(40, [](GraphTransaction& t) {
    const PropertyKeyId key = t.property_key("adult");
    for (NodeId id = 0; id < kChanges; ++id) t.set_node_property(id, key, Value::boolean(true)).value();
  });
}

TEST_F(ChangeMemory, ANewNode) {
  expect_bytes_of_a_change(50, [](GraphTransaction& t) { create_nodes(t, kChanges); });
}

}  // namespace
}  // namespace graft::graph
