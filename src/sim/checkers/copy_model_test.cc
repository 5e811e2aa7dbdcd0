#include "sim/checkers/copy_model.h"

#include <gtest/gtest.h>

namespace graft::sim {
namespace {

// Database 0 after write 1. Each operation is answered before the next begins.
class CopyModelTest : public ::testing::Test {
 protected:
  using Kind = CopyOperation::Kind;
  static constexpr CopyContent kFirst{1, 1, 3}, kSecond{kDigestFactor + 2, 1, 3};

  CopyModelTest() {
    add({.kind = Kind::kCreate});
    add({.write = 1, .cells = 3, .seen = kFirst});
  }

  CopyOperation& add(CopyOperation operation) {
    operation.began = 2 * operations_.size();
    operation.answered = operation.began + 1;
    return operations_.emplace_back(std::move(operation));
  }
  bool fits(bool purges_early = false) const { return !check_copies(operations_, purges_early); }

  std::vector<CopyOperation> operations_;
};

TEST_F(CopyModelTest, ACopyHasAConcurrentWriteOrNotButEveryEarlierOne) {
  add({.write = 2});
  add({.kind = Kind::kCopy, .name = 1});
  add({.kind = Kind::kRead, .name = 1, .seen = kFirst});
  EXPECT_FALSE(fits());
  operations_[3].began = operations_[2].began;
  EXPECT_TRUE(fits());
  operations_[4].seen = kSecond;
  EXPECT_TRUE(fits());
}

TEST_F(CopyModelTest, ASnapshotStaysWhileAnUnansweredWriteTakesEffect) {
  add({.write = 2}).answered = CopyOperation::kUnanswered;
  add({.kind = Kind::kSnapshot, .snapshot = 0});
  add({.kind = Kind::kRead, .snapshot = 0, .seen = kFirst});
  add({.kind = Kind::kRead, .seen = kSecond});
  EXPECT_TRUE(fits());
  add({.kind = Kind::kRead, .snapshot = 0, .seen = kSecond});
  EXPECT_FALSE(fits());
}

TEST_F(CopyModelTest, AnUndroppedDatabaseHasItsHistory) {
  add({.write = 2});
  add({.kind = Kind::kDrop});
  add({.kind = Kind::kUndrop, .name = 2});
  add({.kind = Kind::kUndo, .name = 2, .seen = kFirst});
  EXPECT_TRUE(fits());
  operations_.back().refused = true;
  EXPECT_FALSE(fits());
}

TEST_F(CopyModelTest, OnlyAFullDiskExcusesALostDroppedDatabase) {
  add({.kind = Kind::kDrop});
  add({.kind = Kind::kLookAtAll, .all_seen = CopyState()});
  EXPECT_FALSE(fits());
  EXPECT_TRUE(fits(true));
}

}  // namespace
}  // namespace graft::sim
