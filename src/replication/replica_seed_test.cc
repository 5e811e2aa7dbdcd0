// Servers that start on seeds.

#include "graph/write/staged_changes.h"
#include "replication/recovery/seed.h"
#include "replication/test_replica.h"

namespace graft::replication {
namespace {

class SeedTest : public ReplicaTest {
 protected:
  void plant(const TestNode& node, int nodes, bool alone = false) {
    storage::StoreOptions options;
    options.map_reserve_bytes = uint64_t{1} << 30;
    const auto seed = SeedWriter::create(files(), node.directory(), options).value();
    graph::IdAllocator ids{graph::GraphView(seed->store().applied())};
    graph::GraphTransaction transaction(seed->fork(), ids, nullptr);
    for (int i = 0; i < nodes; ++i)
      ASSERT_TRUE(create_node("person", i)->run(transaction, ClientWrite::Budget::kWorker).ok());
    set_cluster_record(transaction, {"former", 1});
    set_member(transaction, member(9));
    remove_member(transaction, 1);
    ASSERT_TRUE(transaction.replay(graph::stage_part(1, 0, "of an unfinished commit"), true).ok());
    ASSERT_TRUE(seed->commit(transaction.release_fork()).ok());
    ASSERT_TRUE(seed->finish(alone).ok());
    EXPECT_TRUE(graph::databases_with_staged(seed->store().applied(), graph::kMaxStagedId).empty());
  }
  static bool serves(TestNode& node) {
    return eventually([&] { return node.replica().status().state == ReplicaState::kServing; });
  }
  static bool says(TestNode& node, const std::string& text) {
    return eventually([&] { return node.replica().status().reason.find(text) != std::string::npos; });
  }
};

TEST_F(SeedTest, FoundersWithTheSameSeedFoundANewCluster) {
  for (raft::MemberId id = 1; id <= 3; ++id) plant(add(id, members(3)), 5);
  for (auto& n : nodes_) ASSERT_TRUE(n->start().ok());
  for (auto& n : nodes_) {
    ASSERT_TRUE(serves(*n));
    EXPECT_EQ(n->nodes(), 5);
    EXPECT_EQ(n->replica().status().members.size(), 3);
    EXPECT_NE(n->replica().status().cluster_id, "former");
    EXPECT_EQ(n->replica().status().epoch, 2);
  }
}

TEST_F(SeedTest, FoundersWithDifferentSeedsWait) {
  plant(add(1, members(3)), 5);
  plant(add(2, members(3)), 6);
  add(3, members(3));
  for (auto& n : nodes_) ASSERT_TRUE(n->start().ok());
  EXPECT_TRUE(says(node(0), "node 2 starts with seed"));
  EXPECT_TRUE(says(node(0), "node 3 starts with an empty directory"));
  EXPECT_TRUE(says(node(2), "node 1 starts with seed"));
}

TEST_F(SeedTest, ASeedForOneIgnoresThePeersAndAnotherSeedDoesNotJoinIt) {
  plant(add(1, members(3)), 5, true);
  plant(add(2, members(3)), 5);
  for (auto& n : nodes_) ASSERT_TRUE(n->start().ok());
  ASSERT_TRUE(serves(node(0)));
  EXPECT_TRUE(says(node(1), "belongs to a cluster already"));
}

TEST_F(SeedTest, NoServerStartsOnPartOfASeed) {
  plant(add(1, members(1)), 5);
  ASSERT_TRUE(files().remove_tree(node(0).directory() + "/store").ok());
  EXPECT_FALSE(node(0).start().ok());
  plant(add(2, members(2)), 5);
  ASSERT_TRUE(write_seed_note(files(), node(1).directory(), {}).ok());
  EXPECT_FALSE(node(1).start().ok());
  plant(node(1), 5);
  EXPECT_FALSE(SeedWriter::create(files(), node(1).directory()).ok());
}

}  // namespace
}  // namespace graft::replication
