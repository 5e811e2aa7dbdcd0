#include <gtest/gtest.h>

#include "graph/read/read_set.h"
#include "graph/write/transaction.h"
#include "testing/test_graph.h"

namespace graft::graph {
namespace {

class Receipts : public testing::Test {
 protected:
  static Receipt made(int number, uint64_t time_ms, size_t bytes) {
    Receipt receipt{{}, time_ms, std::string(bytes, static_cast<char>(number))};
    std::memcpy(receipt.id.data(), &number, sizeof(number));
    return receipt;
  }

  GraphTransaction begin(std::shared_ptr<ReadSet> reads = nullptr) {
    return {graph_.store().fork(graph_.store().applied()), graph_.ids(), std::move(reads)};
  }

  TestGraph graph_;
};

TEST_F(Receipts, AreFoundByIdAndLeaveOldestFirst) {
  GraphTransaction leader = begin(), follower = begin();
  for (int i = 0; i < 600; ++i) ASSERT_TRUE(leader.add_receipt(made(i, 1000 - i, 1 + i * 53 % 3000)).ok());
  ASSERT_TRUE(leader.add_receipt(made(600, 2000, kMaxReceiptBytes)).ok());
  EXPECT_EQ(leader.receipt(made(77, 0, 1).id)->content, made(77, 0, 1 + 77 * 53 % 3000).content);
  EXPECT_EQ(leader.receipt(made(600, 0, 1).id)->content.size(), kMaxReceiptBytes);
  EXPECT_EQ(leader.add_receipt(made(77, 5, 1)).error().code, ErrorCode::kConflict);
  for (int i = 599; i >= 300; --i) {
    ASSERT_EQ(ReceiptReader(leader.view().reader(), leader.view().meta()).next()->id, made(i, 0, 1).id);
    leader.drop_receipt(made(i, 0, 1).id);
  }
  EXPECT_FALSE(leader.receipt(made(300, 0, 1).id));
  ASSERT_TRUE(follower.replay(leader.take_change_set(), false).ok());
  EXPECT_NE(state_sums(leader.view()).receipts, Sum128());
  EXPECT_EQ(state_sums(follower.view()), state_sums(leader.view()));
  EXPECT_EQ(recompute_state_sums(follower.view()), state_sums(leader.view()));
}

TEST_F(Receipts, FollowRollbacksAndGoWithTheGraph) {
  GraphTransaction transaction = begin();
  ASSERT_TRUE(transaction.add_receipt(made(1, 1, 900)).ok());
  const StateSums before = state_sums(transaction.view());
  const GraphTransaction::Savepoint savepoint = transaction.savepoint();
  transaction.drop_receipt(made(1, 0, 1).id);
  ASSERT_TRUE(transaction.add_receipt(made(2, 2, 10)).ok());
  ASSERT_TRUE(transaction.drop_all().ok());
  EXPECT_FALSE(transaction.receipt(made(2, 0, 1).id));
  transaction.rollback_to(savepoint);
  EXPECT_EQ(state_sums(transaction.view()), before);
  EXPECT_EQ(recompute_state_sums(transaction.view()), before);
}

TEST_F(Receipts, ConflictOnlyUnderOneId) {
  const auto reads = std::make_shared<ReadSet>();
  GraphTransaction looking = begin(reads), other = begin(), same = begin();
  EXPECT_FALSE(looking.receipt(made(1, 0, 1).id));
  ASSERT_TRUE(other.add_receipt(made(2, 1, 1)).ok() && same.add_receipt(made(1, 1, 1)).ok());
  EXPECT_FALSE(conflicts(*reads, other.write_set()));
  EXPECT_TRUE(conflicts(*reads, same.write_set()));
}

}  // namespace
}  // namespace graft::graph
